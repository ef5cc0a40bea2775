using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>TLS of an ingress gateway, of one of its listeners, or of an API gateway (mesh 4.6, 4.11).</summary>
public sealed partial class IngressTls : IDocument
{
    /// <summary>
    /// Serves TLS with a certificate from the mesh's certificate authority, which clients must then trust. It is valid for the configured
    /// hosts, and for <c>*.ingress.consul</c> or <c>*.api-gateway.consul</c> (with your DNS domain in place of <c>consul</c>). Clients need
    /// no certificate of their own.
    /// </summary>
    [Field(FieldStyle.Shown)] public bool Enabled { get; internal set; }

    /// <summary>
    /// Serves TLS with a certificate that Envoy fetches from a secret discovery (SDS) server. The built-in proxy cannot fetch it.
    /// </summary>
    [Field("SDS")] public SecretSource? Sds { get; internal set; }

    /// <summary>
    /// The oldest TLS version to allow: <c>TLS_AUTO</c> (the proxy's choice), <c>TLSv1_0</c>, <c>TLSv1_1</c>, <c>TLSv1_2</c> or
    /// <c>TLSv1_3</c>. The built-in proxy never uses a version below 1.2.
    /// </summary>
    /// <value>TLSv1_2</value>
    [Field("TLSMinVersion")] public string MinVersion { get; internal set; } = "";

    /// <summary>The newest TLS version to allow, with the same values as the minimum version. It must not be older than that one.</summary>
    /// <value>TLSv1_3</value>
    [Field("TLSMaxVersion")] public string MaxVersion { get; internal set; } = "";

    /// <summary>
    /// The cipher suites for TLS 1.2 and older: <c>TLS_ECDHE_ECDSA_WITH_</c>, <c>TLS_ECDHE_RSA_WITH_</c> or <c>TLS_RSA_WITH_</c>, followed
    /// by <c>AES_128_GCM_SHA256</c>, <c>AES_256_GCM_SHA384</c>, <c>AES_128_CBC_SHA</c>, <c>AES_256_CBC_SHA</c> or, with ECDHE only,
    /// <c>CHACHA20_POLY1305_SHA256</c>. The list is refused if the minimum version is <c>TLSv1_3</c>. The built-in proxy applies it only on
    /// Linux.
    /// </summary>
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
    /// <summary>The secret discovery (SDS) server from which Envoy fetches the certificate, and the certificate's name there.</summary>
    [Field("SDS")] public SecretSource? Sds { get; internal set; }
}

/// <summary>A server that gives certificates to Envoy by its secret discovery service.</summary>
public sealed partial class SecretSource : IDocument
{
    /// <summary>
    /// The Envoy cluster that leads to the SDS server, which you define with <c>envoy_extra_static_clusters_json</c> in the
    /// [proxy settings](../proxy-config.md). It is required with <c>CertResource</c>, except that the listeners and routes of an API
    /// gateway can inherit it.
    /// </summary>
    public string ClusterName { get; internal set; } = "";

    /// <summary>The name under which the SDS server has the certificate. It is required in the service of a route.</summary>
    public string CertResource { get; internal set; } = "";

    /// <summary>Returns null for a source that names nothing.</summary>
    internal static SecretSource? IfSet(SecretSource? given) => given is { ClusterName: "", CertResource: "" } ? null : given;

    internal void Validate(string where, EntryProblems problems) =>
        problems.AddIf(ClusterName.Length == 0 && CertResource.Length > 0, $"TLS.SDS.ClusterName is required if CertResource is set{where}");
}
