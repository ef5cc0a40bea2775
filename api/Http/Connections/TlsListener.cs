using System.Net.Security;
using System.Security.Authentication;
using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Transport.Sockets;
using Praetor.Transport.Tls;
using TlsContext = Praetor.Transport.Tls.TlsContext;

namespace Praetor.Api.Http.Connections;

/// <summary>
/// TLS in front of the HTTP API or of gRPC, with HTTP/2 by ALPN (http-core 1.1). Handshakes run on the thread pool. Certificates that are
/// loaded again serve new connections. Thread-safe.
/// </summary>
internal sealed class TlsListener(TlsContext tls, TimeSpan handshakeTimeout, TimeProvider time, ILogger log)
{
    private const string PlainRefusal = "Client sent an HTTP request to an HTTPS server.";

    private static readonly byte[] s_plainAnswer = Encoding.ASCII.GetBytes($"HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n{PlainRefusal}\n");

    private static readonly List<SslApplicationProtocol> s_protocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];

    private readonly LogPace _pace = new(kinds: (int)TlsAlert.UnknownCa + 1, pauseMs: 10_000);

    /// <summary>Returns the certificate to show if the context has none. A failure is an <see cref="IOException"/>. Optional.</summary>
    public Func<Task<SslStreamCertificateContext>>? OtherCertificate { get; init; }

    /// <summary>Does the handshake. Null if it fails; the client has been told why, where that is possible.</summary>
    /// <param name="plain">The connection.</param>
    /// <param name="onFailure">Gets the reason in place of the debug log. Optional.</param>
    public async Task<TlsSocket?> SecureAsync(AcceptedSocket plain, Action<string>? onFailure = null)
    {
        // The caller accepts other connections.
        await Task.Yield();
        var raw = new HandshakeStream(plain);
        var secured = new SslStream(raw, leaveInnerStreamOpen: true);
        string client = plain.Client?.ToString() ?? "";
        long begun = time.GetTimestamp();
        try
        {
            using ITimer limit = plain.AbortAfter(handshakeTimeout, time);
            if (await TryHandshakeAsync(raw, secured, client).ConfigureAwait(false) is { } shown)
                return new TlsSocket(plain, raw, secured) { Client = plain.Client, Shown = shown };
        }
        catch (Exception refused) when (refused is AuthenticationException or IOException)
        {
            string refusal = raw.IsPlainHttp ? PlainRefusal
                : time.GetElapsedTime(begun) >= handshakeTimeout ? "it took longer than limits.https_handshake_timeout"
                : refused.GetBaseException().Message;
            if (onFailure is null)
                HttpLog.HandshakeFailed(log, client, refusal);
            else
                onFailure(refusal);
        }

        await secured.DisposeAsync().ConfigureAwait(false);
        if (raw.IsPlainHttp)
            await plain.SendAsync(s_plainAnswer).ConfigureAwait(false);
        await plain.LingerAsync(time).ConfigureAwait(false);
        return null;
    }

    /// <summary>Returns the certificates that it has shown; null if it has refused the client's.</summary>
    private async Task<SslStreamCertificateContext?> TryHandshakeAsync(HandshakeStream raw, SslStream secured, string client)
    {
        CertificateFault? fault = CertificateFault.Missing;
        SslServerAuthenticationOptions options = tls.ServerOptions(judged => fault = judged);
        options.ServerCertificateContext ??= OtherCertificate is null
            ? throw new AuthenticationException("no certificate is configured")
            : await OtherCertificate().ConfigureAwait(false);
        options.ApplicationProtocols = s_protocols;
        await raw.AuthenticateAsync(secured, options, CancellationToken.None).ConfigureAwait(false);
        if (fault is null)
        {
            await raw.ReleaseAsync(CancellationToken.None).ConfigureAwait(false);
            return options.ServerCertificateContext;
        }

        if (_pace.MayWrite((int)fault.Alert, (long)time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
            CertificateAnswer.Log(log, client, fault.Text + LogPace.More(leftOut));
        await CertificateAnswer.SendAsync(raw, secured, fault, CancellationToken.None).ConfigureAwait(false);
        return null;
    }
}
