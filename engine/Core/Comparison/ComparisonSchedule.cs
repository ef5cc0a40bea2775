namespace Praetor.Core.Comparison;

/// <summary>
/// Decides when a server proposes a marker. Every server sees every marker, so one meets the wishes of all. Pure; not thread-safe.
/// </summary>
/// <param name="startMs">The time of the server's start.</param>
public sealed class ComparisonSchedule(long startMs)
{
    /// <summary>The time between two comparisons that nothing asks for.</summary>
    public const long PeriodMs = 3_600_000;

    /// <summary>A server that has started, or has loaded a snapshot, catches up first.</summary>
    private const long SettlingMs = 3000;

    /// <summary>The shortest time between a marker and one that a caller asks for.</summary>
    private const long LeastPauseMs = 2000;

    /// <summary>That pause is also this many times the work of a digest, so that no caller can keep the servers busy.</summary>
    private const int PauseFactor = 20;

    /// <summary>A proposed marker that has not arrived by then is proposed again.</summary>
    private const long ArrivalMs = 15_000;

    private static readonly Backoff s_retries = new(TimeSpan.FromSeconds(5), TimeSpan.FromMilliseconds(PeriodMs));

    private long? _markedMs;
    private long _workMs;
    private int _unclear;

    /// <summary>When the next marker is due.</summary>
    public long DueMs { get; private set; } = startMs + SettlingMs;

    /// <summary>Notes that a marker was applied.</summary>
    public void OnMarker(long nowMs)
    {
        _markedMs = nowMs;
        DueMs = nowMs + PeriodMs;
    }

    /// <summary>Notes that this server proposes a marker.</summary>
    public void OnProposing(long nowMs)
    {
        _markedMs = nowMs;
        DueMs = nowMs + ArrivalMs;
    }

    /// <summary>Notes how long a digest has taken.</summary>
    public void OnDigest(long workMs) => _workMs = workMs;

    /// <summary>Notes that the state was loaded, or that a digest was given up.</summary>
    public void WantSoon(long nowMs) => Want(nowMs + SettlingMs);

    /// <summary>Notes that a difference must be confirmed, or a healing proved.</summary>
    public void WantNow(long nowMs) => Want(nowMs);

    /// <summary>Notes a caller's wish. False if the last marker is recent, and must do.</summary>
    public bool TryWant(long nowMs)
    {
        if (nowMs - _markedMs < Math.Max(LeastPauseMs, PauseFactor * _workMs))
            return false;
        Want(nowMs);
        return true;
    }

    /// <summary>Notes the end of a comparison. One without a clear result is repeated, with growing pauses.</summary>
    /// <param name="isWorthRepeating">False if it was clear, or if no other server answers. One that starts asks by itself.</param>
    /// <param name="nowMs">The time.</param>
    public void OnJudged(bool isWorthRepeating, long nowMs)
    {
        _unclear = isWorthRepeating ? _unclear + 1 : 0;
        if (isWorthRepeating)
            Want(nowMs + Math.Max((long)s_retries.After(_unclear).TotalMilliseconds, PauseFactor * _workMs));
    }

    private void Want(long atMs) => DueMs = Math.Min(DueMs, atMs);
}
