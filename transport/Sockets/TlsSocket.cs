using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using Praetor.Core.Background;

namespace Praetor.Transport.Sockets;

/// <summary>A connection under TLS, after its handshake. Unless it is aborted, it ends with <c>close_notify</c> (RFC 8446 6.1).</summary>
/// <param name="plain">The connection.</param>
/// <param name="below">The stream over it.</param>
/// <param name="secured">TLS over that stream.</param>
public sealed class TlsSocket(AcceptedSocket plain, SocketStream below, SslStream secured) : AcceptedSocket
{
    private bool _hasFailed;
    private volatile bool _isSending;
    private volatile bool _isShutDown;

    /// <summary>False after the alert, and when it can no longer be sent.</summary>
    private volatile bool _mayNotify = true;

    /// <summary>True if the client has chosen HTTP/2.</summary>
    public bool IsHttp2 => secured.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2;

    /// <summary>The certificates that the client was shown. Optional.</summary>
    public SslStreamCertificateContext? Shown { get; init; }

    /// <inheritdoc/>
    public override Socket? Socket => plain.Socket;

    /// <inheritdoc/>
    public override CancellationToken Gone => plain.Gone;

    /// <summary>A client that closes its sending side says so in a record, which can arrive at any time.</summary>
    public override bool MayHaveUnread => true;

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WaitAsync(bool onLoop)
    {
        below.ReadsOnLoop = onLoop;
        try
        {
            if (!_hasFailed)
                _ = await secured.ReadAsync(Memory<byte>.Empty).ConfigureAwait(false);
        }
        catch (Exception broken) when (IsOfConnection(broken))
        {
            Fail();
        }
    }

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        try
        {
            return _hasFailed ? 0 : await secured.ReadAsync(buffer).ConfigureAwait(false);
        }
        catch (Exception broken) when (IsOfConnection(broken))
        {
            Fail();
            return 0;
        }
    }

    /// <inheritdoc/>
    public override async ValueTask<bool> SendAsync(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> second = default)
    {
        _isSending = true;
        try
        {
            if (_isShutDown)
                return false;
            if (!first.IsEmpty)
                await secured.WriteAsync(first).ConfigureAwait(false);
            if (!second.IsEmpty)
                await secured.WriteAsync(second).ConfigureAwait(false);
            return true;
        }
        catch (Exception broken) when (IsOfConnection(broken))
        {
            _mayNotify = false;
            return false;
        }
        finally
        {
            _isSending = false;
        }
    }

    /// <inheritdoc/>
    public override async ValueTask EndSendingAsync()
    {
        await NotifyAsync().ConfigureAwait(false);
        plain.Shutdown(SocketShutdown.Send);
    }

    /// <summary>
    /// TLS cannot make its alert during a read of another thread. So this ends only the reading if it can, and the close sends the alert.
    /// On Windows that would not end a wait.
    /// </summary>
    public override void Shutdown(SocketShutdown directions)
    {
        _isShutDown = true;
        Interlocked.MemoryBarrier();
        if (directions != SocketShutdown.Both || _isSending || OperatingSystem.IsWindows())
            _mayNotify = false;
        plain.Shutdown(_mayNotify ? SocketShutdown.Receive : directions);
    }

    /// <inheritdoc/>
    public override void Interrupt() => plain.Interrupt();

    /// <inheritdoc/>
    public override void Resume() => plain.Resume();

    /// <inheritdoc/>
    public override void Abort()
    {
        _mayNotify = false;
        plain.Abort();
    }

    /// <inheritdoc/>
    protected override void Close()
    {
        // The close does not wait for a client whose window is full.
        Duties.OfProcess.Track("end of a TLS connection", NotifyAsync());
        plain.Dispose();
        secured.Dispose();
    }

    private async Task NotifyAsync()
    {
        bool mayNotify = _mayNotify && !_isSending;
        (_mayNotify, _isShutDown) = (false, true);
        try
        {
            if (mayNotify)
                await CloseNotify.SendAsync(secured).ConfigureAwait(false);
        }
        catch (Exception broken) when (IsOfConnection(broken) || broken is CryptographicException)
        {
            // The client has gone.
        }
    }

    private void Fail()
    {
        _hasFailed = true;
        Abort();
    }

    private static bool IsOfConnection(Exception failure) => failure is IOException or AuthenticationException or ObjectDisposedException;
}
