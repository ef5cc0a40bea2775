namespace Praetor.Tests.Simulation.Agents;

/// <summary>
/// Runs code that uses the thread pool on one of its threads, while all others are parked. Its tasks then run in the same order every
/// time, and an empty queue means that all of them wait. It stalls the rest of the process, so its tests run alone.
/// </summary>
internal static class OneThread
{
    /// <summary>A thread that has not come by then is blocked elsewhere, which serves as well.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    public static Task<T> RunAsync<T>(Func<Task<T>> work) => Task.Run(async () =>
    {
        ThreadPool.GetMinThreads(out int threads, out _);
        ThreadPool.GetMaxThreads(out int most, out int ports);
        Assert.True(ThreadPool.SetMaxThreads(threads, ports));
        var parked = new TaskCompletionSource();
        var released = new TaskCompletionSource();
        int missing = threads - 1;
        for (int i = 1; i < threads; i++)
            ThreadPool.QueueUserWorkItem(_ => Park());
        Task.WaitAny([parked.Task], s_patience);
        Volatile.Write(ref missing, 0);
        try
        {
            await SettleAsync();
            return await work();
        }
        finally
        {
            released.SetResult();
            ThreadPool.SetMaxThreads(most, ports);
        }

        void Park()
        {
            int left = Interlocked.Decrement(ref missing);
            if (left == 0)
                parked.SetResult();
            if (left >= 0)
                released.Task.Wait();
        }
    });

    /// <summary>Completes when nothing else can run.</summary>
    public static async ValueTask SettleAsync()
    {
        while (ThreadPool.PendingWorkItemCount > 0)
            await Task.Yield();
    }
}
