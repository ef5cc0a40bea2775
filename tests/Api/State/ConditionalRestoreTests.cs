using System.Buffers;
using Praetor.Api.Migration;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Restore;
using Praetor.Core.State.Sessions;
using Praetor.Storage.Heap;

namespace Praetor.Tests.State;

/// <summary>Restores with a stamp, and with only the keys that differ (http-core 8.4).</summary>
public sealed class ConditionalRestoreTests
{
    private const string Session = "11111111-2222-3333-4444-555555555555";
    private const string NodeId = "aaaaaaaa-2222-3333-4444-555555555555";

    private static readonly CheckRecord s_alive = StateHarness.Check("serfHealth", CheckStatus.Passing);
    private static readonly CheckRecord s_awaited = AwaitedAgents.Marked(s_alive, DateTimeOffset.UnixEpoch);

    private readonly StateHarness _source = new();
    private readonly StateHarness _target = new();

    [Fact]
    public void Every_change_of_an_object_changes_the_stamp_and_no_restart_does()
    {
        foreach ((string name, byte[] bytes) in CommandExamples.All())
        {
            StateRoot before = _target.Root;
            var command = new CommandBuffer(bytes.Length);
            command.Write(bytes);
            _target.Apply(command);

            Assert.True(Content(before) == Content(_target.Root) || RestoreCondition.StampOf(before) != RestoreCondition.StampOf(_target.Root), $"{(CommandKind)bytes[0]}.{name}");
            Assert.Equal(RestoreCondition.StampOf(_target.Root), RestoreCondition.StampOf(Restarted(_target).Root));
        }

        static string Content(StateRoot root) =>
            string.Concat(StateObjects.Of(root).Select(static each => each.Fields())) + string.Join(' ', root.Kv.Scan([]).Select(static pair => pair.Value.ModifyIndex));
    }

    [Fact]
    public void A_write_earlier_in_the_same_batch_aborts_the_restore()
    {
        using CommandBuffer commit = Stage(_source.Root, keepsKeys: false).Encode(), write = new SetKey("mine"u8, 0, null, "x"u8).Encode();
        var results = new CommandResult[2];

        _target.Machine.Apply([new(_target.Index + 1, 1, LogEntryKind.Command, write.Memory), new(_target.Index + 2, 1, LogEntryKind.Command, commit.Memory)], results, _target.Changes);

        Assert.Equal((CommandOutcome.NotApplied, "x", null), (results[1].Outcome, _target.Value("mine"), _target.Root.Staged));
    }

    [Fact]
    public void The_differing_keys_give_the_state_of_the_source_on_every_server_and_leak_no_value()
    {
        var random = new Random(1);
        _source.Register(StateHarness.Node("n"));
        for (int i = 0; i < 300; i++)
            _source.Put($"{i}", "first");
        RestoreSteps.Restore(_target, _source);
        for (int round = 0; round < 40; round++)
        {
            for (int i = 0; i < 12; i++)
                Change(i < 9 ? _source : _target, random);
            KvTable part = PartialKeys.Of(_source.Kv, _target.Kv, static (wanted, present) => wanted.ValueSum == present.ValueSum)!;
            CommitRestoreIf commit = Stage(_source.Root with { Kv = part }, keepsKeys: true);

            foreach (StateHarness server in new[] { Restarted(_target), _target })
            {
                Assert.True(Apply(server, commit.Encode()) && Apply(server, commit.Encode()));
                Assert.Equal(Keys(_source), Keys(server));
                Assert.Equal(_source.Kv.HeldBy(Session), server.Kv.HeldBy(Session));
                Assert.Equal((_source.Root.Leases.Count, _source.Kv.Count), (server.Root.Leases.Count, (int)server.Heap.Count));
            }
        }

        static string[] Keys(StateHarness state) => Array.ConvertAll(state.Keys(""), key => $"{key} {state.Value(key)} {state.Get(key)! with { Version = 0 }}");
    }

    [Theory]
    [InlineData(NodeId, 1)]
    [InlineData("bbbbbbbb-2222-3333-4444-555555555555", 0)]
    public void A_running_agent_keeps_its_latest_services_and_checks_and_aborts_no_restore(string idAtSource, int sessions)
    {
        for (int i = 0; i < 50; i++)
            _source.Put("raises the index", $"{i}");
        _source.Register(StateHarness.Node("n", id: idAtSource) with { Service = StateHarness.Service("old"), Checks = [s_awaited, StateHarness.Check("disk", CheckStatus.Passing)] });
        _source.Apply(new CreateSession(new SessionRecord { Id = Session, Node = "n" }).Encode());
        RegisterRequest agent = StateHarness.Node("n", id: NodeId) with { Service = StateHarness.Service("web"), Checks = [s_alive] };
        _target.Register(agent);
        CommitRestoreIf commit = Stage(_source.Root, keepsKeys: false);
        _target.Register(agent with { Checks = [StateHarness.Check("http", CheckStatus.Critical, "web")] });

        Assert.True(Apply(_target, commit.Encode()));

        Assert.Equal(["web"], _target.Catalog.ServiceNames());
        Assert.Equal(["http critical", "serfHealth passing"], _target.Catalog.Checks().Select(static check => $"{check.CheckId} {check.Status}"));
        Assert.Equal((NodeId, sessions, _target.Root.ClientIndex), (_target.Catalog.FindNode("n")!.Id, _target.Root.Sessions.Count, _target.Catalog.ServicesIndex));
    }

    [Fact]
    public void The_removal_of_a_node_whose_agent_is_only_awaited_aborts_the_restore()
    {
        _target.Register(StateHarness.Node("n") with { Checks = [s_awaited] });
        _target.Put("later", "x");
        CommitRestoreIf commit = Stage(_source.Root, keepsKeys: false);
        _target.Deregister("n");

        Assert.False(Apply(_target, commit.Encode()));
    }

    private static void Change(StateHarness state, Random random)
    {
        byte[] key = StateHarness.Bytes($"k{random.Next(20)}"), value = StateHarness.Bytes($"{random.Next(3)}");
        Apply(state, random.Next(10) switch
        {
            0 => new DeleteKey(key, null).Encode(),
            1 => new DeleteTree(key).Encode(),
            2 => new ReapTombstones(state.Root.ClientIndex).Encode(),
            3 => new CreateSession(new SessionRecord { Id = Session, Node = "n" }).Encode(),
            4 => new AcquireKey(new LockFields(key, 0, Session, value)).Encode(),
            5 => new ReleaseKey(new LockFields(key, 0, Session, value)).Encode(),
            6 => new SetLeasedKey(30_000, new SetKey(key, 0, null, value)).Encode(),
            _ => new SetKey(key, 0, null, value).Encode(),
        });
    }

    /// <summary>Also frees values, as the apply loop does.</summary>
    private static bool Apply(StateHarness state, CommandBuffer command)
    {
        bool isApplied = state.Apply(command).IsApplied;
        foreach (long version in state.Changes.Superseded)
            state.Heap.Free(version);
        return isApplied;
    }

    private static StateHarness Restarted(StateHarness state) => StateHarness.Restored(new MemoryStream(state.Snapshot()), new MemoryRecordHeap());

    private CommitRestoreIf Stage(StateRoot root, bool keepsKeys)
    {
        var commit = new CommitRestoreIf(new CommitRestore($"r{_target.Index}", 1), new RestoreCondition(RestoreCondition.StampOf(_target.Root), keepsKeys));
        using var pieces = new SnapshotPieces(new MemoryStream(_source.Snapshot(root)), 1 << 20);
        _target.Apply(new BeginRestore(commit.Commit.Id, pieces.HighestIndex).Encode());
        _target.Apply(new RestorePiece(commit.Commit.Id, 0, pieces.Next().Span).Encode());
        return commit;
    }
}
