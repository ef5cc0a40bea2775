using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>What HTTP and TCP routes both say about a service (mesh 4.11).</summary>
public abstract class RouteService : IDocument
{
    /// <summary>Its name.</summary>
    [Field(FieldStyle.Shown)] public string Name { get; internal set; } = "";

    /// <summary>A further certificate for the listeners of the route. Optional.</summary>
    [Field("TLS", FieldStyle.Last)] public IngressServiceTls? Tls { get; internal set; }

    /// <summary>Take the place of the gateway's defaults. Optional.</summary>
    [Field(FieldStyle.Last)] public GatewayLimits? Limits { get; internal set; }

    /// <summary>True if it has a field that needs <see cref="State.FeatureLevel.Consul2"/>.</summary>
    internal bool IsOfConsul2 => Limits is not null || Tls is not null;

    /// <summary>The services of a route of either kind; none for other entries.</summary>
    internal static IEnumerable<RouteService> Of(ConfigEntry? route) => route switch
    {
        HttpRoute http => (http.Rules ?? []).SelectMany(static rule => rule.Services ?? []),
        TcpRoute tcp => tcp.Services ?? [],
        _ => [],
    };

    /// <summary>Removes the empty objects that clients send by themselves.</summary>
    internal void Normalize()
    {
        Limits = GatewayLimits.IfSet(Limits);
        if (SecretSource.IfSet(Tls?.Sds) is null)
            Tls = null;
    }

    internal void Validate(string prefix, EntryProblems problems)
    {
        Limits?.Validate(prefix, problems);
        problems.AddIf(Tls?.Sds is { CertResource: "" }, $"{prefix}TLS.SDS.CertResource is required if ClusterName is set");
    }
}
