using Praetor.Core.Background;
using Praetor.Runtime.Datacenters;

namespace Praetor.Runtime.Subscriptions;

/// <summary>One entry of a <see cref="ResponseCache"/>, whose lock guards it. <see cref="ReadAsync"/> and the age need no lock.</summary>
internal sealed class CacheEntry((string Target, string Token) key, TimeProvider time)
{
    private readonly ChangeSignal _changed = new();
    private volatile DatacenterAnswer? _response;
    private long _staleSinceTicks = -1;
    private int _readers;

    public (string Target, string Token) Key => key;

    public IDisposable? Subscriber { get; set; }

    /// <summary>Its memory, as the cache has counted it.</summary>
    public long Bytes { get; set; }

    public bool HasValue => _response is not null;

    /// <summary>How long the value has been stale; zero while it is current.</summary>
    public TimeSpan Age =>
        Volatile.Read(ref _staleSinceTicks) is >= 0 and var since ? time.GetElapsedTime(0) - new TimeSpan(since) : TimeSpan.Zero;

    /// <summary>True while a reader waits.</summary>
    public bool IsRead => _readers > 0;

    /// <summary>Time of the last read.</summary>
    public long LastRead { get; private set; } = time.GetTimestamp();

    public void BeginRead() => _readers++;

    public void EndRead()
    {
        _readers--;
        LastRead = time.GetTimestamp();
    }

    /// <summary>Replaces the response. A failure ends all reads, and nothing follows it.</summary>
    public void Set(DatacenterAnswer response, TimeSpan? staleSince)
    {
        Volatile.Write(ref _staleSinceTicks, staleSince?.Ticks ?? -1);
        _response = response;
        _changed.Raise();
    }

    /// <summary>Returns the response, or waits for one with a higher index. The wait for the first one has no limit.</summary>
    public async ValueTask<DatacenterAnswer> ReadAsync(long index, TimeSpan wait, CancellationToken cancellation)
    {
        long begun = time.GetTimestamp();
        while (true)
        {
            Task changed = _changed.Next;
            DatacenterAnswer? response = _response;
            if (response is not null && (index == 0 || response.Index > index || response.Failure is not null))
                return response;
            TimeSpan left = response is null ? Timeout.InfiniteTimeSpan : wait - time.GetElapsedTime(begun);
            if (response is not null && left <= TimeSpan.Zero)
                return response;
            try
            {
                await changed.WithinAsync(left, time, cancellation).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                return _response!;
            }
        }
    }
}
