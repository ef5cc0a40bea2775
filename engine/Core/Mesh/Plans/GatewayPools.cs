using System.Globalization;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Gives an age to connections that pass a mesh gateway, and limits to those of a gateway (dataplane 12.7). Use once.</summary>
internal sealed class GatewayPools
{
    private const int DefaultAgeMs = 20_000;

    /// <summary>
    /// The default limit of a mesh gateway, which is as good as none. One of its clusters carries all calls to a datacenter, and each
    /// long stream may keep an aged connection open.
    /// </summary>
    private const long Unlimited = 1_000_000;

    private readonly PlanBuilder _builder;
    private readonly long? _givenAgeMs;
    private readonly UpstreamLimits? _limits;

    public GatewayPools(PlanBuilder builder, ServiceRecord proxy, ProxyConfig config)
    {
        _builder = builder;
        if (int.TryParse(config.GatewayConnectionAgeMs, NumberStyles.None, CultureInfo.InvariantCulture, out int ageMs))
            _givenAgeMs = ageMs;
        else if (config.GatewayConnectionAgeMs.Length > 0)
            builder.AddProblem($"gateway_connection_age_ms is ignored: it must be a whole number from 0 to {int.MaxValue}");
        if (proxy.Kind is not (ServiceKinds.MeshGateway or ServiceKinds.TerminatingGateway))
            return;
        UpstreamLimits? own = builder.Find(ServiceDefaults.Description, proxy.Name)?.UpstreamConfig?.Defaults?.Limits;
        _limits = proxy.Kind == ServiceKinds.TerminatingGateway ? own : new UpstreamLimits
        {
            MaxConnections = own?.MaxConnections ?? Unlimited,
            MaxPendingRequests = own?.MaxPendingRequests ?? Unlimited,
            MaxConcurrentRequests = own?.MaxConcurrentRequests ?? Unlimited,
        };
    }

    /// <summary>Returns a cluster of the proxy with its age and its limits.</summary>
    public PlanCluster Apply(PlanCluster cluster)
    {
        if (_limits is not null && cluster.Members.Count == 0)
            cluster = cluster with { Limits = _limits };
        bool hasPools = DiscoveryChain.HasRequests(cluster.Protocol);
        return hasPools && PassesGateway(cluster) ? cluster with { MaxConnectionAgeNs = AgeMsOf(cluster) * 1_000_000 } : cluster;
    }

    /// <summary>A callee that limits its connections gets no default age: aged ones with long streams would use that limit up.</summary>
    private long AgeMsOf(PlanCluster cluster) =>
        _givenAgeMs ?? (cluster.Remote is { } remote && LimitsConnections(remote.Service) ? 0 : DefaultAgeMs);

    /// <summary>Config entries are the same in all datacenters. What a registration there or a peer sets is not known here.</summary>
    private bool LimitsConnections(string service) => ProxyConfig.Of(Documents.Join(
        _builder.Find(ProxyDefaults.Description, ProxyDefaults.Global)?.ProxyConfig,
        _builder.Find(ServiceDefaults.Description, service)?.ProxyConfig)).MaxInboundConnections > 0;

    /// <summary>True if a gateway ties each connection to an endpoint whose health the caller does not see.</summary>
    private static bool PassesGateway(PlanCluster cluster) =>
        cluster.Remote?.GatewayMode is "local" or "remote" || cluster.Source is ImportedEndpoints { UsesLocalGateways: true };
}
