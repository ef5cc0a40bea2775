using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Peering;

namespace Praetor.Core.Mesh.Plans;

/// <summary>A service of a peer, as far as proxies can call it (dataplane 6.2). Immutable.</summary>
internal sealed class PeerService
{
    /// <summary>Checks what the peer has sent.</summary>
    /// <param name="name">Service and peer.</param>
    /// <param name="trust">What proxies trust of the peer.</param>
    /// <param name="meta">Result of <see cref="MetaOf"/>.</param>
    /// <param name="view">The imported endpoints, for <see cref="Instances"/>. Optional.</param>
    public PeerService(TargetName name, PeerTrust trust, PeerMeta? meta, ServiceView? view = null)
    {
        Name = name;
        Cluster = trust.Facts is null ? name.Id : $"{name.Service}.default.{name.Peer}.external.{trust.Facts.TrustDomain}";
        if (trust.Facts is null)
            Problem = trust.Problem;
        else if (meta is null)
            Problem = $"peer {name.Peer} exports no {name.Service} through a mesh gateway";
        else if (!IsWithin(meta, trust.Facts.TrustDomain))
            Problem = $"peer {name.Peer} gives {name.Service} a server name or an identity outside its trust domain";
        else
            (Meta, Instances) = (meta, view?.Instances.Where(IsOnNetwork).ToArray() ?? []);
    }

    public TargetName Name { get; }

    /// <summary>Name of its cluster (dataplane 4).</summary>
    public string Cluster { get; }

    /// <summary>Why it cannot be called; empty if it can.</summary>
    public string Problem { get; } = "";

    /// <summary>Null if there is a problem.</summary>
    public PeerMeta? Meta { get; }

    /// <summary>The mesh gateways of the peer; none if there is a problem.</summary>
    public ServiceInstance[] Instances { get; } = [];

    public PlanEndpoint[] Endpoints => field ??= Array.ConvertAll(Instances, static instance => EndpointPlans.Of(instance, null));

    public string Protocol => Meta is not null && DiscoveryChain.HasRequests(Meta.Protocol) ? Meta.Protocol : "tcp";

    /// <summary>Returns what a peer says about its service; null without an endpoint that does.</summary>
    public static PeerMeta? MetaOf(ServiceView view) => view.Instances.FirstOrDefault()?.Service.Proxy?.PeerMeta;

    /// <summary>Local gateways route by the server name, so a peer must not choose that of another cluster.</summary>
    private static bool IsWithin(PeerMeta meta, string trustDomain) => meta.Sni.EndsWith($".external.{trustDomain}", StringComparison.Ordinal) && meta.SpiffeIds.Count > 0
        && meta.SpiffeIds.All(uri => SpiffeId.TryParse(uri, out SpiffeId? id, out _) && id.TrustDomain == trustDomain);

    /// <summary>Other endpoints would be Unix sockets on the machine of the caller.</summary>
    public static bool IsOnNetwork(ServiceInstance instance) => instance.Service is { SocketPath: "", Port: > 0 };
}

/// <summary>Whether mesh traffic with a peer is possible. Discovery does not depend on it.</summary>
/// <param name="Facts">Its trust domain, and the roots that proxies trust. Null if there are none.</param>
/// <param name="Problem">Why there are none; otherwise empty.</param>
/// <param name="Clashes">True if its trust domain belongs to another cluster.</param>
internal sealed record PeerTrust(PeerFacts? Facts, string Problem = "", bool Clashes = false)
{
    public static PeerTrust Of(StateRoot root, string peer)
    {
        if (root.Peerings.Find(peer) is not { Remote: { TrustDomain.Length: > 0, Roots.Count: > 0 } facts } peering)
            return new(null, $"the roots of peer {peer} are not known");
        bool isOwner = peering.OwnsTrustDomain && facts.TrustDomain != root.CertificateAuthority.TrustDomain;
        if (isOwner || ImportRules.RootsOfOwner(root, peering, facts.TrustDomain) is not { } owners || facts.Roots.All(owners.Contains))
            return new(facts);
        return facts.Roots.Intersect(owners).ToArray() is { Length: > 0 } common ? new(facts with { Roots = common })
            : new(null, $"peer {peer} has the trust domain {facts.TrustDomain} of another cluster, but other roots: mesh traffic with it "
                + "is refused, since identities could be confused. Each cluster needs its own connect.ca_config.cluster_id", Clashes: true);
    }
}
