using System.Text;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Kv;
using Praetor.Storage.Heap;
using Praetor.Tests.State;

namespace Praetor.Tests.Mvcc;

public class OrderedIndexTotalsTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Totals_and_skips_of_new_and_old_versions_equal_those_of_a_list(int seed)
    {
        var random = new Random(seed);
        OrderedIndexBatch<long> batch = OrderedIndex<long>.Empty.Begin();
        List<OrderedIndex<long>> versions = [];
        for (int round = 0; round < 150; round++)
        {
            for (int writes = random.Next(round < 10 ? 1500 : 20); writes > 0; writes--)
                batch.Set(Bytes(random, 9), random.Next(1, 1_000_000));
            byte[] gone = Bytes(random, 6);
            batch.RemoveRange(gone, gone.Length < 3 ? gone : [.. gone, 255]);
            versions.Add(batch.Commit());
            foreach (OrderedIndex<long> version in new[] { versions[^1], versions[random.Next(versions.Count)] })
            {
                byte[] prefix = Bytes(random, 3);
                long[] values = [.. version.Scan(prefix).Select(static pair => pair.Value)];
                Assert.Equal(new RangeTotal(values.Length, values.Sum(), values.Append(0).Max()), TotalBelow(version, prefix, Measure));
                IEnumerable<string> folders = version.Scan(prefix).Select(static pair => Convert.ToHexString(Folder(pair.Key.Span)));
                Assert.Equal(folders.Distinct(), Folders(version, prefix));
            }
        }
    }

    [Fact]
    public void After_a_write_the_total_of_a_hundred_thousand_entries_visits_three_leaves()
    {
        OrderedIndexBatch<long> batch = OrderedIndex<long>.Empty.Begin();
        for (int i = 0; i < 120_000; i++)
            batch.Set(Encoding.ASCII.GetBytes($"{(i < 10_000 ? 'a' : i < 110_000 ? 'b' : 'c')}/{i:D6}"), 1);
        TotalBelow(batch.Commit(), "b/"u8, Measure);
        batch.Set("b/050000"u8, 7);
        int visited = 0;

        RangeTotal total = TotalBelow(batch.Commit(), "b/"u8, value =>
        {
            visited++;
            return Measure(value);
        });

        Assert.Equal(new RangeTotal(100_000, 100_006, 7), total);
        Assert.InRange(visited, 1, 3 * TreeNode.Capacity);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_index_of_a_prefix_is_that_of_its_last_write_or_delete_also_after_a_restart(int seed)
    {
        var random = new Random(seed);
        var state = new StateHarness();
        List<(string Key, bool IsTree, long Index)> changes = [];
        for (int step = 1; step <= 4000; step++)
        {
            (int kind, string key) = (random.Next(100), Text(random.Next(3, 8)));
            long before = state.Kv.TableIndex;
            _ = kind < 70 ? state.Put(key, $"{step}") : kind < 99 ? state.Delete(key) : state.DeleteTree(key);
            if (state.Kv.TableIndex != before)
                changes.Add((key, kind == 99, state.Index));
            if (step % 1000 == 0)
                state = StateHarness.Restored(new MemoryStream(state.Snapshot()), new MemoryRecordHeap());
            if (step % 10 != 0)
                continue;
            string prefix = Text(random.Next(1, 6));
            long expected = changes.FindLast(change => change.Key.StartsWith(prefix, StringComparison.Ordinal)
                || (change.IsTree && prefix.StartsWith(change.Key, StringComparison.Ordinal))).Index;
            KvTable table = state.Kv;
            Assert.Equal(expected, table.LastChangeBelow(StateHarness.Bytes(prefix), out _));
        }

        string Text(int length) => random.GetString("abc/", length);
    }

    private static RangeTotal Measure(long value) => new(1, value, value);

    private static RangeTotal TotalBelow(OrderedIndex<long> index, ReadOnlySpan<byte> prefix, Func<long, RangeTotal> measure) =>
        OrderedIndexTotals.Of(index, prefix, OrderedIndexTotals.EndOf(prefix), measure);

    private static byte[] Bytes(Random random, int maxLength) => random.GetItems<byte>([0, 1, 254, 255], random.Next(maxLength + 1));

    private static ReadOnlySpan<byte> Folder(ReadOnlySpan<byte> key) => key[..Math.Min(key.Length, 4)];

    /// <summary>Has an element for each entry that the scan visits.</summary>
    private static List<string> Folders(OrderedIndex<long> index, byte[] prefix)
    {
        List<string> visited = [];
        for (var scan = index.Scan(prefix).GetEnumerator(); scan.MoveNext();)
        {
            ReadOnlySpan<byte> folder = Folder(scan.Current.Key.Span);
            visited.Add(Convert.ToHexString(folder));
            if (folder.Length == 4)
                scan.SkipTo(OrderedIndexTotals.EndOf(folder));
        }

        return visited;
    }
}
