namespace Praetor.Core.Memory;

/// <summary>
/// Remembers how much credit was spent at the log indexes that a voter was asked about. So a voter that always lags still gets new
/// credit for what it has applied. Pure, and not thread-safe.
/// </summary>
internal sealed class SpendingTrail
{
    /// <summary>A voter that lags by more questions gets its credit in larger steps.</summary>
    private const int MostPoints = 64;

    private readonly Queue<(long Index, long SpentBytes)> _ahead = new();
    private long? _appliedBytes;

    /// <summary>Notes an answered question. Returns the spent bytes that the voter has applied.</summary>
    /// <param name="askedIndex">The end of the log at the question.</param>
    /// <param name="spentBytes">What was spent until then.</param>
    /// <param name="appliedIndex">What the voter has applied at its answer.</param>
    public long AppliedBytes(long askedIndex, long spentBytes, long appliedIndex)
    {
        while (_ahead.TryPeek(out (long Index, long SpentBytes) point) && point.Index <= appliedIndex)
            _appliedBytes = _ahead.Dequeue().SpentBytes;
        if (askedIndex <= appliedIndex || _appliedBytes is null)
        {
            _ahead.Clear();
            _appliedBytes = spentBytes;
        }
        else if (_ahead.Count < MostPoints)
        {
            _ahead.Enqueue((askedIndex, spentBytes));
        }

        return _appliedBytes.Value;
    }
}
