using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State.Mesh;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Peering;

/// <summary>
/// The certificate by which peers recognize this server (mesh 1). It is signed for the first connection, and again for one that finds it
/// overdue. Thread-safe.
/// </summary>
public sealed class PeeringCertificate(ServerRuntime server, CertificateIssuer issuer, TimeProvider time)
{
    internal const string NoAuthority = "Connect CA is not yet initialized";

    /// <summary>Callers have proven nothing, so they must not cause a request to the authority each.</summary>
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private volatile string _failure = NoAuthority;

    private CertificateRenewal<Signed> Renewal
    {
        get
        {
            lock (_gate)
            {
                // The few servers need not spread their renewals, so any seed does.
                return field ??= new(new RenewalTimes(new Random(1)), time, CancellationToken.None)
                {
                    Sign = _ => Task.Run(SignAsync, CancellationToken.None),
                    Report = failure => _failure = failure?.Text ?? NoAuthority,
                    Pause = static _ => s_retryPause,
                };
            }
        }
    }

    /// <summary>Returns the certificate with its key and chain. The last one stays in use while the authority cannot sign.</summary>
    /// <exception cref="PeeringException">There is none.</exception>
    public async Task<SslStreamCertificateContext> GetAsync()
    {
        string signingKeyId = server.Root.CertificateAuthority.ActiveRoot?.SigningKeyId ?? throw new PeeringException(NoAuthority);
        await Renewal.RenewIfOverdueAsync(signingKeyId).ConfigureAwait(false);
        return Renewal.Held?.Context ?? throw new PeeringException(_failure);
    }

    private async Task<DatacenterAnswer<Signed>> SignAsync()
    {
        CertificateAuthority authority = server.Root.CertificateAuthority;
        string trustDomain = authority.TrustDomain;
        if (trustDomain.Length == 0 || authority.ActiveRoot is not { } active)
            throw new PeeringException(NoAuthority);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string name = new PeerFacts { Datacenter = server.Datacenter, TrustDomain = trustDomain }.ServerName;
        CertificateRequest request = CertificateForm.RequestFor(key, SpiffeId.OfServer(trustDomain, server.Datacenter), [name]);
        IssuedCertificate issued = await issuer.SignOwnAsync(request.CreateSigningRequest(), CancellationToken.None).ConfigureAwait(false);
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(issued.Chain);
        var roots = new X509Certificate2Collection();
        foreach (AuthorityRoot root in authority.Roots)
            roots.ImportFromPem(root.Certificate);
        SslStreamCertificateContext context = KeyPair.ContextOf(chain[0].CopyWithPrivateKey(key), chain, KeyPair.RootsIn(roots));
        return new(new Signed(context, issued.Chain, issued.ValidAfter, issued.ValidBefore, active.SigningKeyId));
    }

    private sealed record Signed(
        SslStreamCertificateContext Context, string Chain, DateTimeOffset ValidAfter, DateTimeOffset ValidBefore, string SigningKeyId)
        : IRenewable;
}
