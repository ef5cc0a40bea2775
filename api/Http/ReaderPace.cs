namespace Praetor.Api.Http;

/// <summary>
/// Watches a client that reads a list, and so keeps an old state in memory (http-core 1.9). It is disconnected if it accepts nothing for
/// five minutes. An agent that is short of memory also disconnects one that falls behind a least pace. Not thread-safe.
/// </summary>
internal sealed class ReaderPace(ApiRequest request)
{
    private const double LeastBytesPerSecond = 32 * 1024;

    private readonly long _begun = request.Services.Time.GetTimestamp();
    private TimeSpan _late;
    private long _since = request.Services.Time.GetTimestamp();

    /// <summary>Call it for each piece, and dispose the result when the client has accepted that.</summary>
    public IDisposable Limit(int bytes)
    {
        (TimeProvider time, long before) = (request.Services.Time, _since);
        _since = time.GetTimestamp();
        TimeSpan late = _late + time.GetElapsedTime(before, _since) - TimeSpan.FromSeconds(bytes / LeastBytesPerSecond);
        _late = late > TimeSpan.Zero ? late : TimeSpan.Zero;
        return new Wait(request.LimitTransfer(), request.Services.StalledReaders?.Add(_begun, _late, request.Abort));
    }

    private sealed class Wait(IDisposable limit, IDisposable? noted) : IDisposable
    {
        public void Dispose()
        {
            noted?.Dispose();
            limit.Dispose();
        }
    }
}
