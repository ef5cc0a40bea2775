using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>What HTTP and TCP routes both say about a service (mesh 4.11).</summary>
public abstract class RouteService : IDocument
{
    /// <summary>The service of the mesh that receives the traffic. Intentions must allow the gateway to call it.</summary>
    [Field(FieldStyle.Shown)] public string Name { get; internal set; } = "";

    /// <summary>
    /// A further certificate for the listeners of the route, from a secret discovery (SDS) server. Only Envoy can use it.
    /// </summary>
    [Field("TLS", FieldStyle.Last)] public IngressServiceTls? Tls { get; internal set; }

    /// <summary>
    /// Limits on the gateway's calls to the service; each replaces the one in the gateway's <c>Defaults</c>. All routes share the
    /// connections to a service, so if several set a limit, the lowest counts.
    /// </summary>
    [Field(FieldStyle.Last)] public GatewayLimits? Limits { get; internal set; }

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
