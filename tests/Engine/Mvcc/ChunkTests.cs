using Praetor.Core.Chunks;
using Praetor.Tests.Support;

namespace Praetor.Tests.Mvcc;

/// <summary>The chunked collections act as those of the runtime, and grow in small steps.</summary>
public sealed class ChunkTests
{
    private readonly Random _random = new(1);

    [Fact]
    public void A_list_has_the_items_of_a_plain_one()
    {
        ChunkedList<int> list = [];
        List<int> model = [];
        for (int round = 0; round < 30; round++)
        {
            for (int i = _random.Next(3000); i > 0; i--)
            {
                model.Add(_random.Next());
                list.Add(model[^1]);
            }

            int divisor = _random.Next(1, 6);
            list.RemoveAll(item => item % divisor == 0);
            model.RemoveAll(item => item % divisor == 0);
            Assert.Equal(model, list);
        }
    }

    [Theory]
    [InlineData(3)]
    [InlineData(3000)]
    public void A_copy_outlives_the_items_of_its_list(int count)
    {
        ChunkedList<int> list = [.. Enumerable.Range(0, count)];
        IReadOnlyList<int> copy = list.Copy();

        list.Clear();
        list.Add(-1);

        Assert.Equal(Enumerable.Range(0, count), copy);
    }

    [Fact]
    public void A_map_has_the_pairs_of_a_plain_one()
    {
        var map = new ChunkedMap<long, int>();
        Dictionary<long, int> model = [];
        for (int i = 0; i < 200_000; i++)
        {
            long key = _random.Next(80_000);
            if (i % 4 == 0)
                Assert.Equal(model.Remove(key), map.Remove(key, out _));
            else
                map.GetOrAdd(key) = model[key] = i;
        }

        Assert.Equal(model.Count, map.Count);
        Assert.Equal(model.OrderBy(static pair => pair.Key), map.Pairs.OrderBy(static pair => pair.Key));
    }

    [Fact]
    public void A_map_that_was_split_finds_a_key_by_its_span()
    {
        var map = new ChunkedMap<string, int>(StringComparer.Ordinal);
        for (int i = 0; i < 5000; i++)
            map.GetOrAdd($"{i}") = i;

        Assert.All(Enumerable.Range(0, 5000), i => Assert.True(map.TryGetByOther($"{i}".AsSpan(), out int found) && found == i));
    }

    [Fact]
    public void No_key_makes_a_map_grow_by_much_at_once()
    {
        var map = new ChunkedMap<long, int>();

        long most = Enumerable.Range(0, 400_000).Max(key => AllocatedBytes.Once(() => map.GetOrAdd(key)));

        Assert.InRange(most, 1, 400_000);
    }

    [Fact]
    public void A_queue_gives_the_earliest_deadline_first()
    {
        var queue = new DeadlineQueue<int>();
        int[] times = [.. Enumerable.Range(0, 5000).Select(_ => _random.Next(2000))];
        foreach (int time in times)
            queue.Add(time, TimeSpan.FromSeconds(time));

        Assert.Equal(times.Order(), times.Select(_ => queue.Take()).ToArray());
        Assert.Equal(TimeSpan.MaxValue, queue.NextDue);
    }
}
