using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;
using Praetor.Core.State.Peering;

namespace Praetor.Core.Mesh.Exports;

/// <summary>Which services one peer gets (datacenters 6.4). Checks have no influence on that, so it outlives their changes. Immutable.</summary>
public sealed class PeerExports
{
    private const string ProxySuffix = "-sidecar-proxy";

    private readonly (long, long, string) _version;
    private readonly string[] _gateways;
    private readonly Dictionary<string, ServiceProxy> _proxies = [];

    /// <summary>Reads the exports to a peer from the state.</summary>
    public PeerExports(StateRoot root, string peer, string datacenter)
    {
        _version = VersionOf(root);
        Names = NamesFor(root, peer);
        _gateways = [.. PeerAddresses.GatewayNames(root)];
        if (_gateways.Length == 0 || root.CertificateAuthority.TrustDomain is not { Length: > 0 } trustDomain)
            return;
        foreach (string name in Names)
        {
            if (root.ConfigEntries.Compile(new ChainRequest(name, datacenter, trustDomain)).Chain is { } chain
                && (!chain.IsDefault || MeshView.Endpoints(root, name).View.Count > 0))
                _proxies[name + ProxySuffix] = new ServiceProxy { DestinationServiceName = name, PeerMeta = MetaOf(chain, peer, trustDomain) };
        }
    }

    /// <summary>The exported names, sorted.</summary>
    public IReadOnlyList<string> Names { get; }

    /// <summary>The names that are exported to a peer, sorted. <c>*</c> also stands for names that exist only as a router, splitter or resolver.</summary>
    public static IReadOnlyList<string> NamesFor(StateRoot root, string peer)
    {
        IEnumerable<string> names = ExportedName.All(root).Where(exported => exported.Peers.Contains(peer)).Select(static exported => exported.Service);
        ExportedServices? exports = root.ConfigEntries.Find(ExportedServices.Description, ExportedServices.Default);
        if (exports?.PeersOf(ServiceIntentions.Wildcard).Contains(peer) == true)
            names = names.Concat(new[] { ServiceRouter.Description.Name, ServiceSplitter.Description.Name, ServiceResolver.Description.Name }.SelectMany(root.ConfigEntries.All).Select(static entry => entry.Name));
        return [.. names.Where(static name => ImportRules.IsName(name) && CatalogKey.Lower(name) != ServiceRecord.OfServers).Distinct(StringComparer.OrdinalIgnoreCase).Order(StringComparer.Ordinal)];
    }

    /// <summary>True if a newer state exports the same.</summary>
    internal bool IsOf(StateRoot root) => _version == VersionOf(root);

    /// <summary>All services that the peer gets, by lower-case name.</summary>
    internal Dictionary<string, ExportSource> SourcesIn(StateRoot root)
    {
        var sources = new Dictionary<string, ExportSource>();
        foreach (string name in Names)
        {
            ServiceView view = root.Catalog.Service(name);
            sources[CatalogKey.Lower(name)] = new ExportSource(name, view.Version, () => view.Instances, null);
        }

        var ofGateways = new Sequence<object>(Array.ConvertAll(_gateways, name => root.Catalog.Service(name).Version));
        foreach ((string name, ServiceProxy proxy) in _proxies)
            sources[CatalogKey.Lower(name)] = new ExportSource(name, ofGateways, () => PeerAddresses.Gateways(root, _gateways), proxy);
        return sources;
    }

    private static (long, long, string) VersionOf(StateRoot root) => (root.Catalog.ServicesIndex, root.ConfigEntries.Index, root.CertificateAuthority.TrustDomain);

    /// <summary>A gateway ends TLS for HTTP, and passes TCP through to the targets of the chain.</summary>
    private static PeerMeta MetaOf(DiscoveryChain chain, string peer, string trustDomain)
    {
        IEnumerable<SpiffeId> targets = DiscoveryChain.HasRequests(chain.Protocol) ? []
            : chain.Targets.Values.Where(static target => target.Name.Peer.Length == 0).Select(target => SpiffeId.OfService(trustDomain, target.Name.Datacenter, target.Name.Service));
        SpiffeId[] answering = [SpiffeId.OfService(trustDomain, chain.Datacenter, chain.Service), .. targets, SpiffeId.OfMeshGateway(trustDomain, chain.Datacenter)];
        return new PeerMeta(Importers.SniOf(chain.Service, peer, trustDomain), [.. answering.Select(static id => id.ToString()).Distinct()], chain.Protocol);
    }
}

/// <summary>What an exported service is made from. It pins a catalog.</summary>
/// <param name="Name">Its name at the peer.</param>
/// <param name="Version">Equal for the same instances.</param>
/// <param name="Instances">Reads its local instances, or the mesh gateways.</param>
/// <param name="Proxy">What each gateway stands for; null for a typical service.</param>
internal sealed record ExportSource(string Name, object Version, Func<IEnumerable<ServiceInstance>> Instances, ServiceProxy? Proxy)
{
    /// <summary>Equal for sources that share equal instances. It pins nothing.</summary>
    public object Identity => (Name, Version, Proxy);

    public IEnumerable<SharedInstance> Shared() =>
        (Proxy is null ? Instances().Where(static instance => instance.Service.Kind.Length == 0) : Instances().Select(AsProxy))
        .Select(SharedInstance.Of);

    private ServiceInstance AsProxy(ServiceInstance gateway, int number)
    {
        ServiceAddress wan = PeerAddresses.WanOf(gateway);
        return gateway with { Service = new ServiceRecord { Id = $"{Name}-instance-{number}", Name = Name, Address = wan.Address, Port = wan.Port, Proxy = Proxy } };
    }
}
