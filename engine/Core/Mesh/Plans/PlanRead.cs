using Praetor.Core.Acl;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>A question to the state. A plan stays as it is while all its questions have the same answers. Immutable.</summary>
internal abstract class PlanRead
{
    /// <summary>Changes of this topic may change the answer.</summary>
    public abstract WatchTopic Topic { get; }

    /// <summary>The answer. Answers are compared with Equals.</summary>
    public abstract object? Ask(StateRoot root);

    /// <summary>Index of the last change that may have changed the answer.</summary>
    public abstract long IndexOf(StateRoot root);
}

/// <summary>The registration of the proxy. One that the caller may not know of is missing, with the index of a missing one.</summary>
internal sealed class RegistrationRead(string node, string id, Authorizer rights) : PlanRead
{
    public override WatchTopic Topic => WatchTopic.Named(WatchKind.NodeWithoutChecks, node);

    public override object? Ask(StateRoot root) => Find(root);

    public override long IndexOf(StateRoot root) => Find(root)?.ModifyIndex ?? root.Catalog.NodeIndexWithoutChecks(node);

    private ServiceRecord? Find(StateRoot root) => ProxyRights.Known(root.Catalog.Complete.FindService(node, id), rights);
}

/// <summary>The instances of a service, or its endpoints in the mesh, with their checks. Null if there are none.</summary>
internal sealed class InstancesRead(string service, bool inMesh, string peer = "") : PlanRead
{
    public override WatchTopic Topic => WatchTopic.Named(inMesh ? WatchKind.Endpoints : WatchKind.Service, service).OfPeer(peer);

    public override object? Ask(StateRoot root) => ViewOf(root) is { Instances.Length: > 0 } view ? view : null;

    public override long IndexOf(StateRoot root) => ViewOf(root).Index;

    private ServiceView ViewOf(StateRoot root) => inMesh ? root.OfPeer(peer).Catalog.EndpointsOf(service) : root.OfPeer(peer).Catalog.Service(service);
}

/// <summary>What is computed from config entries. All of them have one topic, because a plan depends on hundreds.</summary>
internal abstract class EntriesRead : PlanRead
{
    public override WatchTopic Topic => WatchTopic.Table(WatchTable.ConfigEntries);

    public override long IndexOf(StateRoot root) => root.ConfigEntries.Index;
}

/// <summary>A discovery chain.</summary>
internal sealed class ChainRead(ChainRequest request) : EntriesRead
{
    public override object Ask(StateRoot root) => root.ConfigEntries.Compile(request);
}

/// <summary>One config entry.</summary>
internal sealed class SingleEntryRead(EntryKind kind, string name) : EntriesRead
{
    public override object? Ask(StateRoot root) => root.ConfigEntries.FindAny(kind, name);
}

/// <summary>All config entries of a kind.</summary>
internal sealed class EntryKindRead(EntryKind kind) : EntriesRead
{
    public override object Ask(StateRoot root) => root.ConfigEntries.IndexOf(kind.Name);
}

/// <summary>The peers whose calls can arrive at a service.</summary>
internal sealed class ImportersRead(ChainRequest service) : EntriesRead
{
    public override object Ask(StateRoot root) => Importers.Reaching(root.ConfigEntries, service);
}

/// <summary>All peerings.</summary>
internal class PeeringsRead : PlanRead
{
    public override WatchTopic Topic => WatchTopic.Table(WatchTable.Peerings);

    public override object? Ask(StateRoot root) => root.Peerings.Index;

    public override long IndexOf(StateRoot root) => root.Peerings.Index;
}

/// <summary>Trust domain and roots of a peer.</summary>
internal sealed class PeerTrustRead(string peer, bool mustOwnDomain = false) : PeeringsRead
{
    public override object? Ask(StateRoot root) => mustOwnDomain && root.Peerings.Find(peer)?.OwnsTrustDomain != true ? null : PeerService.TrustIn(root, peer);
}

/// <summary>Trust domain and roots.</summary>
internal sealed class AuthorityRead : PlanRead
{
    public override WatchTopic Topic => WatchTopic.Table(WatchTable.CertificateAuthority);

    public override object Ask(StateRoot root) => (root.CertificateAuthority.TrustDomain, root.CertificateAuthority.RootsIndex);

    public override long IndexOf(StateRoot root) => root.CertificateAuthority.RootsIndex;
}

/// <summary>The virtual addresses of all services.</summary>
internal sealed class VirtualAddressesRead : PlanRead
{
    public override WatchTopic Topic => WatchTopic.Table(WatchTable.VirtualIps);

    public override object Ask(StateRoot root) => root.Catalog.VirtualIps.Index;

    public override long IndexOf(StateRoot root) => root.Catalog.VirtualIps.Index;
}

/// <summary>The names of all services, with their kinds.</summary>
internal sealed class ServiceNamesRead : PlanRead
{
    public override WatchTopic Topic => WatchTopic.Table(WatchTable.Services);

    public override object Ask(StateRoot root) => root.Catalog.ServicesDerived;

    public override long IndexOf(StateRoot root) => root.Catalog.ServicesIndex;
}

/// <summary>The mesh gateways of all datacenters.</summary>
internal sealed class FederationStatesRead : PlanRead
{
    public override WatchTopic Topic => WatchTopic.Table(WatchTable.FederationStates);

    public override object Ask(StateRoot root) => root.FederationStates.Index;

    public override long IndexOf(StateRoot root) => root.FederationStates.Index;
}
