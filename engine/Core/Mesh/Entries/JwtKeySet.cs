using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Where the keys of a JWT provider are: in the entry or a file, or at a URL (mesh 4.12).</summary>
public sealed class JwtKeySet
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<JwtKeySet> Fields = new ObjectFields<JwtKeySet>()
        .Object("Local", LocalJwtKeySet.Fields, static k => k.Local, static (k, v) => k.Local = v)
        .Object("Remote", RemoteJwtKeySet.Fields, static k => k.Remote, static (k, v) => k.Remote = v);

    /// <summary>Keys in the entry or in a file. Optional.</summary>
    public LocalJwtKeySet? Local { get; internal set; }

    /// <summary>Keys at a URL. Optional.</summary>
    public RemoteJwtKeySet? Remote { get; internal set; }

    internal void Validate(EntryProblems problems)
    {
        problems.AddIf(Local is null == Remote is null, "must specify exactly one of Local or Remote JSON Web key set");
        Local?.Validate(problems);
        Remote?.Validate(problems);
    }
}

/// <summary>Keys in the entry or in a file of each proxy.</summary>
public sealed class LocalJwtKeySet
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<LocalJwtKeySet> Fields = new ObjectFields<LocalJwtKeySet>()
        .String("JWKS", static l => l.Jwks, static (l, v) => l.Jwks = v)
        .String("Filename", static l => l.Filename, static (l, v) => l.Filename = v);

    /// <summary>The key set in base64. Optional.</summary>
    public string Jwks { get; internal set; } = "";

    /// <summary>The file. Optional.</summary>
    public string Filename { get; internal set; } = "";

    internal void Validate(EntryProblems problems)
    {
        problems.AddIf(Jwks.Length > 0 == Filename.Length > 0, "must specify exactly one of String or filename for local keyset");
        problems.AddIf(!System.Buffers.Text.Base64.IsValid(Jwks), "JWKS must be valid base64 encoded string");
    }
}

/// <summary>Keys at a URL, which each proxy reads.</summary>
public sealed class RemoteJwtKeySet
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<RemoteJwtKeySet> Fields = new ObjectFields<RemoteJwtKeySet>()
        .String("URI", static r => r.Uri, static (r, v) => r.Uri = v)
        .Int("RequestTimeoutMs", static r => r.RequestTimeoutMs, static (r, v) => r.RequestTimeoutMs = v)
        .Duration("CacheDuration", static r => r.CacheDurationNs, static (r, v) => r.CacheDurationNs = v).Default("5m")
        .Bool("FetchAsynchronously", static r => r.FetchAsynchronously, static (r, v) => r.FetchAsynchronously = v)
        .Bool("UseSNI", static r => r.UseSni, static (r, v) => r.UseSni = v)
        .Object("RetryPolicy", JwksRetryPolicy.Fields, static r => r.RetryPolicy, static (r, v) => r.RetryPolicy = v)
        .Object("JWKSCluster", Entries.JwksCluster.Fields, static r => r.JwksCluster, static (r, v) => r.JwksCluster = v);

    /// <summary>The URL.</summary>
    public string Uri { get; internal set; } = "";

    /// <summary>Time for a request; 0 for the default.</summary>
    public long RequestTimeoutMs { get; internal set; }

    /// <summary>Time after which the keys are read again, in nanoseconds; 0 for the default.</summary>
    public long CacheDurationNs { get; internal set; }

    /// <summary>True if the proxy starts before it has the keys.</summary>
    public bool FetchAsynchronously { get; internal set; }

    /// <summary>True if TLS names the host.</summary>
    public bool UseSni { get; internal set; }

    /// <summary>Retries. Optional.</summary>
    public JwksRetryPolicy? RetryPolicy { get; internal set; }

    /// <summary>How the host is found and verified. Optional.</summary>
    public JwksCluster? JwksCluster { get; internal set; }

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
public sealed class JwksRetryPolicy
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<JwksRetryPolicy> Fields = new ObjectFields<JwksRetryPolicy>()
        .Int("NumRetries", static p => p.NumRetries, static (p, v) => p.NumRetries = v)
        .Object("RetryPolicyBackOff", JwksBackOff.Fields, static p => p.RetryPolicyBackOff, static (p, v) => p.RetryPolicyBackOff = v);

    /// <summary>Maximum number.</summary>
    public long NumRetries { get; internal set; }

    /// <summary>Delays between them. Optional.</summary>
    public JwksBackOff? RetryPolicyBackOff { get; internal set; }
}

/// <summary>Delays between retries.</summary>
public sealed class JwksBackOff
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<JwksBackOff> Fields = new ObjectFields<JwksBackOff>()
        .Duration("BaseInterval", static b => b.BaseIntervalNs, static (b, v) => b.BaseIntervalNs = v)
        .Duration("MaxInterval", static b => b.MaxIntervalNs, static (b, v) => b.MaxIntervalNs = v);

    /// <summary>First delay in nanoseconds; 0 for the default.</summary>
    public long BaseIntervalNs { get; internal set; }

    /// <summary>Maximum delay in nanoseconds; 0 for the default.</summary>
    public long MaxIntervalNs { get; internal set; }
}

/// <summary>How a proxy finds and verifies the host of the keys.</summary>
public sealed class JwksCluster
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<JwksCluster> Fields = new ObjectFields<JwksCluster>()
        .String("DiscoveryType", static c => c.DiscoveryType, static (c, v) => c.DiscoveryType = v)
        .Object("TLSCertificates", JwksTlsCertificates.Fields, static c => c.TlsCertificates, static (c, v) => c.TlsCertificates = v)
        .Duration("ConnectTimeout", static c => c.ConnectTimeoutNs, static (c, v) => c.ConnectTimeoutNs = v);

    /// <summary>Type of Envoy's discovery; empty for the default.</summary>
    public string DiscoveryType { get; internal set; } = "";

    /// <summary>Certificates that the host is verified with. Optional.</summary>
    public JwksTlsCertificates? TlsCertificates { get; internal set; }

    /// <summary>Time to connect in nanoseconds; 0 for the default.</summary>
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
public sealed class JwksTlsCertificates
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<JwksTlsCertificates> Fields = new ObjectFields<JwksTlsCertificates>()
        .Object("CaCertificateProviderInstance", JwksCertificateProvider.Fields, static c => c.CaCertificateProviderInstance, static (c, v) => c.CaCertificateProviderInstance = v)
        .Object("TrustedCA", JwksTrustedCa.Fields, static c => c.TrustedCa, static (c, v) => c.TrustedCa = v);

    /// <summary>A provider of Envoy. Optional.</summary>
    public JwksCertificateProvider? CaCertificateProviderInstance { get; internal set; }

    /// <summary>Certificates from elsewhere. Optional.</summary>
    public JwksTrustedCa? TrustedCa { get; internal set; }
}

/// <summary>A certificate provider of Envoy.</summary>
public sealed class JwksCertificateProvider
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<JwksCertificateProvider> Fields = new ObjectFields<JwksCertificateProvider>()
        .String("InstanceName", static p => p.InstanceName, static (p, v) => p.InstanceName = v)
        .String("CertificateName", static p => p.CertificateName, static (p, v) => p.CertificateName = v);

    /// <summary>Name of the provider.</summary>
    public string InstanceName { get; internal set; } = "";

    /// <summary>Name of the certificate.</summary>
    public string CertificateName { get; internal set; } = "";
}

/// <summary>Certificates from a file, an environment variable or the entry itself.</summary>
public sealed class JwksTrustedCa
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<JwksTrustedCa> Fields = new ObjectFields<JwksTrustedCa>()
        .String("Filename", static c => c.Filename, static (c, v) => c.Filename = v)
        .String("EnvironmentVariable", static c => c.EnvironmentVariable, static (c, v) => c.EnvironmentVariable = v)
        .String("InlineString", static c => c.InlineString, static (c, v) => c.InlineString = v)
        .String("InlineBytes", static c => c.InlineBytes, static (c, v) => c.InlineBytes = v);

    /// <summary>A file. Optional.</summary>
    public string Filename { get; internal set; } = "";

    /// <summary>An environment variable of the proxy. Optional.</summary>
    public string EnvironmentVariable { get; internal set; } = "";

    /// <summary>PEM. Optional.</summary>
    public string InlineString { get; internal set; } = "";

    /// <summary>PEM in base64. Optional.</summary>
    public string InlineBytes { get; internal set; } = "";
}
