using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;

namespace Praetor.Transport.Rpc;

/// <summary>
/// The sending side of a connection. All threads append frames to one buffer. While that buffer is written to the network, new frames fill
/// a second one and leave together. The calls and answers of an event loop leave at the end of its turn. Long calls and
/// answers may wait in a queue of their own, from which each write takes one piece. Thread-safe.
/// </summary>
/// <param name="unsent">Budget for long frames that the network has not accepted yet. Optional.</param>
internal sealed class FrameSender(ByteBudget? unsent = null) : IThreadPoolWorkItem
{
    // Writing a few bytes is cheaper than waking a thread. Writing many would delay the thread that appends them.
    private const int InlineBytes = 32 * 1024;

    // With this many calls in progress, more follow at once. Frames that arrive before a pool thread is free then leave in one write. Fewer
    // callers would only lose the time until that thread runs (36 us a call). Figures: bench/README.md.
    private const int CallsToGather = 8;

    private readonly Lock _gate = new();
    private FrameBuffer _pending = new(unsent);
    private Stream? _output;
    private Action<Exception>? _onBroken;
    private bool _compress;
    private FrameBuffer _writing = new(unsent);
    private LongFrames? _long;
    private TaskCompletionSource? _room;
    private bool _isClosed;
    private bool _isRunning;
    private long _appendedBytes;
    private long _handedOverBytes;

    /// <summary>Returned in place of a frame's position if the frame was not appended.</summary>
    public const long NotAppended = -1;

    /// <summary>
    /// Number of appended bytes that may have gone to the network. A frame that begins at or beyond this position has certainly not left.
    /// </summary>
    public long HandedOverBytes => Volatile.Read(ref _handedOverBytes);

    /// <summary>True to send long calls and answers in pieces. Set it before the first of them.</summary>
    public bool SendsPieces { get; set; }

    /// <summary>Learns of writes that had to wait for the network. Optional.</summary>
    public SlowTransfer? Transfer { get; init; }

    /// <summary>Starts to write frames to <paramref name="output"/>, beginning with the queued ones. Call it at most once.</summary>
    /// <param name="output">The stream. The writing loop uses it alone and does not close it.</param>
    /// <param name="compress">True to compress large bodies.</param>
    /// <param name="onBroken">Called once if writing fails.</param>
    public void Attach(Stream output, bool compress, Action<Exception> onBroken)
    {
        lock (_gate)
        {
            _compress = compress;
            _output = output;
            _onBroken = onBroken;
            if (_isClosed || _pending.Length == 0)
                return;
            _isRunning = true;
        }

        Duties.OfProcess.Track("RPC sender", WriteAllAsync());
    }

    /// <summary>
    /// Appends a frame and returns its position. Returns <see cref="NotAppended"/> if the sender is closed or more than
    /// <paramref name="maxQueuedBytes"/> would queue. An empty queue accepts a frame of any length. While many calls are in progress, the
    /// frame leaves together with the next ones.
    /// </summary>
    public long TryAppend(
        FrameType type, byte method, uint streamId, in FrameBody body, int maxQueuedBytes, int callsUnderWay = 0,
        FrameFlags flags = FrameFlags.None)
    {
        if (!_compress || body.Length < CompressedBody.MinBodyBytes)
            return TryAppend(type, flags, method, streamId, body, maxQueuedBytes, callsUnderWay);
        // Compression costs time. Do not compress a frame that finds no room now and comes again later.
        if (!WhenRoomAsync(body.Length, maxQueuedBytes, type).IsCompleted)
            return NotAppended;
        // LZ4 reads from one place.
        byte[] joined = body.Head.Length == body.Length ? [] : SpareArrays.Rent(body.Length);
        if (joined.Length > 0)
            body.CopyTo(joined);
        byte[] compressed = SpareArrays.Rent(CompressedBody.MaxCompressedBytes(body.Length));
        int size = CompressedBody.TryCompress(joined.Length > 0 ? joined.AsSpan(0, body.Length) : body.Head, compressed);
        flags |= size > 0 ? FrameFlags.Compressed : FrameFlags.None;
        long at = TryAppend(type, flags, method, streamId, size > 0 ? new(compressed.AsSpan(0, size)) : body, maxQueuedBytes,
            callsUnderWay);
        SpareArrays.Return(compressed);
        SpareArrays.Return(joined);
        return at;
    }

    /// <summary>Appends the answer to a call, whatever the queue holds. <see cref="SharedBytes"/> in it are not compressed again.</summary>
    public long TryAppendAnswer(FrameType type, byte method, uint streamId, ReadOnlyMemory<byte> body, int callsUnderWay)
    {
        if (SharedBytes.Behind<PrefixedBytes>(body) is not { Head: var head, Rest: var rest })
            return TryAppend(type, method, streamId, body.Span, int.MaxValue, callsUnderWay);
        if (!_compress || rest.CompressedBehind(head.Length) is not { Length: > 0 } shared)
            return TryAppend(type, FrameFlags.None, method, streamId, new(head, [rest.Memory]), int.MaxValue, callsUnderWay);
        byte[] whole = SpareArrays.Rent(CompressedBody.MaxCompressedBytes(head.Length) + shared.Length);
        int size = CompressedBody.InsertHead(head, shared, whole);
        long at = TryAppend(type, FrameFlags.Compressed, method, streamId, new(whole.AsSpan(0, size)), int.MaxValue, callsUnderWay);
        SpareArrays.Return(whole);
        return at;
    }

    /// <summary>Appends an empty frame that must not overtake long ones.</summary>
    public long TryAppendInOrder(FrameType type, byte method, uint streamId)
    {
        lock (_gate)
        {
            // While long frames wait, the writing loop runs.
            if (_long is { IsEmpty: false })
                return _long.TryAdd(type, FrameFlags.None, method, streamId, default) ? _appendedBytes : NotAppended;
        }

        return TryAppend(type, method, streamId, default, int.MaxValue);
    }

    /// <summary>Drops what has not left of a call's long request or answer.</summary>
    public void Withdraw(uint streamId)
    {
        lock (_gate)
        {
            // The writing loop has a piece in hand, so it will come back for this one.
            if (_long?.Withdraw(streamId) == true)
                _pending.Append(FrameType.Piece, FrameFlags.None, 0, 0, default);
        }
    }

    /// <summary>Returns a task to wait for while more than so many bytes of long frames wait their turn; otherwise null.</summary>
    public Task? NextLongRoom(long maxWaitingBytes)
    {
        if (_long is null)
            return null;
        lock (_gate)
            return _long?.HasRoom(maxWaitingBytes) == false ? _long.NextRoom : null;
    }

    /// <summary>Completes when the queue may have room for a body of this length, or the sender is closed.</summary>
    public Task WhenRoomAsync(int bodyBytes, int maxQueuedBytes, FrameType type = FrameType.Call)
    {
        // Compression may still make it a short frame, so both queues need room.
        if (IsLong(type, bodyBytes))
            return NextLongRoom((long)maxQueuedBytes - bodyBytes) ?? WhenRoomAsync(LongFrames.ShortBodyBytes, maxQueuedBytes);
        // A loop asks after each frame, and must not wait while another thread copies a long answer. Appending checks again.
        if (HasRoom(bodyBytes, maxQueuedBytes))
            return Task.CompletedTask;
        lock (_gate)
        {
            if (_isClosed || HasRoom(bodyBytes, maxQueuedBytes))
                return Task.CompletedTask;
            _room ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _room.Task;
        }
    }

    /// <summary>Accepts no more frames and drops the queued ones.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            _room?.TrySetResult();
            // The writing loop may still use the other buffer and returns it itself.
            _pending.Release();
            _long?.Clear();
        }
    }

    /// <inheritdoc/>
    void IThreadPoolWorkItem.Execute() => Duties.OfProcess.Track("RPC sender", WriteAllAsync());

    private long TryAppend(
        FrameType type, FrameFlags flags, byte method, uint streamId, in FrameBody body, int maxQueuedBytes, int callsUnderWay)
    {
        long at;
        bool isInline;
        lock (_gate)
        {
            int size = FrameHeader.SizeBytes + body.Length;
            if (_isClosed)
                return NotAppended;
            if (IsLong(type, body.Length))
            {
                _long ??= new LongFrames(unsent);
                if (!_long.HasRoom((long)maxQueuedBytes - body.Length) || !_long.TryAdd(type, flags, method, streamId, body))
                    return NotAppended;
            }
            else
            {
                if (!HasRoom(body.Length, maxQueuedBytes) || !_pending.TryReserve(size, type == FrameType.Part))
                    return NotAppended;
                _pending.Append(type, flags, method, streamId, body);
            }

            at = _appendedBytes;
            _appendedBytes += size;
            if (_isRunning || _output is null)
                return at;
            _isRunning = true;
            isInline = callsUnderWay < CallsToGather && size <= InlineBytes;
        }

        // Raft does not wait for a turn. Nor do parts: one turn may send to thousands of agents, and each would hold a buffer.
        if (type is not (FrameType.Message or FrameType.Part) && EventLoop.Current is { } loop)
            loop.AtEndOfTurn(static sender => ((IThreadPoolWorkItem)sender!).Execute(), this);
        else if (isInline)
            Duties.OfProcess.Track("RPC sender", WriteAllAsync());
        else
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        return at;
    }

    /// <summary>Parts never are, because they keep their order.</summary>
    private bool IsLong(FrameType type, int bodyBytes) => bodyBytes > LongFrames.ShortBodyBytes && SendsPieces && type != FrameType.Part;

    /// <summary>An empty queue accepts a frame of any length. Exact only under the lock.</summary>
    private bool HasRoom(int bodyBytes, int maxQueuedBytes) => _pending.Length == 0 || _pending.Length + (long)FrameHeader.SizeBytes + bodyBytes <= maxQueuedBytes;

    private async Task WriteAllAsync()
    {
        const int TurnWrites = 8;
        try
        {
            for (int writes = 0; TakePending() is { } buffer; writes++)
            {
                // Neither a long write nor the frames of other threads may keep a loop.
                if ((buffer.Length > FrameInput.MaxLoopBytes || writes > TurnWrites) && !Thread.CurrentThread.IsThreadPoolThread)
                    await Task.Yield();
                ValueTask written = _output!.WriteAsync(buffer.Memory);
                if (!written.IsCompleted)
                    Transfer?.Note(isUnfinished: true);
                await written.ConfigureAwait(false);
            }
        }
#pragma warning disable CA1031 // The owner of the connection receives every error.
        catch (Exception broken)
#pragma warning restore CA1031
        {
            _onBroken!(broken);
            Close();
            _writing.Release();
        }
    }

    private FrameBuffer? TakePending()
    {
        lock (_gate)
        {
            // An idle connection holds no buffer: a server has thousands that once had a long answer.
            _writing.Release();
            if (_long is { IsEmpty: false })
                _long.MovePiece(_pending);
            else
                _long = null;
            if (_isClosed || _pending.Length == 0)
            {
                Transfer?.Note(isUnfinished: false);
                _isRunning = false;
                return null;
            }

            (_pending, _writing) = (_writing, _pending);
            _handedOverBytes = _appendedBytes;
            _room?.TrySetResult();
            _room = null;
            return _writing;
        }
    }
}
