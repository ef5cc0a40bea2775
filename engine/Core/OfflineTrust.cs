using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Praetor.Core;

/// <summary>
/// The only verifier of certificates. Every certificate that the operator lists ends a chain, as in Go; the platform lets only self-signed
/// ones end it. The policies fetch nothing: by default, <see cref="SslStream"/> blocks a thread to fetch the URLs in a stranger's
/// certificate, even if its callback accepts every certificate.
/// </summary>
public static class OfflineTrust
{
    /// <summary>
    /// Returns a policy for these CAs; null for those of the system. <see cref="FaultOf"/> judges its chains, which may lack the CAs of the
    /// system until then.
    /// </summary>
    public static X509ChainPolicy Policy(X509Certificate2Collection? roots)
    {
        SystemAuthorities.Defer();
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (roots is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(roots);
        }

        return policy;
    }

    /// <summary>Returns the settings of a TLS client that verifies chain and name. A refused handshake throws the reason.</summary>
    public static SslClientAuthenticationOptions ClientOptions(X509Certificate2Collection? roots = null) => new()
    {
        CertificateChainPolicy = Policy(roots),
        RemoteCertificateValidationCallback = static (stream, certificate, chain, errors) =>
        {
            CertificateFault? fault = FaultOf(chain, out _);
            if (fault is null && errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
                fault = CertificateFault.OtherName(certificate, ((SslStream)stream).TargetHostName);
            return fault is null ? true : throw fault.ToException();
        },
    };

    /// <summary>Returns why a chain is not trusted, or null. Host names are left to the caller.</summary>
    /// <param name="chain">Built with a <see cref="Policy"/>; null if the other side has sent no certificate.</param>
    /// <param name="length">Number of elements from the leaf to the listed certificate. Those after it prove nothing.</param>
    /// <param name="listed">The certificates that may end the chain, if not all of the policy may.</param>
    public static CertificateFault? FaultOf(X509Chain? chain, out int length, X509Certificate2Collection? listed = null)
    {
        length = 0;
        if (chain is not { ChainElements: { Count: > 0 } elements, ChainPolicy: var policy })
            return CertificateFault.Missing;
        // Also a chain to a listed CA may need an intermediate of the system.
        if (chain.ChainStatus.Length > 0 && !elements.Any(each => Contains(policy.CustomTrustStore, each.Certificate))
            && SystemAuthorities.Allow())
        {
            chain.Build(elements[0].Certificate);
            elements = chain.ChainElements;
        }

        bool isComplete = chain.ChainStatus.Length == 0;
        if (isComplete && (listed is null || Contains(listed, elements[^1].Certificate)))
        {
            length = elements.Count;
            return null;
        }

        bool isOfSystem = listed is null && policy.TrustMode == X509ChainTrustMode.System;
        listed ??= isOfSystem ? IntermediatesOfSystem() : policy.CustomTrustStore;
        int end = 0;
        while (end < elements.Count && !Contains(listed, elements[end].Certificate))
            end++;
        if (end == elements.Count)
        {
            return isOfSystem && !Has(elements[^1], X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot)
                ? FirstFault(elements, end - 1) ?? CertificateFault.UnknownAuthority(elements[^1].Certificate)
                : CertificateFault.UnknownAuthority(elements[^1].Certificate);
        }

        CertificateFault? fault = isComplete ? null : end == elements.Count - 1 ? FirstFault(elements, end) : FaultOfPart(chain, end);
        // The platform does not check the dates of the last certificate of an incomplete chain, unless it is the only one.
        if (fault is null && !isComplete && end > 0)
            fault = Judge(elements[end].Certificate, Policy([]), static alone => FaultOfDates(alone.ChainElements[0]));
        length = fault is null ? end + 1 : 0;
        return fault;
    }

    /// <summary>Builds the chain of a certificate, and disposes it once it is judged.</summary>
    public static CertificateFault? Judge(X509Certificate2 certificate, X509ChainPolicy policy, Func<X509Chain, CertificateFault?> judge)
    {
        using var chain = new X509Chain { ChainPolicy = policy };
        try
        {
            chain.Build(certificate);
            return judge(chain);
        }
        finally
        {
            foreach (X509ChainElement element in chain.ChainElements)
                element.Certificate.Dispose();
        }
    }

    /// <summary>Compares all bytes: certificates count as equal if only issuer and serial number are.</summary>
    public static bool Contains(IEnumerable<X509Certificate2> all, X509Certificate2 one) => all.Any(each => AreSame(each, one));

    private static bool AreSame(X509Certificate2 one, X509Certificate2 other) =>
        one.RawDataMemory.Span.SequenceEqual(other.RawDataMemory.Span);

    /// <summary>Verifies the elements up to the listed one again, so that what the other side has sent beyond it has no effect.</summary>
    private static CertificateFault? FaultOfPart(X509Chain whole, int end)
    {
        X509Certificate2 last = whole.ChainElements[end].Certificate;
        X509ChainPolicy policy = Policy([last]);
        foreach (System.Security.Cryptography.Oid purpose in whole.ChainPolicy.ApplicationPolicy)
            policy.ApplicationPolicy.Add(purpose);
        for (int at = 1; at < end; at++)
            policy.ExtraStore.Add(whole.ChainElements[at].Certificate);
        return Judge(whole.ChainElements[0].Certificate, policy, part =>
            part.ChainElements.Count > end && AreSame(part.ChainElements[end].Certificate, last)
                ? FirstFault(part.ChainElements, end)
                : CertificateFault.UnknownAuthority(whole.ChainElements[0].Certificate));
    }

    /// <summary>The platform has checked signatures, constraints and usages. Only the last element may lack its issuer.</summary>
    private static CertificateFault? FirstFault(X509ChainElementCollection elements, int end)
    {
        for (int at = 0; at <= end; at++)
        {
            foreach (X509ChainStatus status in elements[at].ChainElementStatus)
            {
                if (at < end || status.Status != X509ChainStatusFlags.PartialChain)
                    return CertificateFault.Of(elements[at].Certificate, status);
            }
        }

        return null;
    }

    private static CertificateFault? FaultOfDates(X509ChainElement element) =>
        Has(element, X509ChainStatusFlags.NotTimeValid) ? CertificateFault.OutOfDate(element.Certificate) : null;

    private static bool Has(X509ChainElement element, X509ChainStatusFlags flags) =>
        Array.Exists(element.ChainElementStatus, status => (status.Status & flags) != 0);

    /// <summary>On Linux these are in the files of trusted CAs, such as SSL_CERT_FILE. Elsewhere the store is only a cache.</summary>
    private static X509Certificate2Collection IntermediatesOfSystem()
    {
        if (!OperatingSystem.IsLinux())
            return [];
        SystemAuthorities.Allow();
        using var store = new X509Store(StoreName.CertificateAuthority, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        return store.Certificates;
    }
}
