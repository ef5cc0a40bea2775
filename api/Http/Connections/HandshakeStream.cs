using System.Buffers;
using System.Net.Security;
using Praetor.Core;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Connections;

/// <summary>
/// The connection below TLS. <see cref="SslStream"/> sends the server's last handshake messages before it shows the client's certificate,
/// and has no way to send an alert. So this holds them back until the certificate is judged. Not thread-safe during the handshake.
/// </summary>
internal sealed class HandshakeStream(AcceptedSocket socket) : SocketStream(socket)
{
    private ArrayBufferWriter<byte>? _held;
    private bool _hasRead;

    /// <summary>True if the client speaks HTTP without TLS: a request begins with a letter, a handshake with 0x16.</summary>
    public bool IsPlainHttp { get; private set; }

    /// <summary>Does the handshake. If it succeeds, <see cref="ReleaseAsync"/> or <see cref="SendAlertAsync"/> must follow.</summary>
    public async Task AuthenticateAsync(SslStream secured, SslServerAuthenticationOptions options, CancellationToken cancellation)
    {
        _held = options.ClientCertificateRequired ? new() : null;
        try
        {
            await secured.AuthenticateAsServerAsync(options, cancellation).ConfigureAwait(false);
        }
        catch (System.Security.Authentication.AuthenticationException)
        {
            // The TLS library may have written an alert of its own.
            await ReleaseAsync(cancellation).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Sends what was held back, and holds back no more.</summary>
    public ValueTask ReleaseAsync(CancellationToken cancellation)
    {
        (ArrayBufferWriter<byte>? held, _held) = (_held, null);
        return held is null ? default : base.WriteAsync(held.WrittenMemory, cancellation);
    }

    /// <summary>Sends a fatal alert in their place. Up to TLS 1.2 the server's records are not yet encrypted then (RFC 5246 7.3).</summary>
    /// <param name="minorVersion">3 for TLS 1.2.</param>
    /// <param name="alert">The alert.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public ValueTask SendAlertAsync(byte minorVersion, TlsAlert alert, CancellationToken cancellation)
    {
        const byte AlertRecord = 21, Fatal = 2;
        return base.WriteAsync(new byte[] { AlertRecord, 3, minorVersion, 0, 2, Fatal, (byte)alert }, cancellation);
    }

    /// <inheritdoc/>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _held is { WrittenCount: > 0 } ? SendAndReadAsync(buffer, cancellationToken)
        : _hasRead || buffer.IsEmpty ? base.ReadAsync(buffer, cancellationToken)
        : ReadFirstAsync(buffer, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_held is null)
            return base.WriteAsync(buffer, cancellationToken);
        _held.Write(buffer.Span);
        return default;
    }

    private async ValueTask<int> ReadFirstAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        _hasRead = true;
        int count = await base.ReadAsync(buffer, cancellation).ConfigureAwait(false);
        IsPlainHttp = count > 0 && char.IsAsciiLetter((char)buffer.Span[0]);
        return IsPlainHttp ? throw new IOException("this is not TLS") : count;
    }

    /// <summary>The handshake waits for the client, so these were not its last messages.</summary>
    private async ValueTask<int> SendAndReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        await base.WriteAsync(_held!.WrittenMemory, cancellation).ConfigureAwait(false);
        _held.Clear();
        return await base.ReadAsync(buffer, cancellation).ConfigureAwait(false);
    }
}
