using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using static System.Net.Security.TlsCipherSuite;

namespace Praetor.Runtime.Agent.Checks.Dialing;

/// <summary>
/// The TLS side of a check: system roots and no client certificate unless the agent's are to be used, verified unless the definition
/// says otherwise, verify name from the definition (http-agent 3). Failures are <see cref="DialException"/>s. One run at a time.
/// </summary>
internal sealed class TlsDialer(CheckSpec spec, CheckRunnerOptions options, TimeProvider time)
{
    private const string NotTls = "tls: first record does not look like a TLS handshake";
    private const string NoCertificate = " (the server asks for a client certificate, and the agent has none for checks: "
        + "they use cert_file of tls.internal_rpc or tls.defaults)";

    private Offer _accepted;
    private bool _lackedCertificate;

    /// <summary>What a handshake offers, in the order in which it is tried.</summary>
    private enum Offer
    {
        /// <summary>The cipher suites that the machine is configured for.</summary>
        Usual,

        /// <summary>See <see cref="WideSuites"/>.</summary>
        Wide,

        /// <summary>The agent's name in place of the host, as Consul had it before 1.17.</summary>
        AgentsName,
    }

    /// <summary>The cipher suites of Go, and those of .NET. Null where only the system chooses.</summary>
    public static CipherSuitesPolicy? WideSuites => !OperatingSystem.IsLinux() ? null : field ??= new(
    [
        TLS_AES_128_GCM_SHA256, TLS_AES_256_GCM_SHA384, TLS_CHACHA20_POLY1305_SHA256,
        TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
        TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,
        TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384, TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384,
        TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,
        TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA, TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
        TLS_RSA_WITH_AES_128_GCM_SHA256, TLS_RSA_WITH_AES_256_GCM_SHA384, TLS_RSA_WITH_AES_128_CBC_SHA, TLS_RSA_WITH_AES_256_CBC_SHA,
    ]);

    /// <summary>Connects and handshakes. After a refusal it tries the other offers; the next run begins with the accepted one.</summary>
    public async Task<SslStream> ConnectAsync(
        Func<Task<Socket>> dial, string host, SslApplicationProtocol? protocol, CancellationToken deadline)
    {
        _lackedCertificate = false;
        (Offer first, _accepted) = (_accepted, Offer.Usual);
        DialException? failure = null;
        for (int tried = 0; tried <= (int)Offer.AgentsName; tried++)
        {
            var offer = (Offer)(((int)first + tried) % ((int)Offer.AgentsName + 1));
            if (failure is not null && !MayHelp(offer, failure))
                continue;
            Socket socket = await dial().ConfigureAwait(false);
            try
            {
                string name = offer == Offer.AgentsName ? options.AgentTlsName : spec.TlsServerName.Length > 0 ? spec.TlsServerName : host;
                SslStream stream = await HandshakeAsync(socket, name, offer, protocol, deadline).ConfigureAwait(false);
                _accepted = offer;
                return stream;
            }
            catch (DialException error) when (!deadline.IsCancellationRequested && error.Kind != DialFailure.NotTls)
            {
                // The first failure is reported, unless a later handshake has come further.
                if (failure is null || error.Kind == DialFailure.Protocol || (offer == Offer.Wide && HasAgreedOnSuite(error)))
                    failure = error;
            }
        }

        throw failure!;
    }

    /// <summary>Adds the cause to the text of a failure, if the server has asked for a certificate in vain.</summary>
    public string Explain(string failure) => _lackedCertificate ? failure + NoCertificate : failure;

    /// <summary>Settings for one handshake; <paramref name="onRefused"/> learns why a certificate was not accepted.</summary>
    public SslClientAuthenticationOptions ClientOptions(string name, CipherSuitesPolicy? suites, Action<string> onRefused)
    {
        var agent = options.AgentTls?.Invoke();
        var roots = agent?.Roots is { Count: > 0 } some ? some : null;
        return new SslClientAuthenticationOptions
        {
            TargetHost = name.TrimEnd('.'),
            // A resumed session shows the certificate of an earlier run.
            AllowTlsResume = false,
            CipherSuitesPolicy = suites,
            ClientCertificateContext = agent?.Certificate,
            CertificateChainPolicy = OfflineTrust.Policy(roots),
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            LocalCertificateSelectionCallback = agent is not { Certificate: null } ? null : (_, _, _, ofServer, _) =>
            {
                // It is also called before the server has said anything.
                _lackedCertificate |= ofServer is not null;
                return null;
            },
            RemoteCertificateValidationCallback = (stream, certificate, chain, errors) =>
            {
                if (spec.TlsSkipVerify)
                    return true;
                (string asked, var shown) = (((SslStream)stream).TargetHostName, certificate as X509Certificate2);
                bool hasName = !errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) || CertificateRules.HasName(shown, asked);
                CertificateFault? fault = CertificateRules.FaultOf(chain, roots);
                if (hasName && fault is null)
                    return true;
                _lackedCertificate = false;
                onRefused(CertificateErrors.Describe(shown, hasName ? null : asked, fault, time.GetUtcNow()));
                return false;
            },
        };
    }

    private static bool HasAgreedOnSuite(DialException error) => error.Kind is DialFailure.Certificate or DialFailure.Protocol;

    private bool MayHelp(Offer offer, DialException failure) => offer switch
    {
        Offer.Wide => !HasAgreedOnSuite(failure) && WideSuites is not null,
        Offer.AgentsName => options is { AgentTls: not null, AgentTlsName.Length: > 0 } && spec.TlsServerName.Length == 0,
        _ => true,
    };

    /// <summary>Takes ownership of the socket, also when it fails.</summary>
    private async Task<SslStream> HandshakeAsync(
        Socket socket, string name, Offer offer, SslApplicationProtocol? protocol, CancellationToken deadline)
    {
        string? refusal = null;
        var settings = ClientOptions(name, offer == Offer.Wide ? WideSuites : null, text => refusal = text);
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
            DialException failure = refusal is null ? Describe(error, socket) : new(refusal, DialFailure.Certificate);
            await tls.DisposeAsync().ConfigureAwait(false);
            throw failure;
        }
    }

    private static DialException Describe(Exception error, Socket socket)
    {
        if (error is OperationCanceledException)
            return new(SocketErrors.DeadlineExceeded);
        if (SocketErrors.Find(error) is { } socketError)
            return new(SocketErrors.Io("read", "tcp", EndPointOf(socket, local: true), EndPointOf(socket, local: false), socketError));
        if (CertificateFault.AlertIn(error) is { } alert)
            return new(alert, alert.EndsWith("application protocol", StringComparison.Ordinal) ? DialFailure.Protocol : DialFailure.Other);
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
