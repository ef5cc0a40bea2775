using Praetor.Core.Codec;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Turns a discovery chain into routes and clusters (dataplane 5.6, 6.2).</summary>
/// <param name="builder">Receives the clusters.</param>
/// <param name="chain">The chain.</param>
/// <param name="caller">The service whose certificate is used.</param>
/// <param name="limits">Limits of the clusters. Optional.</param>
/// <param name="healthCheck">Passive health check of the clusters. Optional.</param>
internal sealed class ChainPlans(PlanBuilder builder, DiscoveryChain chain, string caller, UpstreamLimits? limits = null, PassiveHealthCheck? healthCheck = null)
{
    private const int TotalWeight = 10_000;
    private const int WeightSteps = 100;

    /// <summary>True in a mesh gateway, for calls from peers. They stay in this datacenter (dataplane 7.1).</summary>
    public bool IsExported { get; init; }

    /// <summary>The named port that is called at each target, in lower case; empty for the default one.</summary>
    public string Port { get; init; } = "";

    /// <summary>The port of a Service in Kubernetes to whose endpoints the chain's own service is limited. Optional.</summary>
    public string ServicePort { get; init; } = "";

    /// <summary>Returns the entrance for the chain, and adds its clusters.</summary>
    public PlanEntrance Entrance()
    {
        AddClusters();
        return DiscoveryChain.HasRequests(chain.Protocol) ? new PlanEntrance { Protocol = chain.Protocol, Hosts = [PlanHost.All(Routes())] } : new PlanEntrance { Cluster = Cluster };
    }

    /// <summary>Adds the clusters of all targets.</summary>
    public void AddClusters()
    {
        foreach (ChainNode node in chain.Nodes.Values)
        {
            if (node.Resolver is { } resolver)
                AddCluster(resolver, node.LoadBalancer);
        }

        builder.Envoy?.AddCalled(chain.Service, ClusterNames(), chain.EnvoyExtensions);
    }

    /// <summary>The cluster for calls that no route matches comes first, the members of failovers last.</summary>
    private string[] ClusterNames()
    {
        ChainNode[] resolvers = [.. chain.Nodes.Values.Where(static node => node.Resolver is not null)];
        ChainNode rest = chain.Start.Routes is { } routes ? chain.Nodes[routes[^1].NextNode] : chain.Start;
        List<string> names = [SharesOf(rest)[0].Cluster, .. resolvers.Select(ClusterOf).Order(StringComparer.Ordinal)];
        foreach (ChainNode node in resolvers.OrderBy(ClusterOf, StringComparer.Ordinal))
        {
            for (int i = 0; i <= node.Resolver!.Failover?.Count; i++)
                names.Add(MemberOf(ClusterOf(node), i));
        }

        return [.. names];
    }

    private static string MemberOf(string cluster, int place) => $"{PlanCluster.MemberPrefix}{place}~{cluster}";

    /// <summary>The cluster of a chain without routes and splits.</summary>
    public string Cluster => ClusterOf(chain.Start);

    /// <summary>Returns the routes for requests, in the order in which they are tried.</summary>
    public IReadOnlyList<PlanRoute> Routes() => chain.Start.Routes is { } routes
        ? [.. routes.Select(Route)]
        : [Route(chain.Start, chain.RequestTimeoutNsOf(chain.Start))];

    private PlanRoute Route(ChainRoute route)
    {
        ChainNode next = chain.Nodes[route.NextNode];
        return Route(next, chain.RequestTimeoutNsOf(next)) with
        {
            Match = route.Definition.Match?.Http,
            Settings = route.Definition.Destination,
        };
    }

    private PlanRoute Route(ChainNode node, long timeoutNs) => new(SharesOf(node)) { RequestTimeoutNs = timeoutNs, HashBalancer = node.LoadBalancer is { IsHashBased: true } balancer ? balancer : null };

    private IReadOnlyList<PlanShare> SharesOf(ChainNode node)
    {
        if (node.Splits is not { } splits)
            return [new PlanShare(ClusterOf(node), TotalWeight)];
        var shares = splits.Select(split => new PlanShare(ClusterOf(chain.Nodes[split.NextNode]), (int)(split.Weight * WeightSteps))
        {
            RequestHeaders = split.Definition.RequestHeaders,
            ResponseHeaders = split.Definition.ResponseHeaders,
        }).ToList();
        // What rounding has lost goes to the first one.
        shares[0] = shares[0] with { Weight = shares[0].Weight + TotalWeight - shares.Sum(static share => share.Weight) };
        return [.. shares.Where(static share => share.Weight > 0)];
    }

    private string ClusterOf(ChainNode resolver) => NameOf(chain.Targets[resolver.Resolver!.Target]);

    /// <summary>A chain with overrides has clusters of its own, because the same targets may have other settings elsewhere (dataplane 4).</summary>
    private string NameOf(ChainTarget target)
    {
        string name = target.Name.Peer.Length > 0 ? builder.Peers.Find(target.Name).Cluster : target.ClusterName;
        name = Port.Length > 0 ? $"port~{Port}~{name}" : name;
        name = ServicePort.Length > 0 ? $"k8s~{ServicePort}~{name}" : name;
        return IsExported ? $"exported~{name}" : chain.CustomizationHash.Length > 0 ? $"{chain.CustomizationHash}~{name}" : name;
    }

    private void AddCluster(ChainResolver resolver, LoadBalancer? balancer)
    {
        ChainTarget target = chain.Targets[resolver.Target];
        string name = NameOf(target);
        if (resolver.Failover is not { } failover)
        {
            builder.Add(MakeCluster(name, target, balancer));
            return;
        }

        var members = new List<string>();
        foreach (ChainTarget member in failover.Select(id => chain.Targets[id]).Prepend(target))
        {
            string memberName = MemberOf(name, members.Count);
            members.Add(memberName);
            PlanCluster made = MakeCluster(memberName, member, balancer);
            builder.Add(made.Tls is { Peer.Length: > 0 } tls ? made with { PeerLostAtMs = builder.Peers.LostAtMs(tls.Peer) } : made);
        }

        builder.Add(new PlanCluster(name) { Protocol = chain.Protocol, ConnectTimeoutNs = target.ConnectTimeoutNs, Members = members });
    }

    private PlanCluster MakeCluster(string name, ChainTarget target, LoadBalancer? balancer)
    {
        var cluster = new PlanCluster(name) { Protocol = chain.Protocol, ConnectTimeoutNs = target.ConnectTimeoutNs, LoadBalancer = balancer, Limits = limits, PassiveHealthCheck = healthCheck };
        if (IsExported && target.Name.Datacenter != builder.Request.Datacenter)
            return cluster;
        // The cluster stays, without endpoints. Without it, its requests would take the route to another service.
        bool isHidden = target.Name.Peer.Length == 0 && !builder.MayLeadTo(target.Name.Service);
        if (isHidden || builder.LacksExtension(chain.Service, chain.EnvoyExtensions))
            return cluster;
        if (Port.Length > 0)
            return ToPort(cluster, target);
        if (target.Name.Peer.Length > 0)
            return builder.Peers.Lead(cluster, builder.Peers.Find(target.Name), caller, target.MeshGatewayMode);
        PlanClientTls? tls = builder.TlsIntoMesh(target.Sni, caller, builder.IdentityOf(target.Name.Service, target.Name.Datacenter));
        // Without requests, the TLS of the caller passes through the gateway.
        if (IsExported)
            tls = DiscoveryChain.HasRequests(chain.Protocol) ? tls with { Certificate = MeshGatewayPlanner.Certificate } : null;
        if (target.Name.Datacenter == builder.Request.Datacenter)
            return cluster with { Source = SourceOf(target), Tls = tls };
        var remote = new PlanRemote(target.Name.Datacenter, target.Name.Service, target.Subset, target.MeshGatewayMode);
        return cluster with { Source = target.MeshGatewayMode == "local" ? new MeshGatewayEndpoints() : null, Remote = remote, Tls = tls };
    }

    private EndpointSource SourceOf(ChainTarget target) =>
        ServicePort.Length > 0 && target.Name.Service.Equals(chain.Service, StringComparison.OrdinalIgnoreCase)
            ? new ServicePortEndpoints(target.Name.Service, ServicePort, target.Subset)
            : new ServiceEndpoints(target.Name.Service, target.Subset);

    /// <summary>Only sidecars that have the port are endpoints: any other would take the call for one to its default port.</summary>
    private PlanCluster ToPort(PlanCluster cluster, ChainTarget target)
    {
        (string service, string datacenter) = (target.Name.Service, target.Name.Datacenter);
        if (target.Name.Peer.Length > 0 || target.IsExternal || !ServiceRules.IsDnsName(Port))
        {
            builder.Add(new ProxyProblem($"the port {GoQuote.Quote(Port)} of {GoQuote.Quote(service)} cannot be called: "
                + "its name must be a DNS label, and the service must be neither in a peer nor external", ProblemKind.NamedPort, service));
            return cluster;
        }

        ResolverSubset having = MeshPorts.Having(Port, target.Subset);
        string sni = MeshPorts.SniOf(target.Name, Port, builder.TrustDomain);
        cluster = cluster with { Tls = builder.TlsIntoMesh(sni, caller, builder.IdentityOf(service, datacenter)) };
        if (datacenter != builder.Request.Datacenter)
        {
            var remote = new PlanRemote(datacenter, service, having, target.MeshGatewayMode);
            return cluster with { Source = target.MeshGatewayMode == "local" ? new MeshGatewayEndpoints() : null, Remote = remote };
        }

        if (builder.AboutEndpoints(service, MeshPorts.NamesIn) is string names && Array.IndexOf(names.Split(' '), Port) < 0)
            builder.Add(new ProxyProblem(
                $"no sidecar of {GoQuote.Quote(service)} has a port named {GoQuote.Quote(Port)}", ProblemKind.NamedPort, service));
        return cluster with { Source = new SidecarEndpoints(service, having) };
    }
}
