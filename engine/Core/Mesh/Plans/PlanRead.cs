using Praetor.Core.Acl;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Gateways;

namespace Praetor.Core.Mesh.Plans;

/// <summary>A question to the state. A plan stays as it is while all its questions have the same answers. Immutable.</summary>
internal abstract class PlanRead(ulong bit = 0)
{
    /// <summary>The <see cref="WatchTopic.Bit"/> of its one topic. With 0 it is asked again after any change.</summary>
    public ulong Bit { get; protected init; } = bit;

    /// <summary>Adds the topics whose changes may change an answer.</summary>
    public abstract void AddTopics(object? answer, HashSet<WatchTopic> topics);

    /// <summary>The answer.</summary>
    public abstract object? Ask(StateRoot root);

    /// <summary>Returns what a plan keeps of an answer, and later passes to the other members.</summary>
    public virtual object? KeptOf(object? answer) => answer;

    /// <summary>True if another state gives the same answer, with the same topics.</summary>
    public virtual bool Holds(object? answer, StateRoot root) => Equals(Ask(root), answer);

    /// <summary>Index of the last change that may have changed the answer.</summary>
    public abstract long IndexOf(StateRoot root);

    protected static WatchTopic Upstream(string service) => WatchTopic.Named(WatchKind.Upstream, service);
}

/// <summary>A question with the answer that a plan was made from.</summary>
internal readonly record struct PlanAnswer(PlanRead Read, object? Answer)
{
    public static bool Hold(ReadOnlySpan<PlanAnswer> answers, StateRoot root, bool hasSameEntries, ulong changedBits = ulong.MaxValue)
    {
        foreach ((PlanRead read, object? answer) in answers)
        {
            if ((read.Bit & changedBits) == read.Bit && !(hasSameEntries && read is EntriesRead) && !read.Holds(answer, root))
                return false;
        }

        return true;
    }

    public static long IndexOf(PlanAnswer[] answers, StateRoot root)
    {
        long index = 0;
        foreach (PlanAnswer answer in answers)
            index = Math.Max(index, answer.Read.IndexOf(root));
        return index;
    }

    public static HashSet<WatchTopic> TopicsOf(PlanAnswer[] answers)
    {
        var topics = new HashSet<WatchTopic>();
        // Single entries come last, because the topic of an upstream covers most of them.
        foreach (bool isLast in (ReadOnlySpan<bool>)[false, true])
        {
            foreach ((PlanRead read, object? answer) in answers)
            {
                if ((read is SingleEntryRead) == isLast)
                    read.AddTopics(answer, topics);
            }
        }

        return topics;
    }
}

/// <summary>Asks one state, and notes the answers. Use once.</summary>
internal class PlanReads(StateRoot root)
{
    private readonly List<PlanAnswer> _answers = [];

    public PlanAnswer[] Answers => [.. _answers];

    /// <summary>Asks the state, and notes the answer.</summary>
    public object? Ask(PlanRead read)
    {
        object? answer = read.Ask(root);
        _answers.Add(new PlanAnswer(read, read.KeptOf(answer)));
        return answer;
    }

    /// <summary>Returns the instances of a service, or its endpoints in the mesh. Null if there are none.</summary>
    public ServiceView? Instances(string service, bool inMesh) => (ServiceView?)Ask(new InstancesRead(service, inMesh));
}

/// <summary>The registration of the proxy. One that the caller may not know of is missing, with the index of a missing one.</summary>
internal sealed class RegistrationRead(string node, string id, Authorizer rights) : PlanRead
{
    public override void AddTopics(object? answer, HashSet<WatchTopic> topics) => topics.Add(WatchTopic.Proxy(node, id));

    public override object? Ask(StateRoot root) => Find(root);

    public override bool Holds(object? answer, StateRoot root) => CatalogDifference.IsSameRow(Find(root), answer);

    public override long IndexOf(StateRoot root) => Find(root)?.ModifyIndex ?? root.Catalog.NodeIndexWithoutChecks(node);

    private ServiceRecord? Find(StateRoot root) => ProxyRights.Known(root.Catalog.Complete.FindService(node, id), rights);
}

/// <summary>Whether the node of a proxy has an IPv6 address. A change of the family wakes the topics of all its proxies.</summary>
internal sealed class NodeFamilyRead(string node, string id) : PlanRead(WatchTopic.Proxy(node, id).Bit)
{
    public override void AddTopics(object? answer, HashSet<WatchTopic> topics) => topics.Add(WatchTopic.Proxy(node, id));

    public override object Ask(StateRoot root) => Hosts.IsIPv6(root.Catalog.Complete.FindNode(node)?.Address);

    public override long IndexOf(StateRoot root) => root.Catalog.Complete.FindNode(node)?.ModifyIndex ?? 0;
}

/// <summary>The instances of a service, or its endpoints in the mesh, with their checks. Null if there are none.</summary>
internal sealed class InstancesRead : PlanRead
{
    private readonly string _service;
    private readonly bool _isInMesh;
    private readonly string _peer;
    private readonly Func<ServiceView, object?>? _fact;
    private readonly byte[] _key;

    /// <param name="service">The service.</param>
    /// <param name="inMesh">True for its endpoints in the mesh.</param>
    /// <param name="peer">Its peer. Optional.</param>
    /// <param name="fact">Makes the answer from the instances, if only that much of them counts. Optional.</param>
    public InstancesRead(string service, bool inMesh, string peer = "", Func<ServiceView, object?>? fact = null)
    {
        (_service, _isInMesh, _peer, _fact, _key) = (service, inMesh, peer, fact, CatalogKey.Of(service));
        Bit = Topic.Bit;
    }

    private WatchTopic Topic => WatchTopic.Named(_isInMesh ? WatchKind.Endpoints : WatchKind.Service, _service).OfPeer(_peer);

    public override void AddTopics(object? answer, HashSet<WatchTopic> topics) => topics.Add(Topic);

    public override object? Ask(StateRoot root) =>
        ViewOf(root) is not { Count: > 0 } view ? null : _fact is null ? view : _fact(view);

    /// <summary>A view would pin its whole catalog.</summary>
    public override object? KeptOf(object? answer) => (answer as ServiceView)?.Version ?? answer;

    public override bool Holds(object? answer, StateRoot root) =>
        _fact is null && answer is not null ? ViewOf(root).Version == answer : base.Holds(answer, root);

    public override long IndexOf(StateRoot root) => ViewOf(root).Index;

    private ServiceView ViewOf(StateRoot root) =>
        _isInMesh ? root.OfPeer(_peer).Catalog.EndpointsOf(_key) : root.OfPeer(_peer).Catalog.Service(_key);
}

/// <summary>What is computed from config entries. A deleted entry leaves no index, so all have that of the table.</summary>
internal abstract class EntriesRead : PlanRead
{
    public override long IndexOf(StateRoot root) => root.ConfigEntries.Index;

    protected static WatchTopic Entry(EntryKind kind, string name) => WatchTopic.Named(WatchKind.ConfigEntry, $"{kind.Name}/{name}");

    protected static WatchTopic Entries(EntryKind kind) => WatchTopic.Named(WatchKind.ConfigEntryKind, kind.Name);
}

/// <summary>A discovery chain.</summary>
internal sealed class ChainRead(ChainRequest request) : EntriesRead
{
    public override void AddTopics(object? answer, HashSet<WatchTopic> topics)
    {
        foreach (EntryRead read in ((CompiledChain)answer!).Reads)
            topics.Add(EntryTable.WakesCallers(read.Kind.Name) ? Upstream(read.Name) : Entry(read.Kind, read.Name));
    }

    public override object Ask(StateRoot root) => root.ConfigEntries.Compile(request);

    /// <summary>An equal chain may lead through other entries.</summary>
    public override bool Holds(object? answer, StateRoot root)
    {
        CompiledChain before = (CompiledChain)answer!, now = root.ConfigEntries.Compile(request);
        if (ReferenceEquals(before, now))
            return true;
        bool isSame = before.Equals(now) && before.Reads.Count == now.Reads.Count;
        for (int i = 0; isSame && i < now.Reads.Count; i++)
            isSame = before.Reads[i].Kind == now.Reads[i].Kind && before.Reads[i].Name == now.Reads[i].Name;
        return isSame;
    }
}

/// <summary>One config entry.</summary>
internal sealed class SingleEntryRead(EntryKind kind, string name) : EntriesRead
{
    public override void AddTopics(object? answer, HashSet<WatchTopic> topics)
    {
        if (!EntryTable.WakesCallers(kind.Name) || !topics.Contains(Upstream(name)))
            topics.Add(Entry(kind, name));
    }

    public override object? Ask(StateRoot root) => root.ConfigEntries.FindAny(kind, name);
}

/// <summary>All config entries of a kind.</summary>
internal sealed class EntryKindRead(EntryKind kind) : EntriesRead
{
    public override void AddTopics(object? answer, HashSet<WatchTopic> topics) => topics.Add(Entries(kind));

    public override object Ask(StateRoot root) => root.ConfigEntries.IndexOf(kind.Name);
}

/// <summary>The terminating gateways that name a service, and those for all services. Null if there are none.</summary>
internal sealed class GatewaysRead(string service) : EntriesRead
{
    public override void AddTopics(object? answer, HashSet<WatchTopic> topics)
    {
        topics.Add(Upstream(service));
        topics.Add(Upstream(HostNames.Wildcard));
    }

    public override object? Ask(StateRoot root)
    {
        GatewayLinks links = root.ConfigEntries.TerminatingGateways;
        return links.To(service).Count + links.ToAll.Count == 0 ? null : (NamesOf(links.To(service)), NamesOf(links.ToAll));
    }

    private static Sequence<string> NamesOf(IReadOnlyList<GatewayLink> links) => new([.. links.Select(static link => link.Gateway)]);
}

/// <summary>What a service may call: all services or none, but for some exceptions.</summary>
internal sealed record Calls(bool PassesOthers, Sequence<string> Exceptions);

/// <summary>The <see cref="Calls"/> of a service. An intention with rules for single requests lets calls pass.</summary>
internal sealed class CallsRead(string service, bool allowsByDefault) : EntriesRead
{
    private const string Any = ServiceIntentions.Wildcard;

    public override void AddTopics(object? answer, HashSet<WatchTopic> topics)
    {
        topics.Add(Entry(ServiceIntentions.Description, Any));
        topics.Add(TopicOf(service, passes: true));
        topics.Add(TopicOf(service, passes: false));
        topics.Add(TopicOf(Any, !((Calls)answer!).PassesOthers));
    }

    public override object Ask(StateRoot root)
    {
        IntentionSources sources = root.ConfigEntries.Sources;
        bool others = sources.Passes(service, Any) ?? sources.Passes(Any, Any) ?? allowsByDefault;
        IEnumerable<string> exceptions = sources.Of(Any, !others).Where(name => sources.Passes(service, name) is null)
            .Concat(sources.Of(service, !others)).Where(static name => name != Any);
        return new Calls(others, new([.. exceptions.OrderBy(CatalogKey.Lower, StringComparer.Ordinal)]));
    }

    private static WatchTopic TopicOf(string source, bool passes) =>
        WatchTopic.Named(WatchKind.IntentionSource, IntentionSources.TopicOf(source, passes));
}

/// <summary>Whether there is an exported-services entry. Once there is, <see cref="LinksRead"/> notices all changes that matter.</summary>
internal sealed class HasExportsRead : EntriesRead
{
    public override void AddTopics(object? answer, HashSet<WatchTopic> topics)
    {
        if (answer is false)
            topics.Add(Entry(ExportedServices.Description, ExportedServices.Default));
    }

    public override object Ask(StateRoot root) =>
        root.ConfigEntries.Find(ExportedServices.Description, ExportedServices.Default) is not null;
}

/// <summary>What leads directly to a name.</summary>
/// <param name="Peers">The peers that it is exported to.</param>
/// <param name="Services">The services whose routers, splitters or resolvers name it.</param>
internal sealed record Links(Sequence<string> Peers, Sequence<string> Services);

/// <summary>The <see cref="Links"/> of a service, or of <c>*</c>.</summary>
internal sealed class LinksRead(string name) : EntriesRead
{
    public override void AddTopics(object? answer, HashSet<WatchTopic> topics) => topics.Add(WatchTopic.Named(WatchKind.Links, name));

    public override object Ask(StateRoot root) => new Links(
        new([.. root.ConfigEntries.Find(ExportedServices.Description, ExportedServices.Default)?.PeersOf(name) ?? []]),
        new([.. root.ConfigEntries.Links.To(name)]));
}

/// <summary>What has the topic of one table. Without a question of its own, the answer is the index.</summary>
internal sealed class TableRead(WatchTable table, Func<StateRoot, long> indexOf, Func<StateRoot, object?>? ask = null) : PlanRead
{
    public static readonly TableRead Peerings = new(WatchTable.Peerings, static root => root.Peerings.Index);
    public static readonly TableRead VirtualAddresses = new(WatchTable.VirtualIps, static root => root.Catalog.VirtualIps.Index);
    public static readonly TableRead FederationStates = new(WatchTable.FederationStates, static root => root.FederationStates.Index);

    /// <summary>Trust domain and roots.</summary>
    public static readonly TableRead Authority = new(WatchTable.CertificateAuthority, static root => root.CertificateAuthority.RootsIndex,
        static root => (root.CertificateAuthority.TrustDomain, root.CertificateAuthority.RootsIndex));

    /// <summary>Trust domain and roots of a peer.</summary>
    public static TableRead TrustIn(string peer, bool mustOwnDomain = false) => new(WatchTable.Peerings, static root => root.Peerings.Index,
        root => mustOwnDomain && root.Peerings.Find(peer)?.OwnsTrustDomain != true ? null : PeerTrust.Of(root, peer));

    /// <summary>When the stream of a peer was lost, in milliseconds since 1970; 0 while it is not.</summary>
    public static TableRead LossOf(string peer) => new(WatchTable.Peerings, static root => root.Peerings.Index,
        root => root.Peerings.Find(peer)?.LostAt?.ToUnixTimeMilliseconds() ?? 0L);

    public override void AddTopics(object? answer, HashSet<WatchTopic> topics) => topics.Add(WatchTopic.Table(table));

    public override object? Ask(StateRoot root) => ask is null ? indexOf(root) : ask(root);

    public override long IndexOf(StateRoot root) => indexOf(root);
}

/// <summary>The virtual addresses of one service, or null.</summary>
internal sealed class VirtualAddressRead(string service) : PlanRead(Upstream(service).Bit)
{
    public override void AddTopics(object? answer, HashSet<WatchTopic> topics) => topics.Add(Upstream(service));

    public override object? Ask(StateRoot root) => root.Catalog.VirtualIps.Find(service) is { } found ? found with { Uses = 0 } : null;

    public override long IndexOf(StateRoot root) => root.Catalog.VirtualIps.Index;
}

/// <summary>The virtual addresses of the services of all peers.</summary>
internal sealed class ImportedAddressesRead : PlanRead
{
    public override void AddTopics(object? answer, HashSet<WatchTopic> topics) => topics.Add(Upstream(VirtualIps.ImportsTopic));

    public override object Ask(StateRoot root) =>
        new Sequence<VirtualIp>([.. root.Catalog.VirtualIps.Imported().Select(static address => address with { Uses = 0 })]);

    public override long IndexOf(StateRoot root) => root.Catalog.VirtualIps.Index;
}

/// <summary>The names of all services with some kind of instance. They are collected once for each change of the catalog.</summary>
internal sealed class ServiceNamesRead(string key, WatchTopic topic, Func<ServiceVariant, bool> isWanted) : PlanRead
{
    public static readonly ServiceNamesRead OutsideMesh =
        new("names outside the mesh", WatchTopic.Table(WatchTable.Services), GatewayServices.IsOutsideMesh);

    /// <summary>The same with those whose instances are all on nodes that the caller may not read.</summary>
    public static readonly ServiceNamesRead OutsideMeshAnywhere =
        new("names outside the mesh", WatchTopic.Table(WatchTable.Services), GatewayServices.IsOutsideMesh) { IsOfAllNodes = true };

    public static readonly ServiceNamesRead MeshGateways = new(
        "names of mesh gateways",
        WatchTopic.Named(WatchKind.Proxy, ServiceKinds.MeshGateway),
        static each => each.Kind == ServiceKinds.MeshGateway);

    private bool IsOfAllNodes { get; init; }

    public override void AddTopics(object? answer, HashSet<WatchTopic> topics) => topics.Add(topic);

    public override object Ask(StateRoot root)
    {
        CatalogTables catalog = IsOfAllNodes ? root.Catalog.Complete : root.Catalog;
        return catalog.ServicesDerived.Find<Sequence<string>>(key)
            ?? catalog.ServicesDerived.Keep(key, new Sequence<string>([.. catalog.Variants().Where(isWanted)
                .Select(static service => service.Name).Distinct(StringComparer.OrdinalIgnoreCase).Order(StringComparer.Ordinal)]));
    }

    public override long IndexOf(StateRoot root) => root.Catalog.ServicesIndex;
}
