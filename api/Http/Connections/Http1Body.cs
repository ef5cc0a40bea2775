using System.Buffers;
using System.IO.Pipelines;
using Praetor.Transport.Http1;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Connections;

/// <summary>
/// A body that is still arriving, or comes in chunks. A read may be cancelled, and may outlast its handler: the rest of the body can be
/// dropped all the same, and the connection goes on. Thread-safe.
/// </summary>
internal sealed class Http1Body(Http1Input input, BodyDecoder decoder) : AsyncStream
{
    /// <summary>Size of the buffers.</summary>
    public const int PieceBytes = 32 * 1024;

    /// <summary>After so many reads, a long body queues at the thread pool.</summary>
    private const int TurnFills = 8;

    private readonly Lock _gate = new();
    private BodyDecoder _decoder = decoder;
    private Task<bool>? _filling;
    private BadMessageException? _fault;
    private int _fills;
    private bool _isDropped;

    public bool IsComplete => _decoder.IsComplete;

    /// <summary>True while a read waits at the socket.</summary>
    public bool IsReceiving => _filling is { IsCompleted: false };

    /// <summary>True if the next request cannot be found.</summary>
    public bool HasFailed => _fault is not null;

    /// <exception cref="BadMessageException">The chunks are malformed, or the input has ended before the body.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            Task filling;
            lock (_gate)
            {
                ObjectDisposedException.ThrowIf(_isDropped, this);
                if (TryTake(buffer.Span, isDropped: false) is { } count)
                    return count;
                filling = _filling!;
            }

            await filling.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>True if all of it was read.</summary>
    public bool HasEnded() => IsComplete;

    /// <summary>Lets all later reads fail.</summary>
    public void EndReading()
    {
        lock (_gate)
            _isDropped = true;
    }

    /// <summary>Follows <see cref="EndReading"/>. Drops the rest; false if it has no proper end.</summary>
    public async Task<bool> DropAsync()
    {
        try
        {
            while (TryTake([], isDropped: true) is null)
                await _filling!.ConfigureAwait(false);
            return true;
        }
        catch (BadMessageException)
        {
            return false;
        }
    }

    /// <summary>Returns the number of bytes, which is 0 only at the end. Null if more must arrive.</summary>
    private int? TryTake(Span<byte> target, bool isDropped)
    {
        if (IsReceiving)
            return null;
        if (_filling?.Result == false)
            _fault ??= new BadMessageException("the body ends too early");
        _filling = null;
        int count = _fault is null ? Decode(target, isDropped) : throw _fault;
        if (count > 0 || IsComplete)
            return count;
        _filling = FillAsync();
        return null;
    }

    private int Decode(Span<byte> target, bool isDropped)
    {
        int count = 0;
        try
        {
            while (!IsComplete && !input.IsEmpty && (isDropped || count < target.Length))
            {
                ReadOnlySpan<byte> bytes = input.Span;
                int used = _decoder.Decode(isDropped ? bytes : bytes[..Math.Min(bytes.Length, target.Length - count)], out Range range);
                ReadOnlySpan<byte> data = isDropped ? [] : bytes[range];
                data.CopyTo(target[count..]);
                count += data.Length;
                input.Consume(used);
            }
        }
        catch (BadMessageException fault)
        {
            _fault = fault;
            throw;
        }

        return count;
    }

    private async Task<bool> FillAsync()
    {
        // A client that keeps sending must not keep the thread.
        if (++_fills % TurnFills == 0)
            await Task.Yield();
        await input.Socket.WaitAsync(onLoop: false).ConfigureAwait(false);
        return input.Add(await input.Socket.ReceiveAsync(input.Room(PieceBytes)).ConfigureAwait(false));
    }
}

/// <summary>A body that has arrived with its head. It is read where it lies. Not thread-safe.</summary>
internal sealed class WholeBody(ReadOnlyMemory<byte> bytes) : PipeReader
{
    private ReadOnlySequence<byte> _unread = new(bytes);

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        new(new ReadResult(_unread, isCanceled: false, isCompleted: true));

    public override bool TryRead(out ReadResult result)
    {
        result = new ReadResult(_unread, isCanceled: false, isCompleted: true);
        return true;
    }

    public override void AdvanceTo(SequencePosition consumed) => _unread = _unread.IsEmpty ? _unread : _unread.Slice(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => AdvanceTo(consumed);

    /// <summary>A read never waits.</summary>
    public override void CancelPendingRead()
    {
    }

    public override void Complete(Exception? exception = null) => _unread = ReadOnlySequence<byte>.Empty;
}
