using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Proxy.Links;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Proxy.Security;

/// <summary>Opens the TLS of a cluster: into the mesh (dataplane 11.2), or with files to a server outside (dataplane 7.4).</summary>
internal sealed class ClientTls(PlanClientTls plan, Credential? credential, MeshTrust trust)
{
    /// <summary>HTTP/1.1 of a built-in proxy. Unlike a header, a program behind a proxy cannot pass this on.</summary>
    public static readonly SslApplicationProtocol ProxyHttp11 = new("praetor-proxy-http/1.1");

    private static readonly List<SslApplicationProtocol> s_http2 = [SslApplicationProtocol.Http2];
    private static readonly List<SslApplicationProtocol> s_http11InMesh = [ProxyHttp11, SslApplicationProtocol.Http11];

    private readonly CipherSuitesPolicy? _suites = TlsVersions.SuitesOf(plan.Versions);
    private volatile Files? _files;

    /// <summary>Returns TLS with the same certificate and roots, for another server.</summary>
    public ClientTls For(Func<PlanClientTls, PlanClientTls> change) => new(change(plan), credential, trust);

    /// <summary>Does the handshake, for a version of HTTP or without one for the bytes of a program.</summary>
    /// <exception cref="AuthenticationException">It failed, or the server is not the expected one.</exception>
    public async Task ConnectAsync(Link link, Version? http, CancellationToken cancellation)
    {
        string? fault = null;
        bool isVerified = false;
        try
        {
            Files? files = plan.RootsFile.Length > 0 ? _files ??= ReadFiles() : null;
            if (credential is null && plan.Certificate.Length > 0)
                throw new AuthenticationException($"the certificate {plan.Certificate} is missing");
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = plan.ServerName,
                ClientCertificateContext = (files?.Credential ?? credential)?.Context,
                EnabledSslProtocols = TlsVersions.Of(plan.Versions),
                CipherSuitesPolicy = _suites,
                ApplicationProtocols = http is null ? null : http.Major == 2 ? s_http2 : files is null ? s_http11InMesh : null,
                CertificateChainPolicy = files is null ? trust.NewPolicy() : MeshTrust.PolicyOf(files.Roots),
                RemoteCertificateValidationCallback = (_, _, chain, errors) =>
                    isVerified = (fault = files is null ? FaultInMesh(chain) : FaultOutside(chain, errors)) is null,
            };
            await link.SecureAsync(tls => tls.AuthenticateAsClientAsync(options, cancellation)).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            // The operator may have replaced the files.
            _files = null;
            throw new AuthenticationException(fault ?? error.GetBaseException().Message, fault is null ? error : null);
        }

        if (!isVerified)
            throw new AuthenticationException("the server was not verified");
    }

    /// <summary>The names of services ignore case (mesh 6.2).</summary>
    private string? FaultInMesh(X509Chain? chain) => trust.Verify(chain, out _, out string? fault) is not { } id ? fault
        : plan.Identities.Contains(id.ToString(), StringComparer.OrdinalIgnoreCase) ? null
        : $"the certificate is that of {id}, not of {string.Join(" or ", plan.Identities)}";

    private string? FaultOutside(X509Chain? chain, SslPolicyErrors errors) => MeshTrust.FaultOf(chain, out _)
        ?? (plan.ServerName.Length > 0 && errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            ? $"the certificate is not valid for {plan.ServerName}"
            : null);

    private Files ReadFiles()
    {
        var roots = new X509Certificate2Collection();
        roots.ImportFromPem(KeyFiles.Read(plan.RootsFile));
        return new(roots, plan.CertificateFile.Length > 0 ? new Credential(new(KeyFiles.Read(plan.CertificateFile), KeyFiles.Read(plan.KeyFile))) : null);
    }

    private sealed record Files(X509Certificate2Collection Roots, Credential? Credential);
}
