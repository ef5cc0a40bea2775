using Praetor.Api.Cli.Commands.Init;

namespace Praetor.Tests.Cli.Init;

/// <summary>rotate and evict (cli 13.2). tests/Release/runbooks.sh runs them under load.</summary>
[Slow]
public sealed class RotationTests
{
    [Feature("rotate")]
    [Fact]
    public async Task An_interrupted_rotation_of_the_gossip_key_ends_with_the_key_that_it_began_with()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string old = cluster.AtClient("encrypt");
        Assert.Contains("c1: no route", await cluster.RefusalAsync("rotate gossip", "echo no route"), StringComparison.Ordinal);
        string begun = AgentFile.Get(cluster.Files.Read("clients/consul.hcl"), "encrypt");

        await cluster.ChangeAsync("rotate gossip");

        Assert.NotEqual(old, begun);
        Assert.Equal(begun, cluster.AtClient("encrypt"));
        Assert.All((await cluster.JsonAsync("/v1/operator/keyring")).EnumerateArray(),
            pool => Assert.Equal(begun, Assert.Single(pool.GetProperty("Keys").EnumerateObject()).Name));
    }

    [Fact]
    public async Task An_old_token_works_until_the_last_live_member_has_the_new_one()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string old = cluster.AtClient("agent");

        await cluster.RefusalAsync("rotate tokens", $"[ %h != c1 ] && {cluster.Ssh}");
        bool didWork = await cluster.AcceptsAsync(old);
        await cluster.ChangeAsync("rotate tokens");

        Assert.Equal((true, false, true),
            (didWork, await cluster.AcceptsAsync(old), await cluster.AcceptsAsync(cluster.AtClient("agent"))));
    }

    [Fact]
    public async Task A_rotation_of_the_CA_goes_on_after_an_interruption_in_each_step()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string old = cluster.Files.Read(ClusterFiles.Authority), calls = cluster.PathOf("calls");
        // A step takes three calls to the server's machine. Before those, a call and its second attempt fail.
        string ssh = $"[ %h = c1 ] || {{ echo >>{calls}; [ $(expr \\( $(wc -l <{calls}) - 1 \\) % 5) -ge 2 ]; }} && {cluster.Ssh}";

        for (int step = 0; step < 3; step++)
            await cluster.RefusalAsync("rotate ca", ssh);
        await cluster.ChangeAsync("rotate ca");

        string trusted = File.ReadAllText(cluster.PathOf($"{cluster.Client.Address}/tls/ca.pem")).Trim();
        Assert.DoesNotContain(old, trusted, StringComparison.Ordinal);
        Assert.Equal(cluster.Files.Read(ClusterFiles.Authority), trusted);
        Assert.Equal(0, (await cluster.RunAsync("tls", "cert", "renew")).Code);
    }

    [Fact]
    public async Task A_prepared_CA_outlasts_other_changes()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await cluster.ChangeAsync("rotate ca -prepare");
        string both = cluster.Files.Read(ClusterFiles.Authority);

        await cluster.ChangeAsync($"init -add-server={cluster.Address(2)}");
        await cluster.ChangeAsync("rotate ca");

        Assert.EndsWith($"\n{cluster.Files.Read(ClusterFiles.Authority)}", both, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_live_server_cannot_be_left_with_the_old_CA()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();

        Assert.Contains("would lose contact", await cluster.RefusalAsync($"rotate ca -skip={cluster.Files.Servers[0].Node}"));
    }

    [Fact]
    public async Task A_member_that_is_left_out_is_named_by_this_rotation_and_mended_by_the_next()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();

        Assert.Contains("Not reached:\n  c1: skipped", await cluster.ChangeAsync("rotate tokens -skip=c1"), StringComparison.Ordinal);
        await cluster.ChangeAsync("rotate tokens");

        Assert.True(await cluster.AcceptsAsync(cluster.AtClient("agent")) && await cluster.AcceptsAsync(cluster.AtClient("dns")));
    }

    [Fact]
    public async Task Sync_undoes_what_a_snapshot_from_before_a_rotation_does_to_the_tokens()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string[] at = [$"-http-addr={cluster.Address(1)}:8500", $"-token-file={cluster.PathOf("cluster/management.token")}", "old.snap"];
        Assert.Equal(0, (await cluster.RunAsync(["snapshot", "save", .. at])).Code);
        await cluster.ChangeAsync("rotate tokens -all");
        await cluster.RunAsync(["snapshot", "restore", .. at]);
        Assert.False(await cluster.AcceptsAsync(cluster.AtClient("agent")));

        await cluster.ChangeAsync("init -sync");

        Assert.Equal([true], (await Task.WhenAll(cluster.Files.Tokens.Select(token => cluster.AcceptsAsync(token.Secret)))).Distinct());
        Assert.Equal([false], (await Task.WhenAll(cluster.Files.Retired.Select(cluster.AcceptsAsync))).Distinct());
    }

    [Fact]
    public async Task A_live_member_is_not_evicted_because_it_would_get_the_new_key()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();

        Assert.StartsWith("c1 is still alive", await cluster.RefusalAsync("evict c1"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_evicted_client_has_no_secret_that_works()
    {
        await using InitCluster cluster = await InitCluster.StartAsync(detectsFailures: true);
        await cluster.ChangeAsync("init -add-client=c1");
        await cluster.Client.DisposeAsync();
        await cluster.UntilAsync("/v1/agent/members", static members => members.Contains("\"Status\":4", StringComparison.Ordinal));

        await cluster.ChangeAsync("evict c1");

        Assert.False(await cluster.AcceptsAsync(cluster.AtClient("agent")) || await cluster.AcceptsAsync(cluster.AtClient("dns")));
        Assert.False((await cluster.JsonAsync("/v1/operator/keyring"))[1].GetProperty("Keys")
            .TryGetProperty(cluster.AtClient("encrypt"), out _));
    }
}
