using System.Net;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Plans the listener of a sidecar to which all outgoing connections are redirected (dataplane 6.3).</summary>
internal sealed class TransparentPlanner(PlanBuilder builder, CentralConfig central, string service)
{
    private const int DefaultPort = 15001;

    private readonly List<PlanEntrance> _entrances = [];

    /// <summary>The node of the sync whose routes it follows; null if it follows none.</summary>
    private readonly string? _routedNode = RoutedPlanner.Applies(builder) ? builder.Registration!.Node : null;

    /// <summary>Adds the listener.</summary>
    /// <param name="explicitly">Services with a listener of their own.</param>
    public void AddListener(IReadOnlySet<string> explicitly)
    {
        string[] callable = [.. builder.CallableBy(service)];
        if (_routedNode is not null)
            _entrances.AddRange(new RoutedPlanner(builder, central, service).Entrances(callable));
        foreach (string name in callable)
        {
            if (explicitly.Contains(name) || (_routedNode is null && string.Equals(name, service, StringComparison.OrdinalIgnoreCase)))
                continue;
            if (builder.Ask(new VirtualAddressRead(name)) is VirtualIp address && builder.MayRead(address.Service))
                AddService(address);
        }

        // The intentions for these calls are those of the peers.
        builder.ForEachImport((name, address) =>
        {
            var upstream = new ServiceUpstream { DestinationName = name.Service, DestinationPeer = name.Peer };
            if (explicitly.Contains(address.Service))
                return;
            _entrances.Add(builder.Peers.EntranceTo(upstream, service, central.CallsTo(upstream)) with { Addresses = Own(address) });
            builder.Envoy?.AddRedirected(address.Address, $"{name.Service}?peer={name.Peer}");
        });
        AddDestinations(callable);
        if (builder.Mesh?.TransparentProxy?.MeshDestinationsOnly != true)
        {
            builder.Add(PlanCluster.ToOriginalDestination(PlanCluster.Passthrough));
            _entrances.Add(new PlanEntrance { Cluster = PlanCluster.Passthrough });
        }

        int port = central.Proxy.TransparentProxy is { OutboundListenerPort: > 0 } given ? given.OutboundListenerPort : DefaultPort;
        builder.Add(builder.Placed(new PlanListener("outbound_listener", "", port) { IsTransparent = true, Entrances = _entrances }));
    }

    private void AddService(VirtualIp address)
    {
        CallSettings settings = central.CallsTo(new ServiceUpstream { DestinationName = address.Service });
        if (builder.Compile(address.Service, "", settings.Overrides) is not { } chain)
            return;
        string[] tagged = (builder.AboutEndpoints(address.Service, TaggedAddresses(_routedNode)) as Sequence<string>)?.Items ?? [];
        string[] all = [.. Own(address), .. address.Manual.Union(tagged.Where(each => MayBeClaimed(each, address.Ranges)))];
        var plans = new ChainPlans(builder, chain, service, settings.Known.Limits, settings.Known.PassiveHealthCheck);
        _entrances.Add(plans.Entrance() with { Addresses = all });
        builder.Envoy?.AddRedirected(address.Address, address.Service);
        foreach (ChainTarget target in chain.Targets.Values.Where(target => target.DialedDirectly && target.Name.Datacenter == builder.Request.Datacenter))
            AddDirect(target);
    }

    private string[] Own(VirtualIp address) => builder.IsDualStack ? [address.Address, address.Address6] : [address.Address];

    /// <summary>Kubernetes gives each service an address of its own. Null if there is none.</summary>
    private static Func<ServiceView, object?> TaggedAddresses(string? routedNode) => view =>
    {
        string key = $"tagged virtual addresses {routedNode}";
        Sequence<string> found = view.Derived.Find<Sequence<string>>(key) ?? view.Derived.Keep(key, new Sequence<string>([.. view.Instances
            .Where(instance => !IsRouted(instance, routedNode))
            .Select(static instance => instance.Service.TaggedAddresses?.GetValueOrDefault("virtual")?.Address)
            .OfType<string>().Distinct(StringComparer.Ordinal)]));
        return found.Items.Length > 0 ? found : null;
    };

    private static Func<ServiceView, object?> AddressesOf(ResolverSubset? subset, string? routedNode) => routedNode is null
        ? view => EndpointPlans.Of(view, subset).Addresses
        : view => EndpointPlans.Shared(view, $"without routes {routedNode} {subset?.Filter}",
            all => EndpointPlans.Select(all, subset).Where(instance => !IsRouted(instance, routedNode))).Addresses;

    /// <summary>Routes have the addresses of such a pod and of its Services, and know their ports.</summary>
    private static bool IsRouted(ServiceInstance instance, string? routedNode) =>
        instance.Service.Node == routedNode && PodTags.Has(instance.Service, PodTags.Routed);

    /// <summary>An instance must not attract the calls to the virtual address of another service.</summary>
    private static bool MayBeClaimed(string address, VirtualRanges ranges) => GoAddress.TryParse(address, out IPAddress? parsed)
        && !parsed.IsIPv4MappedToIPv6 && !ranges.IPv4.Reserves(parsed) && !ranges.IPv6.Reserves(parsed);

    /// <summary>Single instances, called by their own addresses.</summary>
    private void AddDirect(ChainTarget target)
    {
        builder.Request.Admit(target.Subset?.Filter);
        object? found = builder.AboutEndpoints(target.Name.Service, AddressesOf(target.Subset, _routedNode));
        string[] addresses = (found as Sequence<string>)?.Items ?? [];
        if (addresses.Length == 0 || !builder.MayRead(target.Name.Service))
            return;
        string cluster = PlanCluster.DirectPrefix + target.ClusterName;
        builder.Add(PlanCluster.ToOriginalDestination(cluster) with
        {
            Tls = builder.TlsIntoMesh(target.Sni, service, builder.IdentityOf(target.Name.Service, target.Name.Datacenter)),
        });
        _entrances.Add(new PlanEntrance { Addresses = addresses, Cluster = cluster });
    }

    /// <summary>Services outside the mesh, which are reached through terminating gateways. Those with requests share the entrance of their port.</summary>
    private void AddDestinations(string[] callable)
    {
        var hosts = new SortedDictionary<int, List<PlanHost>>();
        foreach (string name in callable)
        {
            if (builder.Find(ServiceDefaults.Description, name) is not { Destination: not null } outside || !builder.MayRead(outside.Name))
                continue;
            bool hasRequests = DiscoveryChain.HasRequests(CentralConfig.ProtocolOf(builder, outside.Name));
            int port = (int)outside.Destination.Port;
            foreach (string address in outside.Destination.Addresses ?? [])
            {
                string cluster = AddDestination(outside, address);
                if (!hasRequests)
                {
                    bool isIp = GoAddress.TryParse(address, out _);
                    _entrances.Add(new PlanEntrance { Addresses = isIp ? [address] : [], ServerNames = isIp ? [] : [address], DestinationPort = port, Cluster = cluster });
                    continue;
                }

                if (!hosts.TryGetValue(port, out List<PlanHost>? ofPort))
                    hosts.Add(port, ofPort = []);
                ofPort.Add(new PlanHost([.. IngressPlanner.WithPort(address, port)], [new PlanRoute([new PlanShare(cluster, 1)])]));
            }
        }

        _entrances.AddRange(hosts.Select(static pair => new PlanEntrance { DestinationPort = pair.Key, Protocol = "http", Hosts = pair.Value }));
    }

    private string AddDestination(ServiceDefaults outside, string address)
    {
        string cluster = TerminatingPlanner.NameOf(builder, outside.Name, address);
        builder.Add(new PlanCluster(cluster)
        {
            Protocol = Texts.FirstOf(CentralConfig.ProtocolOf(builder, outside.Name), "tcp"),
            ConnectTimeoutNs = DiscoveryChain.DefaultConnectTimeoutNs,
            Source = new GatewayEndpoints(outside.Name),
            Tls = builder.TlsIntoMesh(cluster, service, builder.IdentityOf(outside.Name, builder.Request.Datacenter)),
        });
        return cluster;
    }
}
