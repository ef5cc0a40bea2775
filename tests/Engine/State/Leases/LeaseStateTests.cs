using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Restore;
using Praetor.Core.State.Sessions;
using Praetor.Core.State.Txn;
using Praetor.Runtime.Leases;
using Praetor.Storage.Heap;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.State.Leases;

/// <summary>Leases in the state, with the leader's clock (leases 1).</summary>
public sealed class LeaseStateTests
{
    private const int TtlMs = 1000;

    private static readonly RegisterRequest s_web = Node("made") with { Service = Service("web"), Checks = [Check("alive", "passing", "web")] };

    private readonly LeaseClock _clock = new();
    private StateHarness _state = new();

    private string Left => string.Join(' ', [.. _state.Keys(""), .. _state.Catalog.Nodes().SelectMany(node => _state.Catalog.ServicesOfNode(node.Name).Select(static service => service.Id).Prepend(node.Name))]);

    [Fact]
    public void Objects_go_at_the_end_of_their_lease_and_not_before()
    {
        LeaseAll();
        Put("long", 2 * TtlMs);
        _state.Put("plain", "");

        Assert.Equal("key long plain host made web", LeftAfter(0, TtlMs - 1));
        Assert.Equal("long plain", LeftAfter(TtlMs));
        Assert.Equal("plain", LeftAfter(2 * TtlMs));
        Assert.Equal((0, 0), (_state.Root.Leases.Count, _state.Root.Leases.Renewals.Count));
    }

    [Fact]
    public void A_renewal_changes_no_index_and_wakes_no_watch()
    {
        LeaseAll();
        StateRoot before = _state.Root;

        foreach (Action renew in new Action[] { () => Put("key"), () => Register(Node("host")), () => Register(s_web) })
        {
            renew();
            Assert.Equal(0, _state.Changes.KvKeys.Count + _state.Changes.NameCount + _state.Changes.Tables.Count);
        }

        Assert.Same(before.Catalog, _state.Catalog);
        Assert.Equal(before.Kv.TableIndex, _state.Kv.TableIndex);
        Assert.Empty(StateChange.Between(before, _state.Root));
    }

    [Fact]
    public void A_renewal_that_overtakes_the_expiry_wins()
    {
        LeaseAll();
        Look(0);
        ExpireLeases decided = Look(TtlMs)!;

        LeaseAll();
        _state.Apply(decided.Encode());

        Assert.Equal("key host made web", Left);
    }

    [Fact]
    public void A_write_without_a_lease_ends_the_lease()
    {
        LeaseAll();
        Assert.False(_state.Catalog.IsUnchangedBy(s_web) || _state.Catalog.IsUnchangedBy(Node("host")));

        _state.Put("key", "v");
        _state.Register(Node("host"));
        _state.Register(s_web);

        Assert.Equal("key host made web", LeftAfter(0, TtlMs));
    }

    [Fact]
    public void A_deleted_object_takes_its_lease_along()
    {
        LeaseAll();

        _state.DeleteTree("");
        _state.Deregister("host");
        _state.Deregister("made", "web");

        Assert.Equal(("", 0), (Left, _state.Root.Leases.Count));
    }

    [Fact]
    public void A_failed_transaction_leaves_the_lease()
    {
        Put("key");
        _state.Apply(new RunTxn([new() { Verb = TxnVerb.KvSet, Key = Bytes("key") }, new() { Verb = TxnVerb.KvGet, Key = Bytes("missing") }]).Encode());
        Assert.Equal("", LeftAfter(0, TtlMs));
    }

    [Fact]
    public void A_node_that_was_there_before_outlives_its_leased_service()
    {
        _state.Register(Node("made"));
        Register(s_web);
        Assert.Equal("made", LeftAfter(0, TtlMs));
    }

    [Fact]
    public void A_leased_node_takes_its_services_and_sessions_along()
    {
        Register(Node("made"));
        _state.Register(s_web);
        Assert.True(_state.Apply(new CreateSession(new SessionRecord { Id = Guid.Empty.ToString(), Node = "made" }).Encode()).IsApplied);

        Assert.Equal(("", 0), (LeftAfter(0, TtlMs), _state.Root.Sessions.Count));
    }

    [Fact]
    public void The_node_of_an_agent_has_no_lease()
    {
        Register(Node("host"));
        _state.Register(Node("host") with { SkipNodeUpdate = true, Checks = [Check("serfHealth", "passing")] });

        Assert.Equal(CommandOutcome.Refused, Register(Node("host")).Outcome);
        Assert.Equal(("host", 0), (LeftAfter(0, TtlMs), _state.Catalog.FindNode("host")!.LeaseMs));
    }

    [Fact]
    public void Leases_survive_a_snapshot()
    {
        LeaseAll();
        _state = Restored(new MemoryStream(_state.Snapshot()), new MemoryRecordHeap());

        Assert.Equal("key host made web", LeftAfter(0, TtlMs - 1));
        Assert.Equal("", LeftAfter(TtlMs));
    }

    [Fact]
    public void An_archive_may_have_leases_in_other_parts_than_their_objects()
    {
        LeaseAll();
        for (int i = 0; i < 200; i++)
            Put($"{i}");
        using var pieces = new SnapshotPieces(new MemoryStream(_state.Snapshot()), pieceBytes: 1);
        pieces.Check();

        StateHarness saved = _state;
        RestoreSteps.Restore(_state = new StateHarness(), saved);

        Assert.Equal(203, _state.Root.Leases.Count);
        Assert.Equal("", LeftAfter(0, TtlMs));
    }

    [Fact]
    public void Restored_leases_get_their_whole_time_even_if_an_expiry_was_on_its_way()
    {
        LeaseAll();
        Look(0);
        ExpireLeases decided = Look(TtlMs)!;

        RestoreSteps.Restore(_state, Restored(new MemoryStream(_state.Snapshot()), new MemoryRecordHeap()));
        _state.Apply(decided.Encode());

        Assert.Equal("key host made web", LeftAfter(TtlMs, (2 * TtlMs) - 1));
        Assert.Equal("", LeftAfter(2 * TtlMs));
    }

    [Fact]
    public void One_entry_ends_a_bounded_number_of_leases()
    {
        for (int i = 0; i < LeaseClock.BatchSize + 7; i++)
            Put($"{i}", TtlMs + i);

        LeftAfter(0, 2 * TtlMs);

        Assert.Equal(7, _state.Kv.Count);
    }

    [Fact]
    public void A_long_lease_needs_few_marks_and_ends_at_most_two_percent_late()
    {
        const int BeginMs = 33_300;
        const int LongMs = 1_234_567;
        int nowMs = 0;
        for (; nowMs < 2 * LongMs && Look(nowMs) is null; nowMs += 100)
        {
            Put("busy");
            if (nowMs == BeginMs)
                Put("long", LongMs);
            Assert.True(_clock.Marks <= LeaseClock.MaxMarks);
        }

        Assert.InRange(nowMs - BeginMs, LongMs, LongMs * 1.02);
    }

    [Fact]
    public void A_fence_around_a_header_or_a_damaged_write_is_malformed()
    {
        var fence = new Fence([1], 1);
        using CommandBuffer good = new FencedWrite(fence, [(byte)CommandKind.KvDeleteTree]).Encode();
        using CommandBuffer nested = new FencedWrite(fence, good.Span).Encode();
        using CommandBuffer damaged = new FencedWrite(fence, [(byte)CommandKind.KvSet]).Encode();

        Assert.Equal((true, false, false), (CommandTable.IsWellFormed(good.Span), CommandTable.IsWellFormed(nested.Span), CommandTable.IsWellFormed(damaged.Span)));
    }

    private void LeaseAll()
    {
        Put("key");
        Register(Node("host"));
        Register(s_web);
    }

    private void Put(string key, int ttlMs = TtlMs) => _state.Apply(new SetLeasedKey(ttlMs, new SetKey(Bytes(key), 0, null, "v"u8)).Encode());

    private CommandResult Register(RegisterRequest request) => _state.Apply(new RegisterLeased(TtlMs, request).Encode());

    private ExpireLeases? Look(int nowMs) => _clock.Look(1, _state.Root, TimeSpan.FromMilliseconds(nowMs));

    private string LeftAfter(params int[] ticksMs)
    {
        foreach (ExpireLeases due in ticksMs.Select(Look).OfType<ExpireLeases>())
            _state.Apply(due.Encode());
        return Left;
    }
}
