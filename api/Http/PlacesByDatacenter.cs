namespace Praetor.Api.Http;

/// <summary>
/// Places for requests that are passed on. Another datacenter gets only a share of them, so that requests which wait for a dead one
/// leave places for the others. Thread-safe.
/// </summary>
/// <param name="count">All places.</param>
/// <param name="share">Most places for one other datacenter.</param>
#pragma warning disable CA1001 // SemaphoreSlim holds no handle unless AvailableWaitHandle is used.
internal sealed class PlacesByDatacenter(int count, int share)
{
    private readonly SemaphoreSlim _places = new(count);

    /// <summary>Only datacenters with requests, because clients can invent names. Also the lock for itself and for its counts.</summary>
    private readonly Dictionary<string, Share> _shares = [];

    /// <summary>Waits for a place, and keeps it during some work. The local datacenter is the empty name.</summary>
    public async Task RunAsync(string datacenter, Func<Task> work, CancellationToken cancellation)
    {
        if (datacenter.Length == 0)
        {
            await RunAsync(_places, work, cancellation).ConfigureAwait(false);
            return;
        }

        Share own = Enter(datacenter);
        try
        {
            await RunAsync(own.Places, () => RunAsync(_places, work, cancellation), cancellation).ConfigureAwait(false);
        }
        finally
        {
            lock (_shares)
            {
                if (--own.Requests == 0)
                    _shares.Remove(datacenter);
            }
        }
    }

    private static async Task RunAsync(SemaphoreSlim places, Func<Task> work, CancellationToken cancellation)
    {
        await places.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await work().ConfigureAwait(false);
        }
        finally
        {
            places.Release();
        }
    }

    private Share Enter(string datacenter)
    {
        lock (_shares)
        {
            if (!_shares.TryGetValue(datacenter, out Share? own))
                _shares[datacenter] = own = new Share(share);
            own.Requests++;
            return own;
        }
    }

    private sealed class Share(int count)
    {
        public SemaphoreSlim Places { get; } = new(count);

        public int Requests { get; set; }
    }
}
