using System.Text;
using Praetor.Core.Mvcc;

namespace Praetor.Tests.Mvcc;

public class OrderedIndexLoaderTests
{
    [Theory]
    [InlineData(0, 8)]
    [InlineData(1, 8)]
    [InlineData(33, 8)]
    [InlineData(1025, 8)]
    [InlineData(300, 3000)]
    public void A_loaded_index_can_be_read_changed_and_emptied(int count, int keyLength)
    {
        byte[] Key(int number) => Encoding.UTF8.GetBytes($"{number:D8}".PadRight(keyLength));
        var loader = new OrderedIndexLoader<long>();
        for (int i = 0; i < count; i++)
            Assert.True(loader.TryAdd(Key(2 * i), 2 * i));
        OrderedIndex<long> loaded = loader.Finish();
        OrderedIndexBatch<long> batch = loaded.Begin();
        for (int i = count - 1; i >= 0; i--)
            batch.Set(Key((2 * i) + 1), (2 * i) + 1);
        Assert.Equal(Enumerable.Range(0, 2 * count), batch.Scan([]).Select(pair => (int)pair.Value));
        Assert.Equal(count, OrderedIndexDifference.Between(loaded, batch.Commit()).Count());
        batch = loaded.Begin();
        for (int i = count - 1; i >= 0; i--)
            Assert.True(loaded.TryGet(Key(2 * i), out long value) && value == 2 * i && batch.Remove(Key(2 * i)));
        Assert.Empty(batch.Scan([]));
    }

    [Theory]
    [InlineData("b")]
    [InlineData("a")]
    public void A_key_that_does_not_follow_the_last_is_refused(string key)
    {
        var loader = new OrderedIndexLoader<long>();
        loader.TryAdd("b"u8, 1);
        Assert.False(loader.TryAdd(Encoding.UTF8.GetBytes(key), 2));
    }
}
