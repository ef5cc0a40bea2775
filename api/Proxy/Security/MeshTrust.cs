using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Core.Mesh.Identities;

namespace Praetor.Api.Proxy.Security;

/// <summary>The roots of one trust domain. <paramref name="Peer"/> is empty for the local one.</summary>
internal sealed record TrustBundle(string Peer, string TrustDomain, X509Certificate2Collection Roots);

/// <summary>Which roots vouch for which identities (dataplane 11.2). Immutable.</summary>
/// <param name="bundles">The first one of a trust domain counts, so that a peer cannot claim the local one.</param>
internal sealed class MeshTrust(IReadOnlyList<TrustBundle> bundles)
{
    private const int MaxIntermediates = 32;

    /// <summary>
    /// The latest intermediates of verified chains, by trust domain. A resumed TLS session carries the client's leaf alone, and the runtime shares sessions within the process.
    /// They only help to find a chain, and vouch for nothing.
    /// </summary>
    private static readonly ConcurrentDictionary<string, X509Certificate2[]> s_intermediates = new(StringComparer.OrdinalIgnoreCase);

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
            policy.ExtraStore.AddRange(s_intermediates.GetValueOrDefault(bundle.TrustDomain) ?? []);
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

        for (int at = 1; at < length - 1; at++)
            Remember(id!.TrustDomain, chain!.ChainElements[at].Certificate);
        fault = null;
        return id;
    }

    private static void Remember(string trustDomain, X509Certificate2 intermediate)
    {
        lock (s_intermediates)
        {
            X509Certificate2[] known = s_intermediates.GetValueOrDefault(trustDomain) ?? [];
            if (!OfflineTrust.Contains(known, intermediate))
                s_intermediates[trustDomain] = [X509CertificateLoader.LoadCertificate(intermediate.RawData), .. known.Take(MaxIntermediates - 1)];
        }
    }
}
