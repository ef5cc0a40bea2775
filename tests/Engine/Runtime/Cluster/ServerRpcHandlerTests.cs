using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Ports;
using Praetor.Runtime;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>What other datacenters get when a server cannot answer. Any other exception would be logged as a fault.</summary>
public class ServerRpcHandlerTests
{
    public static TheoryData<ServerMethod> Methods => [ServerMethod.Replicate, ServerMethod.RunQuery, ServerMethod.Authority, ServerMethod.CopyKeys, ServerMethod.ReportGateways];

    [Theory]
    [MemberData(nameof(Methods))]
    public async Task A_server_without_a_leader_sends_the_caller_to_the_next_one(ServerMethod method) =>
        Assert.Equal(ServerError.NotLeader, await ErrorAsync(method, new NoLeaderException()));

    [Theory]
    [MemberData(nameof(Methods))]
    public async Task A_token_without_the_right_is_a_refusal(ServerMethod method) =>
        Assert.Equal(ServerError.Other, await ErrorAsync(method, new Praetor.Core.Acl.PermissionDeniedException()));

    [Theory]
    [MemberData(nameof(Methods))]
    public async Task A_server_that_stands_aside_sends_the_caller_to_the_next_one(ServerMethod method) =>
        Assert.Equal(ServerError.NotLeader, await ErrorAsync(method, new InvalidOperationException("it has answered"), isAside: true));

    private static async Task<ServerError> ErrorAsync(ServerMethod method, Exception failure, bool isAside = false)
    {
        var options = new ServerOptions { ServerId = "s1", RpcAddress = "a:1" };
        var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore());
        await using var server = ServerRuntime.Start(options, stores, new ManualTime(), NullLogger.Instance);
        server.Freshness.IsBehind = isAside;
        var handler = new ServerRpcHandler(server);
        handler.Serve(method, (_, _) => throw failure);
        return (ServerError)(await Assert.ThrowsAsync<ServerErrorException>(() => handler.AnswerAsync(default, method, default, CancellationToken.None).AsTask())).Code;
    }
}
