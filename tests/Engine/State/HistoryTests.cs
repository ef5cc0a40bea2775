using System.Text;
using Praetor.Core.State;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Txn;
using Praetor.Storage.Heap;
using Praetor.Tests.Support;

namespace Praetor.Tests.State;

/// <summary>The former values of keys and the status changes of checks in the state (ui 2.3).</summary>
public class HistoryTests
{
    private static readonly DateTime s_begin = new(2026, 12, 24, 9, 0, 0, DateTimeKind.Utc);

    private readonly StateHarness _state = new();

    public HistoryTests() => _state.Apply(new LimitHistory(1 << 20).Encode());

    [Fact]
    public void Each_version_of_a_key_tells_who_wrote_it_and_when()
    {
        Write("k", "one", "anna");
        Write("k", "two", "bob");
        Sign(new DeleteKey(StateHarness.Bytes("k"), casIndex: null).EncodeFor("carl"));
        Write("k", "three", "");

        PastValue[] past = Past("k");

        Assert.Equal(["anna 2 -> bob 3", "bob 3 -> carl 4"], past.Select(static value => $"{value.Entry.Writer.AccessorId} {value.Entry.ModifyIndex} -> {value.Writer.AccessorId} {value.Index}"));
        Assert.Equal([false, true], [past[0].IsDeletion(past[1].Entry), past[1].IsDeletion(_state.Get("k"))]);
        Assert.Equal((s_begin.AddSeconds(4), ""), (_state.Get("k")!.Writer.Time, _state.Get("k")!.Writer.AccessorId));
    }

    [Fact]
    public void Writes_of_a_transaction_are_signed_too()
    {
        Sign(new RunTxn([new TxnOp { Verb = TxnVerb.KvSet, Key = StateHarness.Bytes("k"), Value = StateHarness.Bytes("v") }]).EncodeFor("anna"));

        Assert.Equal("anna", _state.Get("k")!.Writer.AccessorId);
    }

    [Fact]
    public void The_last_ten_versions_are_kept()
    {
        for (int i = 1; i <= 15; i++)
            _state.Put("k", $"{i}");

        Assert.Equal(Enumerable.Range(5, 10).Select(static i => $"{i}"), Past("k").Select(value => Text(value.Entry)));
    }

    [Fact]
    public void Locking_and_releasing_a_key_makes_no_version()
    {
        _state.Register(StateHarness.Node("n"));
        _state.Apply(new Praetor.Core.State.Sessions.CreateSession(new() { Id = "s", Node = "n" }).Encode());
        Write("k", "value", "anna");

        _state.Apply(new AcquireKey(new LockFields("k"u8, 0, "s", "value"u8)).EncodeFor("bob"));
        _state.Apply(new ReleaseKey(new LockFields("k"u8, 0, "s", "value"u8)).EncodeFor("bob"));

        Assert.Equal(((ulong)0, 1L, "anna"), (_state.Get("k")!.Flags, _state.Get("k")!.LockIndex, _state.Get("k")!.Writer.AccessorId));
        Assert.Empty(Past("k"));
    }

    [Fact]
    public void Status_changes_of_checks_are_kept_with_the_begin_of_their_output()
    {
        for (int i = 0; i < 120; i++)
            _state.Register(StateHarness.Node("n") with { Checks = [StateHarness.Check("c", i % 2 == 0 ? "critical" : "passing") with { Output = $"{i} {new string('x', 400)}" }] });
        _state.Register(StateHarness.Node("n") with { Checks = [StateHarness.Check("c", "passing") with { Output = "the same status" }] });

        PastStatus[] changes = [.. _state.Root.History.OfCheck("N", "c")];

        Assert.Equal((100, "passing", 300), (changes.Length, changes[^1].Status, changes[^1].Output.Length));
        Assert.StartsWith("20 xxx", changes[0].Output);
        Assert.Empty(_state.Root.History.OfCheck("n", "other"));

        _state.Deregister("n", check: "c");
        Assert.Equal(0, _state.Root.History.Bytes);
    }

    [Fact]
    public void A_purged_key_leaves_nothing_behind()
    {
        foreach (string key in new[] { "secret", "secrets", "secret/a" })
        {
            _state.Put(key, "1");
            _state.Put(key, "2");
        }

        _state.Delete("secret/a");
        _state.Apply(new PurgeKeys("secret"u8, isPrefix: false).Encode());
        Assert.Null(_state.Get("secret"));
        Assert.Equal("secret", Encoding.UTF8.GetString(Assert.Single(_state.Changes.KvPurges).Key));
        Assert.Equal([0, 1, 2], [Past("secret").Length, Past("secrets").Length, Past("secret/a").Length]);

        _state.Apply(new PurgeKeys("secret"u8, isPrefix: true).Encode());
        Assert.Equal([0, 0], [Past("secrets").Length, Past("secret/a").Length]);
        Assert.Equal(0, _state.Root.History.Bytes);
    }

    [Fact]
    public void Without_a_limit_nothing_is_kept_and_a_lower_one_drops_the_oldest()
    {
        _state.Put("old", "1");
        _state.Put("old", "2");
        _state.Put("new", "1");
        _state.Put("new", "2");

        _state.Apply(new LimitHistory(_state.Root.History.Bytes - 1).Encode());
        Assert.Equal([0, 1], [Past("old").Length, Past("new").Length]);

        _state.Apply(new LimitHistory(0).Encode());
        _state.Put("new", "3");
        Assert.Equal((0, 0L), (Past("new").Length, _state.Root.History.Bytes));
    }

    /// <summary>Against a model that remembers everything: what is kept is true, the newest, within the limit, and all that the heap still holds.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void What_is_kept_is_true_and_the_newest(int seed)
    {
        var random = new Random(seed);
        const int limit = 12_000;
        _state.Apply(new LimitHistory(limit).Encode());
        var model = new Dictionary<string, List<(long Index, string? Value)>>();
        for (int i = 0; i < 400; i++)
        {
            string key = $"{(char)('a' + random.Next(4))}{random.Next(5)}";
            List<(long Index, string? Value)> versions = model.TryGetValue(key, out List<(long Index, string? Value)>? known) ? known : model[key] = [];
            string? value = random.Next(6) == 0 ? null : new string('v', random.Next(3) * 20) + i;
            CommandResult result = value is null ? _state.Delete(key) : _state.Put(key, value);
            if (value is not null || versions is [.., (_, not null)])
                versions.Add((result.Index, value));
            foreach (long version in _state.Changes.Superseded)
                _state.Heap.Free(version);
        }

        Assert.InRange(_state.Root.History.Bytes, 1, limit);
        Assert.Equal(_state.Kv.Count + model.Keys.Sum(key => Past(key).Length), _state.Heap.Count);
        long oldest = model.Keys.SelectMany(Past).Min(static value => value.Index);
        foreach ((string key, List<(long Index, string? Value)> versions) in model)
        {
            PastValue[] past = Past(key);
            // All that ended after the oldest kept version are there, unless ten newer ones of the same key are.
            Assert.InRange(past.Length, Math.Min(10, versions.Zip(versions.Skip(1)).Count(pair => pair.First.Value is not null && pair.Second.Index > oldest)), 10);
            for (long at = 1; at <= _state.Index; at++)
            {
                if (_state.Root.History.TryFind(_state.Kv, StateHarness.Bytes(key), at, out KvEntry? entry))
                    Assert.Equal(versions.LastOrDefault(version => version.Index <= at).Value, entry is null ? null : Text(entry));
            }
        }
    }

    [Fact]
    public void Snapshots_contain_the_history()
    {
        Write("k", "one", "anna");
        Write("k", "", "bob");
        Write("k", "three", "anna");
        _state.Register(StateHarness.Node("n") with { Checks = [StateHarness.Check("c", "critical")] });
        byte[] snapshot = _state.Snapshot();

        StateHarness restored = StateHarness.Restored(new MemoryStream(snapshot), new MemoryRecordHeap());

        Assert.Equal(snapshot, restored.Snapshot());
        Assert.Equal(_state.Root.History.Bytes, restored.Root.History.Bytes);
        Assert.Equal(["anna", "bob"], restored.Root.History.OfKey("k"u8).Select(static value => value.Entry.Writer.AccessorId));
        Assert.Equal("critical", Assert.Single(restored.Root.History.OfCheck("n", "c")).Status);
        Assert.Equal(StateMachine.MeasureSnapshot(_state.Root), snapshot.Length);
    }

    [Fact]
    public void The_search_for_the_newest_changes_allocates_nothing_for_older_keys()
    {
        const int Keys = 5000;
        for (int i = 0; i < Keys; i++)
            Write($"k{i:D4}", "", "anna");
        string[] Newest() => [.. PastChanges.Before(_state.Root, long.MaxValue, DateTime.MaxValue, 2).Select(static change => change.Name)];
        Assert.Equal(["k4998", "k4999"], Newest());

        // The smallest object has 24 bytes.
        Assert.InRange(AllocatedBytes.InSteadyState(() => Newest()), 0, Keys * 20);
    }

    private void Write(string key, string value, string accessorId) => Sign(new SetKey(StateHarness.Bytes(key), 0, casIndex: null, StateHarness.Bytes(value)).EncodeFor(accessorId));

    /// <summary>The time is that of the command's index.</summary>
    private void Sign(CommandBuffer command)
    {
        ClientWrite.Stamp(command, new DateTimeOffset(s_begin.AddSeconds(_state.Index)));
        _state.Apply(command);
    }

    private PastValue[] Past(string key) => [.. _state.Root.History.OfKey(StateHarness.Bytes(key))];

    private string Text(KvEntry entry) => entry.ValueLength == 0 ? "" : Encoding.UTF8.GetString(_state.Heap.ReadAsync(entry.Version, default).AsTask().GetAwaiter().GetResult()!);
}
