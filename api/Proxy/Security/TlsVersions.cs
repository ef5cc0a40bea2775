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
    public static CipherSuitesPolicy? SuitesOf(TlsSettings? settings)
    {
        if (settings?.CipherSuites is not { Count: > 0 } names || !OperatingSystem.IsLinux())
            return null;
        List<TlsCipherSuite> suites = [TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256];
        foreach (string name in names)
        {
            if (Enum.TryParse(name, out TlsCipherSuite suite))
                suites.Add(suite);
        }

        return new CipherSuitesPolicy(suites);
    }
}
