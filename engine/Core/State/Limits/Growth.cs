using Praetor.Core.Codec;
using Praetor.Core.Memory;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Peering;
using Praetor.Core.State.PreparedQueries;
using Praetor.Core.State.Replication;
using Praetor.Core.State.Txn;

namespace Praetor.Core.State.Limits;

/// <summary>
/// What a command would add to a state (config 5.13). A server asks before it proposes the command. Applying never asks, so servers
/// with different limits hold the same state. Pure.
/// </summary>
public sealed class Growth
{
    /// <summary>A stored object may always grow to this size, so that a renewal may carry a longer value.</summary>
    internal const int SmallBytes = 1024;

    /// <summary>No source of an intention has a shorter text.</summary>
    private const int LeastSourceBytes = 10;

    /// <summary>Estimates of what a deleted key takes besides its name: among the changes of its batch, and in the history.</summary>
    private const int ChangeBytes = 80, PastBytes = 300;

    private readonly StateRoot _root;
    private readonly StateLimits _limits;
    private readonly Dictionary<StateLimit, int> _added = new(ReferenceEqualityComparer.Instance);

    /// <summary>Examines an encoded command.</summary>
    /// <param name="command">The command, with its headers.</param>
    /// <param name="root">The state.</param>
    /// <param name="limits">The limits.</param>
    /// <param name="uploadBytes">Length of a value that is not part of the command.</param>
    public Growth(ReadOnlySpan<byte> command, StateRoot root, StateLimits limits, int uploadBytes = 0)
    {
        (_root, _limits) = (root, limits);
        Examine(command, uploadBytes, isOfClient: false);
        Works(ApplyCost.OfDecoding(CommandTable.KindOf(command), command.Length), "so long a write; send less at once");
    }

    /// <summary>The first limit that the command would exceed. Optional.</summary>
    public StateLimit? Exceeded { get; private set; }

    /// <summary>The memory that it needs.</summary>
    public MemoryNeed Need { get; private set; }

    /// <summary>An estimate of the memory that its deletes of prefixes take before they free any.</summary>
    public long DeletingBytes { get; private set; }

    /// <summary>Number of keys below the prefixes that it deletes.</summary>
    public long DeletedKeys { get; private set; }

    /// <summary>True if it moves deleted keys into a history that is not full. They take more memory there than before.</summary>
    public bool FillsHistory { get; private set; }

    /// <summary>An estimate of the memory that it takes in apply, besides <see cref="DeletingBytes"/>.</summary>
    public long WorkingBytes { get; private set; }

    /// <summary>What takes the most of <see cref="WorkingBytes"/>, and how to do with less.</summary>
    public string Work { get; private set; } = "";

    /// <summary>True if it sets a stored check. <see cref="Need"/> leaves out what <see cref="OutputCut"/> can cut.</summary>
    public bool UpdatesCheck { get; private set; }

    /// <summary>True if it locks a key that no session holds.</summary>
    public bool TakesLock { get; private set; }

    /// <summary>The most that a delete of all keys takes, given the memory of the whole state.</summary>
    public static long MostDeletingBytes(StateRoot root, long stateBytes) => stateBytes + (2 * root.History.MaxBytes);

    /// <summary>False if a command certainly exceeds no limit. Decodes and allocates nothing: each new object takes a byte.</summary>
    public static bool MayExceed(CommandKind kind, int lengthBytes, StateRoot root, StateLimits limits) => kind switch
    {
        CommandKind.KvSet or CommandKind.KvSetLeased or CommandKind.KvAcquire => root.Kv.Count >= limits.Keys,
        CommandKind.KvDelete or CommandKind.KvRelease or CommandKind.CatalogDeregister or CommandKind.SessionDestroy => false,
        CommandKind.SessionCreate => root.Sessions.Count >= limits[StateLimit.Sessions],
        CommandKind.CatalogRegister or CommandKind.CatalogRegisterLeased => lengthBytes > RoomInCatalog(root.Catalog, limits),
        CommandKind.Txn or CommandKind.Fenced => lengthBytes > Math.Min(limits.Keys - root.Kv.Count, RoomInCatalog(root.Catalog, limits)),
        _ => true,
    };

    private static long RoomInCatalog(CatalogTables catalog, StateLimits limits) => Math.Min(
        Math.Min(limits.Nodes - catalog.NodeCount, limits.Instances - catalog.ServiceCount),
        Math.Min(limits.Checks - catalog.CheckCount, limits.LeastOfInstance));

    private static byte[] BytesOf(NodeRecord node) => FieldWriter.ToBytes(to => CatalogCodec.Write(to, node, withIndexes: false));

    private static int SizeOf(ServiceRecord service) =>
        FieldWriter.ToBytes(to => CatalogCodec.Write(to, service with { Node = "" }, withIndexes: false)).Length;

    private static int SizeOf(CheckRecord check)
    {
        CheckRecord rest = check with { Node = "", Status = "", Output = "", Notes = "", ServiceName = "", ServiceTags = null };
        return FieldWriter.ToBytes(to => CatalogCodec.Write(to, rest, withIndexes: false)).Length;
    }

    private static int MetaOf(NodeRecord? node) => (node?.Meta?.Count ?? 0) + (node?.TaggedAddresses?.Count ?? 0);

    private static int MetaOf(ServiceRecord? service) => (service?.Meta?.Count ?? 0) + (service?.TaggedAddresses?.Count ?? 0);

    private static int LinksOf(AclGrants? grants) => grants is null ? 0
        : grants.PolicyIds.Count + grants.ServiceIdentities.Count + grants.NodeIdentities.Count + grants.TemplatedPolicies.Count
            + ((grants as AclToken)?.RoleIds.Count ?? 0);

    private static int SourcesOf(EntryRecord? record) => (record?.Entry as ServiceIntentions)?.Sources?.Count ?? 0;

    private static IEnumerable<string> GatewaysOf(ConfigEntry? route) =>
        ((route as HttpRoute)?.Parents ?? (route as TcpRoute)?.Parents ?? []).Select(static parent => parent.Name);

    /// <summary>Commands that are not named here add nothing, or belong to the servers' duties.</summary>
    private void Examine(ReadOnlySpan<byte> command, int uploadBytes, bool isOfClient)
    {
        var from = new FieldReader(command);
        switch ((CommandKind)from.Byte())
        {
            case CommandKind.Forwarded:
                Examine(ForwardedCommand.Read(ref from).Command, uploadBytes, isOfClient);
                break;
            case CommandKind.ClientWrite:
                Examine(ClientWrite.Read(ref from).Command, uploadBytes, isOfClient: true);
                break;
            case CommandKind.Fenced:
                Examine(FencedWrite.Read(ref from).Command, uploadBytes, isOfClient);
                break;
            case CommandKind.KvSet:
                Key(SetKey.Read(ref from), uploadBytes);
                break;
            case CommandKind.KvSetLeased:
                Key(SetLeasedKey.Read(ref from).Set, uploadBytes);
                break;
            case CommandKind.KvAcquire:
                LockFields fields = LockFields.Read(ref from);
                Key(fields.Key, fields.Value.Length + uploadBytes);
                Acquire(fields.Key);
                break;
            case CommandKind.KvDelete:
                Delete(DeleteKey.Read(ref from).Key);
                break;
            case CommandKind.KvDeleteTree:
                Tree(DeleteTree.Read(ref from).Prefix);
                break;
            case CommandKind.KvPurge when PurgeKeys.Read(ref from) is { IsPrefix: true } purge:
                Purge(purge.Key);
                break;
            case CommandKind.CatalogRegister:
                Register(RegisterRequest.Read(ref from));
                break;
            case CommandKind.CatalogRegisterLeased:
                Register(RegisterLeased.Read(ref from).Request);
                break;
            case CommandKind.CatalogDeregister when DeregisterRequest.Read(ref from) is { ServiceId: "", CheckId: "" } removal:
                RemoveNode(removal.Node);
                break;
            case CommandKind.VirtualRangesSet:
                Works(ApplyCost.OfNewAddresses(_root.Catalog), "moving all virtual addresses; give the servers more memory");
                break;
            case CommandKind.Txn:
                Transaction(RunTxn.Read(ref from));
                break;
            case CommandKind.SessionCreate:
                Add(StateLimit.Sessions, _root.Sessions.Count);
                break;
            case CommandKind.QuerySet:
                Query(SetQuery.Read(ref from).Query);
                break;
            // The leader writes the status of gateways and routes without a client's header.
            case CommandKind.ConfigEntrySet when isOfClient:
                Entry(SetEntry.Read(ref from).Record);
                break;
            case CommandKind.IntentionSet:
                Intention(SetIntention.Read(ref from));
                break;
            case CommandKind.PeeringSet when _root.Peerings.Find(SetPeering.Read(ref from).Peering.Name) is null:
                Add(StateLimit.Peerings, _root.Peerings.Count);
                break;
            case CommandKind.PeeringImport when ImportServices.Read(ref from).Grows(_root):
                Needs(MemoryNeed.Ordinary);
                break;
            case CommandKind.KeysCopy:
                Copy(CopyKeys.Read(ref from), uploadBytes);
                break;
            case CommandKind.RestorePiece:
                Needs(MemoryNeed.Reserve);
                break;
            case var other:
                AccessControl(other, ref from);
                break;
        }
    }

    private void AccessControl(CommandKind kind, ref FieldReader from)
    {
        AclTables acl = _root.Acl;
        if (kind == SetToken.Kind)
        {
            AclToken token = SetToken.Read(ref from).Token;
            MemoryNeed need = token.AuthMethod.Length > 0 ? MemoryNeed.Reserve : MemoryNeed.Ordinary;
            AclToken? stored = Record(StateLimit.Tokens, acl.Tokens, token, need);
            Holds(StateLimit.Links, LinksOf(stored), LinksOf(token));
        }
        else if (kind == SetRole.Kind)
        {
            AclRole role = SetRole.Read(ref from).Role;
            Holds(StateLimit.Links, LinksOf(Record(StateLimit.Roles, acl.Roles, role)), LinksOf(role));
        }
        else if (kind == SetPolicy.Kind)
            Record(StateLimit.Policies, acl.Policies, SetPolicy.Read(ref from).Policy);
        else if (kind == SetAuthMethod.Kind)
            Record(StateLimit.AuthMethods, acl.AuthMethods, SetAuthMethod.Read(ref from).Method);
        else if (kind == SetBindingRule.Kind)
            Record(StateLimit.BindingRules, acl.BindingRules, SetBindingRule.Read(ref from).Rule);
        else if (kind == DeleteAuthMethod.Kind)
            Works(ApplyCost.OfAuthMethod(acl, DeleteAuthMethod.Read(ref from).Name), "all tokens and rules of this auth method at once");
    }

    /// <summary>Returns the replaced record. A change may use the reserve, because it may lock out the client that fills memory.</summary>
    private T? Record<T>(StateLimit limit, AclTable<T> table, T record, MemoryNeed ifNew = MemoryNeed.Ordinary)
        where T : class, IAclRecord<T>
    {
        if (table.ById.TryGet(record.IdKey, out T? stored))
            Resize(FieldWriter.ToBytes(stored.Write).Length, FieldWriter.ToBytes(record.Write).Length, MemoryNeed.Reserve);
        else
            Add(limit, table.Count, ifNew);
        return stored;
    }

    private void Key(SetKey set, int uploadBytes) => Key(set.Key, set.ValueLength + uploadBytes);

    private void Key(ReadOnlySpan<byte> key, int valueBytes)
    {
        if (_root.Kv.TryGet(key, out KvEntry? stored))
            Resize(stored.ValueLength, valueBytes);
        else
            Add(StateLimit.Keys, _root.Kv.Count);
    }

    private void Acquire(ReadOnlySpan<byte> key) => TakesLock |= !_root.Kv.TryGet(key, out KvEntry? stored) || stored.Session is null;

    private void Delete(ReadOnlySpan<byte> key) => FillsHistory |= HistoryHasRoom() && _root.Kv.TryGet(key, out _);

    /// <summary>A full history is never exactly at its limit, because it drops whole versions.</summary>
    private bool HistoryHasRoom() => _root.History.Bytes < _root.History.MaxBytes / 100 * 99;

    private void Tree(ReadOnlySpan<byte> prefix)
    {
        (long keys, long bytes) = KeysBelow(prefix);
        DeletingBytes += bytes + (keys * ChangeBytes) + PastOf(keys, bytes);
        FillsHistory |= keys > 0 && HistoryHasRoom();
    }

    private long PastOf(long keys, long bytes) => Math.Min((2 * bytes) + (keys * PastBytes), 2 * _root.History.MaxBytes);

    /// <summary>Only memory limits a copy. Unlike the delete of a prefix, it leaves a tombstone for each key.</summary>
    private void Copy(CopyKeys copy, int uploadBytes)
    {
        if (KeyReplica.Of(_root, copy.Rule) is not { Destination: var prefix })
            return;
        foreach (KeyRange range in copy.Piece.Ranges.Where(static range => range.Value is not null))
        {
            if (_root.Kv.TryGet([.. prefix, .. range.From], out KvEntry? stored))
                Resize(stored.ValueLength, range.Value!.Length + uploadBytes);
            else
                Needs(MemoryNeed.Ordinary);
        }

        (long keys, long bytes) = (0, 0);
        foreach (byte[] key in copy.DeletedKeys(_root))
            (keys, bytes) = (keys + 1, bytes + prefix.Length + key.Length);
        Works((2 * (bytes + (keys * ChangeBytes))) + PastOf(keys, bytes), "deleting so many copied keys at once");
        FillsHistory |= keys > 0 && HistoryHasRoom();
    }

    private void Purge(ReadOnlySpan<byte> prefix)
    {
        (long keys, long bytes) = KeysBelow(prefix);
        foreach (KeyValuePair<ReadOnlyMemory<byte>, KeptVersions> _ in _root.History.Versions.Scan(HistoryKey.OfKey(prefix)))
            keys++;
        DeletingBytes += bytes + (keys * ChangeBytes);
    }

    private (long Keys, long Bytes) KeysBelow(ReadOnlySpan<byte> prefix)
    {
        (long keys, long bytes) = (0, 0);
        foreach ((ReadOnlyMemory<byte> key, _) in _root.Kv.Scan(prefix.ToArray()))
            (keys, bytes) = (keys + 1, bytes + key.Length);
        DeletedKeys += keys;
        return (keys, bytes);
    }

    private void Transaction(RunTxn txn)
    {
        foreach (TxnOp op in txn.Ops)
        {
            if (op.Verb == TxnVerb.KvLock)
                Acquire(op.Key);
            if (op.Verb is TxnVerb.KvSet or TxnVerb.KvCas or TxnVerb.KvLock)
                Key(op.Key, op.ValueIn(txn.Encoded).Length);
            else if (op.Verb is TxnVerb.KvDelete or TxnVerb.KvDeleteCas)
                Delete(op.Key);
            else if (op.Verb == TxnVerb.KvDeleteTree)
                Tree(op.Key);
            else if (op is { IsCatalogSet: true, Node: { } node })
                Node(node);
            else if (op is { IsCatalogSet: true, Service: { } service })
                Service(service.Node, service);
            else if (op is { IsCatalogSet: true, Check: { } check })
                Check(check.Node, check);
            else if (op.Verb is TxnVerb.NodeDelete or TxnVerb.NodeDeleteCas)
                RemoveNode(op.Node!.Name);
        }

        Works(ApplyCost.OfReads(_root, txn.Ops), "all that this transaction reads; read less in one that writes");
    }

    private void RemoveNode(string name) => Works(
        ApplyCost.OfRemoval(_root.Catalog, name) + ApplyCost.OfSessions(_root.Sessions, name),
        "removing so large a node at once; deregister some of its services first");

    private void Register(RegisterRequest request)
    {
        if (!request.SkipNodeUpdate || _root.Catalog.FindNode(request.Node.Name) is null)
            Node(request.Node);
        if (request.Service is { } service)
            Service(request.Node.Name, service);
        foreach (CheckRecord check in request.Checks)
            Check(request.Node.Name, check);
    }

    private void Node(NodeRecord node)
    {
        NodeRecord? sameId = _root.Catalog.FindNodeById(node.Id);
        // A rename removes all that is on the node.
        if (sameId is not null && !CatalogBatch.IsSameName(sameId.Name, node.Name))
            RemoveNode(sameId.Name);
        NodeRecord? stored = _root.Catalog.FindNode(node.Name) ?? sameId;
        if (stored is null)
            Add(StateLimit.Nodes, _root.Catalog.NodeCount);
        else
            Change(stored, node);
        Holds(StateLimit.Meta, MetaOf(stored), MetaOf(node));
    }

    /// <summary>A changed node touches all its instances, as its removal does.</summary>
    private void Change(NodeRecord stored, NodeRecord node)
    {
        byte[] before = BytesOf(stored), after = BytesOf(node);
        Resize(before.Length, after.Length);
        if (stored.Name == node.Name && !before.AsSpan().SequenceEqual(after))
            Works(ApplyCost.OfRemoval(_root.Catalog, node.Name), "changing so large a node; deregister some of its services first");
    }

    private void Service(string node, ServiceRecord service)
    {
        ServiceRecord? stored = _root.Catalog.FindService(node, service.Id);
        if (stored is null)
            Add(StateLimit.Instances, _root.Catalog.ServiceCount);
        else
            Resize(SizeOf(stored), SizeOf(service));
        Holds(StateLimit.Tags, stored?.Tags?.Length ?? 0, service.Tags?.Length ?? 0);
        Holds(StateLimit.Meta, MetaOf(stored), MetaOf(service));
        Holds(StateLimit.Upstreams, stored?.Proxy?.Upstreams?.Length ?? 0, service.Proxy?.Upstreams?.Length ?? 0);
    }

    /// <summary>The status of a stored check must arrive, whatever its output.</summary>
    private void Check(string node, CheckRecord check)
    {
        CatalogTables catalog = _root.Catalog;
        if (catalog.Find<CheckRecord>(catalog.CheckTable.ByNode, CatalogKey.Of(node, check.CheckId), keep: false) is not { } stored)
        {
            Add(StateLimit.Checks, catalog.CheckCount, check.IsMaintenance ? MemoryNeed.Reserve : MemoryNeed.Ordinary);
            return;
        }

        UpdatesCheck = true;
        if (check.Status == stored.Status)
            Resize(SizeOf(stored), SizeOf(check));
    }

    private void Query(PreparedQuery query)
    {
        PreparedQuery? stored = _root.Queries.Find(query.Id);
        if (stored is null)
            Add(StateLimit.Queries, _root.Queries.ById.Count);
        else
            Resize(FieldWriter.ToBytes(stored.Write).Length, FieldWriter.ToBytes(query.Write).Length);
        Holds(StateLimit.Tags, stored?.Service.Tags?.Count ?? 0, query.Service.Tags?.Count ?? 0);
    }

    private void Entry(EntryRecord record)
    {
        EntryTable entries = _root.ConfigEntries;
        EntryRecord? stored = entries.Find(record.Kind, record.Name);
        if (stored is null)
            Add(StateLimit.ConfigEntries, entries.ByKey.Count);
        else
            Resize(stored.DocumentLength, record.Document.Length);
        int newLinks = record.LinkedServices.Count - (stored?.LinkedServices.Count ?? 0);
        Works(ApplyCost.OfLinks(_root.Catalog, record.Name, newLinks), "so many services in each instance of this gateway; link fewer");

        // A short document is not parsed, and few entries are not searched.
        bool isLong = record.Document.Length / LeastSourceBytes > _limits[StateLimit.Intentions];
        if (isLong && record.Kind == ServiceIntentions.Description.Name)
            Holds(StateLimit.Intentions, SourcesOf(stored), SourcesOf(record));
        string http = HttpRoute.Description.Name, tcp = TcpRoute.Description.Name;
        if ((record.Kind != http && record.Kind != tcp) || entries.ByKey.Count < _limits[StateLimit.Routes])
            return;
        StringComparer names = StringComparer.OrdinalIgnoreCase;
        foreach (string gateway in GatewaysOf(record.Entry).Except(GatewaysOf(stored?.Entry), names))
        {
            int routes = entries.All(http).Concat(entries.All(tcp)).Count(route => GatewaysOf(route.Entry).Contains(gateway, names));
            Holds(StateLimit.Routes, routes, routes + 1);
        }
    }

    private void Intention(SetIntention change)
    {
        if (change.Text.IsEmpty || _root.ConfigEntries.Find(ServiceIntentions.Description.Name, change.Destination) is not { } stored)
            return;
        int replacedBytes = change.StoredText(_root.ConfigEntries).Length;
        Resize(stored.DocumentLength, stored.DocumentLength + change.Text.Length - replacedBytes);
        if (replacedBytes == 0)
            Holds(StateLimit.Intentions, SourcesOf(stored), SourcesOf(stored) + 1);
    }

    private void Add(StateLimit limit, int stored, MemoryNeed need = MemoryNeed.Ordinary)
    {
        int added = _added[limit] = _added.GetValueOrDefault(limit) + 1;
        Holds(limit, stored, stored + added);
        Needs(need);
    }

    /// <summary>What is above its limit already may stay so, or shrink.</summary>
    private void Holds(StateLimit limit, int before, int after)
    {
        if (after > before && after > _limits[limit])
            Exceeded ??= limit;
    }

    private void Resize(int beforeBytes, int afterBytes, MemoryNeed need = MemoryNeed.Ordinary)
    {
        if (afterBytes > Math.Max(beforeBytes, SmallBytes))
            Needs(need);
    }

    private void Works(long bytes, string work)
    {
        if (bytes > WorkingBytes)
            Work = work;
        WorkingBytes += bytes;
    }

    private void Needs(MemoryNeed need) => Need = need > Need ? need : Need;
}
