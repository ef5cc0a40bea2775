using Praetor.Core.Mvcc;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Peering;
using Praetor.Core.State.Sessions;
using Praetor.Core.State.Txn;
using Praetor.Core.State.Uploads;

namespace Praetor.Core.State.Limits;

/// <summary>Estimates the memory that short commands take in apply, where it grows with the state. It decodes no row. Pure.</summary>
public static class ApplyCost
{
    /// <summary>The version id of a removed row, in the lists that it passes.</summary>
    private const int RowBytes = 40;

    /// <summary>The share of an instance in the copied pages of indexes that are not sorted by node.</summary>
    private const int InstanceBytes = 80;

    /// <summary>The name of a service or proxy among the changes of a batch.</summary>
    private const int NameBytes = 250;

    /// <summary>A lost lock besides its key: the change, the tombstone, the former version and the lock-delay.</summary>
    private const int LockBytes = 500;

    /// <summary>Each of those has the key.</summary>
    private const int CopiesOfLockKey = 6;

    /// <summary>This many locks cost nothing that matters.</summary>
    private const int FewLocks = 256;

    /// <summary>What a transaction reads is copied from the heap, into a buffer, and into the result.</summary>
    private const int CopiesOfRead = 3;

    /// <summary>A copy of a result besides its key and value.</summary>
    private const int ResultBytes = 64;

    /// <summary>The virtual addresses of a linked service, in the row of a gateway.</summary>
    private const int LinkBytes = 200;

    /// <summary>A deleted token among the changes of its batch.</summary>
    private const int TokenBytes = 200;

    /// <summary>A token or binding rule in the copied pages of its indexes. Ids are random, so one removal copies a whole page.</summary>
    private const int AclIndexBytes = 250, RecordsOfPage = 32;

    /// <summary>The check that an imported node gets when its peer is lost, and its name among the changes.</summary>
    private const int ImportedNodeBytes = 800;

    /// <summary>A text of a command becomes a string of twice its bytes, and then a row, keys of indexes and a result.</summary>
    private const int CopiesOfText = 16;

    /// <summary>A shorter command takes less than the room that every heap keeps free.</summary>
    private const int LongCommandBytes = 128 * 1024;

    /// <summary>The strings of a shorter entry have at most 2 MiB.</summary>
    private const int LargeEntryBytes = 1 << 20;

    /// <summary>Apply stops reading at the limit of a transaction.</summary>
    private const long MostReadBytes = (long)CopiesOfRead * UploadLimits.MaxTxnReadBytes;

    /// <summary>The most that <see cref="Growth.WorkingBytes"/> can be for a frequent kind of command. Allocates nothing.</summary>
    public static long Most(CommandKind kind, CatalogTables catalog) => kind switch
    {
        CommandKind.Txn or CommandKind.Fenced => MostReadBytes + OfRemoval(catalog, catalog.ServiceCount, catalog.CheckCount),
        CommandKind.CatalogRegister or CommandKind.CatalogRegisterLeased or CommandKind.CatalogDeregister =>
            OfRemoval(catalog, catalog.ServiceCount, catalog.CheckCount),
        _ => 0,
    };

    /// <summary>What apply makes of a long command that it decodes into records; 0 for a short one, and for values.</summary>
    public static long OfDecoding(CommandKind kind, int lengthBytes) => lengthBytes < LongCommandBytes ? 0 : kind switch
    {
        CommandKind.CatalogRegister or CommandKind.CatalogRegisterLeased or CommandKind.SessionCreate or CommandKind.QuerySet
            or CommandKind.ConfigEntrySet or CommandKind.IntentionSet or CommandKind.PeeringSet or CommandKind.AclTokenSet
            or CommandKind.AclPolicySet or CommandKind.AclRoleSet or CommandKind.AuthMethodSet or CommandKind.BindingRuleSet =>
            (long)CopiesOfText * lengthBytes,
        _ => 0,
    };

    /// <summary>The memory of an entry that can make an array above 2 MiB; 0 for all others.</summary>
    public static long OfLargeArrays(int lengthBytes) => lengthBytes > LargeEntryBytes ? (long)CopiesOfText * lengthBytes : 0;

    /// <summary>The end of all sessions. That cannot be refused, so admission keeps the room free.</summary>
    public static long OfLosingLocks(KvTable kv) =>
        kv.Held.Count <= FewLocks ? 0 : ((long)kv.Held.Count * LockBytes) + (CopiesOfLockKey * kv.HeldKeyBytes);

    /// <summary>The loss of all peers, or the removal of their imports. Neither can be refused, so admission keeps the room free.</summary>
    public static long OfLosingPeers(PeeringTable peerings)
    {
        if (peerings.Count == 0)
            return 0;
        long bytes = 0;
        foreach ((_, Peer peer) in peerings.ByName.Scan([]))
        {
            CatalogTables imports = peer.Catalog;
            bytes += ((long)imports.NodeCount * ImportedNodeBytes) + ((long)imports.ServiceCount * InstanceBytes)
                + OfRemoval(imports, imports.ServiceCount, imports.CheckCount);
        }

        return bytes;
    }

    /// <summary>The end of the sessions of a node.</summary>
    internal static long OfSessions(SessionTable sessions, string node) => (long)RowBytes * sessions.OfNode(node).Count();

    /// <summary>The results of the reads in a transaction.</summary>
    public static long OfReads(StateRoot root, IReadOnlyList<TxnOp> ops)
    {
        long bytes = 0;
        for (int i = 0; i < ops.Count && bytes < MostReadBytes; i++)
            bytes += OfRead(root, ops[i]);
        return Math.Min(bytes, MostReadBytes);
    }

    /// <summary>The removal of an auth method with its tokens and binding rules.</summary>
    internal static long OfAuthMethod(AclTables acl, string name)
    {
        long tokens = acl.ByMethod.Scan(CatalogKey.Below(name)).Values().Count();
        long records = tokens + acl.BindingRules.All().Count(rule => rule.AuthMethod.Equals(name, StringComparison.OrdinalIgnoreCase));
        // No more than a step must always pass, or the steps would lead nowhere.
        return records < RemovalSteps.StepSize ? 0
            : (tokens * TokenBytes) + (AclIndexBytes * Math.Min(records * RecordsOfPage, acl.Tokens.Count + acl.BindingRules.Count));
    }

    /// <summary>The removal of a node with all that is on it.</summary>
    internal static long OfRemoval(CatalogTables catalog, string node)
    {
        byte[] below = CatalogKey.Below(node);
        return OfRemoval(catalog, catalog.ServiceTable.ByNode.Scan(below).Count(), catalog.CheckTable.ByNode.Scan(below).Count());
    }

    /// <summary>The result of an operation in a transaction.</summary>
    private static long OfRead(StateRoot root, TxnOp op) => op.Verb switch
    {
        TxnVerb.KvGet or TxnVerb.KvGetOrEmpty when root.Kv.TryGet(op.Key, out KvEntry? entry) => OfKey(op.Key.Length, entry),
        TxnVerb.KvGetTree => OfTree(root.Kv, op.Key),
        TxnVerb.NodeGet => OfNode(root.Catalog, op.Node!),
        TxnVerb.ServiceGet => OfRow(root.Catalog, root.Catalog.ServiceTable.ByNode, CatalogKey.Of(op.Service!.Node, op.Service.Id)),
        TxnVerb.CheckGet => OfRow(root.Catalog, root.Catalog.CheckTable.ByNode, CatalogKey.Of(op.Check!.Node, op.Check.CheckId)),
        _ => 0,
    };

    /// <summary>Writing the instances of a terminating gateway again, with so many more linked services.</summary>
    internal static long OfLinks(CatalogTables catalog, string gateway, int links) =>
        links <= 0 ? 0 : (long)LinkBytes * links * catalog.ByName.Members.Scan(CatalogKey.Below(gateway)).Count();

    /// <summary>Writing all endpoints of the mesh again, with other virtual addresses.</summary>
    internal static long OfNewAddresses(CatalogTables catalog)
    {
        long bytes = 0;
        // A stored row with its entries in the indexes takes about half as much as a decoded one.
        foreach ((_, long version) in catalog.Endpoints.Members.Scan([]))
            bytes += NameBytes + (catalog.Rows.DecodedBytesOf(version) / 2);
        return bytes;
    }

    private static long OfKey(int keyBytes, KvEntry entry) => CopiesOfRead * ((long)ResultBytes + keyBytes + entry.ValueLength);

    private static long OfTree(KvTable kv, byte[] prefix)
    {
        long bytes = 0;
        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in kv.Scan(prefix))
            bytes += OfKey(key.Length, entry);
        return bytes;
    }

    private static long OfNode(CatalogTables catalog, NodeRecord asked)
    {
        string name = catalog.NodesById.TryGet(CatalogKey.Of(asked.Id), out string? named) ? named : asked.Name;
        return catalog.NodesByName.TryGet(CatalogKey.Of(name), out NodeEntry entry) ? OfRow(catalog, entry.Version) : 0;
    }

    private static long OfRow(CatalogTables catalog, OrderedIndex<long> index, byte[] key) =>
        index.TryGet(key, out long version) ? OfRow(catalog, version) : 0;

    /// <summary>The encoded copies take about as much as the decoded row.</summary>
    private static long OfRow(CatalogTables catalog, long version) => 2L * catalog.Rows.DecodedBytesOf(version);

    private static long OfRemoval(CatalogTables catalog, long instances, long checks)
    {
        long names = Math.Min(instances, catalog.ServiceNameCount) + Math.Min(instances, catalog.Endpoints.Members.Count);
        return ((instances + checks) * RowBytes) + (instances * InstanceBytes) + (names * NameBytes);
    }
}
