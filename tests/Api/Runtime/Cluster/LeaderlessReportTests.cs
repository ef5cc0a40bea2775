using System.Buffers;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>What the log says while there is no leader.</summary>
public sealed class LeaderlessReportTests
{
    private static readonly ServerMember[] s_three = [new("a", "127.0.0.1:8300", IsVoter: true), new("b", "127.0.0.2:8300", IsVoter: true), new("c", "127.0.0.3:8300", IsVoter: true)];

    private static DatacenterServer Server(string id, MemberStatus status = MemberStatus.Alive) => new(id, "s-" + id, $"{id}:8300", status, Expect: 3, IsBootstrap: false);

    [Theory]
    [InlineData("a", "", "1 of 3 voters reachable, missing s-b (127.0.0.2:8300), s-c (127.0.0.3:8300)")]
    [InlineData("a", "bc", "3 of 3 voters reachable, check that their server ports (8300) reach each other")]
    [InlineData("a", "b", "2 of 3 voters reachable, missing s-c (127.0.0.3:8300). "
        + "The reachable ones are no majority if one of them was removed or has lost data; see their logs")]
    [InlineData("d", "", "this server does not vote, the logs of those that do tell the cause")]
    public void The_report_of_an_outage_names_the_unreachable_voters(string own, string heard, string report) =>
        Assert.Equal($"no leader for 40s: {report}", LeaderlessReport.Outage(s_three, heard.Contains, static id => "s-" + id, own, TimeSpan.FromSeconds(40.2)));

    [Fact]
    public async Task A_voter_is_reachable_while_it_sends_Raft_messages()
    {
        var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore());
        var network = new MemoryNetwork();
        var options = new ServerOptions { ServerId = "a", RpcAddress = "127.0.0.1:8300" };
        await using ServerRuntime server = ServerRuntime.Start(options, stores, TimeProvider.System, NullLogger.Instance, network.Of("a"));
        Assert.Null(await server.BootstrapAsync(new ClusterConfiguration(s_three)));
        network.Join("a", server);
        await Agent.AgentHarness.UntilAsync(() => server.HasPeers, "no server set");

        var answer = new ArrayBufferWriter<byte>();
        RaftMessageCodec.EncodeHead(answer, new RaftMessage(RaftMessageKind.PreVoteReply, "b", "a", 0), []);
        network.Of("b").Send(new ServerAddress("a", ""), ServerMethod.Raft, answer.WrittenSpan);

        Assert.Equal((true, false), (server.HasHeardFrom("b", TimeSpan.FromMinutes(1)), server.HasHeardFrom("c", TimeSpan.FromMinutes(1))));
    }

    [Fact]
    public void A_server_that_waits_for_its_bootstrap_reports_how_many_servers_are_missing() => Assert.Equal(
        "no known peers, aborting election: 1 of 3 expected servers found (s-a). Start the others with bootstrap_expect = 3 and make them join (retry_join)",
        LeaderlessReport.Waiting([Server("a"), Server("b", MemberStatus.Failed)], expect: 3));

    [Fact]
    public void An_empty_server_beside_a_cluster_reports_that_it_waits_for_its_leader() => Assert.StartsWith(
        "no known peers, aborting election: this server waits for the leader of the cluster of s-b to add it.",
        LeaderlessReport.Waiting([Server("a"), Server("b") with { ClusterId = "running" }], expect: 3), StringComparison.Ordinal);

    [Fact]
    public async Task A_server_without_bootstrap_settings_repeatedly_reports_what_it_waits_for()
    {
        var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore());
        using var log = new LogLines();
        await using ServerRuntime server = ServerRuntime.Start(new ServerOptions { ServerId = "a", RpcAddress = "127.0.0.1:8300" }, stores, TimeProvider.System, log.CreateLogger("raft"));
        var time = new ManualTime();
        using var stop = new CancellationTokenSource();
        Task running = new LeaderlessReport(server, new ServerDirectory(static () => []), "a", expect: 0, time, log.CreateLogger("raft")).RunAsync(stop.Token);
        for (int reports = 0; reports < 3; reports++)
        {
            await Agent.AgentHarness.UntilAsync(() => time.ActiveTimers == 1, "the report does not wait");
            Assert.Equal(reports, log.All.Count(static line => line.StartsWith("[WARN]  raft: no known peers, aborting election: this server waits to be added to a cluster.", StringComparison.Ordinal)));
            time.Advance(TimeSpan.FromSeconds(10));
        }

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }
}
