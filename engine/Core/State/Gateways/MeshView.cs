using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Core.State.Gateways;

/// <summary>The instances that accept calls to a service: its endpoints in the mesh with terminating gateways, or ingress gateways (mesh 6).</summary>
/// <param name="View">The instances.</param>
/// <param name="Gateways">The gateways among them, sorted by name.</param>
/// <param name="LinksIndex">Log index of the last change that could have added or removed a gateway.</param>
public readonly record struct MeshView(ServiceView View, IReadOnlyList<string> Gateways, long LinksIndex)
{
    private static readonly ServiceView s_none = new(0, 0, []);

    /// <summary>True if <see cref="Endpoints"/> depends on more than the catalog.</summary>
    public static bool HasTerminatingGateways(StateRoot root) => !root.ConfigEntries.TerminatingGateways.IsEmpty;

    /// <summary>False if no gateway can lead to a service. Finding its view then reads no instance.</summary>
    public static bool MayHaveGateways(StateRoot root, string service, bool isIngress) =>
        (isIngress ? root.ConfigEntries.IngressGateways : root.ConfigEntries.TerminatingGateways) is { IsEmpty: false } links
        && (links.ToAll.Count > 0 || links.To(service).Count > 0);

    /// <summary>Finds the proxies and native instances of a service, and the terminating gateways that lead to it.</summary>
    public static MeshView Endpoints(StateRoot root, string service) => Endpoints(root, service, root.Catalog.EndpointsOf(service));

    /// <summary>Adds the terminating gateways that lead to a service to the given endpoints of its own.</summary>
    internal static MeshView Endpoints(StateRoot root, string service, ServiceView own)
    {
        GatewayLinks links = root.ConfigEntries.TerminatingGateways;
        if (links.IsEmpty)
            return new MeshView(own, [], links.Index);
        long changed = links.Index;
        IEnumerable<GatewayLink> found = links.To(service);
        if (links.ToAll.Count > 0)
        {
            ServiceView instances = root.Catalog.Service(service);
            changed = Math.Max(changed, instances.IndexWithoutChecks);
            if (GatewayServices.IsOutsideMesh(instances))
                found = found.Concat(links.ToAll);
        }

        return Join(root, own, found, changed, instance => instance.Service.Kind == ServiceKinds.TerminatingGateway ? WithVirtualIp(root, instance, service) : null);
    }

    /// <summary>Finds the ingress gateways that lead to a service.</summary>
    public static MeshView Ingress(StateRoot root, string service)
    {
        GatewayLinks links = root.ConfigEntries.IngressGateways;
        if (links.IsEmpty)
            return new MeshView(s_none, [], links.Index);
        long changed = links.Index;
        IEnumerable<GatewayLink> found = links.To(service);
        if (links.ToAll.Count > 0)
        {
            ServiceView endpoints = root.Catalog.EndpointsOf(service);
            long protocols = Math.Max(root.ConfigEntries.IndexOf(ServiceDefaults.Description.Name), root.ConfigEntries.IndexOf(ProxyDefaults.Description.Name));
            changed = Math.Max(changed, Math.Max(protocols, endpoints.IndexWithoutChecks));
            if (endpoints.Count > 0)
            {
                string protocol = ChainCompiler.ProtocolOf(root.ConfigEntries, service);
                found = found.Concat(links.ToAll.Where(link => link.Protocol == protocol));
            }
        }

        return Join(root, s_none, found, changed, static instance => instance.Service.Kind == ServiceKinds.IngressGateway ? instance : null);
    }

    /// <summary>Finds the API gateways that lead to a service.</summary>
    public static MeshView ApiGateways(StateRoot root, string service) => Join(
        root,
        s_none,
        GatewayServices.ApiGatewaysTo(root.ConfigEntries, service).Select(gateway => new GatewayLink(gateway, service, "")),
        root.ConfigEntries.IndexOf(BoundApiGateway.Description.Name),
        static instance => instance.Service.Kind == ServiceKinds.ApiGateway ? instance : null);

    /// <summary>The topics to wait for besides the endpoints of the service.</summary>
    /// <param name="root">The state in which this view was found.</param>
    /// <param name="service">The service.</param>
    /// <param name="isIngress">True for <see cref="Ingress"/>, false for <see cref="Endpoints"/>.</param>
    /// <param name="withChecks">False if changes of checks do not matter.</param>
    public IReadOnlyList<WatchTopic> Topics(StateRoot root, string service, bool isIngress, bool withChecks)
    {
        List<WatchTopic> topics = [.. Gateways.Select(gateway => WatchTopic.Named(withChecks ? WatchKind.Service : WatchKind.ServiceWithoutChecks, gateway))];
        topics.Add(WatchTopic.Named(WatchKind.ConfigEntryKind, (isIngress ? IngressGateway.Description : (EntryKind)TerminatingGateway.Description).Name));
        if (!isIngress && root.ConfigEntries.TerminatingGateways.ToAll.Count > 0)
            topics.Add(WatchTopic.Named(WatchKind.ServiceWithoutChecks, service));
        if (isIngress && root.ConfigEntries.IngressGateways.ToAll.Count > 0)
        {
            topics.Add(WatchTopic.Named(WatchKind.EndpointsWithoutChecks, service));
            topics.Add(WatchTopic.Named(WatchKind.ConfigEntryKind, ServiceDefaults.Description.Name));
            topics.Add(WatchTopic.Named(WatchKind.ConfigEntryKind, ProxyDefaults.Description.Name));
        }

        return topics;
    }

    private static MeshView Join(StateRoot root, ServiceView own, IEnumerable<GatewayLink> links, long changed, Func<ServiceInstance, ServiceInstance?> select)
    {
        string[] gateways = [.. links.Select(static link => link.Gateway).Distinct(StringComparer.OrdinalIgnoreCase).Order(StringComparer.OrdinalIgnoreCase)];
        if (gateways.Length == 0)
            return new MeshView(own, [], changed);
        ServiceView[] views = [own, .. gateways.Select(root.Catalog.Service)];
        Roster all = own.Roster.Append(views.Skip(1).SelectMany(static view => view.Instances).Select(select).OfType<ServiceInstance>());
        long index = views.Max(static view => view.Index);
        return new MeshView(new ServiceView(own.Tables, index, views.Max(static view => view.IndexWithoutChecks), all), gateways, changed);
    }

    /// <summary>The catalog has a virtual address for each service that the gateway's entry names. This adds that of a service behind a wildcard.</summary>
    private static ServiceInstance WithVirtualIp(StateRoot root, ServiceInstance gateway, string service)
    {
        if (root.Catalog.VirtualIps.Find(service) is not { } ip || gateway.Service.TaggedAddresses?.ContainsKey(VirtualIps.TagOf(ip.Service)) == true)
            return gateway;
        var addresses = new SortedList<string, ServiceAddress>(StringComparer.Ordinal) { [VirtualIps.TagOf(ip.Service)] = new(ip.Address, gateway.Service.Port) };
        foreach ((string tag, ServiceAddress address) in gateway.Service.TaggedAddresses ?? new SortedList<string, ServiceAddress>())
            addresses.TryAdd(tag, address);
        return gateway with { Service = gateway.Service with { TaggedAddresses = addresses } };
    }
}
