using System.Net.Security;
using System.Security.Authentication;
using Praetor.Api.Proxy.Links;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Proxy.Security;

/// <summary>Terminates the TLS of an entrance.</summary>
/// <param name="plan">The settings.</param>
/// <param name="protocol">Protocol of the entrance.</param>
/// <param name="credential">Null if the certificate is missing: every handshake fails then.</param>
/// <param name="trust">Verifies clients.</param>
internal sealed class ServerTls(PlanServerTls plan, string protocol, Credential? credential, MeshTrust trust)
{
    private readonly CipherSuitesPolicy? _suites = TlsVersions.SuitesOf(plan.Versions);
    private readonly List<SslApplicationProtocol>? _protocols = protocol switch
    {
        "http" when !plan.OffersHttp2 => [ClientTls.ProxyHttp11, SslApplicationProtocol.Http11],
        "http" or "http2" or "grpc" => [SslApplicationProtocol.Http2, ClientTls.ProxyHttp11, SslApplicationProtocol.Http11],
        _ => null,
    };

    public Credential? Credential => credential;

    /// <summary>Does the handshake. Returns the caller, which is null only if clients need no certificate, and the server name that it sent.</summary>
    /// <exception cref="AuthenticationException">The handshake failed.</exception>
    public async Task<(Caller? Caller, string ServerName)> AcceptAsync(Link link, CancellationToken cancellation)
    {
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = credential?.Context ?? throw new AuthenticationException($"the certificate {plan.Certificate} is missing"),
            ClientCertificateRequired = plan.RequiresClient,
            EnabledSslProtocols = TlsVersions.Of(plan.Versions),
            CipherSuitesPolicy = _suites,
            ApplicationProtocols = _protocols,
        };
        Caller? caller = null;
        string? fault = null;
        if (plan.RequiresClient)
        {
            options.CertificateChainPolicy = trust.NewPolicy();
            options.RemoteCertificateValidationCallback = (_, _, chain, _) =>
            {
                caller = trust.Verify(chain, out int length, out fault) is { } id ? credential.Remember(id, chain!, length) : null;
                return caller is not null;
            };
        }

        SslStream stream;
        try
        {
            stream = await link.SecureAsync(tls => tls.AuthenticateAsServerAsync(options, cancellation)).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            // Hostile bytes raise errors of many types within TLS.
            throw new AuthenticationException(fault ?? error.GetBaseException().Message);
        }

        return plan.RequiresClient && caller is null ? throw new AuthenticationException("the client was not verified") : (caller, stream.TargetHostName);
    }
}
