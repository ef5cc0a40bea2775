using System.Text.Json;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Tests.Host;

namespace Praetor.Tests.Cli.Init;

/// <summary>
/// What is skipped is skipped in every step, and a datacenter catches up when it is named (cli 13.2). A lost agent stays alive in gossip.
/// </summary>
[Slow]
public sealed class SkipTests
{
    private const string Skip = "-skip=*.dc2", Also = "-also=*.dc2";

    [Fact]
    public async Task The_old_gossip_key_is_removed_in_all_pools_but_those_of_a_lost_datacenter()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 3);
        string old = Assert.Single(KeysOf(cluster, cluster.Agents));
        await cluster.LoseAsync(cluster.Agents[3]);
        await cluster.LoseAsync(cluster.Agents[2]);

        await SucceedAsync(cluster, "rotate", "gossip", Skip);

        Assert.NotEqual(old, Assert.Single(KeysOf(cluster, cluster.Agents)));
    }

    [Fact]
    public async Task A_skipped_datacenter_that_answers_gets_no_gossip_key()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        string[] old = KeysOf(cluster, cluster.Agents);

        await SucceedAsync(cluster, "rotate", "gossip", Skip);

        Assert.Equal(old, KeysOf(cluster, cluster.Agents[2..]));
    }

    [Fact]
    public async Task An_eviction_gets_past_a_silent_datacenter_and_ends()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2, detectsFailures: true);
        string old = Assert.Single(KeysOf(cluster, cluster.Agents));
        foreach (HostedAgent agent in cluster.Agents[1..])
            await cluster.LoseAsync(agent);
        await cluster.UntilAsync("agent/members", static members => members.Contains("\"Status\":4", StringComparison.Ordinal));

        (int code, string printed) = await cluster.DistributeAsync("evict", "c1");

        Assert.Equal((1, 0), (code, (await cluster.RunAsync("rotate", "status")).Code));
        Assert.NotEqual(old, Assert.Single(KeysOf(cluster, cluster.Agents)));
        Assert.Contains("These risks remain:", printed, StringComparison.Ordinal);
        Assert.Contains("1. Run: consul evict c1 -also='*.dc2' -out=out\n", printed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, "c1")]
    [InlineData(3, "c1.dc2")]
    [InlineData(2, "*.dc2")]
    public async Task Neither_a_rotation_nor_its_repeat_waits_for_a_skipped_keyring(int lost, string name)
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        string old = Assert.Single(KeysOf(cluster, cluster.Agents));
        await cluster.LoseAsync(cluster.Agents[lost]);

        await SucceedAsync(cluster, "rotate", "gossip", $"-skip={name}");
        string repeated = await SucceedAsync(cluster, "rotate", "gossip", $"-skip={name}");

        Assert.NotEqual(old, Assert.Single(KeysOf(cluster, [cluster.Server])));
        Assert.DoesNotContain("checked", repeated, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_skipped_member_that_answers_stays_in_gossip()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();

        await SucceedAsync(cluster, "rotate", "gossip", "-skip=c1");

        Assert.Single(KeysOf(cluster, cluster.Agents));
    }

    [Fact]
    public async Task A_keyring_that_fails_and_is_not_skipped_keeps_the_old_key_valid()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        string old = Assert.Single(KeysOf(cluster, cluster.Agents));
        await cluster.LoseAsync(cluster.Agents[3]);

        (int code, string printed) = await cluster.DistributeAsync("rotate", "gossip", "-skip=c1", "-timeout=0s");

        Assert.Equal((1, true), (code, printed.Contains("have failed:\n  c1.dc2: ", StringComparison.Ordinal)));
        Assert.Contains(old, KeysOf(cluster, [cluster.Server]));
    }

    [Fact]
    public async Task A_datacenter_that_has_missed_tokens_gets_them_only_when_it_is_named()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        string file = cluster.PathOf(cluster.Agents[3].Address, HostEdit.TokensFile);
        await SucceedAsync(cluster, "rotate", "tokens", Skip);

        await SucceedAsync(cluster, "rotate", "tokens");
        bool wasServed = File.Exists(file);
        await SucceedAsync(cluster, "rotate", "tokens", Also);

        Assert.Equal((false, true), (wasServed, await cluster.AcceptsAsync(AgentFile.Get(File.ReadAllText(file), "acl.tokens.agent"))));
    }

    [Fact]
    public async Task The_next_rotation_neither_serves_a_datacenter_that_is_behind_nor_passes_it_in_silence()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        await SucceedAsync(cluster, "rotate", "tokens", Skip);

        (int code, string printed) = await cluster.DistributeAsync("rotate", "gossip");

        Assert.Equal((1, true), (code, printed.Contains("first run: consul rotate tokens -also='*.dc2'", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_datacenter_that_was_mended_by_hand_takes_part_again()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        await SucceedAsync(cluster, "rotate", "tokens", Skip);
        string tokens = File.ReadAllText(cluster.PathOf(cluster.Client.Address, HostEdit.TokensFile));
        cluster.Agents[2..].ForEach(agent => ClusterFiles.Write(cluster.PathOf(agent.Address, HostEdit.TokensFile), tokens));
        string dead = Api.Hosting.Gossip.UsedSecrets.MarkOf(cluster.Shared);
        await cluster.UntilAsync("internal/members?dc=dc2", members => members.StartsWith('[') && !members.Contains(dead));

        Assert.DoesNotContain("Not reached", await SucceedAsync(cluster, "rotate", "gossip"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_datacenter_that_has_missed_both_rotations_works_again_after_the_printed_steps()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        await SucceedAsync(cluster, "rotate", "tokens", Skip);
        await SucceedAsync(cluster, "rotate", "gossip", Skip);
        HostedAgent far = cluster.Agents[2];

        await SucceedAsync(cluster, "rotate", "gossip", Also);
        File.Copy(cluster.PathOf("out", "hosts", far.Name, HostEdit.GossipFile), cluster.PathOf(far.Address, HostEdit.GossipFile));
        await far.StopAsync();
        File.Delete(cluster.PathOf($"{far.Address}.data", "serf", "remote.keyring"));
        await cluster.RestartAsync(far);
        await cluster.UntilAsync("internal/members?dc=dc2", static members => members.Split("\"holds\"").Length == 3);
        await cluster.UntilAsync("operator/keyring", static pools => pools.StartsWith('['));
        await SucceedAsync(cluster, "rotate", "gossip", Also);

        Assert.Single(KeysOf(cluster, cluster.Agents));
        await cluster.UntilAllResolveAsync();
        Assert.DoesNotContain("Not reached", await SucceedAsync(cluster, "rotate", "gossip"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rotation_of_global_tokens_does_not_begin_without_the_primary()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        cluster.AsksSecondary = true;
        await cluster.Server.StopAsync();

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens", "-skip=*.dc1");

        Assert.Equal((1, 0), (code, (await cluster.RunAsync("rotate", "status")).Code));
        Assert.StartsWith("Only the primary datacenter can", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_has_left_is_named_by_the_rotation_that_it_misses_and_served_by_its_name()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await cluster.Client.SendAsync("PUT", "/v1/agent/leave", header: $"X-Consul-Token: {cluster.Files.Token("management").Secret}");
        await cluster.UntilAsync("/v1/agent/members", static members => members.Contains("\"Status\":3", StringComparison.Ordinal));

        Assert.Contains("Not reached:\n  c1: left", await cluster.ChangeAsync("rotate gossip"), StringComparison.Ordinal);
        await cluster.ChangeAsync("rotate tokens");
        Assert.DoesNotContain("Not reached", await cluster.ChangeAsync("init -sync"), StringComparison.Ordinal);
        await cluster.ChangeAsync("init -sync -also=c1");

        Assert.Equal(AgentFile.Get(cluster.Files.Read("clients/consul.hcl"), "encrypt"), cluster.AtClient("encrypt"));
        Assert.True(await cluster.AcceptsAsync(cluster.AtClient("agent")));
    }

    [Fact]
    public async Task A_removed_server_is_not_named_by_the_next_rotation()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await cluster.ChangeAsync($"init -add-server={cluster.Address(2)}");
        await cluster.StartAsync(2, $"servers/{cluster.Address(2)}");
        await cluster.UntilAsync("/v1/agent/members", static members => members.Split("\"uses\"").Length == 4);
        await cluster.ChangeAsync($"init -remove-server={cluster.Address(2)}");

        Assert.DoesNotContain("Not reached", await cluster.ChangeAsync("rotate gossip"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_evicted_node_is_not_named_by_the_next_rotation()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await cluster.Client.SendAsync("PUT", "/v1/agent/leave", header: $"X-Consul-Token: {cluster.Files.Token("management").Secret}");
        await cluster.UntilAsync("/v1/agent/members", static members => members.Contains("\"Status\":3", StringComparison.Ordinal));
        await cluster.ChangeAsync("evict c1");

        Assert.DoesNotContain("Not reached", await cluster.ChangeAsync("rotate gossip"), StringComparison.Ordinal);
    }

    private static async Task<string> SucceedAsync(HandMadeCluster cluster, params string[] words)
    {
        (int code, string printed) = await cluster.DistributeAsync(words);
        Assert.True(code == 0, printed);
        return printed;
    }

    /// <summary>Returns the keys that some agents have stored, for any pool.</summary>
    private static string[] KeysOf(HandMadeCluster cluster, List<HostedAgent> agents) =>
    [
        .. agents.SelectMany(agent => Directory.GetFiles(cluster.PathOf($"{agent.Address}.data", "serf"), "*.keyring"))
            .SelectMany(static file => JsonSerializer.Deserialize<string[]>(File.ReadAllText(file))!).Distinct(),
    ];
}
