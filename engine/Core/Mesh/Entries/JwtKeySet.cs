using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Where the keys of a JWT provider are: in the entry or a file, or at a URL (mesh 4.12).</summary>
public sealed partial class JwtKeySet : IDocument
{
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
public sealed partial class LocalJwtKeySet : IDocument
{
    /// <summary>The key set in base64. Optional.</summary>
    [Field("JWKS")] public string Jwks { get; internal set; } = "";

    /// <summary>The file. Optional.</summary>
    public string Filename { get; internal set; } = "";

    internal void Validate(EntryProblems problems)
    {
        problems.AddIf(Jwks.Length > 0 == Filename.Length > 0, "must specify exactly one of String or filename for local keyset");
        problems.AddIf(!System.Buffers.Text.Base64.IsValid(Jwks), "JWKS must be valid base64 encoded string");
    }
}

/// <summary>Keys at a URL, which each proxy reads.</summary>
public sealed partial class RemoteJwtKeySet : IDocument
{
    /// <summary>The URL.</summary>
    [Field("URI")] public string Uri { get; internal set; } = "";

    /// <summary>Time for a request; 0 for the default.</summary>
    public long RequestTimeoutMs { get; internal set; }

    /// <summary>Time after which the keys are read again, in nanoseconds; 0 for the default.</summary>
    [Field(Default = "5m")] public long CacheDurationNs { get; internal set; }

    /// <summary>True if the proxy starts before it has the keys.</summary>
    public bool FetchAsynchronously { get; internal set; }

    /// <summary>True if TLS names the host.</summary>
    [Field("UseSNI")] public bool UseSni { get; internal set; }

    /// <summary>Retries. Optional.</summary>
    public JwksRetryPolicy? RetryPolicy { get; internal set; }

    /// <summary>How the host is found and verified. Optional.</summary>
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
    /// <summary>Maximum number.</summary>
    public long NumRetries { get; internal set; }

    /// <summary>Delays between them. Optional.</summary>
    public JwksBackOff? RetryPolicyBackOff { get; internal set; }
}

/// <summary>Delays between retries.</summary>
public sealed partial class JwksBackOff : IDocument
{
    /// <summary>First delay in nanoseconds; 0 for the default.</summary>
    public long BaseIntervalNs { get; internal set; }

    /// <summary>Maximum delay in nanoseconds; 0 for the default.</summary>
    public long MaxIntervalNs { get; internal set; }
}

/// <summary>How a proxy finds and verifies the host of the keys.</summary>
public sealed partial class JwksCluster : IDocument
{
    /// <summary>Type of Envoy's discovery; empty for the default.</summary>
    public string DiscoveryType { get; internal set; } = "";

    /// <summary>Certificates that the host is verified with. Optional.</summary>
    [Field("TLSCertificates")] public JwksTlsCertificates? TlsCertificates { get; internal set; }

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
public sealed partial class JwksTlsCertificates : IDocument
{
    /// <summary>A provider of Envoy. Optional.</summary>
    public JwksCertificateProvider? CaCertificateProviderInstance { get; internal set; }

    /// <summary>Certificates from elsewhere. Optional.</summary>
    [Field("TrustedCA")] public JwksTrustedCa? TrustedCa { get; internal set; }
}

/// <summary>A certificate provider of Envoy.</summary>
public sealed partial class JwksCertificateProvider : IDocument
{
    /// <summary>Name of the provider.</summary>
    public string InstanceName { get; internal set; } = "";

    /// <summary>Name of the certificate.</summary>
    public string CertificateName { get; internal set; } = "";
}

/// <summary>Certificates from a file, an environment variable or the entry itself.</summary>
public sealed partial class JwksTrustedCa : IDocument
{
    /// <summary>A file. Optional.</summary>
    public string Filename { get; internal set; } = "";

    /// <summary>An environment variable of the proxy. Optional.</summary>
    public string EnvironmentVariable { get; internal set; } = "";

    /// <summary>PEM. Optional.</summary>
    public string InlineString { get; internal set; } = "";

    /// <summary>PEM in base64. Optional.</summary>
    public string InlineBytes { get; internal set; } = "";
}
