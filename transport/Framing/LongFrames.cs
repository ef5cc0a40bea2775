namespace Praetor.Transport.Framing;

/// <summary>
/// The long frames that a connection sends in pieces, one frame after the other. Short frames pass between the pieces. Not thread-safe.
/// </summary>
/// <param name="budget">The frames count against it until their last piece has been taken. Optional.</param>
internal sealed class LongFrames(ByteBudget? budget)
{
    /// <summary>A longer body makes a long frame.</summary>
    public const int ShortBodyBytes = 64 * 1024;

    /// <summary>With its header, a piece fills a pooled array.</summary>
    private const int PieceBytes = ShortBodyBytes - FrameHeader.SizeBytes;

    private readonly List<Queued> _frames = [];
    private TaskCompletionSource? _room;
    private int _takenBytes;
    private long _queuedBytes;

    public bool IsEmpty => _frames.Count == 0;

    /// <summary>Completes when a frame has left the queue.</summary>
    public Task NextRoom => (_room ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>True if no frame waits behind the first, or at most so many bytes.</summary>
    public bool HasRoom(long maxWaitingBytes) => _frames.Count < 2 || _queuedBytes - _frames[0].Bytes.Length <= maxWaitingBytes;

    /// <summary>Copies a frame into the queue; false if the budget is used up.</summary>
    public bool TryAdd(FrameType type, FrameFlags flags, byte method, uint streamId, in FrameBody body)
    {
        var bytes = new FrameBuffer(budget);
        if (!bytes.TryReserve(FrameHeader.SizeBytes + body.Length))
            return false;
        bytes.Append(type, flags, method, streamId, body);
        _frames.Add(new Queued(streamId, bytes));
        _queuedBytes += bytes.Length;
        return true;
    }

    /// <summary>Appends the next piece. The queue must not be empty.</summary>
    public void MovePiece(FrameBuffer output)
    {
        ReadOnlySpan<byte> rest = _frames[0].Bytes.Memory.Span[_takenBytes..];
        output.Append(FrameType.Piece, FrameFlags.None, 0, 0, rest[..Math.Min(rest.Length, PieceBytes)]);
        _takenBytes += PieceBytes;
        if (rest.Length <= PieceBytes)
            RemoveAt(0);
    }

    /// <summary>Drops the frame of a call, if there is one. True if the other side has got pieces of it.</summary>
    public bool Withdraw(uint streamId)
    {
        int place = _frames.FindIndex(frame => frame.StreamId == streamId);
        bool hasBegun = place == 0 && _takenBytes > 0;
        if (place >= 0)
            RemoveAt(place);
        return hasBegun;
    }

    public void Clear()
    {
        while (!IsEmpty)
            RemoveAt(_frames.Count - 1);
    }

    private void RemoveAt(int place)
    {
        _queuedBytes -= _frames[place].Bytes.Length;
        _frames[place].Bytes.Release();
        _frames.RemoveAt(place);
        if (place == 0)
            _takenBytes = 0;
        _room?.TrySetResult();
        _room = null;
    }

    private sealed record Queued(uint StreamId, FrameBuffer Bytes);
}
