using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Autopilot;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Peering;
using Praetor.Core.State.Replication;
using Praetor.Core.State.Restore;
using Praetor.Core.State.Uploads;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Datacenters.Keys;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Runtime.Peering;
using Praetor.Runtime.Server;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>What a leader decides after it was deposed without noticing never reaches its successor.</summary>
public sealed class DeposedLeaderTests : IAsyncLifetime
{
    private static readonly NodeRecord s_node = new() { Name = "n1", Address = "10.0.0.1" };

    private readonly SteeredCluster _cluster = new();
    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _end = new(TimeSpan.FromSeconds(60));

    private ServerRuntime Old => _cluster.Old;

    private ServerRuntime Next => _cluster.Next;

    public async ValueTask InitializeAsync() => await _cluster.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _cluster.DisposeAsync();
        _end.Dispose();
    }

    [Theory]
    [InlineData(MemberStatus.Failed)]
    [InlineData(MemberStatus.Left)]
    public async Task A_node_that_has_returned_stays_healthy(MemberStatus seen)
    {
        var member = new Member { Name = "n1", Addr = "10.0.0.1", Status = seen };
        await WriteAsync(Old, MemberReconciliation.Alive(member, null)!.Encode());
        await DeposeAsync();
        var parts = new LeaderDutyDependencies { Catalog = new ServerCatalogAccess(Old) { WritesAsLeader = true }, Members = () => [member], Term = () => Old.ReadyTerm };
        await using var duties = new LeaderDuties(parts, _time, NullLogger.Instance);

        await DecideAsync(duties.Start);

        Assert.Equal("passing", Next.Root.Catalog.FindCheck("n1", "serfHealth")?.Status);
    }

    [Fact]
    public async Task A_server_that_answers_the_successor_is_not_removed()
    {
        await DeposeAsync();
        await _cluster.SkipAsync(0, 5000);
        static Member Server(string id, MemberStatus status) => new() { Name = id, Addr = "", Status = status, Tags = new SortedList<string, string> { ["id"] = id } };
        var log = new RecordedLog();
        bool IsRemoved() => !Next.Status.Servers.Any(static server => server.Id == "s3");
        // The server learns of its successor between the judgement and the removal.
        var autopilot = new Autopilot(Old, () => [Server("s2", MemberStatus.Alive), Server("s3", MemberStatus.Failed)], () => new AutopilotConfig { CleanupDeadServers = true },
            _ => Task.Run(_cluster.HealAsync).Wait(TimeSpan.FromSeconds(30)), _time, log);

        _ = autopilot.RunAsync(_end.Token);
        _time.Advance(TimeSpan.FromSeconds(10));
        await AgentHarness.UntilAsync(() => IsRemoved() || log.Contains("not removed"), "no attempt");

        Assert.False(IsRemoved());
    }

    [Fact]
    public async Task A_new_token_with_the_accessor_of_an_expired_one_is_not_deleted()
    {
        var token = new AclToken { AccessorId = Guid.NewGuid().ToString(), SecretId = Guid.NewGuid().ToString() };
        await WriteAsync(Old, new SetToken(token with { ExpirationTime = _time.GetUtcNow().AddHours(-1) }, AclWrite.Put).Encode());
        await DeposeAsync();
        await WriteAsync(Next, new DeleteTokens([token.AccessorId]).Encode());
        await WriteAsync(Next, new SetToken(token, AclWrite.Put).Encode());

        await DecideAsync(() =>
            _ = new AclDuty(Old, static () => "", _time, NullLogger.Instance) { IsPrimary = false }.RunAsync(_end.Token));

        Assert.NotNull(Next.Root.Acl.FindToken(token.AccessorId));
    }

    [Fact]
    public async Task The_history_keeps_the_size_that_the_successor_wants()
    {
        await DeposeAsync();

        await DecideAsync(() => _ = new HistoryDuty(Old, 1 << 20, _time, NullLogger.Instance).RunAsync(_end.Token));

        Assert.Equal(0, Next.Root.History.MaxBytes);
    }

    [Fact]
    public async Task Rules_for_copying_keys_do_not_come_into_force()
    {
        await DeposeAsync();
        var federation = new Federation("dc1", new WanView(static () => [], static () => new Dictionary<string, double>()), _cluster.Network.Of("s1"), TimeSpan.Zero, seed: 1, _time, NullLogger.Instance);
        var rounds = new ReplicationRounds(new ReplicaHost(Old), federation, _time, NullLogger.Instance);

        await DecideAsync(() => _ = new KeyReplication(static () => [new KeyRule("dc2", "a/", "a/")], Old, federation, rounds, static () => "", _time, NullLogger.Instance).RunAsync(_end.Token));

        Assert.Empty(Next.Root.KeyReplicas);
    }

    [Fact]
    public async Task An_upload_and_a_restore_are_not_dropped_as_idle()
    {
        await WriteAsync(Old, new BeginRestore("r", 1).Encode());
        await WriteAsync(Old, new UploadPiece("u", 0, "a"u8).Encode());
        await DeposeAsync();
        using var duty = new AbandonedRestores(Old, _time);

        await DecideAsync(() => _time.Advance(TimeSpan.FromMinutes(11)));

        Assert.Equal((1, "r"), (Next.Root.Uploads.Length, Next.Root.Staged?.Id));
    }

    [Fact]
    public async Task An_old_message_of_a_peer_does_not_replace_newer_imports()
    {
        PeeringRecord peering = await PeerAsync();
        var instance = new SharedInstance(s_node, new ServiceRecord { Id = "web", Name = "web" }, SharedHealth.Passing);
        await WriteAsync(Next, new ImportServices("east", "1", [new ServiceUpdate("web", [instance], null)]).Encode());

        await ReceiveAsync(peering, PeeringMessage.Services, FieldWriter.ToBytes(static to => ServiceUpdate.WriteAll(to, [new ServiceUpdate("web", [], Kept: [])])));

        Assert.Equal(["web"], Next.Root.OfPeer("east").Catalog.ServiceNames());
    }

    [Fact]
    public async Task An_old_message_of_a_peer_does_not_replace_newer_facts()
    {
        PeeringRecord peering = await PeerAsync();
        await WriteAsync(Next, new SetPeering(peering with { Remote = peering.Remote with { Services = ["new"] } }).Encode());

        await ReceiveAsync(peering, PeeringMessage.Facts, FieldWriter.ToBytes((peering.Remote with { Services = ["old"] }).Write));

        Assert.Equal(["new"], Next.Root.Peerings.Find("east")!.Remote.Services);
    }

    private static async Task WriteAsync(ServerRuntime server, CommandBuffer command) => Assert.True((await server.ProposeAsync(command, default)).IsApplied);

    private async Task DeposeAsync()
    {
        await _cluster.CutAsync();
        await _cluster.ElectNextAsync();
    }

    /// <summary>Lets the deposed leader put a decision into its log, and then meet its successor.</summary>
    private async Task DecideAsync(Action decide)
    {
        decide();
        await AgentHarness.UntilAsync(() => Old.Status.LastLogIndex > Old.Root.Index, "no decision");
        await _cluster.HealAsync();
    }

    private async Task<PeeringRecord> PeerAsync()
    {
        await WriteAsync(Old, new SetPeering(new PeeringRecord { Id = "1", Name = "east" }).Encode());
        await DeposeAsync();
        return Old.Root.Peerings.Find("east")!;
    }

    private Task ReceiveAsync(PeeringRecord peering, PeeringMessage kind, byte[] body) => Task.WhenAll(
        new PeerStreams(Old, _time, NullLogger.Instance).RunAsync(peering, new Unread(new ReceivedMessage(kind, body)), _end.Token), DecideAsync(static () => { }));

    /// <summary>A connection in which a message has waited.</summary>
    private sealed class Unread(ReceivedMessage message) : IPeeringConnection
    {
        public Task SendAsync(PeeringMessage kind, ReadOnlyMemory<byte> body, CancellationToken cancellation) => Task.CompletedTask;

        public Task<ReceivedMessage> ReceiveAsync(int maxBytes, CancellationToken cancellation) => Task.FromResult(message);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
