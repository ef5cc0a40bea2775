namespace Praetor.Runtime.Agent.Sync;

/// <summary>Requests to the catalog that run together, so that they share a disk write.</summary>
internal static class ParallelRequests
{
    private const int MaxUnderWay = 64;

    /// <summary>No further request joins those that have so many bytes. Each is copied several times on its way.</summary>
    private const int MaxBytes = 512 * 1024;

    /// <summary>Runs a request for each item, a bounded number at a time.</summary>
    /// <param name="items">The items.</param>
    /// <param name="request">Sends the request of one.</param>
    /// <param name="bytesOf">Returns about its length, if it can be long. It is not asked for the last item.</param>
    public static async Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> request, Func<T, int>? bytesOf = null)
    {
        foreach (T[] some in items.Chunk(MaxUnderWay))
        {
            for (int first = 0, end; first < some.Length; first = end)
            {
                end = first + 1;
                for (long bytes = 0; end < some.Length && (bytes += bytesOf?.Invoke(some[end - 1]) ?? 0) < MaxBytes;)
                    end++;
                await Task.WhenAll(some[first..end].Select(request)).ConfigureAwait(false);
            }
        }
    }
}
