using System.Text.Json;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Api.Hosting.Gossip;

namespace Praetor.Tests.Cli.Init;

/// <summary>No token is deleted unannounced while a service, a check or a watch holds it (cli 13.2).</summary>
[Slow]
public sealed class HolderTests
{
    [Theory]
    [InlineData('f', """{"service": {"name": "web", "token": "TOKEN"}}""", "a service or check of its files")]
    [InlineData('f', """{"check": {"name": "disk", "ttl": "1h", "token": "TOKEN"}}""", "a service or check of its files")]
    [InlineData('w', """{"watches": [{"type": "nodes", "args": ["true"], "token": "TOKEN"}]}""", "a watch")]
    public async Task A_holder_that_the_files_of_out_cannot_reach_stops_a_rotation(char holder, string file, string name)
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        ClusterFiles.Write(cluster.PathOf(cluster.Client.Address, "own.json"), file.Replace("TOKEN", cluster.Shared));
        await cluster.UntilReportedAsync(cluster.Client, holder, cluster.Shared);

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens");

        Assert.Equal((1, true), (code, await cluster.AcceptsAsync(cluster.Shared)));
        Assert.Contains($"c1: {name} has the token", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_holder_that_comes_while_the_rotation_waits_stops_the_deletion()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        Assert.Equal(3, (await cluster.RunAsync("rotate", "tokens", "-out=out")).Code);
        await cluster.RegisterAsync(cluster.Client, cluster.Shared);

        Assert.Equal((1, true), ((await cluster.DistributeAsync("rotate", "tokens")).Code, await cluster.AcceptsAsync(cluster.Shared)));
    }

    [Fact]
    public async Task A_service_with_a_token_of_its_own_does_not_stop_it()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        string own = NewCluster.NewSecret();
        await cluster.CreateTokenAsync(own);
        await cluster.RegisterAsync(cluster.Client, own);

        Assert.Equal((0, true), ((await cluster.DistributeAsync("rotate", "tokens")).Code, await cluster.AcceptsAsync(own)));
    }

    [Fact]
    public async Task Over_ssh_a_file_with_a_holder_gets_the_successor()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        (string old, string file) = (cluster.AtClient("agent"), cluster.PathOf($"{cluster.Client.Address}/disk.json"));
        string CheckWith(string token) => $$$"""{"check": {"name": "disk", "ttl": "1h", "token": "{{{token}}}"}}""";
        ClusterFiles.Write(file, CheckWith(old));
        await cluster.UntilAsync("/v1/agent/members", members => members.Contains($"f{UsedSecrets.MarkOf(old)}", StringComparison.Ordinal));

        await cluster.ChangeAsync("rotate tokens");

        Assert.Equal((CheckWith(cluster.AtClient("agent")), false), (File.ReadAllText(file), await cluster.AcceptsAsync(old)));
    }

    [Fact]
    public async Task A_retired_token_is_not_deleted_while_an_agent_has_it_and_can_get_no_other()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string own = NewCluster.NewSecret(), header = $"X-Consul-Token: {cluster.Files.Read(ClusterFiles.ManagementToken)}";
        await cluster.Server.SendAsync("PUT", "/v1/acl/token", $$"""{"SecretID": "{{own}}"}""", header);
        ClusterFiles.Write(cluster.PathOf($"{cluster.Client.Address}/own.hcl"), $$"""acl { tokens { default = "{{own}}" } }""");
        await cluster.UntilAsync("/v1/agent/members", members => members.Contains(UsedSecrets.MarkOf(own), StringComparison.Ordinal));
        cluster.Files.Retire([own]);

        string printed = await cluster.RefusalAsync("init -sync");

        Assert.Contains("c1 would lose its default token, and can be given no other", printed, StringComparison.Ordinal);
        Assert.True(await cluster.AcceptsAsync(own));
    }

    [Fact]
    public async Task The_doctor_finds_a_holder_of_a_deleted_token()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        await cluster.RegisterAsync(cluster.Client, cluster.Shared);

        await cluster.DistributeAsync("rotate", "tokens", "-skip=c1");

        await cluster.UntilAsync("operator/doctor", static findings =>
            findings.Contains("a token that does not exist, for a service or check from the API", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_rotation_that_leaves_a_holder_with_a_dead_token_is_no_success()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        string own = NewCluster.NewSecret();
        await cluster.CreateTokenAsync(own);
        await cluster.RegisterAsync(cluster.Client, own);
        using var self = JsonDocument.Parse((await cluster.SendAsync("GET", "acl/token/self", token: own)).Body);
        await cluster.SendAsync("DELETE", $"acl/token/{self.RootElement.GetProperty("AccessorID")}");
        cluster.ExpectLastingFinding();

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens");

        Assert.Equal(1, code);
        Assert.Contains("c1: An agent holds a token that does not exist", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_eviction_that_takes_a_shared_token_is_no_success()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(detectsFailures: true);
        await cluster.RegisterAsync(cluster.Server, cluster.Shared);
        await LoseClientAsync(cluster);

        (int code, string printed) = await cluster.DistributeAsync("evict", "c1");

        Assert.Equal((1, false), (code, await cluster.AcceptsAsync(cluster.Shared)));
        Assert.Matches("^==> These lose their token, because the stolen host may have it:\n  s1: ", printed);
        Assert.Equal(1, (await cluster.DistributeAsync("evict", "c1")).Code);
    }

    [Fact]
    public async Task An_eviction_names_the_secrets_that_still_work()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(detectsFailures: true);
        string own = NewCluster.NewSecret();
        await cluster.CreateTokenAsync(own);
        await cluster.RegisterAsync(cluster.Client, own);
        await LoseClientAsync(cluster);

        (int code, string printed) = await cluster.DistributeAsync("evict", "c1");

        Assert.True(code == 0, printed);
        Assert.DoesNotContain("is shut out", printed, StringComparison.Ordinal);
        Assert.Contains("Its agent_recovery token (agent_master) can reload and stop s1.", printed, StringComparison.Ordinal);
        Assert.Matches("The token with the accessor [0-9a-f-]{36} works", printed);
    }

    private static async Task LoseClientAsync(HandMadeCluster cluster)
    {
        await cluster.LoseAsync(cluster.Client);
        await cluster.UntilAsync("agent/members", static members => members.Contains("\"Status\":4", StringComparison.Ordinal));
    }
}
