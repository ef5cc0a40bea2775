using System.Runtime.CompilerServices;

namespace Praetor.Transport.Sockets;

/// <summary>
/// A connection as a stream, for TLS and HTTP/2. A wait cannot be cancelled: abort the connection instead. It does not close the socket.
/// </summary>
public class SocketStream(AcceptedSocket socket) : AsyncStream
{
    /// <summary>
    /// After so many reads without a wait, the next one queues at the thread pool. TLS reads on until a record has data, so a flood of
    /// records without data would keep an event loop.
    /// </summary>
    private const int TurnReads = 32;

    private int _readsInRow;

    /// <summary>True if reads continue on the connection's event loop.</summary>
    internal bool ReadsOnLoop { get; set; }

    private protected AcceptedSocket Connection => socket;

    /// <summary>With an empty buffer it only waits for bytes.</summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (buffer.IsEmpty || _readsInRow >= TurnReads - 2 || socket.ReceiveIfReady(buffer.Span) is not (> 0 and int count))
            return ReceiveAsync(buffer);
        _readsInRow++;
        return new(count);
    }

    /// <inheritdoc/>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        ValueTask<bool> sending = socket.SendAsync(buffer);
        return !sending.IsCompletedSuccessfully ? FinishAsync(sending) : sending.Result ? default : FinishAsync(new(false));
    }

    private static async ValueTask FinishAsync(ValueTask<bool> sending)
    {
        if (!await sending.ConfigureAwait(false))
            throw new IOException("the other side has gone");
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        int count;
        do
        {
            ValueTask arrival = socket.WaitAsync(ReadsOnLoop);
            _readsInRow = arrival.IsCompleted ? (_readsInRow + 1) % TurnReads : 0;
            await arrival.ConfigureAwait(false);
            if (_readsInRow == TurnReads - 1)
                await Task.Yield();
            count = buffer.IsEmpty ? 0 : await socket.ReceiveAsync(buffer).ConfigureAwait(false);
        }
        while (count == AcceptedSocket.Nothing);
        return count;
    }
}
