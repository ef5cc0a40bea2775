using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Logging;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Transport.Tls;

namespace Praetor.Api.Http.Connections;

/// <summary>
/// TLS in front of the HTTP API, with HTTP/2 by ALPN (http-core 1.1). Kestrel's own needs a service container; this is a connection middleware. Certificates that are loaded again serve new
/// connections. Thread-safe.
/// </summary>
internal sealed class TlsListener(TlsContext tls, TimeSpan handshakeTimeout, TimeProvider time, ILogger log)
{
    private const string PlainRefusal = "Client sent an HTTP request to an HTTPS server.";

    private static readonly byte[] s_plainAnswer = Encoding.ASCII.GetBytes($"HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n{PlainRefusal}\n");

    private static readonly List<SslApplicationProtocol> s_protocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];

    private readonly LogPace _pace = new(kinds: (int)TlsAlert.UnknownCa + 1, pauseMs: 10_000);

    /// <summary>Connection middleware.</summary>
    public ConnectionDelegate Wrap(ConnectionDelegate next) => connection => SecureAsync(connection, next);

    private async Task SecureAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (!tls.HasCertificate)
        {
            HttpLog.HandshakeFailed(log, connection.RemoteEndPoint?.ToString() ?? "", "no certificate is configured");
            return;
        }

        var raw = new HandshakeStream(connection.Transport);
        var secured = new SslStream(raw, leaveInnerStreamOpen: true);
        await using (secured.ConfigureAwait(false))
        {
            if (!await TryHandshakeAsync(connection, raw, secured).ConfigureAwait(false))
                return;

            var features = new TlsFeatures(secured);
            connection.Features.Set<ITlsConnectionFeature>(features);
            connection.Features.Set<ITlsApplicationProtocolFeature>(features);
            IDuplexPipe plain = connection.Transport;
            var input = PipeReader.Create(secured, new StreamPipeReaderOptions(leaveOpen: true));
            var output = PipeWriter.Create(secured, new StreamPipeWriterOptions(leaveOpen: true));
            connection.Transport = new SecuredPipe(input, output);
            try
            {
                await next(connection).ConfigureAwait(false);
            }
            finally
            {
                await input.CompleteAsync().ConfigureAwait(false);
                await output.CompleteAsync().ConfigureAwait(false);
                connection.Transport = plain;
            }
        }
    }

    private async Task<bool> TryHandshakeAsync(ConnectionContext connection, HandshakeStream raw, SslStream secured)
    {
        string refusal = PlainRefusal;
        using var limit = new CancellationTokenSource(handshakeTimeout, time);
        try
        {
            if (!await IsPlainAsync(connection.Transport.Input, limit.Token).ConfigureAwait(false))
            {
                CertificateFault? fault = CertificateFault.Missing;
                SslServerAuthenticationOptions options = tls.ServerOptions(judged => fault = judged);
                options.ApplicationProtocols = s_protocols;
                await raw.AuthenticateAsync(secured, options, limit.Token).ConfigureAwait(false);
                if (fault is null)
                {
                    await raw.ReleaseAsync(limit.Token).ConfigureAwait(false);
                    return true;
                }

                if (_pace.MayWrite((int)fault.Alert, (long)time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
                    CertificateAnswer.Log(log, connection.RemoteEndPoint?.ToString() ?? "", fault.Text + LogPace.More(leftOut));
                await CertificateAnswer.SendAsync(raw, secured, fault, limit.Token).ConfigureAwait(false);
                return false;
            }

            await connection.Transport.Output.WriteAsync(s_plainAnswer, limit.Token).ConfigureAwait(false);
        }
        catch (Exception refused) when (refused is AuthenticationException or IOException or OperationCanceledException)
        {
            refusal = refused.GetBaseException().Message;
        }

        HttpLog.HandshakeFailed(log, connection.RemoteEndPoint?.ToString() ?? "", refusal);
        return false;
    }

    /// <summary>True if the client speaks HTTP without TLS: a request begins with a letter, a handshake with 0x16. Leaves all bytes where they are.</summary>
    private static async ValueTask<bool> IsPlainAsync(PipeReader input, CancellationToken cancellation)
    {
        ReadResult read = await input.ReadAsync(cancellation).ConfigureAwait(false);
        bool isPlain = !read.Buffer.IsEmpty && char.IsAsciiLetter((char)read.Buffer.FirstSpan[0]);
        input.AdvanceTo(read.Buffer.Start);
        return isPlain;
    }

    private sealed record SecuredPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    /// <summary>What Kestrel asks of a connection under TLS.</summary>
    private sealed class TlsFeatures(SslStream stream) : ITlsConnectionFeature, ITlsApplicationProtocolFeature
    {
        public X509Certificate2? ClientCertificate { get; set; } = stream.RemoteCertificate as X509Certificate2;

        public ReadOnlyMemory<byte> ApplicationProtocol { get; } = stream.NegotiatedApplicationProtocol.Protocol;

        public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) => Task.FromResult(ClientCertificate);
    }
}
