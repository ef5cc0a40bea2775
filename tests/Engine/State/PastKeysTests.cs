using System.Text;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Storage.Heap;
using Praetor.Tests.Support;

namespace Praetor.Tests.State;

/// <summary>A prefix as it was, and its deletions, from the history in the state (http-core 5.6).</summary>
public class PastKeysTests
{
    private readonly StateHarness _state = new();

    public PastKeysTests() => Limit(64 << 20);

    [Theory]
    [InlineData(1, 3_000)]
    [InlineData(2, 20_000)]
    [InlineData(3, 1 << 20)]
    public void Every_listed_key_is_right_and_a_list_that_is_called_complete_is(int seed, int maxBytes)
    {
        var random = new Random(seed);
        var states = new Dictionary<long, string[]>();
        int complete = 0, incomplete = 0;
        for (int step = 0; step < 600; step++)
        {
            if (step % 200 == 0)
                Limit(step == 200 ? 0 : maxBytes * (1 + step));
            if (step == 210)
                Limit(maxBytes);
            Change(random, $"{"abc"[random.Next(3)]}/", random.Next(8));
            states[_state.Index] = [.. _state.Kv.Scan([]).Select(static pair => $"{Text(pair.Key)}@{pair.Value.ModifyIndex}")];
            foreach ((long at, string[] keys) in states.TakeLast(150).Where(_ => random.Next(10) == 0))
            {
                string prefix = random.Next(4) == 0 ? "" : $"{"abc"[random.Next(3)]}/";
                string[] expected = [.. keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))];
                List<(string Key, KeyThen Row)> rows = RowsOf(At(_state.Root, prefix, at));
                string[] listed = [.. from row in rows where row.Row.Entry is not null select $"{row.Key}@{row.Row.Entry!.ModifyIndex}"];
                Assert.Empty(listed.Except(expected));
                if (AreAllMet(prefix, at) && listed.Length == rows.Count)
                {
                    Assert.Equal(expected, listed);
                    complete++;
                }
                else
                {
                    incomplete++;
                }
            }
        }

        Assert.True(complete > 300 && incomplete > 300, $"{complete} complete, {incomplete} incomplete");
    }

    [Fact]
    public void The_first_delete_of_a_cluster_is_complete() => Assert.True(AreAllMet("shop/", PutAndDelete("shop/", 3)));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_snapshot_was_loaded_a_deleted_prefix_is_listed_and_an_older_version_proves_it_complete(bool hasOlder)
    {
        PutAndDelete("older/", hasOlder ? 1 : 0);
        long before = PutAndDelete("shop/", 3);
        using var heap = new MemoryRecordHeap();

        StateRoot root = StateHarness.Restored(new MemoryStream(_state.Snapshot()), heap).Root;

        Assert.Equal(["shop/0", "shop/1", "shop/2"], RowsOf(At(root, "shop/", before)).Select(static row => row.Key));
        Assert.Equal(hasOlder, PastKeys.AreAllMet(root, "shop/"u8.ToArray(), before, 0));
    }

    [Fact]
    public void A_delete_that_did_not_fit_stays_incomplete_when_the_history_gets_more_room()
    {
        Limit(2000);
        long before = PutAndDelete("shop/", 50);

        Limit(1 << 20);

        Assert.InRange(RowsOf(At(_state.Root, "shop/", before)).Count, 1, 49);
        Assert.False(AreAllMet("shop/", before));
    }

    [Fact]
    public void A_prefix_that_has_not_changed_is_complete_without_a_history()
    {
        Limit(0);
        long index = _state.Put("still/a", "v").Index;
        PutAndDelete("other/", 2);

        Assert.True(AreAllMet("still/", index));
    }

    [Theory]
    [InlineData(4 << 20, true)]
    [InlineData((4 << 20) + 1, false)]
    public void Values_that_the_history_would_not_keep_leave_a_doubt(int maxValueBytes, bool isComplete)
    {
        long before = PutAndDelete("shop/", 1);

        Assert.Equal(isComplete, PastKeys.AreAllMet(_state.Root, "shop/"u8.ToArray(), before, maxValueBytes));
    }

    [Fact]
    public void An_index_before_a_restore_leaves_a_doubt()
    {
        long before = PutAndDelete("shop/", 1);

        Assert.False(PastKeys.AreAllMet(_state.Root with { RestoredAt = before + 1 }, "shop/"u8.ToArray(), before, 0));
    }

    [Fact]
    public void Deletions_are_the_last_of_each_key_and_no_mere_change()
    {
        PutAndDelete("p/", 2);
        long first = _state.Index;
        foreach (string key in new[] { "p/0", "p/1", "p/1", "p/changed", "p/changed" })
            _state.Put(key, $"{_state.Index}");
        long second = _state.Delete("p/0").Index;

        List<(string Key, KeyDeletion Row)> rows = RowsOf(PastKeys.Deleted(_state.Root, "p/"u8.ToArray(), []));

        Assert.Equal([("p/0", second, false), ("p/1", first, true)],
            rows.Select(static row => (row.Key, row.Row.Value.Index, row.Row.ExistsAgain)));
    }

    [Slow]
    [Fact]
    public void A_walk_through_100000_deleted_keys_copies_none_and_passes_a_folder_in_one_step()
    {
        _state.Put("shop/z", "stays");
        long before = PutAndDelete("shop/all/", 100_000);
        int count = 0;

        long bytes = AllocatedBytes.Once(() =>
        {
            for (PastScan<KeyThen> all = At(_state.Root, "shop/", before); all.MoveNext();)
                count++;
        });
        PastScan<KeyThen> keys = At(_state.Root, "shop/", before);
        keys.MoveNext();
        keys.SkipTo(OrderedIndexTotals.EndOf("shop/all/"u8));

        Assert.Equal(100_001, count);
        Assert.InRange(bytes, 0, 20_000);
        Assert.Equal(["shop/z"], RowsOf(keys).Select(static row => row.Key));
    }

    internal static List<(string Key, TRow Row)> RowsOf<TRow>(PastScan<TRow> keys) where TRow : struct
    {
        List<(string Key, TRow Row)> rows = [];
        while (keys.MoveNext())
            rows.Add((Text(keys.Key), keys.Row));
        return rows;
    }

    private static string Text(ReadOnlyMemory<byte> key) => Encoding.UTF8.GetString(key.Span);

    private static PastScan<KeyThen> At(StateRoot root, string prefix, long index) =>
        PastKeys.At(root, StateHarness.Bytes(prefix), [], index);

    private bool AreAllMet(string prefix, long index) => PastKeys.AreAllMet(_state.Root, StateHarness.Bytes(prefix), index, 0);

    private void Limit(long maxBytes) => _state.Apply(new LimitHistory(maxBytes).Encode());

    private void Change(Random random, string folder, int name) => _ = random.Next(20) switch
    {
        0 => _state.DeleteTree(folder),
        < 4 => _state.Delete($"{folder}{name}"),
        _ => _state.Put($"{folder}{name}", $"{_state.Index}"),
    };

    /// <summary>Returns the index before the delete.</summary>
    private long PutAndDelete(string prefix, int count)
    {
        for (int i = 0; i < count; i++)
            _state.Put($"{prefix}{i}", "v");
        return _state.DeleteTree(prefix).Index - 1;
    }
}
