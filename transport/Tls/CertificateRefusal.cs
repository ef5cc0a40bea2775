using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Codec;

namespace Praetor.Transport.Tls;

/// <summary>Why a certificate is refused (datacenters 2.4). The TLS library only says that it was.</summary>
internal static class CertificateRefusal
{
    private const int MaxNamesLength = 200;

    /// <summary>For a certificate whose chain does not verify. That is judged by the clock of the system, and so is this.</summary>
    public static AuthenticationException NotTrusted(X509Certificate? certificate) => new(certificate switch
    {
        null => "the other side has sent no certificate",
        X509Certificate2 leaf when leaf.NotAfter < TimeProvider.System.GetUtcNow() => $"x509: certificate has expired at {GoTime.Format(leaf.NotAfter.ToUniversalTime())}",
        X509Certificate2 leaf when leaf.NotBefore > TimeProvider.System.GetUtcNow() => $"x509: certificate is not yet valid before {GoTime.Format(leaf.NotBefore.ToUniversalTime())}; do the clocks differ?",
        _ => "x509: certificate signed by unknown authority, by an expired one, or for another purpose",
    });

    /// <summary>For a trusted certificate of another host.</summary>
    public static AuthenticationException OtherName(X509Certificate? certificate, string hostname)
    {
        string names = string.Join(", ", (certificate as X509Certificate2)?.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault()?.EnumerateDnsNames() ?? []);
        return new AuthenticationException($"x509: certificate is valid for {GoQuote.Quote(names[..Math.Min(names.Length, MaxNamesLength)])}, not {hostname}");
    }
}
