using System.Globalization;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Which plan to make.</summary>
/// <param name="Node">Node of the proxy.</param>
/// <param name="Id">Id of the proxy on its node.</param>
/// <param name="Datacenter">Datacenter of the servers.</param>
/// <param name="AllowsByDefault">True if services may call each other without an intention.</param>
/// <param name="Domain">The DNS domain in the names of servers, without dots at its ends.</param>
public sealed record PlanRequest(string Node, string Id, string Datacenter, bool AllowsByDefault, string Domain = "consul")
{
    /// <summary>Takes the place of the registration in the catalog. Optional.</summary>
    public ServiceRecord? Unregistered { get; init; }

    /// <summary>True if the proxy is an Envoy. Its plan has <see cref="ProxyPlan.Envoy"/>, and extensions close nothing.</summary>
    public bool IsForEnvoy { get; init; }

    /// <summary>True for the sidecar of a pod, from 0.6.0 on. It is a process of its own, and follows routes (kubernetes 6.4).</summary>
    public bool IsForPod { get; init; }

    /// <summary>True on the thread that serves all views. A regular expression could hold it for seconds.</summary>
    internal bool RefusesSlowFilters { get; init; }

    /// <exception cref="NotSupportedException">The filter must not run here.</exception>
    internal void Admit(string? filter)
    {
        if (RefusesSlowFilters && filter?.Contains("matches", StringComparison.Ordinal) == true)
            throw new NotSupportedException("a filter may have a regular expression");
    }
}

/// <summary>Makes the plans of proxies from the state. Equal states give equal plans.</summary>
public static class ProxyPlanner
{
    /// <summary>Makes a plan, and notes what it depends on.</summary>
    public static PlannedProxy Make(StateRoot root, PlanRequest request) =>
        new(root, request, Make(root, request, out PlanAnswer[] answers), answers);

    /// <summary>The clusters of the result have sources in place of endpoints.</summary>
    internal static ProxyPlan? Make(StateRoot root, PlanRequest request, out PlanAnswer[] answers)
    {
        var builder = new PlanBuilder(root, request);
        ProxyPlan? plan = builder.Registration is { } proxy ? Make(builder, proxy) : null;
        answers = builder.Answers;
        return plan;
    }

    private static ProxyPlan? Make(PlanBuilder builder, ServiceRecord proxy)
    {
        string service = proxy.Kind == ServiceKinds.ConnectProxy ? proxy.MeshDestination ?? "" : proxy.Name;
        string identity = proxy.Kind == ServiceKinds.MeshGateway
            ? SpiffeId.OfMeshGateway(builder.TrustDomain, builder.Request.Datacenter).ToString()
            : builder.IdentityOf(service, builder.Request.Datacenter);
        var central = new CentralConfig(proxy, builder);
        var config = ProxyConfig.Of(central.Config);
        bool hasOwnIdle = config.LocalIdleTimeoutMs is not null
            && ProxyConfig.Of(CentralConfig.MembersOf(proxy.Proxy?.ConfigJson)).LocalIdleTimeoutMs is not null;
        bool hasIdle = int.TryParse(config.IdleTimeoutMs, NumberStyles.None, CultureInfo.InvariantCulture, out int idleMs);
        switch (proxy.Kind)
        {
            case ServiceKinds.ConnectProxy:
                new SidecarPlanner(builder, proxy, central, service).AddParts();
                break;
            case ServiceKinds.IngressGateway:
                new IngressPlanner(builder, proxy, GatewayConfig.Of(central.Config)).AddParts();
                break;
            case ServiceKinds.ApiGateway:
                new ApiGatewayPlanner(builder, proxy, GatewayConfig.Of(central.Config)).AddParts();
                break;
            case ServiceKinds.TerminatingGateway:
                // A short time in proxy-defaults is meant for the way from a sidecar to its own service.
                long idleNs = ProxyConfig.TimeoutNs(config.LocalIdleTimeoutMs);
                idleNs = hasOwnIdle || (!hasIdle && idleNs is < 0 or > RouteTimeout.DefaultIdleNs) ? idleNs : 0;
                new TerminatingPlanner(builder, proxy, GatewayConfig.Of(central.Config), idleNs).AddParts();
                break;
            case ServiceKinds.MeshGateway:
                new MeshGatewayPlanner(builder, proxy, GatewayConfig.Of(central.Config)).AddParts();
                break;
            default:
                return null;
        }

        bool isClosed = builder.Envoy is null && UnsupportedExtensions.CloseProxy(central, proxy.Kind, builder.Add);
        if (!hasIdle && config.IdleTimeoutMs.Length > 0)
            builder.AddProblem($"idle_timeout_ms is ignored: it must be a whole number from 0 to {int.MaxValue}");
        if (hasOwnIdle && proxy.Kind != ServiceKinds.TerminatingGateway
            && !(proxy.Kind == ServiceKinds.ConnectProxy && DiscoveryChain.HasRequests(config.Protocol)))
        {
            builder.AddProblem("local_idle_timeout_ms is ignored: it is for HTTP requests to a proxy's own service. Set idle_timeout_ms");
        }

        bool hasHeadLimit = config.MaxHeadKb is >= 0 and <= HttpRules.MaxHeadKb;
        // The translation for Envoy reports its own problems.
        if (builder.Envoy is null && !hasHeadLimit)
            builder.AddProblem($"max_request_headers_kb is ignored: it must be a whole number from 0 to {HttpRules.MaxHeadKb}");
        if (builder.Envoy is null && builder.Mesh?.HasCurves == true)
            builder.AddProblem("ECDHCurves of the mesh entry need Envoy: the built-in proxy uses the curves of the system's TLS library");
        var pools = new GatewayPools(builder, proxy, config);
        ProxyPlan plan = builder.Build(proxy with { Proxy = central.Proxy }, service, identity);
        // The listeners are left out here, so that every kind of proxy closes them.
        return plan with
        {
            Listeners = isClosed ? [] : plan.Listeners,
            Clusters = [.. plan.Clusters.Select(pools.Apply)],
            PrometheusAddress = config.PrometheusAddress,
            MaxHeadKb = hasHeadLimit ? (int)config.MaxHeadKb : 0,
            IdleTimeoutNs = hasIdle ? ProxyConfig.TimeoutNs(idleMs) : 0,
            Envoy = builder.Envoy?.Build(central),
        };
    }
}
