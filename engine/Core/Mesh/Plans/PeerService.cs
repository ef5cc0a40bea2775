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
    /// <param name="trust">Result of <see cref="TrustIn"/>.</param>
    /// <param name="meta">Result of <see cref="MetaOf"/>.</param>
    /// <param name="view">The imported endpoints, for <see cref="Instances"/>. Optional.</param>
    public PeerService(TargetName name, PeerFacts? trust, PeerMeta? meta, ServiceView? view = null)
    {
        Name = name;
        Cluster = trust is null ? name.Id : $"{name.Service}.default.{name.Peer}.external.{trust.TrustDomain}";
        if (trust is null)
            Problem = NoTrust(name.Peer);
        else if (meta is null)
            Problem = $"peer {name.Peer} exports no {name.Service} through a mesh gateway";
        else if (!IsWithin(meta, trust.TrustDomain))
            Problem = $"peer {name.Peer} gives {name.Service} a server name or an identity outside its trust domain";
        else
            (Meta, Instances) = (meta, Array.FindAll(view?.Instances ?? [], IsOnNetwork));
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

    /// <summary>Returns trust domain and roots of a peer; null before they have arrived, and after the end of the peering.</summary>
    public static PeerFacts? TrustIn(StateRoot root, string peer) => root.Peerings.Find(peer)?.Remote is { TrustDomain.Length: > 0, Roots.Count: > 0 } facts ? facts : null;

    /// <summary>Returns what a peer says about its service; null without an endpoint that does.</summary>
    public static PeerMeta? MetaOf(ServiceView view) => view.Instances.FirstOrDefault()?.Service.Proxy?.PeerMeta;

    public static string NoTrust(string peer) => $"the roots of peer {peer} are not known";

    /// <summary>Local gateways route by the server name, so a peer must not choose that of another cluster.</summary>
    private static bool IsWithin(PeerMeta meta, string trustDomain) => meta.Sni.EndsWith($".external.{trustDomain}", StringComparison.Ordinal) && meta.SpiffeIds.Count > 0
        && meta.SpiffeIds.All(uri => SpiffeId.TryParse(uri, out SpiffeId? id, out _) && id.TrustDomain == trustDomain);

    /// <summary>Other endpoints would be Unix sockets on the machine of the caller.</summary>
    public static bool IsOnNetwork(ServiceInstance instance) => instance.Service is { SocketPath: "", Port: > 0 };
}
