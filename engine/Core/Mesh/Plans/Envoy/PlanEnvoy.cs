using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans.Envoy;

/// <summary>The settings of a proxy that only Envoy applies (dataplane 7, 8, 9, 10). Immutable.</summary>
public sealed record PlanEnvoy
{
    /// <summary>The proxy's free-form settings, merged with the central ones, as a JSON object.</summary>
    [Field("Config", FieldStyle.Shown)] public string ConfigJson { get; init; } = "{}";

    /// <summary>The upstreams that have listeners of their own.</summary>
    public IReadOnlyList<PlanUpstream> Upstreams { get; init; } = [];

    /// <summary>The extensions of the proxy itself, in the order in which they apply.</summary>
    public IReadOnlyList<EnvoyExtension> Extensions { get; init; } = [];

    /// <summary>The services that it calls or, as a gateway, leads to.</summary>
    public IReadOnlyList<PlanCalled> Called { get; init; } = [];

    /// <summary>The upstreams that a transparent proxy knows by their virtual addresses.</summary>
    public IReadOnlyList<PlanRedirected> Redirected { get; init; } = [];

    /// <summary>The certificates of the plan that are files on the machine of the proxy.</summary>
    public IReadOnlyList<PlanCertificateFiles> CertificateFiles { get; init; } = [];

    /// <summary>True if Envoy is to refuse routes to clusters that it does not have.</summary>
    public bool ValidatesClusters { get; init; }
}

/// <summary>An upstream of a transparent proxy.</summary>
/// <param name="Address">The first address of its entrance.</param>
/// <param name="Upstream">Its id (dataplane 4).</param>
public sealed record PlanRedirected([Field(FieldStyle.Shown)] string Address, [Field(FieldStyle.Shown)] string Upstream);

/// <summary>A certificate that Envoy reads by itself.</summary>
/// <param name="Name">As in <see cref="PlanServerTls"/>.</param>
/// <param name="CertificateFile">File with the certificate and its intermediates.</param>
/// <param name="KeyFile">File with its key.</param>
[Field(FieldStyle.Shown)]
public sealed record PlanCertificateFiles(string Name, string CertificateFile, string KeyFile);

/// <summary>An upstream with a listener of its own.</summary>
/// <param name="Listener">Name of that listener.</param>
/// <param name="Cluster">Name of its only cluster. Empty if a router, splitter or resolver decides.</param>
/// <param name="ConfigJson">Its free-form settings, merged with the central ones, as a JSON object.</param>
public sealed record PlanUpstream(
    [Field(FieldStyle.Shown)] string Listener, string Cluster, [Field("Config", FieldStyle.Shown)] string ConfigJson);

/// <summary>A service that a proxy calls.</summary>
/// <param name="Service">Its name.</param>
/// <param name="Clusters">Names of the clusters that lead to it; the first one is where its chain starts.</param>
/// <param name="Extensions">Those of its extensions that callers apply.</param>
public sealed record PlanCalled(
    [Field(FieldStyle.Shown)] string Service, IReadOnlyList<string> Clusters, IReadOnlyList<EnvoyExtension> Extensions);
