using Praetor.Api.Cli.Commands.Init;

namespace Praetor.Tests.Cli.Init;

/// <summary>A rotation in one datacenter keeps the others working (cli 13.2).</summary>
[Slow]
public sealed class FederationTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Agents_of_another_datacenter_get_the_successor_of_a_shared_token(bool copiesTokens)
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2, copiesTokens: copiesTokens);

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens");

        Assert.True(code == 0, printed);
        Assert.False(await cluster.AcceptsAsync(cluster.Shared));
        string far = File.ReadAllText(cluster.PathOf(cluster.Agents[3].Address, HostEdit.TokensFile));
        Assert.True(await cluster.AcceptsAsync(AgentFile.Get(far, "acl.tokens.default")));
        await cluster.UntilAllResolveAsync();
    }

    [Fact]
    public async Task An_eviction_in_the_secondary_leaves_DNS_working_in_the_primary()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2, detectsFailures: true);
        await cluster.LoseAsync(cluster.Agents[3]);
        await cluster.UntilAsync("internal/members?dc=dc2", static members => members.Contains("\"Status\":4", StringComparison.Ordinal));
        cluster.AsksSecondary = true;

        (int code, string printed) = await cluster.DistributeAsync("evict", "c1");

        Assert.True(code == 0, printed);
        Assert.False(await cluster.AcceptsAsync(cluster.Shared));
        string far = File.ReadAllText(cluster.PathOf(cluster.Client.Address, HostEdit.TokensFile));
        Assert.True(await cluster.AcceptsAsync(AgentFile.Get(far, "acl.tokens.default")));
        await cluster.UntilAllResolveAsync("s1");
    }

    [Fact]
    public async Task Agents_of_another_datacenter_get_the_new_gossip_key_into_their_files()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);

        (int code, string printed) = await cluster.DistributeAsync("rotate", "gossip");

        Assert.True(code == 0, printed);
        Assert.Single(cluster.Agents.Select(agent => File.ReadAllText(cluster.PathOf(agent.Address, HostEdit.GossipFile))).Distinct());
    }

    [Fact]
    public async Task A_repeat_gives_the_gossip_key_again_to_one_that_has_its_old_files()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        await cluster.DistributeAsync("rotate", "gossip");
        string file = cluster.PathOf(cluster.Agents[3].Address, HostEdit.GossipFile);
        File.Delete(file);
        await cluster.UntilAsync("operator/doctor?dc=dc2", static found => found.Contains("\"DeadSecret\":true", StringComparison.Ordinal));

        (int code, string printed) = await cluster.DistributeAsync("rotate", "gossip");

        Assert.True(code == 0, printed);
        Assert.True(File.Exists(file));
    }

    [Fact]
    public async Task The_doctor_of_a_datacenter_that_copies_tokens_finds_a_dead_one_at_a_client()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        string dead = $$"""acl { tokens { dns = "{{NewCluster.NewSecret()}}" } }""";

        ClusterFiles.Write(cluster.PathOf(cluster.Agents[3].Address, HostEdit.TokensFile), dead);

        await cluster.UntilAsync("operator/doctor?dc=dc2",
            static found => found.Contains("\"Nodes\":[\"c1\"],\"Text\":\"The dns token does not exist", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_silent_datacenter_stops_a_rotation_before_it_begins()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        await cluster.LoseAsync(cluster.Agents[2]);

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens");

        Assert.Equal((1, true), (code, printed.Contains("add -skip='*.dc2'", StringComparison.Ordinal)));
        Assert.Equal(404, (await cluster.SendAsync("GET", "kv/praetor/init")).Status);
    }

    [Fact]
    public async Task A_skipped_datacenter_is_named_as_not_reached()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        await cluster.LoseAsync(cluster.Agents[2]);

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens", "-skip=*.dc2");

        Assert.True(code == 0, printed);
        Assert.Contains("Not reached:\n  *.dc2: skipped", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_in_another_datacenter_keeps_its_token_from_being_deleted()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        await cluster.RegisterAsync(cluster.Agents[3], cluster.Shared);

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens");

        Assert.Equal((1, true), (code, await cluster.AcceptsAsync(cluster.Shared)));
        Assert.Contains("c1.dc2: a service or check from the API has the token", printed, StringComparison.Ordinal);
    }
}
