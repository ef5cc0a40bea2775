using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Praetor.Core.Background;

namespace Praetor.Transport.Sockets;

/// <summary>A connection on the sockets of the runtime, for every platform. All waits continue on the thread pool.</summary>
/// <param name="socket">The accepted socket.</param>
/// <param name="time">Clock for looking at a client that has stopped sending.</param>
internal sealed class RuntimeSocket(Socket socket, TimeProvider time) : PlainSocket(socket)
{
    private static readonly TimeSpan s_lookInterval = TimeSpan.FromSeconds(5);

    public override async ValueTask WaitAsync(bool onLoop) => await ReceiveAsync(Memory<byte>.Empty).ConfigureAwait(false);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        try
        {
            return await Socket.ReceiveAsync(buffer).ConfigureAwait(false);
        }
        catch (Exception ended) when (ended is SocketException or ObjectDisposedException)
        {
            MarkGone();
            return 0;
        }
    }

    public override async ValueTask<bool> SendAsync(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> second = default)
    {
        try
        {
            while (!IsGone && !(first.IsEmpty && second.IsEmpty))
            {
                (first, second) = first.IsEmpty ? (second, first) : (first, second);
                first = first[await Socket.SendAsync(first).ConfigureAwait(false)..];
            }
        }
        catch (Exception ended) when (ended is SocketException or ObjectDisposedException)
        {
            MarkGone();
        }

        return first.IsEmpty && second.IsEmpty;
    }

    protected override void BeginWatching() => Duties.OfProcess.Track("watch of a connection", WatchAsync());

    /// <summary>The runtime only tells that a socket is readable. It stays so at the end of the input, and behind unread bytes.</summary>
    private async Task WatchAsync()
    {
        while (!IsGone)
        {
            await ReceiveAsync(Memory<byte>.Empty).ConfigureAwait(false);
            if (SocketHangUp.HasOccurred(Socket))
                MarkGone();
            else if (SocketHangUp.HasEndedSending(Socket))
                NoteHalfClosed();
            else
                ProbeOften();
            await time.Delay(s_lookInterval, Gone).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
