using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>TLS of an ingress gateway, of one of its listeners, or of an API gateway (mesh 4.6, 4.11).</summary>
public sealed partial class IngressTls : IDocument
{
    /// <summary>True if clients connect with TLS to the gateway's own certificate.</summary>
    [Field(FieldStyle.Shown)] public bool Enabled { get; internal set; }

    /// <summary>Certificates from elsewhere. Optional.</summary>
    [Field("SDS")] public SecretSource? Sds { get; internal set; }

    /// <summary>Oldest version; empty for the default.</summary>
    [Field("TLSMinVersion")] public string MinVersion { get; internal set; } = "";

    /// <summary>Newest version; empty for the default.</summary>
    [Field("TLSMaxVersion")] public string MaxVersion { get; internal set; } = "";

    /// <summary>Cipher suites up to TLS 1.2; null for the default.</summary>
    public IReadOnlyList<string>? CipherSuites { get; internal set; }

    internal void Validate(string where, EntryProblems problems)
    {
        TlsSettings.Validate("", MinVersion, MaxVersion, CipherSuites, problems);
        Sds?.Validate(where, problems);
    }
}

/// <summary>TLS for the hosts of one service.</summary>
public sealed partial class IngressServiceTls : IDocument
{
    /// <summary>Certificates from elsewhere. Optional.</summary>
    [Field("SDS")] public SecretSource? Sds { get; internal set; }
}

/// <summary>A server that gives certificates to Envoy by its secret discovery service.</summary>
public sealed partial class SecretSource : IDocument
{
    /// <summary>Envoy's cluster with that server.</summary>
    public string ClusterName { get; internal set; } = "";

    /// <summary>Name of the certificate. Optional.</summary>
    public string CertResource { get; internal set; } = "";

    /// <summary>Returns null for a source that names nothing.</summary>
    internal static SecretSource? IfSet(SecretSource? given) => given is { ClusterName: "", CertResource: "" } ? null : given;

    internal void Validate(string where, EntryProblems problems) =>
        problems.AddIf(ClusterName.Length == 0 && CertResource.Length > 0, $"TLS.SDS.ClusterName is required if CertResource is set{where}");
}
