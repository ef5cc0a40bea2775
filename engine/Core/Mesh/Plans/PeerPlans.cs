using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Graph;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>The parts of one plan that concern cluster peers: calls to their services, and trust in their callers (dataplane 5.1, 6.2). Use once.</summary>
internal sealed class PeerPlans(PlanBuilder builder)
{
    private readonly SortedList<string, PlanPeer> _trusted = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string[]> _importers = [];

    /// <summary>The peers whose roots the plan needs so far.</summary>
    public IReadOnlyList<PlanPeer> Trusted => [.. _trusted.Values];

    /// <summary>Finds a service of a peer.</summary>
    public PeerService Find(TargetName name) =>
        new(name, TrustIn(name.Peer), (PeerMeta?)builder.AboutEndpoints(name.Service, PeerService.MetaOf, name.Peer));

    /// <inheritdoc cref="PlanCluster.PeerLostAtMs"/>
    public long LostAtMs(string peer) => (long)builder.Ask(TableRead.LossOf(peer))!;

    /// <summary>Returns the peers whose calls can arrive at a service.</summary>
    public string[] CallersOf(string service)
    {
        if (_importers.TryGetValue(service, out string[]? known))
            return known;
        if (builder.Ask(new HasExportsRead()) is false)
            return _importers[service] = [];
        var peers = new SortedSet<string>(((Links)builder.Ask(new LinksRead(HostNames.Wildcard))!).Peers.Items, StringComparer.Ordinal);
        ServiceLinks.Reach(service, from =>
        {
            var links = (Links)builder.Ask(new LinksRead(from))!;
            if (links.Peers.Items.Length > 0 && Leads(from, service))
                peers.UnionWith(links.Peers.Items);
            return links.Services.Items;
        });
        return _importers[service] = Recognized(peers);
    }

    /// <summary>
    /// Returns those peers whose callers a proxy can tell apart: one for each trust domain. The first to claim a domain counts, so that a later claim cannot cut its calls.
    /// </summary>
    public string[] Recognized(IEnumerable<string> peers) => [.. peers.Where(Trusts).GroupBy(peer => _trusted[peer].TrustDomain)
        .Select(same => same.FirstOrDefault(peer => builder.Ask(TableRead.TrustIn(peer, mustOwnDomain: true)) is not null)
            ?? same.First())];

    /// <summary>Adds the roots of a peer to the plan. False if proxies trust none.</summary>
    public bool Trusts(string peer)
    {
        if (_trusted.ContainsKey(peer))
            return true;
        PeerTrust trust = TrustIn(peer);
        if (trust.Facts is { } facts)
            _trusted.Add(peer, new PlanPeer(peer, facts.TrustDomain, facts.Roots));
        else if (trust.Clashes)
            builder.AddProblem(trust.Problem);
        return trust.Facts is not null;
    }

    /// <summary>Returns the entrance for an upstream in a peer, and adds its cluster. It has no chain: the peer says what the protocol is.</summary>
    public PlanEntrance EntranceTo(ServiceUpstream upstream, string caller, CallSettings settings)
    {
        PeerService service = Find(TargetName.InPeer(upstream.DestinationName, upstream.DestinationPeer));
        builder.Add(Lead(new PlanCluster(service.Cluster)
        {
            Protocol = service.Protocol,
            ConnectTimeoutNs = settings.ConnectTimeoutNs,
            Limits = settings.Known.Limits,
            PassiveHealthCheck = settings.Known.PassiveHealthCheck,
        }, service, caller, settings.Overrides.MeshGatewayMode));
        builder.Envoy?.AddCalled(upstream.DestinationName, [service.Cluster]);
        return PlanEntrance.To(service.Cluster, service.Protocol);
    }

    /// <summary>Returns a cluster with the endpoints and the TLS of a peer's service. It stays empty if that cannot be called.</summary>
    public PlanCluster Lead(PlanCluster cluster, PeerService service, string caller, string gatewayMode)
    {
        cluster = cluster with { PassiveHealthCheck = PassiveHealthCheck.ForPeer(cluster.PassiveHealthCheck) };
        if (service.Meta is not { } meta || !Trusts(service.Name.Peer))
        {
            builder.AddProblem(service.Problem);
            return cluster;
        }

        return cluster with
        {
            Source = new ImportedEndpoints(service.Name.Service, service.Name.Peer, UsesLocalGateways: gatewayMode == "local"),
            Tls = builder.TlsIntoMesh(meta.Sni, caller, meta.SpiffeIds) with { Peer = service.Name.Peer },
        };
    }

    /// <summary>A link alone is not enough: the chain may leave it unused, or follow it to another datacenter.</summary>
    private bool Leads(string from, string service)
    {
        if (IsService(from))
            return true;
        string datacenter = builder.Request.Datacenter;
        var compiled = (CompiledChain)builder.Ask(new ChainRead(new ChainRequest(from, datacenter, builder.TrustDomain)))!;
        return compiled.Chain?.Targets.Values.Any(target => target.Name.Datacenter == datacenter && IsService(target.Name.Service)) == true;

        bool IsService(string name) => string.Equals(name, service, StringComparison.OrdinalIgnoreCase);
    }

    private PeerTrust TrustIn(string peer) => (PeerTrust)builder.Ask(TableRead.TrustIn(peer))!;
}
