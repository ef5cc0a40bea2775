using System.Net;
using System.Net.Sockets;
using Praetor.Core.Background;
using Praetor.Core.Ports;

namespace Praetor.Transport.Sockets;

/// <summary>
/// The server's end of a connection. It holds no buffer, and never throws: a connection that has failed receives nothing and sends nothing.
/// One receiver and one sender at a time; the other members are thread-safe.
/// </summary>
public abstract class AcceptedSocket : IDisposable
{
    /// <summary>Result of <see cref="ReceiveAsync"/> if no byte has arrived after all.</summary>
    public const int Nothing = -1;

    private static readonly TimeSpan s_lingerLimit = TimeSpan.FromSeconds(1);

    /// <summary>The socket of the operating system; null in memory.</summary>
    public abstract Socket? Socket { get; }

    /// <summary>Address of the client; null on a Unix socket.</summary>
    public IPEndPoint? Client { get; init; }

    /// <summary>
    /// Cancelled when the client can no longer read. A client that has only closed its sending side still reads (RFC 9293 3.6). The first
    /// use allocates.
    /// </summary>
    public abstract CancellationToken Gone { get; }

    /// <summary>Called when the client has closed its sending side, if <see cref="Gone"/> is in use. May be called again.</summary>
    public Action<AcceptedSocket>? OnHalfClosed { get; set; }

    /// <summary>True if a close now could meet unread bytes, and so needs <see cref="LingerAsync"/>. Costs a system call.</summary>
    public virtual bool MayHaveUnread => false;

    /// <summary>Waits until bytes or the end may have arrived.</summary>
    /// <param name="onLoop">
    /// True to continue on the connection's <see cref="EventLoop"/>, if it has one, and not on the thread pool.
    /// </param>
    public abstract ValueTask WaitAsync(bool onLoop);

    /// <summary>Follows <see cref="WaitAsync"/>. Returns the number of bytes, 0 at the end, or <see cref="Nothing"/>.</summary>
    public abstract ValueTask<int> ReceiveAsync(Memory<byte> buffer);

    /// <summary>Receives without a wait, if bytes are known to be there. Otherwise returns <see cref="Nothing"/>.</summary>
    internal virtual int ReceiveIfReady(Span<byte> buffer) => Nothing;

    /// <summary>Sends two runs of bytes from where they lie. False if the client has gone. After a wait it continues on the pool.</summary>
    public abstract ValueTask<bool> SendAsync(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> second = default);

    /// <summary>Ends sending, or both directions, in order. Waits of an ended direction complete.</summary>
    public abstract void Shutdown(SocketShutdown directions);

    /// <summary>Ends sending, and tells the client that nothing is missing. No send and no receive may be running.</summary>
    public virtual ValueTask EndSendingAsync()
    {
        Shutdown(SocketShutdown.Send);
        return default;
    }

    /// <summary>Follows <see cref="OnHalfClosed"/>, and cancels <see cref="Gone"/> although the client may still read.</summary>
    public virtual void Interrupt()
    {
    }

    /// <summary>Follows <see cref="Interrupt"/>, and gives <see cref="Gone"/> a new token.</summary>
    public virtual void Resume()
    {
    }

    /// <summary>Resets the connection, and ends all waits.</summary>
    public abstract void Abort();

    /// <summary>Closes the connection. What was sent is still delivered, unless received bytes were left unread.</summary>
    public void Dispose()
    {
        Close();
        GC.SuppressFinalize(this);
    }

    /// <summary>
    /// Ends sending, and drops what the client still sends. Without that, the close would be a reset, which can destroy the last answer.
    /// </summary>
    public async Task LingerAsync(TimeProvider time)
    {
        await EndSendingAsync().ConfigureAwait(false);
        using var limit = time.Deadline(s_lingerLimit);
        // No abort: the last answer may still be on its way to a slow reader.
        using CancellationTokenRegistration ending = limit.Token.Register(() => Shutdown(SocketShutdown.Both));
        byte[] dropped = new byte[4096];
        for (int count = Nothing; count != 0;)
        {
            // A client that keeps sending must not keep the thread.
            await Task.Yield();
            await WaitAsync(onLoop: false).ConfigureAwait(false);
            count = await ReceiveAsync(dropped).ConfigureAwait(false);
            // After the shutdown a full window stays closed, and only a reset ends the sender's wait.
            if (count == dropped.Length && limit.IsCancellationRequested)
                Abort();
        }
    }

    /// <summary>Aborts the connection after a time, unless the result is disposed.</summary>
    public ITimer AbortAfter(TimeSpan limit, TimeProvider time) =>
        new DutyTimer(time, "time limit of a connection", Abort).After(limit);

    /// <summary>See <see cref="Dispose"/>. May be called twice.</summary>
    protected abstract void Close();
}
