using Praetor.Transport.Framing;

namespace Praetor.Transport.Rpc;

/// <summary>
/// The long frame that a connection is currently receiving. It counts the bytes that have arrived, not the length in the header, and
/// requires steady progress, because these bytes occupy memory. Short frames are neither counted nor watched. Only <see cref="IsStalled"/>
/// may be called outside the connection's reading loop.
/// </summary>
internal sealed class ArrivingFrame(ByteBudget budget)
{
    private const int ShortFrameBytes = 64 * 1024;

    /// <summary>A frame may take this many periods of the server's sweep. Each period must bring its share of the frame.</summary>
    private const int MaxPeriods = 16;

    private readonly Lock _gate = new();
    private (int FrameBytes, long BytesHere, long? BytesSeen) _part;

    /// <summary>Counts the bytes of an incomplete frame that have arrived; false if the budget is exhausted.</summary>
    public bool TryGrow(int frameBytes, long bytesHere)
    {
        if (frameBytes <= ShortFrameBytes)
            return true;
        if (!budget.TryTake(bytesHere - _part.BytesHere))
            return false;
        lock (_gate)
            _part = (frameBytes, bytesHere, _part.BytesSeen);
        return true;
    }

    /// <summary>Returns the budget: the frame is complete, or the connection has ended.</summary>
    public void End()
    {
        if (_part.FrameBytes == 0)
            return;
        budget.Return(_part.BytesHere);
        lock (_gate)
            _part = default;
    }

    /// <summary>True if too few bytes have arrived since the previous call. Called by the server's sweep.</summary>
    public bool IsStalled()
    {
        lock (_gate)
        {
            bool isStalled = _part.BytesHere - _part.BytesSeen < _part.FrameBytes / MaxPeriods;
            _part.BytesSeen = _part.FrameBytes > 0 ? _part.BytesHere : null;
            return isStalled;
        }
    }
}
