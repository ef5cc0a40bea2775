namespace Praetor.Tests.Support;

/// <summary>What some work adds to the heap at its worst moment. Only for tests that run <see cref="Alone"/>.</summary>
/// <param name="LiveBytes">The most that has survived a collection.</param>
/// <param name="LargeBytes">The most that a collection has found in large arrays, garbage included.</param>
internal readonly record struct HeapPeak(long LiveBytes, long LargeBytes)
{
    private const int LargeObjectHeap = 3;

    /// <summary>Collects again and again while the work runs, and once more while its result lives.</summary>
    public static HeapPeak Of(Func<object> work)
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect();
        HeapPeak before = Sample();
        HeapPeak most = before;
        Task<object> running = Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        for (bool isLast = false; !isLast;)
        {
            isLast = Task.WaitAny([running], millisecondsTimeout: 20) == 0;
            HeapPeak now = Sample();
            most = new(Math.Max(most.LiveBytes, now.LiveBytes), Math.Max(most.LargeBytes, now.LargeBytes));
        }

        GC.KeepAlive(running.GetAwaiter().GetResult());
        return new(most.LiveBytes - before.LiveBytes, most.LargeBytes - before.LargeBytes);
    }

    private static HeapPeak Sample()
    {
        GC.Collect();
        GCMemoryInfo heap = GC.GetGCMemoryInfo(GCKind.FullBlocking);
        GCGenerationInfo large = heap.GenerationInfo[LargeObjectHeap];
        return new(heap.PromotedBytes, large.SizeBeforeBytes - large.FragmentationBeforeBytes);
    }
}
