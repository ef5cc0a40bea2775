using System.Globalization;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Peering;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Plans a mesh gateway (dataplane 7.1). Except for exported services, the server name that a client sends is the name of the cluster.</summary>
internal sealed class MeshGatewayPlanner(PlanBuilder builder, ServiceRecord registration, GatewayConfig config)
{
    /// <summary>Name of the certificate with the identity of mesh gateways.</summary>
    public const string Certificate = "mesh-gateway";

    private const int UsualHeadKb = 60;

    private readonly List<PlanEntrance> _entrances = [];

    public void AddParts()
    {
        // Services that only the wildcard of a terminating gateway links have no virtual address.
        bool linksAll = builder.All(TerminatingGateway.Description).Any(static gateway => gateway.Services?.Any(static service => service.Name == HostNames.Wildcard) == true);
        foreach (string service in builder.VirtualAddresses().Select(static address => address.Service).Union(linksAll ? builder.OutsideMesh() : [], StringComparer.OrdinalIgnoreCase))
        {
            ServiceResolver? resolver = builder.Find(ServiceResolver.Description, service);
            object? found = builder.AboutEndpoints(service, static all => MeshPorts.NamesIn(all) is { Length: > 0 } names ? names : null);
            string[] ports = (found as string)?.Split(' ') ?? [];
            foreach ((string subset, ResolverSubset? definition) in PlanBuilder.SubsetsOf(resolver))
                Add(new TargetName(service, subset, builder.Request.Datacenter, ""), definition, resolver, ports);
            AddExport(service);
        }

        builder.ForEachDatacenter(AddDatacenter);
        if (ServerGateways.LeadsToServers(registration))
            AddFederatedServers();
        builder.ForEachImport((name, _) =>
        {
            if (builder.Peers.Find(name) is not { Meta: { } meta })
                return;
            var source = new ImportedEndpoints(name.Service, name.Peer, UsesLocalGateways: false);
            builder.Add(new PlanCluster(meta.Sni) { ConnectTimeoutNs = config.ConnectTimeoutNs(), Source = source });
        });
        AddServers(builder.Peerings());
        config.Listen(builder, [.. _entrances, new PlanEntrance { IsByServerName = true }]);
    }

    private void AddDatacenter(string datacenter, ServiceInstance[] gateways)
    {
        Lead($"{datacenter}.internal.{builder.TrustDomain}", gateways.Select(InWan));
        if (ServerGateways.LeadsToServers(registration))
        {
            IEnumerable<ServiceInstance> toServers = gateways.Where(static gateway => ServerGateways.LeadsToServers(gateway.Service));
            Lead(ServerGateways.NameOf(null, datacenter, builder.Request.Domain), NeverClosed(toServers.Select(InWan)));
        }

        void Lead(string name, IEnumerable<PlanEndpoint> through)
        {
            Pass(name, through);
            _entrances.Add(new PlanEntrance { ServerNames = [$"*.{name}"], Cluster = name });
        }
    }

    /// <summary>Marks all endpoints of a way to servers healthy if none is: the news of their recovery must take that way.</summary>
    private static IEnumerable<PlanEndpoint> NeverClosed(IEnumerable<PlanEndpoint> endpoints)
    {
        PlanEndpoint[] all = [.. endpoints.Where(static endpoint => endpoint.Port > 0)];
        return Array.Exists(all, static each => each.IsHealthy) ? all : all.Select(static each => each with { IsHealthy = true });
    }

    private static PlanEndpoint InWan(ServiceInstance gateway)
    {
        ServiceAddress wan = PeerAddresses.WanOf(gateway);
        return EndpointPlans.Of(gateway, null) with { Address = wan.Address, Port = wan.Port };
    }

    /// <summary>Calls and gossip of other datacenters (datacenters 5). A named server is tried whatever the catalog says: without a leader that is out of date.</summary>
    private void AddFederatedServers()
    {
        ServiceInstance[] servers = [.. builder.Instances(ServiceRecord.OfServers, inMesh: false)?.Instances ?? []];
        Pass(ServerGateways.NameOf(null, builder.Request.Datacenter, builder.Request.Domain),
            NeverClosed(servers.Select(static server => EndpointPlans.Of(server, null))));
        foreach (ServiceInstance server in servers)
            Pass(ServerGateways.NameOf(server.Node.Name, builder.Request.Datacenter, builder.Request.Domain), [EndpointPlans.Of(server, null) with { IsHealthy = true }]);
    }

    /// <summary>Peers do not know the chain of a service, so the gateway follows it. For routes it must open TLS.</summary>
    private void AddExport(string service)
    {
        string[] peers = [.. Importers.Of(builder, service).Where(builder.Peers.Trusts)];
        if (peers.Length == 0 || builder.Compile(service) is not { } chain)
            return;
        _entrances.Add(new ChainPlans(builder, chain, registration.Name) { IsExported = true }.Entrance() with
        {
            ServerNames = [.. peers.Select(peer => Importers.SniOf(service, peer, builder.TrustDomain))],
            Tls = DiscoveryChain.HasRequests(chain.Protocol) ? new PlanServerTls(Certificate, RequiresClient: true, builder.Mesh?.Tls?.Incoming) { Peers = builder.Peers.Recognized(peers) } : null,
            MaxHeadKb = HeadLimitOf(chain),
        });
    }

    /// <summary>That of the exported service; else the largest of those that it leads to, if that is above the gateway's.</summary>
    private int HeadLimitOf(DiscoveryChain chain)
    {
        int Of(string name) => builder.MayRead(name) ? (int)(builder.Find(ServiceDefaults.Description, name)?.MaxRequestHeadersKb ?? 0) : 0;
        int largest = chain.Targets.Values.Max(target => Of(target.Name.Service));
        return Of(chain.Service) is > 0 and int own ? own : largest > (config.MaxHeadKb > 0 ? config.MaxHeadKb : UsualHeadKb) ? largest : 0;
    }

    /// <summary>The streams of peerings, in both directions (datacenters 6.7).</summary>
    private void AddServers(IEnumerable<PeeringRecord> peerings)
    {
        if (builder.Mesh?.Peering?.PeerThroughMeshGateways != true)
            return;
        IEnumerable<PlanEndpoint> servers = (builder.Instances(ServiceRecord.OfServers, inMesh: false)?.Instances ?? []).Select(
            static each => EndpointPlans.Of(each, null) with { Port = PortOf(each.Service.Meta?.GetValueOrDefault("grpc_tls_port")) });
        Pass(new PeerFacts { Datacenter = builder.Request.Datacenter, TrustDomain = builder.TrustDomain }.ServerName, NeverClosed(servers));
        foreach (PeeringRecord peering in peerings.Where(static peering => peering is { IsDialer: true, HasEnded: false }))
            Pass(peering.Remote.ServerName, (peering.ManualAddresses.Count > 0 ? peering.ManualAddresses : peering.Remote.Addresses).Select(EndpointOf));
    }

    private static PlanEndpoint EndpointOf(string address) =>
        address.LastIndexOf(':') is > 0 and var colon ? new(address[..colon].Trim('[', ']'), PortOf(address[(colon + 1)..]), true, 1) : new(address, 0, false, 1);

    private static int PortOf(string? text) => ushort.TryParse(text, CultureInfo.InvariantCulture, out ushort port) ? port : 0;

    private void Pass(string serverName, IEnumerable<PlanEndpoint> endpoints) =>
        builder.Add(new PlanCluster(serverName) { ConnectTimeoutNs = config.ConnectTimeoutNs(), Endpoints = [.. endpoints.Where(static endpoint => endpoint.Port > 0)] });

    private void Add(TargetName target, ResolverSubset? definition, ServiceResolver? resolver, string[] ports)
    {
        var cluster = new PlanCluster(target.SniIn(builder.TrustDomain))
        {
            ConnectTimeoutNs = config.ConnectTimeoutNs(resolver),
            LoadBalancer = resolver?.LoadBalancer is { IsHashBased: false } balancer ? balancer : null,
            Source = new ServiceEndpoints(target.Service, definition),
        };
        builder.Add(cluster);
        foreach (string port in ports)
        {
            var having = new SidecarEndpoints(target.Service, MeshPorts.Having(port, definition));
            builder.Add(cluster with { Name = MeshPorts.SniOf(target, port, builder.TrustDomain), Source = having });
        }
    }
}
