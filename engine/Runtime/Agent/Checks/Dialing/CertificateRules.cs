using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Core.Codec;

namespace Praetor.Runtime.Agent.Checks.Dialing;

/// <summary>Certificates that Go accepts for a server, and the platform does not.</summary>
internal static class CertificateRules
{
    private const string AnyUsage = "2.5.29.37.0";
    private const string ServerUsage = "1.3.6.1.5.5.7.3.1";

    /// <summary>A wildcard stands for any one label, also one with an underscore. A final dot does not count.</summary>
    public static bool HasName(X509Certificate2? certificate, string name)
    {
        if (certificate?.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault() is not { } names)
            return false;
        if (GoAddress.ParsePlain(name) is { } address)
            return names.EnumerateIPAddresses().Contains(address);
        string host = name.TrimEnd('.');
        string wildcard = host.IndexOf('.', StringComparison.Ordinal) is > 0 and var dot ? $"*{host[dot..]}" : host;
        string[] listed = [.. names.EnumerateDnsNames().Select(static each => each.TrimEnd('.'))];
        return host.Length > 0 && listed.Intersect([host, wildcard], StringComparer.OrdinalIgnoreCase).Any();
    }

    /// <summary>Returns why a chain is not trusted, or null. A certificate for any usage is one for servers, too.</summary>
    public static CertificateFault? FaultOf(X509Chain? chain, X509Certificate2Collection? roots)
    {
        CertificateFault? fault = OfflineTrust.FaultOf(chain, out _);
        if (fault is not { Alert: TlsAlert.BadCertificate })
            return fault;
        X509ChainPolicy policy = OfflineTrust.Policy(roots);
        foreach (X509ChainElement element in chain!.ChainElements)
            policy.ExtraStore.Add(element.Certificate);
        return OfflineTrust.Judge(chain.ChainElements[0].Certificate, policy, again =>
            OfflineTrust.FaultOf(again, out int length) is null && again.ChainElements.Take(length).All(IsForServers) ? null : fault);
    }

    private static bool IsForServers(X509ChainElement element) => element.Certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>()
        .All(static each => (each.EnhancedKeyUsages[AnyUsage] ?? each.EnhancedKeyUsages[ServerUsage]) is not null);
}
