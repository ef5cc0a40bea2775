using System.Collections.Immutable;
using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Ports;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Autopilot;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Coordinates;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.Gateways;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Mesh;
using Praetor.Core.State.Move;
using Praetor.Core.State.Peering;
using Praetor.Core.State.PreparedQueries;
using Praetor.Core.State.Replication;
using Praetor.Core.State.Restore;
using Praetor.Core.State.Sessions;
using Praetor.Core.State.Uploads;

namespace Praetor.Core.State;

/// <summary>The complete replicated state at one log index. Immutable; keep it for as long as a request needs a consistent view.</summary>
public sealed record StateRoot
{
    /// <summary>The state before the first entry.</summary>
    public static readonly StateRoot Empty = new();

    /// <summary>Last applied log index.</summary>
    public long Index { get; init; }

    /// <summary>
    /// Offset between the indexes that clients see and those of the log. It is 0 until a restored state contains higher indexes than this
    /// log. It ensures that the indexes seen by clients never go back.
    /// </summary>
    public long IndexOffset { get; init; }

    /// <summary>The index of the last change as clients see it.</summary>
    public long ClientIndex => Index + IndexOffset;

    /// <summary>The current feature level.</summary>
    public int FeatureLevel { get; init; }

    /// <summary>The move from Consul; null in a cluster that did not come by one.</summary>
    public MoveState? Move { get; init; }

    /// <summary>A running restore. Optional.</summary>
    public StagedRestore? Staged { get; init; }

    /// <summary>Long values and commands whose last piece has not arrived. Never changed in place.</summary>
    public Upload[] Uploads { get; init; } = [];

    /// <summary>Id of the restore that created this state, so that its last command can be retried; empty if there was none.</summary>
    public string LastRestore { get; init; } = "";

    /// <summary>
    /// A client's index below this one may be of a state that a restore has replaced; 0 without a restore. It is not stored: after a
    /// snapshot was loaded, it is the index of that.
    /// </summary>
    public long RestoredAt { get; init; }

    /// <summary>Keys and tombstones.</summary>
    public KvTable Kv { get; init; } = KvTable.Empty;

    /// <summary>Nodes, services, checks.</summary>
    public CatalogTables Catalog { get; init; } = CatalogTables.Empty;

    /// <summary>Results of forwarded writes that may be retried.</summary>
    public DeduplicationTable Forwarded { get; init; } = DeduplicationTable.Empty;

    /// <summary>Sessions and lock-delays.</summary>
    public SessionTable Sessions { get; init; } = SessionTable.Empty;

    /// <summary>The order in which leased keys, nodes and services expire.</summary>
    public LeaseTable Leases { get; init; } = LeaseTable.Empty;

    /// <summary>Prepared queries.</summary>
    public QueryTable Queries { get; init; } = QueryTable.Empty;

    /// <summary>Coordinates of nodes.</summary>
    public NodeCoordinates Coordinates { get; init; } = NodeCoordinates.Empty;

    /// <summary>The prefixes that are copied from other datacenters. Never changed in place.</summary>
    public KeyReplica[] KeyReplicas { get; init; } = [];

    /// <summary>The mesh gateways of all datacenters.</summary>
    public FederationStates FederationStates { get; init; } = FederationStates.Empty;

    /// <summary>Ids of the clusters that tables were copied from, by table; empty in the primary datacenter.</summary>
    public ImmutableSortedDictionary<string, string> ReplicaSources { get; init; } = ReplicaSourceSnapshot.Empty;

    /// <summary>Autopilot settings; null until a leader has set them.</summary>
    public AutopilotConfig? Autopilot { get; init; }

    /// <summary>Tokens, policies, roles, auth methods and binding rules.</summary>
    public AclTables Acl { get; init; } = AclTables.Empty;

    /// <summary>Config entries of the mesh.</summary>
    public EntryTable ConfigEntries { get; init; } = EntryTable.Empty;

    /// <summary>The certificate authority of the mesh.</summary>
    public CertificateAuthority CertificateAuthority { get; init; } = CertificateAuthority.Empty;

    /// <summary>Peerings, and what is imported from them.</summary>
    public PeeringTable Peerings { get; init; } = PeeringTable.Empty;

    /// <summary>What keys and checks were before.</summary>
    public HistoryTable History { get; init; } = HistoryTable.Empty;

    /// <summary>True for the state of a view from which the server has left out rows that its token may not read.</summary>
    public bool LacksHiddenRows { get; init; }

    /// <summary>In a view of a service's endpoints or ingress gateways: these, as a server has found them. Otherwise null.</summary>
    public ComputedMesh? ComputedMesh { get; init; }

    /// <summary>In a view of all services: the tags of each name, as a server has collected them. Otherwise null.</summary>
    public SortedList<string, List<string>>? ComputedTags { get; init; }

    /// <summary>For a topic that servers compute, such as a plan: its value. Otherwise null.</summary>
    public IComputed? Computed { get; init; }

    /// <summary>What a caller with limited rights sees; null for the whole state.</summary>
    public Visibility? Viewer { get; private init; }

    /// <summary>
    /// The state as a caller may read it: nodes, services, checks, sessions, coordinates and prepared queries without the right to read them are absent. Keys are
    /// not filtered here, but by the endpoints that read them.
    /// </summary>
    public StateRoot VisibleTo(Authorizer rights)
    {
        if (ReferenceEquals(rights, Authorizer.Everything))
            return this;
        var viewer = new Visibility(rights) { HasHidden = LacksHiddenRows };
        return this with
        {
            Viewer = viewer,
            Catalog = Catalog.VisibleTo(viewer),
            Sessions = Sessions.VisibleTo(viewer),
            Queries = Queries.VisibleTo(viewer),
            Coordinates = Coordinates.VisibleTo(viewer),
        };
    }

    /// <summary>
    /// The state with the catalog of a peer in place of the local one; this state if the name is empty. The catalog is empty for an unknown peer, and for a caller who may not
    /// read imports. Call <see cref="VisibleTo"/> first.
    /// </summary>
    public StateRoot OfPeer(string peer) => peer.Length == 0 ? this : this with
    {
        Catalog = Viewer?.SeesImports() != false && Peerings.PeerOf(peer) is { } known ? known.Catalog : PeeringTable.NothingAt(Peerings.Index),
        // These tables are about local nodes and services, which may have the same names.
        Coordinates = NodeCoordinates.Empty,
        ConfigEntries = EntryTable.Empty,
        History = HistoryTable.Empty,
    };

    /// <summary>The state for an archive, without data that belongs to the servers and waiting clients of this cluster.</summary>
    public StateRoot ForArchive() =>
        this with { FeatureLevel = 0, Move = null, Staged = null, Uploads = [], LastRestore = "", Forwarded = DeduplicationTable.Empty };

    /// <summary>The state without the records of a running restore, which a waiting query would keep in memory after its end.</summary>
    public StateRoot ForReaders() => Staged is null ? this : this with { Staged = Staged with { Root = Empty } };
}

/// <summary>
/// The changes of one apply batch; commands write here. A table is only copied when a command first needs it. Owned by one thread.
/// </summary>
public sealed class StateBatch
{
    private readonly VersionIds _versions;
    private Tables _tables;
    private string _accessorId = "";

    /// <summary>The client whose command is being applied, for tables that keep it. Null for commands of the servers themselves.</summary>
    public Writer? Writer { get; internal set; }

    /// <summary>True while a write behind a fence is applied.</summary>
    internal bool IsFenced { get; set; }

    /// <summary>The value of the key that the current command writes, if it arrived in pieces. Null again when a key has taken it.</summary>
    internal Upload? UploadedValue { get; set; }

    /// <summary>Decodes an accessor. Most writes of a batch are by the same client, so this keeps the last one.</summary>
    internal string TextOf(ReadOnlySpan<byte> accessorId) => Ascii.Equals(accessorId, _accessorId) ? _accessorId : _accessorId = Encoding.UTF8.GetString(accessorId);

    internal StateBatch(StateRoot root, IRecordHeap heap, VersionIds versions, ChangeSet changes)
    {
        Root = root;
        Heap = heap;
        _versions = versions;
        Changes = changes;
    }

    /// <summary>The root that this batch started with. Set small values here; tables have their own batches.</summary>
    internal StateRoot Root { get; set; }

    internal IRecordHeap Heap { get; }

    internal ChangeSet Changes { get; }

    /// <summary>How the rows of the catalog are stored; null to keep them as objects.</summary>
    internal RowSettings? Rows { get; init; }

    internal KvBatch Kv => _tables.Kv ??= new KvBatch(this);

    internal CatalogBatch Catalog => _tables.Catalog ??= new CatalogBatch(Root.Catalog, Changes, this);

    internal ForwardedBatch Forwarded => _tables.Forwarded ??= new ForwardedBatch(Root.Forwarded);

    internal SessionBatch Sessions => _tables.Sessions ??= new SessionBatch(Root.Sessions, Changes);

    internal bool MayHaveSessions => _tables.Sessions is not null || Root.Sessions.Count > 0;

    internal LeaseBatch Leases => _tables.Leases ??= new LeaseBatch(this);

    internal QueryBatch Queries => _tables.Queries ??= new QueryBatch(Root.Queries, Changes);

    internal NodeCoordinatesBatch Coordinates => _tables.Coordinates ??= new NodeCoordinatesBatch(Root.Coordinates, Changes);

    internal AclBatch Acl => _tables.Acl ??= new AclBatch(Root.Acl, Changes);

    internal EntryBatch ConfigEntries => _tables.ConfigEntries ??= new EntryBatch(Root.ConfigEntries, Changes);

    internal PeeringBatch Peerings => _tables.Peerings ??= new PeeringBatch(this);

    internal HistoryBatch History => _tables.History ??= new HistoryBatch(Root.History, Changes);

    /// <summary>
    /// Creates the root after all commands so far. Create a new batch, or call <see cref="Continue"/>, before the next command.
    /// </summary>
    internal StateRoot Commit(long index) => Root with
    {
        Index = index,
        Kv = _tables.Kv?.Commit() ?? Root.Kv,
        Catalog = _tables.Catalog?.Commit() ?? Root.Catalog,
        Forwarded = _tables.Forwarded?.Commit() ?? Root.Forwarded,
        Sessions = _tables.Sessions?.Commit() ?? Root.Sessions,
        Leases = _tables.Leases?.Commit() ?? Root.Leases,
        Queries = _tables.Queries?.Commit() ?? Root.Queries,
        Coordinates = _tables.Coordinates?.Commit() ?? Root.Coordinates,
        Acl = _tables.Acl?.Commit() ?? Root.Acl,
        ConfigEntries = _tables.ConfigEntries?.Commit() ?? Root.ConfigEntries,
        Peerings = _tables.Peerings?.Commit() ?? Root.Peerings,
        History = _tables.History?.Commit() ?? Root.History,
    };

    /// <summary>Lets the next commands change this root instead.</summary>
    internal void Continue(StateRoot root)
    {
        Root = root;
        _tables = default;
    }

    /// <summary>Creates a batch on another root, whose changes are recorded separately and can be undone.</summary>
    internal StateBatch Try(StateRoot root) =>
        new(root, Heap, _versions, new ChangeSet(onTrial: true)) { Writer = Writer, IsFenced = IsFenced, Rows = Rows };

    /// <summary>Returns the id for a new record in the heap.</summary>
    internal long NewVersion()
    {
        long version = _versions.Next();
        Changes.Written(version);
        return version;
    }

    /// <summary>Frees the values and rows that a batch of <see cref="Try"/> has written.</summary>
    internal void Undo()
    {
        _tables.Catalog?.Undo();
        foreach (long version in Changes.HeapVersions)
            Heap.Free(version);
    }

    /// <summary>Creates a batch on an empty state, for the restore inside a snapshot.</summary>
    internal StateBatch BeginStaged() => new(StateRoot.Empty, Heap, _versions, Changes) { Rows = Rows };

    /// <summary>Removes coordinates and sessions whose nodes or checks were removed by the same entry.</summary>
    internal void FollowLosses(long index)
    {
        if (!Catalog.HasLosses)
            return;
        foreach (CatalogLoss loss in Catalog.Losses)
        {
            if (loss.CheckId is null)
                Coordinates.Remove(index, loss.Node);
        }

        if (!MayHaveSessions)
            Catalog.ForgetLosses();
        else
            Sessions.EndThoseThatNeed(index, this);
    }

    /// <summary>Deletes the prepared queries that are bound to a session.</summary>
    internal void EndQueries(long index, string session)
    {
        if (_tables.Queries is not null || Root.Queries.BySession.Count > 0)
            Queries.EndWith(index, session);
    }

    /// <summary>The tables that a command has used.</summary>
    private struct Tables
    {
        public KvBatch? Kv;
        public CatalogBatch? Catalog;
        public ForwardedBatch? Forwarded;
        public SessionBatch? Sessions;
        public LeaseBatch? Leases;
        public QueryBatch? Queries;
        public NodeCoordinatesBatch? Coordinates;
        public AclBatch? Acl;
        public EntryBatch? ConfigEntries;
        public PeeringBatch? Peerings;
        public HistoryBatch? History;
    }
}

/// <summary>The value of a topic that servers compute. Its types belong to rooms that a state must not depend on.</summary>
public interface IComputed;
