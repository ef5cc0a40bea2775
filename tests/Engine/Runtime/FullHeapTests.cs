using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Limits;
using Praetor.Core.State.Peering;
using Praetor.Core.State.Replication;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Datacenters.Keys;
using Praetor.Runtime.Peering;
using Praetor.Runtime.Server;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.Runtime;

/// <summary>Imports, copies and large removals on a server whose heap is full (config 5.13).</summary>
public sealed class FullHeapTests : IAsyncLifetime
{
    private const int Roomy = 10, Full = 85;
    private const int LargeNode = RemovalSteps.FewRows + (2 * RemovalSteps.StepSize);

    private static readonly KeyRule s_rule = new("dc2", "app/", "copy/");

    private readonly SmallServer _server = new() { FixedUse = Roomy << 20 };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private StateRoot Root => _server.Runtime.Root;

    private ServerCatalogAccess AsLeader => new(_server.Runtime) { WritesAsLeader = true };

    public ValueTask InitializeAsync() => new(_server.StartAsync());

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData(Roomy, 1)]
    [InlineData(Full, 3)]
    public async Task The_leader_reaps_a_large_node_in_steps_if_memory_is_short(int used, int entries)
    {
        await AddNodeAsync("n", LargeNode);
        long before = await FillAsync(used);

        Assert.Null(await AsLeader.DeregisterAsync(new DeregisterRequest("n", "", ""), "", Cancellation));

        Assert.Equal((0, before + entries), (Root.Catalog.NodeCount, Root.Index));
    }

    [Fact]
    public async Task The_leader_holds_only_its_own_rows_of_a_member()
    {
        await WriteAsync((Node("n") with { Service = Service("web"), Checks = [Check("c", "passing")] }).Encode());
        await WriteAsync((Node("n") with { Service = Service("consul"), Checks = [Check("serfHealth", "passing")] }).Encode());

        NodeView view = (await AsLeader.ReadNodeAsync("n", 0, TimeSpan.Zero, "", Cancellation)).View!;

        Assert.Equal(("consul", "serfHealth"), (Assert.Single(view.Services).Id, Assert.Single(view.Checks).CheckId));
    }

    [Fact]
    public async Task The_lease_of_a_large_node_ends_in_steps()
    {
        await AddNodeAsync("n", LargeNode);
        await WriteAsync(new RegisterLeased(1000, Node("n")).Encode());
        long before = await FillAsync(Full);

        await AgentHarness.UntilAsync(() =>
        {
            _server.Time.Advance(TimeSpan.FromMilliseconds(20));
            return Root.Catalog.NodeCount == 0;
        }, "the node stays");

        Assert.Equal(before + 3, Root.Index);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public async Task An_expiry_stops_before_too_many_rows_even_after_a_renewal(bool renews, int nodesLeft)
    {
        foreach (string node in (string[])["a", "b"])
        {
            await AddNodeAsync(node, (RemovalSteps.FewRows / 2) + 1);
            await WriteAsync(new RegisterLeased(1000, Node(node)).Encode());
        }

        ExpireLeases part = RemovalSteps.OfExpiry(Root, new ExpireLeases("", 512, [new Lease(1000, Root.ClientIndex)]), out _);
        if (renews)
            await WriteAsync(new RegisterLeased(1000, Node("a")).Encode());
        await WriteAsync(part.Encode());

        Assert.Equal(nodesLeft, Root.Catalog.NodeCount);
    }

    [Fact]
    public async Task An_auth_method_that_does_not_fit_one_entry_is_deleted_in_steps()
    {
        await WriteAsync(new SetAuthMethod(new AuthMethod { Name = "m" }).Encode());
        await WriteManyAsync(3000, static i =>
            new SetToken(new AclToken { AccessorId = $"a{i}", SecretId = $"s{i}", AuthMethod = i > 0 ? "m" : "" }, AclWrite.Put).Encode());
        await FillAsync(Full);

        Assert.Equal(FailureKind.Limit, (await _server.Runtime.ProposeAsync(new DeleteAuthMethod("m").Encode(), Cancellation)).Kind);
        Assert.True((await LargeRemovals.DeleteAuthMethodAsync(_server.Runtime, "M", "")).IsApplied);

        Assert.Equal((0, 1), (Root.Acl.AuthMethods.Count, Root.Acl.Tokens.Count));
    }

    [Fact]
    public async Task A_copy_takes_new_keys_only_while_there_is_room()
    {
        await WriteAsync(new SetKeyRules([s_rule]).Encode());
        await CopyAsync(Key("old"));
        await FillAsync(Full);

        Assert.True(await CopyAsync(Key("old") with { Value = [2] }));
        IOException refusal = await Assert.ThrowsAsync<IOException>(() => CopyAsync(Key("new")));
        Assert.Contains("low on memory", refusal.Message, StringComparison.Ordinal);

        await FillAsync(Roomy);
        Assert.True(await CopyAsync(Key("new")));
    }

    [Fact]
    public async Task A_copy_deletes_many_keys_in_steps_before_it_moves_on()
    {
        await WriteAsync(new SetKeyRules([s_rule]).Encode());
        await CopyAsync([Key("a"), .. Enumerable.Range(0, 30 * RemovalSteps.StepSize).Select(static i => Key($"k{i}")), Key("z")]);
        await FillAsync(Full);
        KeyRange gap = Key("a") with { Until = Bytes("z") };

        Assert.False(await CopyAsync(gap));

        Assert.Equal((2, 1), (Root.Kv.Count, Root.KeyReplicas[0].Position.PassIndex));
        Assert.True(await CopyAsync(gap));
    }

    [Fact]
    public async Task A_peer_changes_health_but_adds_nothing()
    {
        PeeringRecord peering = await AddPeerAsync(nodes: 1);
        await FillAsync(Full);
        var grown = new SharedInstance(Node("n0").Node, Service("web") with { Tags = [new string('x', 4000)] }, SharedHealth.Critical);
        var streams = new PeerStreams(_server.Runtime, _server.Time, NullLogger.Instance);
        await using var peer = new OneMessage(new ServiceUpdate("web", [grown, Instance(1)], null));
        using var ending = new CancellationTokenSource();

        Task stream = streams.RunAsync(peering, peer, ending.Token);
        await AgentHarness.UntilAsync(() => Root.OfPeer("east").Catalog.ChecksOfNode("n0").Single().Status == "critical", "no change");
        string error = streams.Of(peering)!.Error;
        await ending.CancelAsync();
        await stream;

        CatalogTables imports = Root.OfPeer("east").Catalog;
        Assert.Equal((1, 0), (imports.ServiceCount, imports.FindService("n0", "web")!.Tags?.Length ?? 0));
        Assert.Contains("low on memory", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(10, true)]
    [InlineData(12_000, false)]
    public async Task The_room_for_the_loss_of_a_peer_stays_free(int nodes, bool isAdmitted)
    {
        await AddPeerAsync(nodes);
        await FillAsync(used: 74);
        await _server.Runtime.Admission!.ShortageAsync(Root);

        Assert.Equal(isAdmitted, (await _server.Runtime.ProposeAsync(new SetKey("k"u8, 0, null, "v"u8).Encode(), Cancellation)).IsApplied);
    }

    private static KeyRange Key(string name) => new(Bytes(name), Bytes(name + "\0"), 0, [1]);

    private static SharedInstance Instance(int node) => new(Node($"n{node}").Node, Service("web"), SharedHealth.Passing);

    private async Task<PeeringRecord> AddPeerAsync(int nodes)
    {
        await WriteAsync(new SetPeering(new PeeringRecord { Id = "id", Name = "east" }).Encode());
        await WriteAsync(new ImportServices("east", "id", [new("web", [.. Enumerable.Range(0, nodes).Select(Instance)], null)]).Encode());
        return Root.Peerings.Find("east")!;
    }

    private Task<bool> CopyAsync(params KeyRange[] ranges)
    {
        KeyPosition before = Root.KeyReplicas[0].Position;
        var piece = new CopyKeys(s_rule, before, new KeyPiece(ranges, before with { PassIndex = before.PassIndex + 1 }));
        return new KeyCopy(s_rule, _server.Runtime, null!, static () => "", _server.Time).WriteAsync(piece, null, Cancellation);
    }

    /// <summary>Sets the MiB in use, of 100, and makes admission look with a long command. Returns the index of the state.</summary>
    private async Task<long> FillAsync(int used)
    {
        _server.FixedUse = used << 20;
        using CommandBuffer command = new DeleteKey(new byte[64 * 1024], null).Encode();
        await _server.Runtime.Admission!.RefusalAsync(command, Root);
        return Root.Index;
    }

    private Task AddNodeAsync(string name, int instances) =>
        WriteManyAsync(instances, i => (Node(name) with { Service = Service($"s{i}") }).Encode());

    private async Task WriteManyAsync(int count, Func<int, CommandBuffer> command)
    {
        foreach (int[] together in Enumerable.Range(0, count).Chunk(256))
            await Task.WhenAll(together.Select(i => WriteAsync(command(i))));
    }

    private async Task WriteAsync(CommandBuffer command) =>
        Assert.True((await _server.Runtime.ProposeAsync(command, Cancellation)).IsApplied);

    /// <summary>The clock stands still, so the stream asks for no second message.</summary>
    private sealed class OneMessage(ServiceUpdate update) : IPeeringConnection
    {
        public Task SendAsync(PeeringMessage kind, ReadOnlyMemory<byte> body, CancellationToken cancellation) =>
            cancellation.IsCancellationRequested ? Task.FromCanceled(cancellation) : Task.CompletedTask;

        public Task<ReceivedMessage> ReceiveAsync(int maxBytes, CancellationToken cancellation) =>
            Task.FromResult(new ReceivedMessage(PeeringMessage.Services, FieldWriter.ToBytes(to => ServiceUpdate.WriteAll(to, [update]))));

        public ValueTask DisposeAsync() => default;
    }
}
