using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Gossip;
using Praetor.Runtime;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>When a server with bootstrap_expect begins to form a cluster (gossip-raft 5).</summary>
public sealed class ClusterBootstrapTests
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public async Task A_bootstrap_is_attempted_only_when_the_expected_servers_are_known(int known, bool isAttempted) =>
        Assert.Equal(isAttempted, await AttemptsAsync(known));

    [Theory]
    [InlineData("", true)]
    [InlineData("running", false)]
    public async Task An_unverified_server_prevents_it_only_if_it_has_a_cluster(string cluster, bool isAttempted) =>
        Assert.Equal(isAttempted, await AttemptsAsync(3,
            Server(4) with { Tags = new Dictionary<string, string>(Server(4).Tags) { [PoolClusters.Tag] = cluster } }));

    [Fact]
    public async Task An_empty_server_beside_a_running_cluster_attempts_none() => Assert.False(await AttemptsAsync([Server(1), Server(2),
        Server(3) with { Tags = new Dictionary<string, string>(Server(3).Tags) { [PoolClusters.Tag] = "running" } }], []));

    private static Task<bool> AttemptsAsync(int known, params Member[] unverified) =>
        AttemptsAsync([.. Enumerable.Range(1, known).Select(Server)], unverified);

    private static async Task<bool> AttemptsAsync(Member[] members, Member[] unverified)
    {
        var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore());
        var options = new ServerOptions { ServerId = "s1", RpcAddress = "127.0.0.1:8300" };
        await using ServerRuntime server = ServerRuntime.Start(options, stores, new ManualTime(), NullLogger.Instance);
        using var log = new LogLines();
        using var stop = new CancellationTokenSource();
        var bootstrap = new ClusterBootstrap(
            server, new ServerDirectory(() => members), "s1", expect: 3, new ScriptedCalls(), new ManualTime(), log.CreateLogger("agent"))
        {
            Claimed = new ServerDirectory(() => unverified),
        };

        // The first attempt is decided before the first wait.
        Task running = bootstrap.RunAsync(stop.Token);
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        return log.All.Any(static line => line.Contains("attempting bootstrap", StringComparison.Ordinal));
    }

    private static Member Server(int number) => new()
    {
        Name = $"s{number}",
        Addr = $"127.0.0.{number}",
        Status = MemberStatus.Alive,
        Tags = new Dictionary<string, string>
        {
            ["role"] = "consul",
            ["id"] = $"s{number}",
            ["port"] = "8300",
            ["vsn"] = "2",
            ["build"] = "1.21.4",
            ["expect"] = "3",
        },
    };
}
