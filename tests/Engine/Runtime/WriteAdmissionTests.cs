using Praetor.Core.Chunks;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Limits;
using Praetor.Core.State.Peering;
using Praetor.Core.State.Restore;
using Praetor.Core.State.Sessions;
using Praetor.Core.State.Txn;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Consensus;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>Which writes a server refuses near its memory limit, and at the limits of the state (config 5.13).</summary>
public sealed partial class WriteAdmissionTests
{
    private readonly StateHarness _state = new();
    private readonly Heap _heap = new();
    private readonly ManualTime _time = new();
    private readonly RecordedLog _log = new();
    private readonly WriteAdmission _admission;
    private StateLimits _limits = StateLimits.Default;

    public WriteAdmissionTests() => _admission = TestMemory.AdmissionOf(_heap, _time, limits: () => _limits, log: _log);

    [Fact]
    public async Task A_full_heap_refuses_new_and_larger_objects_with_one_log_line()
    {
        _state.Put("old", "1");
        _heap.Fill(used: 95, live: 80);

        string? refusal = await RefusalAsync(Put("new"));
        Assert.StartsWith("write refused: the server is low on memory (80 of 100 MiB", refusal, StringComparison.Ordinal);
        Assert.NotNull(await RefusalAsync(Put("old", 2000)));
        Assert.NotNull(await RefusalAsync(StateHarness.Node("n").Encode()));
        Assert.Single(_log.Lines);
        Assert.Equal(2, _heap.Collections);
    }

    [Fact]
    public async Task A_full_heap_admits_deletes_renewals_unlocks_and_changes_of_status()
    {
        _state.Put("old", "1");
        _state.Register(StateHarness.Node("n") with { Checks = [StateHarness.Check("c", "passing")] });
        _heap.Fill(used: 99, live: 99);
        CheckRecord failed = StateHarness.Check("c", "critical") with { Output = new string('x', 4096) };

        Assert.Null(await RefusalAsync(new DeleteTree("old"u8).Encode()));
        Assert.Null(await RefusalAsync(new SetLeasedKey(1000, new SetKey("old"u8, 0, null, "10"u8)).Encode()));
        Assert.Null(await RefusalAsync(new ReleaseKey(new LockFields("old"u8, 0, "s")).Encode()));
        Assert.Null(await RefusalAsync((StateHarness.Node("n") with { Checks = [failed] }).Encode()));
        Assert.Null(await RefusalAsync(new DestroySession("s").Encode()));
        Assert.Null(await RefusalAsync(new ReapTombstones(1).Encode()));
    }

    [Theory]
    [InlineData(80, false)]
    [InlineData(89, true)]
    public async Task A_prefix_whose_delete_would_exhaust_the_heap_can_only_be_deleted_in_parts(int live, bool isRefused)
    {
        for (int i = 0; i < 1000; i++)
            _state.Put($"a/{i}/{new string('k', 2000)}", "1");
        _heap.Fill(used: 95, live);

        Assert.Equal(isRefused, await RefusalAsync(new DeleteTree("a/"u8).Encode()) is not null);
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(isRefused, await RefusalAsync(new PurgeKeys("a/"u8, isPrefix: true).Encode()) is not null);
        Assert.Null(await RefusalAsync(new DeleteTree("a/1"u8).Encode()));
    }

    [Fact]
    public async Task Deletes_that_are_not_applied_yet_count_against_the_next_one()
    {
        for (int i = 0; i < 3000; i++)
            _state.Put($"{i % 2}/{i}/{new string('k', 2000)}", "1");
        _heap.Fill(used: 95, live: 80);

        Assert.Null(await RefusalAsync(new DeleteTree("0/"u8).Encode()));
        Assert.NotNull(await RefusalAsync(new DeleteTree("1/"u8).Encode()));
        _state.Apply(new DeleteTree("0/"u8).Encode());
        Assert.Null(await RefusalAsync(new DeleteTree("1/"u8).Encode()));
    }

    [Fact]
    public async Task Keys_that_were_written_after_a_delete_do_not_count_against_the_next_one()
    {
        _state.Put($"a/{new string('k', 2000)}", "1");
        Assert.Null(await RefusalAsync(new PurgeKeys("a/"u8, isPrefix: true).Encode()));
        _state.Apply(new PurgeKeys("a/"u8, isPrefix: true).Encode());
        for (int i = 0; i < 3000; i++)
            _state.Put($"b/{i}/{new string('k', 2000)}", "1");
        _heap.Fill(used: 95, live: 80);

        Assert.Null(await RefusalAsync(new PurgeKeys("b/1/"u8, isPrefix: true).Encode()));
    }

    [Fact]
    public async Task A_transaction_that_deletes_a_large_prefix_is_refused_below_the_setting_too()
    {
        _state.Apply(new LimitHistory(64 << 20).Encode());
        for (int i = 0; i < 3000; i++)
            _state.Put($"a/{i}/{new string('k', 2000)}", "1");
        _heap.Fill(used: 70, live: 70);

        Assert.NotNull(await RefusalAsync(new RunTxn([new() { Verb = TxnVerb.KvDeleteTree, Key = [.. "a/"u8] }]).Encode()));
        Assert.Null(await RefusalAsync(new RunTxn([new() { Verb = TxnVerb.KvDeleteTree, Key = [.. "a/1"u8] }]).Encode()));
    }

    [Fact]
    public async Task Without_memory_for_the_history_keys_can_only_be_purged()
    {
        _state.Apply(new LimitHistory(64 << 20).Encode());
        _state.Put("old", "1");
        _heap.Fill(used: 95, live: 90);

        Assert.Contains("?purge", await RefusalAsync(new DeleteTree("old"u8).Encode()), StringComparison.Ordinal);
        Assert.Contains("?purge", await RefusalAsync(new DeleteKey("old"u8, null).Encode()), StringComparison.Ordinal);
        Assert.Null(await RefusalAsync(new DeleteKey("missing"u8, null).Encode()));
        Assert.Null(await RefusalAsync(new PurgeKeys("old"u8, isPrefix: true).Encode()));
        Assert.Null(await RefusalAsync(new PurgeKeys("old"u8, isPrefix: false).Encode()));
    }

    [Theory]
    [InlineData(10, true, false)]
    [InlineData(50, false, false)]
    [InlineData(80, false, true)]
    public async Task A_filling_heap_ends_batches_of_the_log_first_and_old_roots_later(int used, bool fitsAnyBatch, bool isHigh)
    {
        _heap.Fill(used, live: used);
        bool forgets = false;
        var rows = new RowUpkeep(_state.Machine, memory: null, _time);
        var apply = new ApplyMemory(_state.Machine, _admission.Memory, rows, () => forgets = true);
        _admission.Memory.ForgetOldRoots = apply.Demand;

        apply.Look();
        await _admission.Memory.Collection;

        Assert.Equal((fitsAnyBatch, isHigh), (!apply.IsTight, forgets));
    }

    [Fact]
    public void Old_roots_that_are_forgotten_keep_their_values_for_running_reads()
    {
        var window = new HistoryWindow<string>(new HistoryOptions(MaxIndexes: 5));
        ChunkedList<long> freed = [];
        window.Add("old", 1, [], nowMs: 0);
        window.Add("new", 2, [7], nowMs: 0);

        window.ForgetOldRoots();
        window.Trim(2, nowMs: 0, freed);
        Assert.Equal("new", Assert.Single(window.Roots));
        Assert.Empty(freed);

        window.Trim(7, nowMs: 0, freed);
        Assert.Equal(7, Assert.Single(freed));
    }

    [Theory]
    [InlineData(80, false)]
    [InlineData(90, true)]
    public async Task Logins_and_restores_may_use_the_reserve(int live, bool isRefused)
    {
        _heap.Fill(used: 95, live);
        var login = new SetToken(new AclToken { AccessorId = "a", AuthMethod = "m" }, AclWrite.Create);

        Assert.Equal(isRefused, await RefusalAsync(login.Encode()) is not null);
        Assert.Equal(isRefused, await RefusalAsync(new RestorePiece("r", 0, default).Encode()) is not null);
    }

    [Fact]
    public async Task Garbage_causes_no_refusal()
    {
        _heap.Fill(used: 99, live: 10);

        Assert.Null(await RefusalAsync(Put("new")));
    }

    [Fact]
    public async Task The_first_write_after_a_cleanup_is_admitted()
    {
        _heap.Fill(used: 95, live: 80);
        Assert.NotNull(await RefusalAsync(Put("new")));

        _heap.Fill(used: 80, live: 10);
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Null(await RefusalAsync(Put("new")));
    }

    [Fact]
    public async Task Far_from_the_limit_few_writes_look_at_the_heap()
    {
        for (int i = 0; i < 1000; i++)
            Assert.Null(await RefusalAsync(Put("new")));

        Assert.Equal((5, 0), (_heap.Looks, _heap.Collections));
    }

    [Fact]
    public async Task An_object_above_a_lowered_limit_may_change_but_not_grow()
    {
        static RegisterRequest Tagged(params string[] tags) =>
            StateHarness.Node("n") with { Service = StateHarness.Service("web") with { Tags = tags } };
        _state.Register(Tagged("a", "b", "c"));
        _limits = new StateLimits(static _ => 1);

        Assert.Null(await RefusalAsync(Tagged("x", "y", "z").Encode()));
        Assert.NotNull(await RefusalAsync(Tagged("a", "b", "c", "d").Encode()));
    }

    [Fact]
    public async Task Records_of_access_control_and_peerings_have_limits()
    {
        _limits = new StateLimits(static _ => 1);
        (string Limit, Func<string, CommandBuffer> Write)[] sorts =
        [
            ("tokens", static id => new SetToken(new AclToken { AccessorId = id, SecretId = id }, AclWrite.Put).Encode()),
            ("policies", static id => new SetPolicy(new AclPolicyRecord { Id = id, Name = id }, AclWrite.Put).Encode()),
            ("roles", static id => new SetRole(new AclRole { Id = id, Name = id }, AclWrite.Put).Encode()),
            ("auth_methods", static id => new SetAuthMethod(new AuthMethod { Name = id }).Encode()),
            ("binding_rules", static id => new SetBindingRule(new BindingRule { Id = id, AuthMethod = "a" }, AclWrite.Put).Encode()),
            ("peerings", static id => new SetPeering(new PeeringRecord { Id = id, Name = id }).Encode()),
        ];

        foreach ((string limit, Func<string, CommandBuffer> write) in sorts)
        {
            Assert.Null(_state.Apply(write("a")).Refusal);
            Assert.Null(await RefusalAsync(write("a")));
            Assert.EndsWith($"(limits.state.{limit})", await RefusalAsync(write("b")), StringComparison.Ordinal);
        }

        var linked = new SetRole(new AclRole { Id = "a", Name = "a", PolicyIds = ["x", "y"] }, AclWrite.Put);
        Assert.EndsWith("(limits.state.links_per_token)", await RefusalAsync(linked.Encode()), StringComparison.Ordinal);
    }

    private static CommandBuffer Put(string key, int valueBytes = 1) =>
        new SetKey(StateHarness.Bytes(key), 0, null, new byte[valueBytes]).Encode();

    private async Task<string?> RefusalAsync(CommandBuffer command)
    {
        using (command)
            return await SettledRefusalAsync(command);
    }

    /// <summary>
    /// A collection runs on the pool, and here takes no time. So it must not overtake the write that begins it, or last into the next: a
    /// write that sees its effect but not yet its result may pass a mark a little.
    /// </summary>
    private async Task<string?> SettledRefusalAsync(CommandBuffer command)
    {
        Task<string?> judging;
        lock (_heap.Gate)
            judging = _admission.RefusalAsync(command, _state.Root).AsTask();
        string? refusal = await judging;
        await _admission.Memory.Collection;
        return refusal;
    }

    private sealed class Heap : IManagedHeap
    {
        private long _used;
        private long _live;

        /// <summary>Holds up collections.</summary>
        public Lock Gate { get; } = new();

        public long LimitBytes => 100 << 20;

        public int Looks { get; private set; }

        public int Collections { get; private set; }

        public long UsedBytes
        {
            get
            {
                Looks++;
                return _used;
            }
        }

        public void Fill(long used, long live) => (_used, _live) = (used << 20, live << 20);

        public Task<long> CollectAsync()
        {
            lock (Gate)
            {
                Collections++;
                return Task.FromResult(_used = _live);
            }
        }
    }
}
