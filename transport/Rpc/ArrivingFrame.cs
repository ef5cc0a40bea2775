using Praetor.Transport.Framing;

namespace Praetor.Transport.Rpc;

/// <summary>
/// The long frame that a connection is currently receiving. It counts the bytes that have arrived, not the length in the header, and
/// requires steady progress, because these bytes occupy memory. Short frames are neither counted nor watched. Only <see cref="IsStalled"/>
/// and <see cref="IsOpen"/> may be used outside the connection's reading loop.
/// </summary>
internal sealed class ArrivingFrame(ByteBudget budget)
{
    /// <summary>Each period of the server's sweep must bring one of so many shares of the frame, or <see cref="EnoughBytes"/>.</summary>
    private const int Shares = 16;

    /// <summary>A link that is slow, but still moves, carries this in a period.</summary>
    private const int EnoughBytes = 32 * 1024;

    private readonly Lock _gate = new();
    private long _frameBytes;
    private long _heldBytes;
    private long _movedBytes;
    private long? _seenBytes;

    /// <summary>True while a long frame is incomplete.</summary>
    public bool IsOpen => Volatile.Read(ref _frameBytes) > 0;

    /// <summary>Counts the bytes of an incomplete frame that have arrived; false if the budget is exhausted.</summary>
    /// <param name="frameBytes">The length in its header.</param>
    /// <param name="bytesHere">The bytes that occupy memory.</param>
    /// <param name="bytesBetween">The bytes of other frames between its pieces. They share the link, so they count as progress.</param>
    public bool TryGrow(long frameBytes, long bytesHere, long bytesBetween = 0)
    {
        if (frameBytes <= LongFrames.ShortBodyBytes)
            return true;
        if (bytesHere < _heldBytes)
            budget.Return(_heldBytes - bytesHere);
        else if (!budget.TryTake(bytesHere - _heldBytes))
            return false;
        lock (_gate)
        {
            _frameBytes = frameBytes;
            _heldBytes = bytesHere;
            _movedBytes = bytesHere + bytesBetween;
        }

        return true;
    }

    /// <summary>Returns the budget: the frame is complete, or the connection has ended.</summary>
    public void End()
    {
        if (_frameBytes == 0)
            return;
        budget.Return(_heldBytes);
        lock (_gate)
        {
            _frameBytes = _heldBytes = _movedBytes = 0;
            _seenBytes = null;
        }
    }

    /// <summary>True if too few bytes have arrived since the previous call. Called by the server's sweep.</summary>
    /// <param name="isPaused">This server does not read, so the period does not count, nor does the next.</param>
    public bool IsStalled(bool isPaused = false)
    {
        lock (_gate)
        {
            // The count falls when another frame takes the place of a withdrawn one.
            bool isStalled = _movedBytes >= _seenBytes && _movedBytes - _seenBytes < Math.Min(_frameBytes / Shares, EnoughBytes);
            _seenBytes = _frameBytes > 0 && !isPaused ? _movedBytes : null;
            return isStalled && !isPaused;
        }
    }
}
