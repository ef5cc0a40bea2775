using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State.Mesh;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Peering;

/// <summary>The certificate by which peers recognize this server (mesh 1). It is signed at the first connection, and again after half its life or a change of the roots. Thread-safe.</summary>
public sealed class PeeringCertificate(ServerRuntime server, CertificateIssuer issuer, TimeProvider time)
{
    internal const string NoAuthority = "Connect CA is not yet initialized";

    /// <summary>Callers have proven nothing, so they must not cause a request to the authority each.</summary>
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Task<SslStreamCertificateContext>? _current;
    private long _rootsIndex;
    private Moment _renewAt = Moment.Of(time);

    /// <summary>Returns the certificate with its key and chain. The task fails if the authority cannot sign.</summary>
    public Task<SslStreamCertificateContext> GetAsync()
    {
        CertificateAuthority authority = server.Root.CertificateAuthority;
        lock (_gate)
        {
            var now = Moment.Of(time);
            bool isDue = _rootsIndex != authority.RootsIndex || now.UntilEither(_renewAt) <= TimeSpan.Zero;
            if (_current is not null && !(_current.IsCompleted && isDue))
                return _current;
            (_rootsIndex, _renewAt) = (authority.RootsIndex, now + s_retryPause);
            return _current = Task.Run(() => SignAsync(authority));
        }
    }

    private async Task<SslStreamCertificateContext> SignAsync(CertificateAuthority authority)
    {
        string trustDomain = authority.TrustDomain;
        if (trustDomain.Length == 0)
            throw new PeeringException(NoAuthority);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string name = new PeerFacts { Datacenter = server.Datacenter, TrustDomain = trustDomain }.ServerName;
        CertificateRequest request = CertificateForm.RequestFor(key, SpiffeId.OfServer(trustDomain, server.Datacenter), [name]);
        IssuedCertificate issued = await issuer.SignOwnAsync(request.CreateSigningRequest(), CancellationToken.None).ConfigureAwait(false);
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(issued.Chain);
        lock (_gate)
            _renewAt = Moment.Of(time).At(issued.ValidAfter + ((issued.ValidBefore - issued.ValidAfter) / 2));
        var roots = new X509Certificate2Collection();
        foreach (AuthorityRoot root in authority.Roots)
            roots.ImportFromPem(root.Certificate);
        return KeyPair.ContextOf(chain[0].CopyWithPrivateKey(key), chain, KeyPair.RootsIn(roots));
    }
}
