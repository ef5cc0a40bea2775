using Praetor.Api.Cli.Commands.Init;

namespace Praetor.Tests.Cli.Init;

/// <summary>The changes of init, and what keeps two changes apart (cli 13.2).</summary>
[Slow]
public sealed class ChangeTests
{
    [Feature("init")]
    [Fact]
    public async Task A_server_that_is_added_twice_joins_once_and_is_protected_from_clients()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();

        await cluster.ChangeAsync($"init -add-server={cluster.Address(2)}");
        await cluster.ChangeAsync($"init -add-server={cluster.Address(2)}");
        await cluster.StartAsync(2, $"servers/{cluster.Address(2)}");

        KnownAgent added = cluster.Files.Servers[1];
        await cluster.UntilAsync("/v1/operator/raft/configuration", peers => peers.Contains(added.Node, StringComparison.Ordinal));
        Assert.True(await cluster.AcceptsAsync(added.Token.Secret));
        Assert.Equal(2, (await cluster.JsonAsync("/v1/operator/autopilot/configuration")).GetProperty("MinQuorum").GetInt32());
        Assert.Equal(2, (await cluster.AskAsync("/v1/acl/policy/name/clients")).Body.Split(added.Node).Length);
    }

    [Fact]
    public async Task Removing_an_added_server_leaves_the_files_as_init_wrote_them_and_its_token_dead()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string before = ClusterDirectory.TextIn(cluster.Files.Servers[0].Folder), joined = cluster.AtClient("retry_join");
        await cluster.ChangeAsync($"init -add-server={cluster.Address(2)}");
        string token = cluster.Files.Servers[1].Token.Secret;

        await cluster.ChangeAsync($"init -remove-server={cluster.Address(2)}");

        Assert.Equal(before, ClusterDirectory.TextIn(Assert.Single(cluster.Files.Servers).Folder));
        Assert.Equal((joined, false), (cluster.AtClient("retry_join"), await cluster.AcceptsAsync(token)));
    }

    [Fact]
    public async Task A_dry_run_changes_nothing()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();

        string printed = await cluster.ChangeAsync($"init -add-server={cluster.Address(2)} -dry-run");

        Assert.Contains("min_quorum", printed, StringComparison.Ordinal);
        Assert.Equal((1, 404), (cluster.Files.Servers.Count, (await cluster.AskAsync("/v1/kv/?recurse")).Status));
    }

    [Fact]
    public async Task An_unfinished_change_keeps_out_others_in_each_copy_of_the_directory()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        cluster.Copy("cluster", "copy", static text => text);
        await cluster.RefusalAsync("rotate tokens", "false");

        Assert.Contains("consul rotate tokens -dir=cluster\n", await cluster.RefusalAsync("rotate gossip"), StringComparison.Ordinal);
        Assert.Contains("has begun in another copy", await cluster.RefusalAsync("rotate tokens -dir=copy"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_outdated_copy_of_the_directory_is_refused()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        cluster.Copy("cluster", "copy", static text => text);
        await cluster.ChangeAsync("init -add-client=c7");

        Assert.Contains("this one is outdated", await cluster.RefusalAsync("rotate gossip -dir=copy"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_directory_of_another_cluster_is_refused()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await cluster.RunAsync("init", $"-servers={cluster.Address(1)}", "-dir=other");

        Assert.Contains("directory of another cluster", await cluster.RefusalAsync("rotate ca -dir=other"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_dry_run_from_an_outdated_copy_is_refused()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        cluster.Copy("cluster", "copy", static text => text);
        await cluster.ChangeAsync("init -add-client=c7");

        Assert.Contains("init -adopt", await cluster.RefusalAsync("rotate gossip -dir=copy -dry-run"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unfinished_change_is_a_finding_until_it_is_abandoned()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await cluster.RefusalAsync("rotate tokens", "false");
        (string findings, (int code, string shown)) = (await cluster.FindingsAsync(), await cluster.RunAsync("rotate", "status"));

        Assert.Equal(0, (await cluster.RunAsync("rotate", "abandon")).Code);

        Assert.Contains("`praetor rotate tokens` has begun at 2", findings, StringComparison.Ordinal);
        Assert.Equal((3, true), (code, shown.StartsWith("\"rotate tokens\" has begun", StringComparison.Ordinal)));
        Assert.DoesNotContain("has begun", await cluster.FindingsAsync(), StringComparison.Ordinal);
        await cluster.ChangeAsync("init -add-client=c7");
    }

    [Theory]
    [InlineData("printf 'Authorized use only'; SSH")]
    [InlineData("[ -e dropped.%a ] || { touch dropped.%a; exit 255; }; SSH")]
    public async Task Neither_a_banner_nor_a_dropped_connection_stops_a_change(string ssh)
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        ssh = ssh.Replace("dropped", cluster.PathOf("dropped"), StringComparison.Ordinal)
            .Replace("SSH", cluster.Ssh, StringComparison.Ordinal);

        Assert.Equal(0, (await cluster.RunAsync("rotate", "gossip", $"-ssh={ssh}")).Code);
    }

    [Theory]
    [InlineData("a;b")]
    [InlineData("-oProxyCommand")]
    [InlineData("$(a)")]
    public async Task A_node_name_never_becomes_part_of_a_command(string name) => Assert.Equal("its node name is no host name",
        await new RemoteFiles("false", TimeProvider.System).EditAsync(new(name, "127.0.0.1", true, new("", "")), null, new HostEdit(),
            TestContext.Current.CancellationToken));
}
