namespace Praetor.Api.Http;

/// <summary>
/// Disconnects a client that reads a list too slowly, because it keeps an old state in memory (http-core 1.9). It has five minutes; each
/// piece gives back some time, but never more than was used. A server that is short of memory waits less. Not thread-safe.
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
        return new Wait(request.LimitTransfer(_late), request.Services.StalledReaders?.Add(_begun, _late, request.Abort));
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
