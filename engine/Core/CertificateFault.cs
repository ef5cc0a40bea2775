using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Codec;

namespace Praetor.Core;

/// <summary>The alerts of TLS 1.2 that refuse a certificate (RFC 5246 7.2).</summary>
public enum TlsAlert
{
    /// <summary>No certificate was sent.</summary>
    HandshakeFailure = 40,

    /// <summary>Any other fault.</summary>
    BadCertificate = 42,

    /// <summary>A certificate has expired or is not yet valid.</summary>
    CertificateExpired = 45,

    /// <summary>No trusted CA has issued it.</summary>
    UnknownCa = 48,
}

/// <summary>Why a certificate is refused (datacenters 2.4).</summary>
/// <param name="Alert">The kind.</param>
/// <param name="Text">The reason on one line. It tells only of the refused chain, so the other side may read it.</param>
public sealed record CertificateFault(TlsAlert Alert, string Text)
{
    /// <summary>Begins a server's answer to a node whose certificate it does not accept.</summary>
    public const string CallerRefused = "the certificate of the caller is refused";

    private const int MaxNameLength = 200;
    private const string Unknown = "x509: certificate signed by unknown authority";

    /// <summary>The other side has sent none.</summary>
    public static CertificateFault Missing { get; } = new(TlsAlert.HandshakeFailure, "tls: certificate required, but none was sent");

    /// <summary>For a trusted certificate of another host.</summary>
    public static CertificateFault OtherName(X509Certificate? certificate, string hostname)
    {
        var names = (certificate as X509Certificate2)?.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        IEnumerable<object> all = names is null ? [] : [.. names.EnumerateDnsNames(), .. names.EnumerateIPAddresses()];
        return new(TlsAlert.BadCertificate, $"x509: certificate is valid for {Quoted(string.Join(", ", all))}, not {hostname}");
    }

    /// <summary>Returns the alert that the other side has sent, in the words of Go; null if the error has another cause.</summary>
    public static string? AlertIn(Exception error)
    {
        // OpenSSL says "error:0A000410:SSL routines::sslv3 alert handshake failure".
        const string Marker = " alert ";
        string text = error.GetBaseException().Message;
        int at = text.LastIndexOf(Marker, StringComparison.Ordinal);
        return at < 0 || !text.Contains("SSL routines", StringComparison.Ordinal)
            ? null
            : $"remote error: tls: {text[(at + Marker.Length)..]}";
    }

    /// <summary>The exception that ends a handshake.</summary>
    public AuthenticationException ToException() => new(Text) { Data = { [nameof(CertificateFault)] = this } };

    /// <summary>The fault for which this side has ended a handshake; null if the error has another cause.</summary>
    public static CertificateFault? Behind(Exception error) => error.GetBaseException().Data[nameof(CertificateFault)] as CertificateFault;

    internal static CertificateFault UnknownAuthority(X509Certificate2 last) => new(TlsAlert.UnknownCa, $"{Unknown} {Quoted(last.Issuer)}");

    internal static CertificateFault OutOfDate(X509Certificate2 certificate) => new(TlsAlert.CertificateExpired,
        $"x509: certificate has expired or is not yet valid: {Quoted(certificate.Subject)} is valid from "
        + $"{GoTime.Format(certificate.NotBefore.ToUniversalTime())} to {GoTime.Format(certificate.NotAfter.ToUniversalTime())}");

    internal static CertificateFault Of(X509Certificate2 certificate, X509ChainStatus status) => status.Status switch
    {
        X509ChainStatusFlags.NotTimeValid => OutOfDate(certificate),
        X509ChainStatusFlags.NotSignatureValid =>
            new(TlsAlert.UnknownCa, $"{Unknown} {Quoted(certificate.Issuer)}: the CA of that name has another key"),
        X509ChainStatusFlags.NotValidForUsage =>
            new(TlsAlert.BadCertificate, $"x509: certificate specifies an incompatible key usage: {Quoted(certificate.Subject)}"),
        _ => new(TlsAlert.BadCertificate, $"x509: invalid certificate {Quoted(certificate.Subject)}: {status.StatusInformation.Trim()}"),
    };

    /// <summary>A stranger chooses the names, and they appear in logs and terminals.</summary>
    private static string Quoted(string name) => GoQuote.Quote(name[..Math.Min(name.Length, MaxNameLength)]);
}
