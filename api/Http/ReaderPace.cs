namespace Praetor.Api.Http;

/// <summary>
/// Disconnects a client that reads a list too slowly, because it keeps an old state in memory (http-core 1.9). It has five minutes; each
/// piece gives back some time, but never more than was used. Not thread-safe.
/// </summary>
internal sealed class ReaderPace(ApiRequest request)
{
    private const double LeastBytesPerSecond = 32 * 1024;

    private TimeSpan _late;
    private long _since = request.Services.Time.GetTimestamp();

    /// <summary>Call it for each piece, and dispose the result when the client has accepted that.</summary>
    public ITimer Limit(int bytes)
    {
        (TimeProvider time, long before) = (request.Services.Time, _since);
        _since = time.GetTimestamp();
        TimeSpan late = _late + time.GetElapsedTime(before, _since) - TimeSpan.FromSeconds(bytes / LeastBytesPerSecond);
        _late = late > TimeSpan.Zero ? late : TimeSpan.Zero;
        return request.LimitTransfer(_late);
    }
}
