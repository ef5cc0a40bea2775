using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Consensus;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>The first moment of a cluster, before the leader's duties have run.</summary>
public sealed class HistoryDutyTests
{
    private const long MaxBytes = 1 << 20;

    [Fact]
    public async Task The_first_writes_of_a_new_cluster_leave_versions()
    {
        await using ServerRuntime server = Start(MaxBytes);

        await WriteThreeValuesAsync(server);

        Assert.Equal(2, server.Root.History.OfKey("k"u8).Count());
    }

    [Theory]
    [InlineData(MaxBytes, 2)]
    [InlineData(0, 0)]
    public async Task A_restore_into_a_new_cluster_keeps_as_much_history_as_its_leader_is_configured_to(long maxBytes, int versions)
    {
        await using ServerRuntime source = Start(MaxBytes);
        await WriteThreeValuesAsync(source);
        using var archive = new MemoryStream();
        await source.WriteArchiveAsync(source.Root, archive, CancellationToken.None);
        archive.Position = 0;
        await using ServerRuntime target = Start(maxBytes);
        await target.ProposeAsync(new SetFeatureLevel(FeatureLevel.Supported).Encode(), CancellationToken.None);

        await target.RestoreArchiveAsync(archive, "", CancellationToken.None);

        Assert.Equal(versions, target.Root.History.OfKey("k"u8).Count());
    }

    [Fact]
    public async Task The_floor_of_the_feature_level_precedes_the_first_write_beside_a_server_that_gossip_does_not_know()
    {
        await using ServerRuntime server = Start(maxBytes: 0, new ServerMember("dead", "127.0.0.2:8300", IsVoter: false));

        await WriteThreeValuesAsync(server);

        Assert.Equal(FeatureLevel.Floor, server.Root.FeatureLevel);
    }

    private static ServerRuntime Start(long maxBytes, params ServerMember[] others)
    {
        var options = new ServerOptions
        {
            ServerId = "new",
            RpcAddress = "127.0.0.1:8300",
            Bootstrap = true,
            RecoveredServers = new ClusterConfiguration([new ServerMember("new", "127.0.0.1:8300", IsVoter: true), .. others]),
        };
        var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore());
        ServerRuntime server = ServerRuntime.Start(options, stores, TimeProvider.System, NullLogger.Instance);
        new FeatureLevelDuty(server, new ServerDirectory(static () => []), "new", TimeProvider.System, NullLogger.Instance).PrecedeWrites();
        new HistoryDuty(server, maxBytes, TimeProvider.System, NullLogger.Instance).PrecedeWrites();
        return server;
    }

    private static async Task WriteThreeValuesAsync(ServerRuntime server)
    {
        for (byte value = 1; value <= 3; value++)
            Assert.True((await server.ProposeAsync(new SetKey("k"u8, 0, null, [value]).Encode(), CancellationToken.None)).IsApplied);
    }
}
