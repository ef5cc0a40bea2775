using System.Text.Json;
using Praetor.Api.Cli.Commands.Init;

namespace Praetor.Tests.Cli.Init;

/// <summary>rotate and evict without the directory and without ssh (cli 13.2).</summary>
[Slow]
public sealed class OutFolderTests
{
    [Fact]
    public async Task A_rotation_waits_for_the_files_and_leaves_the_old_token_valid_until_then()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();

        (int code, string printed) = await cluster.RunAsync(["rotate", "tokens", "-out=out", .. cluster.Flags]);

        Assert.Equal((3, true), (code, await cluster.AcceptsAsync(cluster.AtClient("agent"))));
        Assert.Contains("  out/hosts/c1: zz-tokens.hcl\n", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task After_the_files_are_distributed_only_the_new_tokens_work()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();

        await cluster.DistributeAsync("rotate", "tokens");

        string next = AgentFile.Get(File.ReadAllText(cluster.PathOf("out/hosts/c1/zz-tokens.hcl")), "acl.tokens.agent");
        Assert.Equal((false, true), (await cluster.AcceptsAsync(cluster.AtClient("agent")), await cluster.AcceptsAsync(next)));
    }

    [Fact]
    public async Task A_token_that_was_set_through_the_API_gives_way_to_its_successor()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string old = cluster.AtClient("agent");
        await cluster.Client.SendAsync("PUT", "/v1/agent/token/agent", $$"""{"Token": "{{old}}"}""",
            header: $"X-Consul-Token: {cluster.Files.Read(ClusterFiles.ManagementToken)}");
        await cluster.UntilAsync("/v1/agent/members", static members => members.Contains(",hatp\"", StringComparison.Ordinal));

        await cluster.DistributeAsync("rotate", "tokens");

        Assert.False(await cluster.AcceptsAsync(old));
        Assert.DoesNotContain("token does not exist", await cluster.FindingsAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_from_the_API_does_not_return_at_a_restart()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await cluster.Client.SendAsync("PUT", "/v1/agent/token/agent", $$"""{"Token": "{{cluster.AtClient("agent")}}"}""",
            header: $"X-Consul-Token: {cluster.Files.Read(ClusterFiles.ManagementToken)}");
        await cluster.UntilAsync("/v1/agent/members", static members => members.Contains(",hatp\"", StringComparison.Ordinal));
        await cluster.DistributeAsync("rotate", "tokens");
        await cluster.Client.DisposeAsync();

        await cluster.StartAsync(11, "clients",
            $"node_name = \"c1\" bind_addr = \"{cluster.Address(11)}\" node_meta {{ life = \"second\" }}");

        await cluster.UntilAsync("/v1/catalog/node/c1", static node => node.Contains("second", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_new_CA_leaves_no_trust_in_the_old_one()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();

        await cluster.DistributeAsync("rotate", "ca");

        string trusted = File.ReadAllText(cluster.PathOf($"{cluster.Address(11)}/tls/ca.pem"));
        Assert.Equal(File.ReadAllText(cluster.PathOf("out/consul-agent-ca.pem")), trusted);
        Assert.NotEqual(cluster.Files.Authorities[0], Assert.Single(Pem.Read(trusted)));
        Assert.DoesNotContain("certificates", await cluster.FindingsAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_repeat_changes_nothing_until_it_has_another_id()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await cluster.DistributeAsync("rotate", "gossip");
        string KeyNow() => File.ReadAllText(cluster.PathOf("out/hosts/c1/zz-gossip.hcl"));
        string key = KeyNow();

        string printed = (await cluster.RunAsync(["rotate", "gossip", "-out=out", "-format=json", .. cluster.Flags])).Printed;
        string afterRepeat = KeyNow();
        await cluster.DistributeAsync("rotate", "gossip", "-id=second");

        Assert.Equal(("unchanged", key), (JsonDocument.Parse(printed).RootElement.GetProperty("Status").GetString(), afterRepeat));
        Assert.NotEqual(key, KeyNow());
    }

    [Fact]
    public async Task A_change_that_was_abandoned_elsewhere_begins_anew()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string KeyNow() => File.ReadAllText(cluster.PathOf("out/hosts/c1/zz-gossip.hcl"));
        Assert.Equal(3, (await cluster.RunAsync(["rotate", "gossip", "-out=out", .. cluster.Flags])).Code);
        string abandoned = KeyNow();
        Assert.Equal(0, (await cluster.RunAsync(["rotate", "abandon", .. cluster.Flags])).Code);

        await cluster.DistributeAsync("rotate", "gossip");

        Assert.NotEqual(abandoned, KeyNow());
    }

    [Fact]
    public async Task The_tokens_of_a_lost_folder_end_with_the_next_rotation()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        int count = (await cluster.JsonAsync("/v1/acl/tokens")).GetArrayLength();
        Assert.Equal(3, (await cluster.RunAsync(["rotate", "tokens", "-out=lost", .. cluster.Flags])).Code);
        Assert.Equal(0, (await cluster.RunAsync(["rotate", "abandon", .. cluster.Flags])).Code);

        await cluster.DistributeAsync("rotate", "tokens");

        Assert.Equal(count, (await cluster.JsonAsync("/v1/acl/tokens")).GetArrayLength());
    }

    [Fact]
    public async Task A_CA_file_that_lacks_one_of_a_servers_CAs_is_refused()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        File.Copy(cluster.PathOf("cluster/consul-agent-ca.pem"), cluster.PathOf("first.pem"));
        await cluster.ChangeAsync("rotate ca -prepare");

        (int code, string printed) =
            await cluster.RunAsync(["rotate", "ca", "-out=out", $"-ca-file={cluster.PathOf("first.pem")}", .. cluster.Flags]);

        Assert.Equal((1, true), (code, printed.Contains("trusts a CA that -ca-file lacks", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task An_evicted_host_gets_no_files_and_keeps_no_token()
    {
        await using InitCluster cluster = await InitCluster.StartAsync(detectsFailures: true);
        await cluster.Client.DisposeAsync();
        await cluster.UntilAsync("/v1/agent/members", static members => members.Contains("\"Status\":4", StringComparison.Ordinal));

        await cluster.DistributeAsync("evict", "c1");

        Assert.False(await cluster.AcceptsAsync(cluster.AtClient("agent")) || await cluster.AcceptsAsync(cluster.AtClient("dns")));
        Assert.False(Directory.Exists(cluster.PathOf("out/hosts/c1")));
    }

    [Fact]
    public async Task A_restore_says_that_it_has_brought_a_dropped_root_back()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await cluster.UntilAsync("/v1/connect/ca/roots", static roots => roots.Contains("RootCert", StringComparison.Ordinal));
        await cluster.RunAsync(["snapshot", "save", .. cluster.Flags, cluster.PathOf("old.snap")]);
        await cluster.RunAsync(["rotate", "mesh-ca", .. cluster.Flags]);

        (_, string printed) = await cluster.RunAsync(["snapshot", "restore", .. cluster.Flags, cluster.PathOf("old.snap")]);

        Assert.Contains("If rotate mesh-ca had dropped it, run that again.", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_root_of_the_mesh_is_replaced_without_a_former_one()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string old = (await cluster.JsonAsync("/v1/connect/ca/roots")).GetProperty("ActiveRootID").GetString()!;

        Assert.Equal(0, (await cluster.RunAsync(["rotate", "mesh-ca", .. cluster.Flags])).Code);

        JsonElement root = Assert.Single((await cluster.JsonAsync("/v1/connect/ca/roots")).GetProperty("Roots").EnumerateArray());
        Assert.NotEqual(old, root.GetProperty("ID").GetString());
    }
}
