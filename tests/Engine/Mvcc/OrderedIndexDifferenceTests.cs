using System.Buffers.Binary;
using Praetor.Core.Mvcc;

namespace Praetor.Tests.Mvcc;

/// <summary>The keys that differ between two versions of an index.</summary>
public class OrderedIndexDifferenceTests
{
    [Theory]
    [InlineData(0, 5, 1)]
    [InlineData(40, 3, 2)]
    [InlineData(2000, 1, 3)]
    [InlineData(2000, 500, 4)]
    [InlineData(2000, 6000, 5)]
    [InlineData(9000, 9000, 6)]
    public void Exactly_the_written_keys_differ(int count, int writes, int seed)
    {
        var random = new Random(seed);
        OrderedIndexBatch<string> first = OrderedIndex<string>.Empty.Begin();
        for (int i = 0; i < count; i++)
            first.Set(KeyOf(random.Next(3 * count)), $"old {i}");
        OrderedIndex<string> before = first.Commit();
        OrderedIndexBatch<string> second = before.Begin();
        for (int i = 0; i < writes; i++)
        {
            byte[] key = KeyOf(random.Next((3 * count) + 10));
            if (random.Next(3) == 0)
                second.Remove(key);
            else
                second.Set(key, $"new {i}");
        }

        OrderedIndex<string> after = second.Commit();

        Assert.Equal(Compared(before, after), OrderedIndexDifference.Between(before, after).Select(static each => (Convert.ToHexString(each.Key.Span), each.Before, each.After)));
        Assert.Equal(Compared(after, before), OrderedIndexDifference.Between(after, before).Select(static each => (Convert.ToHexString(each.Key.Span), each.Before, each.After)));
        Assert.Empty(OrderedIndexDifference.Between(after, after));
    }

    private static byte[] KeyOf(int number)
    {
        byte[] key = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(key, number);
        return key;
    }

    /// <summary>Looks at every key.</summary>
    private static IEnumerable<(string Key, string? Before, string? After)> Compared(OrderedIndex<string> before, OrderedIndex<string> after)
    {
        Dictionary<string, string> olds = before.Scan([]).ToDictionary(static pair => Convert.ToHexString(pair.Key.Span), static pair => pair.Value);
        Dictionary<string, string> news = after.Scan([]).ToDictionary(static pair => Convert.ToHexString(pair.Key.Span), static pair => pair.Value);
        return olds.Keys.Union(news.Keys).Order(StringComparer.Ordinal).Select(key => (key, olds.GetValueOrDefault(key), news.GetValueOrDefault(key)))
            .Where(static each => !ReferenceEquals(each.Item2, each.Item3));
    }
}
