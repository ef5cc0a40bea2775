using Praetor.Storage.Heap;

namespace Praetor.Tests.Storage;

/// <summary>The table of the records' lengths.</summary>
public sealed class RecordSizesTests
{
    [Fact]
    public void No_record_makes_it_grow_by_much_at_once()
    {
        var sizes = new RecordSizes();
        long most = 0;
        for (long version = 1; version <= 400_000; version++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            sizes.Add(version, 1);
            most = Math.Max(most, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        Assert.InRange(most, 1, 2_000_000);
    }
}
