using Praetor.Core.State.Acl;
using Praetor.Core.State.Autopilot;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Coordinates;
using Praetor.Core.State.Deduplication;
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
using Praetor.Core.State.Txn;
using Praetor.Core.State.Uploads;

namespace Praetor.Core.State;

/// <summary>
/// All tables and commands of the state. A new one gets its numbers and its line in this file; its code has its own folder (see README.md).
/// </summary>
internal static class StateRegistry
{
    /// <summary>All tables, in the order of a snapshot.</summary>
    public static readonly ISnapshotTable[] Tables =
    [
        // This comes first, so that a server reports an unsupported level before it finds an unknown record.
        new FeatureLevelSnapshot(),
        new KvSnapshot(),
        new CatalogSnapshot(),
        new ForwardedSnapshot(),
        new SessionSnapshot(),
        new QuerySnapshot(),
        new CoordinateSnapshot(),
        new AutopilotSnapshot(),
        new AclSnapshot(),
        new EntrySnapshot(),
        new AuthoritySnapshot(),
        new HistorySnapshot(),
        new ReplicaSourceSnapshot(),
        new PeeringSnapshot(),
        new KeyReplicaSnapshot(),
        new FederationStateSnapshot(),
        new LeaseSnapshot(),
        new UploadSnapshot(),
        new MoveSnapshot(),
    ];

    /// <summary>All commands that the log may contain.</summary>
    public static readonly CommandType[] Commands =
    [
        new CommandType<SetKey>(),
        new CommandType<DeleteKey>(),
        new CommandType<DeleteTree>(),
        new CommandType<ReapTombstones>(),
        new CommandType<AcquireKey>(),
        new CommandType<ReleaseKey>(),
        new CommandType<RegisterRequest>(),
        new CommandType<DeregisterRequest>(),
        new CommandType<SetVirtualIps>(),
        new CommandType<SetVirtualRanges>(),
        new CommandType<UpdateCoordinates>(),
        new CommandType<SetAutopilot>(),
        new CommandType<ForwardedCommand>(),
        new CommandType<ClientWrite>(),
        new CommandType<CreateSession>(),
        new CommandType<DestroySession>(),
        new CommandType<EndLockDelays>(),
        new CommandType<RunTxn>(),
        new CommandType<SetQuery>(),
        new CommandType<DeleteQuery>(),
        new CommandType<BeginRestore>(),
        new CommandType<RestorePiece>(),
        new CommandType<CommitRestore>(),
        new CommandType<CommitRestoreIf>(),
        new CommandType<AbandonRestore>(),
        new CommandType<UploadPiece>(),
        new CommandType<CommitUpload>(),
        new CommandType<AbandonUpload>(),
        new CommandType<SetFeatureLevel>(),
        new CommandType<BootstrapAcl>(),
        new CommandType<SetToken>(),
        new CommandType<DeleteTokens>(),
        new CommandType<SetPolicy>(),
        new CommandType<DeletePolicy>(),
        new CommandType<SetRole>(),
        new CommandType<DeleteRole>(),
        new CommandType<SetAuthMethod>(),
        new CommandType<DeleteAuthMethod>(),
        new CommandType<SetBindingRule>(),
        new CommandType<DeleteBindingRule>(),
        new CommandType<SetEntry>(),
        new CommandType<DeleteEntry>(),
        new CommandType<SetIntention>(),
        new CommandType<SetCertificateAuthority>(),
        new CommandType<TakeSerialNumbers>(),
        new CommandType<LimitHistory>(),
        new CommandType<PurgeKeys>(),
        new CommandType<SetReplicaSource>(),
        new CommandType<SetKeyRules>(),
        new CommandType<CopyKeys>(),
        new CommandType<SetFederationState>(),
        new CommandType<DeleteFederationState>(),
        new CommandType<SetPeering>(),
        new CommandType<RemovePeering>(),
        new CommandType<ImportServices>(),
        new CommandType<SetLeasedKey>(),
        new CommandType<RegisterLeased>(),
        new CommandType<ExpireLeases>(),
        new CommandType<FencedWrite>(),
        new CommandType<SetMove>(),
    ];
}

/// <summary>Tables that can be watched as a whole.</summary>
public enum WatchTable : byte
{
    /// <summary>Catalog nodes.</summary>
    Nodes = 1,

    /// <summary>Service instances, including names and tags of services.</summary>
    Services = 2,

    /// <summary>Health checks.</summary>
    Checks = 3,

    /// <summary>Coordinates of nodes.</summary>
    Coordinates = 4,

    /// <summary>Sessions.</summary>
    Sessions = 5,

    /// <summary>Prepared queries.</summary>
    PreparedQueries = 6,

    /// <summary>Tokens.</summary>
    AclTokens = 7,

    /// <summary>Policies of access control.</summary>
    AclPolicies = 8,

    /// <summary>Roles.</summary>
    AclRoles = 9,

    /// <summary>Auth methods.</summary>
    AuthMethods = 10,

    /// <summary>Binding rules.</summary>
    BindingRules = 11,

    /// <summary>Config entries of all kinds.</summary>
    ConfigEntries = 12,

    /// <summary>Settings and roots of the certificate authority.</summary>
    CertificateAuthority = 13,

    /// <summary>Virtual addresses of services in the mesh.</summary>
    VirtualIps = 14,

    /// <summary>The mesh gateways of all datacenters.</summary>
    FederationStates = 18,

    /// <summary>Peerings.</summary>
    Peerings = 15,

    /// <summary>The catalogs of all peers.</summary>
    Imports = 16,
}

/// <summary>Kinds of commands in the log. Stored on disk: existing values never change.</summary>
public enum CommandKind : byte
{
    /// <summary>KV set, with or without condition.</summary>
    KvSet = 1,

    /// <summary>KV delete of one key, with or without condition.</summary>
    KvDelete = 2,

    /// <summary>KV delete of all keys with a prefix.</summary>
    KvDeleteTree = 3,

    /// <summary>Removes tombstones up to an index.</summary>
    KvReapTombstones = 4,

    /// <summary>KV write that acquires the key for a session.</summary>
    KvAcquire = 5,

    /// <summary>KV write that releases the key.</summary>
    KvRelease = 6,

    /// <summary>KV delete of one key or all with a prefix, with their history.</summary>
    KvPurge = 7,

    /// <summary>Catalog register.</summary>
    CatalogRegister = 16,

    /// <summary>Catalog deregister.</summary>
    CatalogDeregister = 17,

    /// <summary>Manual virtual addresses of a service.</summary>
    VirtualIpsSet = 18,

    /// <summary>The networks of virtual addresses.</summary>
    VirtualRangesSet = 19,

    /// <summary>Coordinates of nodes.</summary>
    CoordinateUpdate = 24,

    /// <summary>Autopilot settings, with or without condition.</summary>
    AutopilotSet = 25,

    /// <summary>A command forwarded by another node, with its request id.</summary>
    Forwarded = 32,

    /// <summary>A command with the header of a client's write.</summary>
    ClientWrite = 33,

    /// <summary>Session create.</summary>
    SessionCreate = 40,

    /// <summary>Session destroy, by a client or by time.</summary>
    SessionDestroy = 41,

    /// <summary>Lock-delays have ended.</summary>
    LockDelaysEnd = 42,

    /// <summary>Transaction.</summary>
    Txn = 48,

    /// <summary>Prepared query create or update.</summary>
    QuerySet = 56,

    /// <summary>Prepared query delete.</summary>
    QueryDelete = 57,

    /// <summary>A restore begins.</summary>
    RestoreBegin = 64,

    /// <summary>A part of the state to restore.</summary>
    RestorePiece = 65,

    /// <summary>The restored state replaces the current one.</summary>
    RestoreCommit = 66,

    /// <summary>A restore is aborted.</summary>
    RestoreAbandon = 67,

    /// <summary>The restored state replaces the current one, unless that has changed.</summary>
    RestoreCommitIf = 68,

    /// <summary>The feature level is raised.</summary>
    FeatureLevelSet = 72,

    /// <summary>First management token.</summary>
    AclBootstrap = 80,

    /// <summary>Token create or update.</summary>
    AclTokenSet = 81,

    /// <summary>Token delete, of any number.</summary>
    AclTokensDelete = 82,

    /// <summary>Policy create or update.</summary>
    AclPolicySet = 83,

    /// <summary>Policy delete.</summary>
    AclPolicyDelete = 84,

    /// <summary>Role create or update.</summary>
    AclRoleSet = 85,

    /// <summary>Role delete.</summary>
    AclRoleDelete = 86,

    /// <summary>Auth method create or update.</summary>
    AuthMethodSet = 87,

    /// <summary>Auth method delete.</summary>
    AuthMethodDelete = 88,

    /// <summary>Binding rule create or update.</summary>
    BindingRuleSet = 89,

    /// <summary>Binding rule delete.</summary>
    BindingRuleDelete = 90,

    /// <summary>Config entry create or update.</summary>
    ConfigEntrySet = 96,

    /// <summary>Config entry delete.</summary>
    ConfigEntryDelete = 97,

    /// <summary>One source of a service-intentions entry.</summary>
    IntentionSet = 98,

    /// <summary>Settings, roots and key of the certificate authority.</summary>
    CertificateAuthoritySet = 104,

    /// <summary>A server takes serial numbers for certificates.</summary>
    SerialNumbersTake = 105,

    /// <summary>Size of the history of keys and checks.</summary>
    HistoryLimit = 112,

    /// <summary>The cluster that a table is copied from.</summary>
    ReplicaSourceSet = 120,

    /// <summary>The prefixes that are copied from other datacenters.</summary>
    KeyRulesSet = 121,

    /// <summary>Changes of such a prefix.</summary>
    KeysCopy = 122,

    /// <summary>The mesh gateways of a datacenter.</summary>
    FederationStateSet = 123,

    /// <summary>A datacenter and its mesh gateways are gone.</summary>
    FederationStateDelete = 124,

    /// <summary>Peering create or update.</summary>
    PeeringSet = 128,

    /// <summary>The last step in the deletion of a peering.</summary>
    PeeringRemove = 129,

    /// <summary>Services of a peer.</summary>
    PeeringImport = 130,

    /// <summary>KV set with a lease, or its renewal.</summary>
    KvSetLeased = 140,

    /// <summary>Catalog register with a lease, or its renewal.</summary>
    CatalogRegisterLeased = 141,

    /// <summary>Leases are over.</summary>
    LeasesExpire = 142,

    /// <summary>A write on condition that a lock has not changed hands.</summary>
    Fenced = 143,

    /// <summary>A piece of a long value or command.</summary>
    UploadPiece = 150,

    /// <summary>The write that the pieces belong to.</summary>
    UploadCommit = 151,

    /// <summary>Pieces are dropped.</summary>
    UploadAbandon = 152,

    /// <summary>The next revision of a move from Consul, optionally with an import.</summary>
    MoveSet = 160,
}

/// <summary>Tags of snapshot records. Stored on disk: existing values never change.</summary>
internal enum SnapshotTag : byte
{
    Header = 1,
    KvEntry = 2,
    KvTombstone = 3,
    KvTreeTombstone = 4,
    KvIndexes = 5,
    Node = 6,
    Service = 7,
    Check = 8,
    ServiceGroup = 9,
    CatalogIndexes = 10,
    ForwardingOrigin = 11,
    ForwardedResult = 12,
    NodeCoordinate = 13,
    CoordinatesIndex = 14,
    Autopilot = 15,
    Session = 16,
    SessionsIndex = 17,
    LockDelay = 18,
    Query = 19,
    QueriesIndex = 20,
    StagedBegin = 21,
    StagedEnd = 22,
    VirtualIp = 23,
    FreeVirtualIps = 24,
    FeatureLevel = 25,
    AclToken = 26,
    AclPolicy = 27,
    AclRole = 28,
    AuthMethod = 29,
    BindingRule = 30,
    AclIndexes = 31,
    ConfigEntry = 32,
    ConfigEntriesIndex = 33,
    CertificateAuthority = 34,
    KvSignedEntry = 35,
    HistoryLimit = 36,
    PastValue = 37,
    PastStatus = 38,
    ReplicaSource = 39,
    Peering = 40,
    PeeringsIndex = 41,
    Imported = 42,
    KeyReplica = 51,
    FederationState = 52,
    FederationStatesIndex = 53,
    Lease = 60,
    Upload = 65,
    NamedAclToken = 70,
    NamingAuthMethod = 71,
    VirtualRanges = 72,
    Move = 80,
    End = 255,
}
