using System.Net.Security;
using System.Security.Authentication;

namespace Praetor.Transport.Tls;

/// <summary>Translates the names in the configuration (config, TLS).</summary>
public static class TlsNames
{
    /// <summary>The named version and all later ones.</summary>
    public static SslProtocols Protocols(string minVersion) => minVersion switch
    {
#pragma warning disable SYSLIB0039, CA5397, CA5398 // Operators may configure old versions; the default excludes them.
        "TLSv1_0" => SslProtocols.Tls | SslProtocols.Tls11 | SslProtocols.Tls12 | SslProtocols.Tls13,
        "TLSv1_1" => SslProtocols.Tls11 | SslProtocols.Tls12 | SslProtocols.Tls13,
#pragma warning restore SYSLIB0039
        "TLSv1_3" => SslProtocols.Tls13,
        "" or "TLS_AUTO" or "TLSv1_2" => SslProtocols.Tls12 | SslProtocols.Tls13,
#pragma warning restore CA5397, CA5398
        _ => throw new TlsSettingsException($"no matching TLS version found for {minVersion}"),
    };

    /// <summary>The policy for the agent's own cipher suites. Null if no name is given.</summary>
    public static CipherSuitesPolicy? CipherSuites(IReadOnlyList<string> names) => names.Count == 0 ? null
        : Policy([.. names.Select(static name =>
            Suite(name) ?? throw new TlsSettingsException($"no matching Consul Agent TLS cipher suite found for {name}"))]);

    /// <summary>These cipher suites and those of TLS 1.3, which are not configurable.</summary>
    public static CipherSuitesPolicy Policy(TlsCipherSuite[] suites) => OperatingSystem.IsWindows() || OperatingSystem.IsAndroid()
        ? throw new TlsSettingsException("TLS cipher suites are the system's on this platform")
        : new([TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
            .. suites]);

    private static TlsCipherSuite? Suite(string name) => name switch
    {
        "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256" => TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
        "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256" => TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
        "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384" => TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
        "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA" => TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA,
        "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA" => TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA,
        "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256" => TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
        "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256" => TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384" => TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA" => TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,
        "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA" => TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
        _ => null,
    };
}
