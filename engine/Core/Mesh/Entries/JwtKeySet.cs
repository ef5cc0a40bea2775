using System.Text.Json;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Where the keys of a JWT provider are: in the entry or a file, or at a URL (mesh 4.12).</summary>
public sealed partial class JwtKeySet : IDocument
{
    /// <summary>
    /// Keys that are given in the entry, or in a file on each proxy's machine. Exactly one of <c>Local</c> and <c>Remote</c> is required.
    /// </summary>
    public LocalJwtKeySet? Local { get; internal set; }

    /// <summary>Keys that each proxy fetches from a URL. It cannot be combined with <c>Local</c>.</summary>
    public RemoteJwtKeySet? Remote { get; internal set; }

    internal void Validate(EntryProblems problems)
    {
        problems.AddIf(Local is null == Remote is null, "must specify exactly one of Local or Remote JSON Web key set");
        Local?.Validate(problems);
        Remote?.Validate(problems);
    }
}

/// <summary>Keys in the entry or in a file of each proxy.</summary>
public sealed partial class LocalJwtKeySet : IDocument
{
    /// <summary>The JSON Web Key Set, encoded in base64. Exactly one of <c>JWKS</c> and <c>Filename</c> is required.</summary>
    [Field("JWKS")] public string Jwks { get; internal set; } = "";

    /// <summary>
    /// The path of a file with the JSON Web Key Set, on each proxy's machine. For a proxy that runs inside the agent, it must be below a
    /// directory of <c>connect.proxy_paths</c>.
    /// </summary>
    public string Filename { get; internal set; } = "";

    internal void Validate(EntryProblems problems)
    {
        problems.AddIf(Jwks.Length > 0 == Filename.Length > 0, "must specify exactly one of String or filename for local keyset");
        problems.AddIf(!System.Buffers.Text.Base64.IsValid(Jwks), "JWKS must be valid base64 encoded string");
    }

    /// <summary>True if a key in the entry is one for HMAC. Only the proxies can read the keys of a file.</summary>
    internal bool HasSharedSecret()
    {
        try
        {
            using var set = JsonDocument.Parse(GoBase64.DecodeText(Jwks));
            foreach (JsonElement key in set.RootElement.GetProperty("keys").EnumerateArray())
            {
                if (key.TryGetProperty("kty", out JsonElement type) && type.ValueEquals("oct"))
                    return true;
            }

            return false;
        }
        catch (Exception noSet) when (noSet is FormatException or JsonException or InvalidOperationException or KeyNotFoundException)
        {
            return false;
        }
    }
}

/// <summary>Keys at a URL, which each proxy reads.</summary>
public sealed partial class RemoteJwtKeySet : IDocument
{
    /// <summary>
    /// The URL of the JSON Web Key Set, which is required. For an <c>https</c> URL, Envoy also needs
    /// <c>JWKSCluster.TLSCertificates.TrustedCA</c>.
    /// </summary>
    [Field("URI")] public string Uri { get; internal set; } = "";

    /// <summary>How long a proxy waits for the keys when it fetches them, in milliseconds.</summary>
    /// <value>5000</value>
    public long RequestTimeoutMs { get; internal set; }

    /// <summary>How long a proxy uses the fetched keys before it fetches them again.</summary>
    /// <remarks>In nanoseconds; 0 stands for the default.</remarks>
    [Field(Default = "5m")] public long CacheDurationNs { get; internal set; }

    /// <summary>
    /// Lets Envoy open its listener without waiting for the first fetch of the keys. The built-in proxy ignores this, and fetches the keys
    /// when it first needs them.
    /// </summary>
    public bool FetchAsynchronously { get; internal set; }

    /// <summary>
    /// Makes Envoy send the URL's host as the TLS server name (SNI), which many hosts require. The built-in proxy does not need this
    /// setting.
    /// </summary>
    [Field("UseSNI")] public bool UseSni { get; internal set; }

    /// <summary>
    /// How Envoy repeats a fetch that failed. The built-in proxy ignores this, and fetches again ten seconds after a failure.
    /// </summary>
    public JwksRetryPolicy? RetryPolicy { get; internal set; }

    /// <summary>How a proxy connects to the host of the URL, and how it verifies that host's certificate.</summary>
    [Field("JWKSCluster")] public JwksCluster? JwksCluster { get; internal set; }

    internal void Validate(EntryProblems problems)
    {
        problems.AddIf(Uri.Length == 0, "Remote JWKS URI is required");
        if (Uri.Length > 0 && WrongUri() is { } reason)
            problems.Add($"Remote JWKS URI is invalid: {reason}, uri: {Uri}");
        problems.AddIf(RetryPolicy?.RetryPolicyBackOff is { MaxIntervalNs: not 0 } wait && wait.MaxIntervalNs < wait.BaseIntervalNs, "retry policy backoff's MaxInterval should be greater or equal to BaseInterval");
        JwksCluster?.Validate(problems);
    }

    /// <summary>The URL must be absolute, or an absolute path.</summary>
    private string? WrongUri() =>
        !GoUrl.TryParse(Uri, out GoUrl? url, out string error) ? error
        : url.Scheme.Length == 0 && !Uri.StartsWith('/') ? $"parse {GoQuote.Quote(Uri)}: invalid URI for request"
        : null;
}

/// <summary>Retries of a request for keys.</summary>
public sealed partial class JwksRetryPolicy : IDocument
{
    /// <summary>How often Envoy repeats a failed fetch at most.</summary>
    public long NumRetries { get; internal set; }

    /// <summary>How long Envoy waits between the tries.</summary>
    public JwksBackOff? RetryPolicyBackOff { get; internal set; }
}

/// <summary>Delays between retries.</summary>
public sealed partial class JwksBackOff : IDocument
{
    /// <summary>
    /// The wait that the back-off starts from; it grows with each retry. Without it, Envoy uses its own intervals and <c>MaxInterval</c> is
    /// ignored.
    /// </summary>
    /// <remarks>In nanoseconds; 0 stands for the default.</remarks>
    public long BaseIntervalNs { get; internal set; }

    /// <summary>The longest wait between two tries. It must not be less than <c>BaseInterval</c>.</summary>
    /// <remarks>In nanoseconds; 0 stands for the default.</remarks>
    public long MaxIntervalNs { get; internal set; }
}

/// <summary>How a proxy finds and verifies the host of the keys.</summary>
public sealed partial class JwksCluster : IDocument
{
    /// <summary>
    /// How Envoy resolves the host name: <c>STRICT_DNS</c> uses all its addresses, and <c>LOGICAL_DNS</c> one at a time. <c>STATIC</c>,
    /// <c>EDS</c> and <c>ORIGINAL_DST</c> are accepted and act as <c>STRICT_DNS</c>. It has no effect on an IP address, or in the built-in
    /// proxy.
    /// </summary>
    /// <value>STRICT_DNS</value>
    public string DiscoveryType { get; internal set; } = "";

    /// <summary>
    /// The certificate authorities that the host is verified with. It needs exactly one of <c>TrustedCA</c> and
    /// <c>CaCertificateProviderInstance</c>.
    /// </summary>
    [Field("TLSCertificates")] public JwksTlsCertificates? TlsCertificates { get; internal set; }

    /// <summary>How long Envoy waits for a connection to the host. The built-in proxy has only <c>RequestTimeoutMs</c>.</summary>
    /// <value>5s</value>
    /// <remarks>In nanoseconds; 0 stands for the default.</remarks>
    public long ConnectTimeoutNs { get; internal set; }

    internal void Validate(EntryProblems problems)
    {
        problems.AddIf(DiscoveryType is not ("" or "STRICT_DNS" or "STATIC" or "LOGICAL_DNS" or "EDS" or "ORIGINAL_DST"), $"unsupported jwks cluster discovery type: {GoQuote.Quote(DiscoveryType)}");
        if (TlsCertificates is not { } certificates)
            return;
        problems.AddIf(certificates.CaCertificateProviderInstance is null == certificates.TrustedCa is null,
            "must specify exactly one of: CaCertificateProviderInstance or TrustedCA for JKWS' TLSCertificates");
        problems.AddIf(certificates.TrustedCa is { } ca && HttpRules.CountOf(false, ca.Filename, ca.EnvironmentVariable, ca.InlineString, ca.InlineBytes) != 1,
            "must specify exactly one of: Filename, EnvironmentVariable, InlineString or InlineBytes for JWKS' TrustedCA");
    }
}

/// <summary>Certificates that the host of the keys is verified with.</summary>
public sealed partial class JwksTlsCertificates : IDocument
{
    /// <summary>Names a certificate provider plugin of Envoy. It is accepted, but no proxy uses it: set <c>TrustedCA</c> instead.</summary>
    public JwksCertificateProvider? CaCertificateProviderInstance { get; internal set; }

    /// <summary>
    /// The CA certificates, from exactly one of <c>Filename</c>, <c>EnvironmentVariable</c>, <c>InlineString</c> and <c>InlineBytes</c>.
    /// Envoy requires them for an <c>https</c> URL. Without them, the built-in proxy trusts the authorities of the system.
    /// </summary>
    [Field("TrustedCA")] public JwksTrustedCa? TrustedCa { get; internal set; }
}

/// <summary>A certificate provider of Envoy.</summary>
public sealed partial class JwksCertificateProvider : IDocument
{
    /// <summary>The name of the plugin instance. It is stored and has no effect.</summary>
    public string InstanceName { get; internal set; } = "";

    /// <summary>The name of the certificate within that instance. It is stored and has no effect.</summary>
    public string CertificateName { get; internal set; } = "";
}

/// <summary>Certificates from a file, an environment variable or the entry itself.</summary>
public sealed partial class JwksTrustedCa : IDocument
{
    /// <summary>
    /// The path of a PEM file with the certificates, on each proxy's machine. For a proxy that runs inside the agent, it must be below a
    /// directory of <c>connect.proxy_paths</c>.
    /// </summary>
    public string Filename { get; internal set; } = "";

    /// <summary>
    /// The name of an environment variable of the proxy that contains the certificates as PEM. A proxy that runs inside the agent may
    /// not use it.
    /// </summary>
    public string EnvironmentVariable { get; internal set; } = "";

    /// <summary>The certificates as PEM.</summary>
    public string InlineString { get; internal set; } = "";

    /// <summary>The certificates as PEM, encoded in base64.</summary>
    public string InlineBytes { get; internal set; } = "";
}
