using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Limits;
using Praetor.Core.State.Sessions;
using Praetor.Core.State.Txn;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.Runtime;

/// <summary>What admission does so that an accepted entry can be applied.</summary>
public sealed partial class WriteAdmissionTests
{
    private static readonly CheckRecord s_failed = Check("c", "critical") with { Node = "n", Output = new string('x', 4096) };
    private static readonly RegisterRequest s_failure = Node("n") with { Checks = [s_failed] };

    private CheckRecord StoredCheck => _state.Catalog.FindCheck("n", "c")!;

    [Theory]
    [InlineData(80, false)]
    [InlineData(83, true)]
    public async Task Work_on_a_large_node_is_refused_only_if_it_would_exhaust_the_heap(int live, bool isRefused)
    {
        const string Id = "11111111-1111-1111-1111-111111111111";
        for (int i = 0; i < 2500; i++)
            _state.Register(Node("n", id: Id) with { Service = Service($"s{i}") with { ConnectNative = true } });
        _heap.Fill(used: 95, live);
        CommandBuffer[] commands =
        [
            new DeregisterRequest("n", "", "").Encode(),
            new RunTxn([new() { Verb = TxnVerb.NodeDelete, Node = Node("n").Node }]).Encode(),
            Node("renamed", id: Id).Encode(),
            new SetVirtualRanges(VirtualRanges.Default).Encode(),
        ];

        foreach (CommandBuffer command in commands)
            Assert.Equal(isRefused, await RefusalAsync(command) is not null);
    }

    [Fact]
    public async Task A_full_heap_admits_the_removal_of_an_instance_and_of_a_small_node()
    {
        _state.Register(Node("n") with { Service = Service("web") });
        _heap.Fill(used: 99, live: 99);

        Assert.Null(await RefusalAsync(new DeregisterRequest("n", "web", "").Encode()));
        Assert.Null(await RefusalAsync(new DeregisterRequest("n", "", "").Encode()));
    }

    [Theory]
    [InlineData(TxnVerb.KvGet, 10, false)]
    [InlineData(TxnVerb.KvGet, 100, true)]
    [InlineData(TxnVerb.KvGetTree, 100, true)]
    public async Task A_transaction_may_read_only_what_fits(TxnVerb verb, int reads, bool isRefused)
    {
        _state.Apply(Put("k", 400_000));
        _heap.Fill(used: 10, live: 10);
        TxnOp[] ops = [.. Enumerable.Repeat(new TxnOp { Verb = verb, Key = Bytes("k") }, reads)];

        Assert.Equal(isRefused, await RefusalAsync(new RunTxn(ops).Encode()) is not null);
    }

    [Fact]
    public async Task Some_locks_with_long_keys_do_not_set_the_price_of_all()
    {
        for (int i = 0; i < 1500; i++)
            Hold(i < 256 ? $"a{i}{new string('k', 2000)}" : $"b{i}");
        _heap.Fill(used: 95, live: 70);

        Assert.Null(await RefusalAsync(Put("new")));
    }

    [Fact]
    public async Task The_room_for_the_end_of_all_locks_stays_free()
    {
        _state.Put("free", "1");
        for (int i = 0; i < 1500; i++)
            Hold($"{i}{new string('k', 2000)}");
        _heap.Fill(used: 95, live: 70);

        Assert.NotNull(await RefusalAsync(Put("new")));
        Assert.NotNull(await RefusalAsync(new AcquireKey(new LockFields("free"u8, 0, "s")).Encode()));
        Assert.Null(await RefusalAsync(new DestroySession("s").Encode()));
    }

    [Theory]
    [InlineData("register")]
    [InlineData("lease")]
    [InlineData("transaction")]
    [InlineData("fence")]
    public async Task A_status_gets_through_without_its_output_by_every_way(string way)
    {
        Hold("lock");
        FillBesideCheck(live: 99);
        using CommandBuffer txn = new RunTxn([new() { Verb = TxnVerb.CheckSet, Check = s_failed }]).Encode();
        using CommandBuffer command = way switch
        {
            "register" => s_failure.EncodeFor("accessor"),
            "lease" => new RegisterLeased(60_000, s_failure).Encode(),
            "fence" => new FencedWrite(new Fence(Bytes("lock"), 1), txn.Span).EncodeFor("accessor"),
            _ => txn,
        };

        await AdmitAndApplyAsync(new ForwardedCommand(new byte[16], 1, 0, command.Span).Encode());

        Assert.Equal(("critical", OutputCut.Mark), (StoredCheck.Status, StoredCheck.Output));
    }

    [Theory]
    [InlineData(60, 4096)]
    [InlineData(70, 100)]
    [InlineData(90, 0)]
    public async Task The_fuller_the_heap_is_the_less_of_an_output_stays(int live, int kept)
    {
        FillBesideCheck(live);

        await AdmitAndApplyAsync(s_failure.Encode());

        Assert.Equal(kept, StoredCheck.Output.AsSpan().Count('x'));
    }

    [Fact]
    public async Task A_cut_leaves_the_values_of_a_transaction_whole()
    {
        FillBesideCheck(live: 70);
        var set = new TxnOp { Verb = TxnVerb.KvSet, Key = Bytes("k"), Value = Bytes("value") };

        await AdmitAndApplyAsync(new RunTxn([set, new() { Verb = TxnVerb.CheckSet, Check = s_failed }]).Encode());

        Assert.Equal("value", _state.Value("k"));
    }

    [Fact]
    public async Task A_repeated_output_changes_nothing_until_there_is_room_for_it()
    {
        FillBesideCheck(live: 80);
        await AdmitAndApplyAsync(s_failure.Encode());

        await AdmitAndApplyAsync(s_failure.Encode());
        Assert.Empty(_state.Changes.Tables);

        _heap.Fill(used: 10, live: 10);
        await AdmitAndApplyAsync(s_failure.Encode());
        Assert.Equal(s_failed.Output, StoredCheck.Output);
    }

    [Theory]
    [InlineData(60, "", false)]
    [InlineData(78, "1", false)]
    [InlineData(90, "12", true)]
    public async Task Stalled_readers_are_cut_off_oldest_first_before_a_write_is_refused(int live, string expected, bool isRefused)
    {
        string cut = "";
        using IDisposable second = _admission.Memory.Readers.Add(begun: 2, TimeSpan.Zero, () => cut += "2");
        using IDisposable first = _admission.Memory.Readers.Add(begun: 1, TimeSpan.Zero, () => cut += "1");
        _admission.Memory.Readers.Add(begun: 0, TimeSpan.Zero, () => cut += "ended").Dispose();
        _time.Advance(TimeSpan.FromSeconds(2));
        using IDisposable reading = _admission.Memory.Readers.Add(begun: 0, TimeSpan.Zero, () => cut += "reading");
        _heap.Fill(used: 95, live);

        Assert.Equal(isRefused, await RefusalAsync(Put("new")) is not null);
        Assert.Equal(expected, cut);
    }

    [Fact]
    public async Task Writes_are_refused_if_cutting_off_readers_has_freed_nothing()
    {
        using IDisposable reader = _admission.Memory.Readers.Add(begun: 0, TimeSpan.FromMinutes(1), static () => { });
        _heap.Fill(used: 95, live: 78);
        Assert.Null(await RefusalAsync(Put("new")));

        _time.Advance(TimeSpan.FromSeconds(30));

        Assert.NotNull(await RefusalAsync(Put("new")));
    }

    private void Hold(string key)
    {
        if (_state.Root.Sessions.Count == 0)
        {
            _state.Register(Node("holder"));
            _state.Apply(new CreateSession(new SessionRecord { Id = "s", Node = "holder" }).Encode());
        }

        Assert.True(_state.Apply(new AcquireKey(new LockFields(Bytes(key), 0, "s")).Encode()).IsApplied);
    }

    private void FillBesideCheck(int live)
    {
        _state.Register(Node("n") with { Checks = [Check("c", "passing")] });
        _heap.Fill(used: 99, live);
    }

    private async Task AdmitAndApplyAsync(CommandBuffer command)
    {
        Assert.Null(await SettledRefusalAsync(command));
        Assert.True(_state.Apply(command).IsApplied);
    }
}
