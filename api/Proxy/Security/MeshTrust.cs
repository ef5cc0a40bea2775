using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Core.Mesh.Identities;
using Praetor.Transport.Tls;

namespace Praetor.Api.Proxy.Security;

/// <summary>The roots of one trust domain. <paramref name="Peer"/> is empty for the local one.</summary>
internal sealed record TrustBundle(string Peer, string TrustDomain, X509Certificate2Collection Roots);

/// <summary>Which roots vouch for which identities (dataplane 11.2). Immutable.</summary>
/// <param name="bundles">The first one of a trust domain counts, so that a peer cannot claim the local one.</param>
internal sealed class MeshTrust(IReadOnlyList<TrustBundle> bundles)
{
    /// <summary>By trust domain. Static, because the runtime shares TLS sessions within the process.</summary>
    private static readonly ConcurrentDictionary<string, KnownIntermediates> s_intermediates = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the rules for one handshake. TLS adds the key usage that the other side needs.</summary>
    public static X509ChainPolicy PolicyOf(IEnumerable<X509Certificate2> roots) => OfflineTrust.Policy([.. roots]);

    /// <summary>Returns what is wrong with a chain, its host names aside, or null. See <see cref="OfflineTrust.FaultOf"/>.</summary>
    public static string? FaultOf(X509Chain? chain, out int length, X509Certificate2Collection? roots = null) =>
        OfflineTrust.FaultOf(chain, out length, roots) is not { } fault ? null
        : fault == CertificateFault.Missing ? "no certificate" : $"the certificate is not trusted: {fault.Text}";

    public X509ChainPolicy NewPolicy()
    {
        X509ChainPolicy policy = PolicyOf(bundles.SelectMany(static bundle => bundle.Roots));
        foreach (TrustBundle bundle in bundles)
            s_intermediates.GetValueOrDefault(bundle.TrustDomain)?.AddTo(policy);
        return policy;
    }

    /// <summary>Returns the bundle of an identity; null if its trust domain is not trusted.</summary>
    public TrustBundle? BundleOf(SpiffeId id)
    {
        for (int at = 0; at < bundles.Count; at++)
        {
            if (string.Equals(bundles[at].TrustDomain, id.TrustDomain, StringComparison.OrdinalIgnoreCase))
                return bundles[at];
        }

        return null;
    }

    /// <summary>Returns the identity of a chain that was built by <see cref="NewPolicy"/>; null and the reason if it proves none.</summary>
    public SpiffeId? Verify(X509Chain? chain, out int length, out string? fault)
    {
        SpiffeId? id = chain is { ChainElements: [var leaf, ..] } ? Caller.IdentityOf(leaf.Certificate) : null;
        if (FaultOf(chain, out length, (id is null ? null : BundleOf(id)?.Roots) ?? []) is { } inDomain)
        {
            fault = FaultOf(chain, out _) is null ? "the certificate has no identity in the trust domain of its root" : inDomain;
            return null;
        }

        s_intermediates.GetOrAdd(id!.TrustDomain, static _ => new()).Remember(chain!, length);
        fault = null;
        return id;
    }
}
