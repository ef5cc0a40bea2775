namespace Praetor.Runtime.Agent.Sync;

/// <summary>Requests to the catalog that run together, so that they share a disk write.</summary>
internal static class ParallelRequests
{
    private const int MaxUnderWay = 64;

    /// <summary>Runs a request for each item, a bounded number at a time.</summary>
    public static async Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> request)
    {
        foreach (T[] some in items.Chunk(MaxUnderWay))
            await Task.WhenAll(some.Select(request)).ConfigureAwait(false);
    }
}
