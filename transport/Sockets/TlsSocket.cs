using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Authentication;

namespace Praetor.Transport.Sockets;

/// <summary>A connection under TLS, after its handshake.</summary>
/// <param name="plain">The connection.</param>
/// <param name="below">The stream over it.</param>
/// <param name="secured">TLS over that stream.</param>
public sealed class TlsSocket(AcceptedSocket plain, SocketStream below, SslStream secured) : AcceptedSocket
{
    private bool _hasFailed;

    /// <summary>True if the client has chosen HTTP/2.</summary>
    public bool IsHttp2 => secured.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2;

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
        try
        {
            if (!first.IsEmpty)
                await secured.WriteAsync(first).ConfigureAwait(false);
            if (!second.IsEmpty)
                await secured.WriteAsync(second).ConfigureAwait(false);
            return true;
        }
        catch (Exception broken) when (IsOfConnection(broken))
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public override void Shutdown(SocketShutdown directions) => plain.Shutdown(directions);

    /// <inheritdoc/>
    public override void Abort() => plain.Abort();

    /// <inheritdoc/>
    protected override void Close()
    {
        plain.Dispose();
        secured.Dispose();
    }

    private void Fail()
    {
        _hasFailed = true;
        plain.Abort();
    }

    private static bool IsOfConnection(Exception failure) => failure is IOException or AuthenticationException or ObjectDisposedException;
}
