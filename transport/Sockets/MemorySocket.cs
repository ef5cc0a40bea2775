using System.Buffers;
using System.Net.Sockets;

namespace Praetor.Transport.Sockets;

/// <summary>
/// A connection in memory, for tests and benchmarks. Its caller plays the client, and the server runs within the caller's calls, as it
/// would on an event loop. Thread-safe.
/// </summary>
public sealed class MemorySocket : AcceptedSocket
{
    private readonly Lock _gate = new();
    private readonly Readiness _readable = new();
    private readonly CancellationTokenSource _gone = new();
    private readonly ArrayBufferWriter<byte> _sent = new();
    private readonly Queue<ReadOnlyMemory<byte>> _arrivals = new();
    private ReadOnlyMemory<byte> _unread;
    private bool _hasEnded;

    /// <inheritdoc/>
    public override Socket? Socket => null;

    /// <inheritdoc/>
    public override CancellationToken Gone => _gone.Token;

    /// <summary>Gives bytes to the server, which receives them apart from all others. They must not change until then.</summary>
    public void Deliver(ReadOnlyMemory<byte> bytes)
    {
        lock (_gate)
            _arrivals.Enqueue(bytes);
        _readable.Set(isLoop: true);
    }

    /// <summary>Closes the client's sending side.</summary>
    public void EndDelivering()
    {
        lock (_gate)
            _hasEnded = true;
        _readable.Set();
    }

    /// <summary>Moves what the server has sent since the last call. Returns its length.</summary>
    public int TakeSent(IBufferWriter<byte>? target)
    {
        lock (_gate)
        {
            int count = _sent.WrittenCount;
            target?.Write(_sent.WrittenSpan);
            _sent.ResetWrittenCount();
            return count;
        }
    }

    /// <inheritdoc/>
    public override ValueTask WaitAsync(bool onLoop) => _readable.WaitAsync(onLoop);

    /// <inheritdoc/>
    public override ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        lock (_gate)
        {
            if (_unread.IsEmpty)
                _arrivals.TryDequeue(out _unread);
            int count = Math.Min(buffer.Length, _unread.Length);
            _unread[..count].CopyTo(buffer);
            _unread = _unread[count..];
            bool isDrained = _unread.IsEmpty && _arrivals.Count == 0;
            if (isDrained && !_hasEnded)
                _readable.Clear();
            return new(count > 0 || (isDrained && _hasEnded) ? count : Nothing);
        }
    }

    /// <inheritdoc/>
    public override ValueTask<bool> SendAsync(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> second = default)
    {
        lock (_gate)
        {
            _sent.Write(first.Span);
            _sent.Write(second.Span);
            return new(!_gone.IsCancellationRequested);
        }
    }

    /// <inheritdoc/>
    public override void Shutdown(SocketShutdown directions)
    {
        if (directions != SocketShutdown.Send)
            EndDelivering();
    }

    /// <inheritdoc/>
    public override void Abort() => Close();

    /// <inheritdoc/>
    protected override void Close()
    {
        _ = _gone.CancelAsync();
        EndDelivering();
    }
}
