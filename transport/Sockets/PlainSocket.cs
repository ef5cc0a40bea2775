using System.Net.Sockets;

namespace Praetor.Transport.Sockets;

/// <summary>What <see cref="LoopSocket"/> and <see cref="RuntimeSocket"/> share: closing, and the news that the client has gone.</summary>
internal abstract class PlainSocket(Socket socket) : AcceptedSocket
{
    private const int KeepAliveSeconds = 10;

    /// <summary>Never disposed: it holds neither timer nor handle.</summary>
    private CancellationTokenSource? _gone;
    private bool _isGone;

    public sealed override Socket Socket => socket;

    public sealed override CancellationToken Gone
    {
        get
        {
            if (_gone is null && Interlocked.CompareExchange(ref _gone, new CancellationTokenSource(), null) is null)
                BeginWatching();
            if (IsGone)
                _ = _gone.CancelAsync();
            return _gone.Token;
        }
    }

    public sealed override bool MayHaveUnread
    {
        get
        {
            try
            {
                return socket.Available > 0;
            }
            catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
            {
                return false;
            }
        }
    }

    protected bool IsGone => Volatile.Read(ref _isGone);

    protected bool IsWatched => Volatile.Read(ref _gone) is not null;

    public sealed override void Shutdown(SocketShutdown directions)
    {
        try
        {
            socket.Shutdown(directions);
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // It has ended already.
        }
    }

    public sealed override void Interrupt() => _ = Volatile.Read(ref _gone)?.CancelAsync();

    public sealed override void Resume() => Interlocked.Exchange(ref _gone, new CancellationTokenSource());

    public sealed override void Abort() => End(isReset: true);

    protected sealed override void Close() => End(isReset: false);

    /// <summary>Called at the first use of <see cref="Gone"/>.</summary>
    protected abstract void BeginWatching();

    /// <summary>Called after the socket was closed, maybe several times.</summary>
    protected virtual void OnClosed()
    {
    }

    /// <summary>Cancels <see cref="Gone"/>. Its callbacks run on the thread pool.</summary>
    protected void MarkGone()
    {
        if (!Interlocked.Exchange(ref _isGone, true))
            _ = Volatile.Read(ref _gone)?.CancelAsync();
    }

    /// <summary>Call it when a watched client has closed its sending side.</summary>
    protected void NoteHalfClosed()
    {
        ProbeOften();
        OnHalfClosed?.Invoke(this);
    }

    /// <summary>
    /// For a client that has closed its sending side. TCP reports that it has gone only after its machine has refused a packet, so
    /// keep-alive packets go out more often. A client on Linux that has closed its socket is found out after 60 to 75 s.
    /// </summary>
    protected void ProbeOften()
    {
        if (Client is null)
            return;
        try
        {
            KeepAlive.Set(socket, KeepAliveSeconds, KeepAliveSeconds);
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // It has ended already.
        }
    }

    /// <summary>The runtime resets a socket that has a pending operation, unless its sending side was shut down.</summary>
    private void End(bool isReset)
    {
        MarkGone();
        if (!socket.SafeHandle.IsClosed && !isReset)
            Shutdown(SocketShutdown.Send);
        socket.Close(isReset ? 0 : -1);
        OnClosed();
    }
}
