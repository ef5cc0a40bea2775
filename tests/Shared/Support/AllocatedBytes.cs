namespace Praetor.Tests.Support;

/// <summary>Counts what synchronous code allocates on the calling thread.</summary>
internal static class AllocatedBytes
{
    private const int Runs = 5;

    /// <summary>
    /// For exact and tight bounds: the least of several runs. The runtime adds to some runs, but never subtracts. It compiles loops,
    /// runs static constructors, refills trimmed pools, and counts up to 8 KiB too many when a background collection passes.
    /// </summary>
    public static long InSteadyState(Action run) => Enumerable.Range(0, Runs).Min(_ => Once(run));

    /// <summary>For code that cannot run twice. The bound must leave room for what the runtime adds.</summary>
    public static long Once(Action run)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        run();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
