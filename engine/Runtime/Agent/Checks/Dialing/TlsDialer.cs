using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;

namespace Praetor.Runtime.Agent.Checks.Dialing;

/// <summary>
/// The TLS side of a check: system roots and no client certificate unless the agent's are to be used, verified unless the definition
/// says otherwise, verify name from the definition (http-agent 3). Failures are <see cref="DialException"/>s.
/// </summary>
internal sealed class TlsDialer(CheckSpec spec, CheckRunnerOptions options, TimeProvider time)
{
    private const string NotTls = "tls: first record does not look like a TLS handshake";

    /// <summary>Handshakes over a connected socket; takes ownership of it, also when it fails.</summary>
    public async Task<SslStream> HandshakeAsync(Socket socket, string host, SslApplicationProtocol? protocol, CancellationToken deadline)
    {
        var unnamed = options.AgentTls is not null ? options.AgentTlsName : host;
        var name = spec.TlsServerName.Length > 0 ? spec.TlsServerName : unnamed;
        string? refusal = null;
        var settings = ClientOptions(name, text => refusal = text);
        if (protocol is { } alpn)
            settings.ApplicationProtocols = [alpn];

        var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        try
        {
            await tls.AuthenticateAsClientAsync(settings, deadline).ConfigureAwait(false);
            return tls;
        }
        catch (Exception error) when (error is AuthenticationException or IOException or OperationCanceledException or SocketException)
        {
            DialException failure = refusal is null ? Describe(error, socket) : new(refusal, DialFailure.Handshake);
            await tls.DisposeAsync().ConfigureAwait(false);
            throw failure;
        }
    }

    /// <summary>Settings for one handshake; <paramref name="onRefused"/> learns why a certificate was not accepted.</summary>
    public SslClientAuthenticationOptions ClientOptions(string name, Action<string> onRefused)
    {
        var settings = new SslClientAuthenticationOptions
        {
            TargetHost = name,
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            {
                bool hasName = !errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch);
                if (spec.TlsSkipVerify || (hasName && OfflineTrust.FaultOf(chain, out int _) is null))
                    return true;
                onRefused(CertificateErrors.Describe(errors, certificate as X509Certificate2, name, time.GetUtcNow()));
                return false;
            },
        };
        var agent = options.AgentTls?.Invoke();
        if (agent?.Certificate is { } certificate)
            settings.ClientCertificateContext = certificate;
        settings.CertificateChainPolicy = OfflineTrust.Policy(agent?.Roots is { Count: > 0 } roots ? roots : null);
        return settings;
    }

    private static DialException Describe(Exception error, Socket socket)
    {
        if (error is OperationCanceledException)
            return new(SocketErrors.DeadlineExceeded);
        if (SocketErrors.Find(error) is { } socketError)
            return new(SocketErrors.Io("read", "tcp", EndPointOf(socket, local: true), EndPointOf(socket, local: false), socketError));
        if (CertificateFault.AlertIn(error) is { } alert)
            return new(alert);
        if (error is IOException)
            return new("EOF");
        // A frame that is no TLS record fails in SslStream itself; other failed handshakes carry the library's error.
        string? cause = error.InnerException?.GetBaseException().Message;
        return cause is null || cause.Contains("wrong version number", StringComparison.Ordinal)
            ? new(NotTls, DialFailure.NotTls)
            : new($"tls: {cause}", DialFailure.Handshake);
    }

    private static System.Net.EndPoint? EndPointOf(Socket socket, bool local)
    {
        try
        {
            return local ? socket.LocalEndPoint : socket.RemoteEndPoint;
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }
}
