using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Praetor.Core.Ports;

namespace Praetor.Transport.Sockets;

/// <summary>
/// A connection on an <see cref="EpollLoop"/>. The loop only reports events; the system calls are made by the thread that has the request.
/// They hold the socket's handle, so that none of them can reach a later connection with the same number.
/// </summary>
internal sealed class LoopSocket(Socket socket) : PlainSocket(socket)
{
    private readonly Readiness _readable = new();
    private Readiness? _writable;

    /// <summary>The input has ended. No further event will say so.</summary>
    private volatile bool _hasEnded;

    /// <summary>The client has sent urgent data. A read stops before that, so a short one no longer means that nothing is left.</summary>
    private volatile bool _hasUrgent;

    /// <summary>Its name in the events of the loop.</summary>
    public long Id { get; set; }

    public EpollLoop? Loop { get; set; }

    /// <summary>True if it counts when a loop is chosen. A listener and a connection to a server do not.</summary>
    public bool IsLoad { get; init; }

    public Readiness Readable => _readable;

    /// <summary>The errno of a receive that has failed; 0 if none has.</summary>
    public int ReceiveError { get; private set; }

    public override ValueTask WaitAsync(bool onLoop) => _readable.WaitAsync(onLoop);

    public override ValueTask<int> ReceiveAsync(Memory<byte> buffer) => new(Receive(buffer.Span));

    internal override int ReceiveIfReady(Span<byte> buffer) => _readable.IsSet ? Receive(buffer) : Nothing;

    public override ValueTask<bool> SendAsync(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> second = default) =>
        SendAsync(first, second, CancellationToken.None);

    public ValueTask<bool> SendAsync(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> second, CancellationToken cancellation) =>
        TrySend(ref first, ref second) is { } isSent ? new(isSent) : SendRestAsync(first, second, cancellation);

    /// <summary>
    /// For a listener: returns the next connection, on the loop if it had to wait. Linux keeps a connection in the queue even after a
    /// reset, so the only acceptor never blocks after a poll. A non-blocking listener would cost each connection 300 bytes in the runtime.
    /// </summary>
    public async ValueTask<Socket> AcceptAsync()
    {
        await EventLoop.AfterOthers();
        while (true)
        {
            _readable.Clear();
            if (Socket.Poll(0, SelectMode.SelectRead))
                return Socket.Accept();
            await _readable.WaitAsync(onLoop: true).ConfigureAwait(false);
        }
    }

    /// <summary>Connects. After a connect of the runtime, each packet would also wake the runtime's own thread for sockets.</summary>
    /// <exception cref="SocketException">It has failed.</exception>
    public async Task ConnectAsync(EndPoint to, EpollLoop loop, CancellationToken cancellation)
    {
        (Socket.Blocking, _writable) = (false, new Readiness());
        if (!Linux.TryBeginConnect(Socket.SafeHandle, to.Serialize()) || loop.TryAdd(this) is null)
            throw new SocketException();
        await _writable.WaitAsync(onLoop: false).AsTask().WaitAsync(cancellation).ConfigureAwait(false);
        if (Socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is int error and not 0)
            throw new SocketException(error);
    }

    /// <summary>Takes events from the loop.</summary>
    public void OnEvents(uint events)
    {
        const uint Broken = Linux.Failed | Linux.HungUp;
        if ((events & Linux.Urgent) != 0)
            _hasUrgent = true;
        if ((events & (Broken | Linux.PeerClosed)) != 0)
        {
            _hasEnded = true;
            Interlocked.MemoryBarrier();
            if ((events & Broken) != 0)
                MarkGone();
            else if (IsWatched)
                NoteHalfClosed();
        }

        if ((events & (Broken | Linux.Writable)) != 0)
            Volatile.Read(ref _writable)?.Set();
        if ((events & (Broken | Linux.Readable)) != 0)
            _readable.Set(isLoop: true);
    }

    protected override void BeginWatching()
    {
        if (_hasEnded)
            NoteHalfClosed();
    }

    protected override void OnClosed()
    {
        Loop?.Remove(this);
        _hasEnded = true;
        _readable.Set();
        Volatile.Read(ref _writable)?.Set();
    }

    private int Receive(Span<byte> buffer)
    {
        _readable.Clear();
        int count = Take(buffer);
        // A short read has taken all that was there, which saves the call that would only say so.
        if (count == buffer.Length || count == 0 || _hasEnded || (_hasUrgent && count > 0))
            _readable.Set();
        return count;
    }

    private unsafe int Take(Span<byte> buffer)
    {
        try
        {
            nint count;
            fixed (byte* bytes = buffer)
                count = Linux.Receive(Socket.SafeHandle, bytes, buffer.Length, Linux.DontWait);
            if (count >= 0)
                return (int)count;
            if (Linux.WouldHaveBlocked())
                return Nothing;
            ReceiveError = Marshal.GetLastSystemError();
        }
        catch (ObjectDisposedException)
        {
            // Another thread has aborted the connection.
            ReceiveError = Linux.Cancelled;
        }

        MarkGone();
        return 0;
    }

    private async ValueTask<bool> SendRestAsync(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> second, CancellationToken cancellation)
    {
        Readiness writable = _writable ??= new Readiness();
        using CancellationTokenRegistration waking = writable.SetOn(cancellation);
        while (true)
        {
            writable.Clear();
            cancellation.ThrowIfCancellationRequested();
            if (TrySend(ref first, ref second) is { } isSent)
                return isSent;
            await writable.WaitAsync(onLoop: false).ConfigureAwait(false);
        }
    }

    /// <summary>Sends as much as the kernel takes. Null if a rest must wait.</summary>
    private bool? TrySend(ref ReadOnlyMemory<byte> first, ref ReadOnlyMemory<byte> second)
    {
        while (!(first.IsEmpty && second.IsEmpty))
        {
            int count = IsGone ? 0 : Send(first.Span, second.Span);
            if (count == Nothing)
                return null;
            if (count == 0)
            {
                MarkGone();
                return false;
            }

            if (count == first.Length + second.Length)
                break;
            (first, second) = count < first.Length ? (first[count..], second) : (second[(count - first.Length)..], default);
        }

        return true;
    }

    /// <summary>Returns the number of bytes, 0 after a failure, or <see cref="AcceptedSocket.Nothing"/>.</summary>
    public unsafe int Send(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        const int Flags = Linux.DontWait | Linux.NoSignal;
        try
        {
            fixed (byte* one = first, two = second)
            {
                nint* parts = stackalloc nint[] { (nint)one, first.Length, (nint)two, second.Length };
                var message = new Linux.Message { Parts = parts, PartCount = 2 };
                nint count = second.IsEmpty
                    ? Linux.Send(Socket.SafeHandle, one, first.Length, Flags)
                    : Linux.Send(Socket.SafeHandle, &message, Flags);
                return count >= 0 ? (int)count : Linux.WouldHaveBlocked() ? Nothing : 0;
            }
        }
        catch (ObjectDisposedException)
        {
            return 0;
        }
    }
}
