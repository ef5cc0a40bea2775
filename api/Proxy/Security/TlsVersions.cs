using System.Net.Security;
using System.Security.Authentication;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Api.Proxy.Security;

/// <summary>Translates the TLS settings of config entries (dataplane 5.1). Versions below 1.2 are never spoken.</summary>
internal static class TlsVersions
{
    public static SslProtocols Of(TlsSettings? settings) => settings switch
    {
        { MinVersion: "TLSv1_3" } => SslProtocols.Tls13,
        { MaxVersion: "TLSv1_0" or "TLSv1_1" or "TLSv1_2" } => SslProtocols.Tls12,
        _ => SslProtocols.Tls12 | SslProtocols.Tls13,
    };

    /// <summary>Returns the named suites and those of TLS 1.3, which cannot be chosen. Null for the system's.</summary>
    public static CipherSuitesPolicy? SuitesOf(TlsSettings? settings) =>
        settings?.CipherSuites is not { Count: > 0 } names || !OperatingSystem.IsLinux() ? null : Transport.Tls.TlsNames.Policy(
            [.. names.Where(static name => Enum.TryParse(name, out TlsCipherSuite _)).Select(Enum.Parse<TlsCipherSuite>)]);
}
