using Praetor.Core.Mvcc;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Replication;
using Praetor.Core.State.Txn;

namespace Praetor.Core.State.Limits;

/// <summary>
/// Finds the next small command of a removal that may not fit the heap as one entry, because an entry frees nothing before its end.
/// The caller applies it, and asks again with the new state. Pure.
/// </summary>
public static class RemovalSteps
{
    /// <summary>Instances, checks, keys or tokens that one step removes.</summary>
    internal const int StepSize = 256;

    /// <summary>So many instances and checks may go with their nodes. That takes about a megabyte at most.</summary>
    internal const int FewRows = 2048;

    /// <summary>Returns a transaction that makes a node smaller; null if it is small.</summary>
    public static CommandBuffer? OfNode(CatalogTables catalog, string node)
    {
        if (RowsOn(catalog, node) <= FewRows)
            return null;
        // Instances go first: without their checks they would count as healthy.
        IEnumerable<TxnOp> instances = catalog.ServicesOfNode(node).Select(service =>
            new TxnOp { Verb = TxnVerb.ServiceDelete, Service = new ServiceRecord { Node = node, Id = service.Id } });
        IEnumerable<TxnOp> checks = catalog.ChecksOfNode(node).Select(check =>
            new TxnOp { Verb = TxnVerb.CheckDelete, Check = new CheckRecord { Node = node, CheckId = check.CheckId } });
        return new RunTxn([.. (instances.Any() ? instances : checks).Take(StepSize)]).Encode();
    }

    /// <summary>Returns the beginning of an expiry, up to the node with which it would remove too many rows.</summary>
    /// <param name="root">The state.</param>
    /// <param name="expiry">The whole expiry.</param>
    /// <param name="first">The step of <see cref="OfNode"/> to apply instead, if the first lease is that of a large node.</param>
    public static ExpireLeases OfExpiry(StateRoot root, ExpireLeases expiry, out CommandBuffer? first)
    {
        first = null;
        if (expiry.Restore != root.LastRestore)
            return expiry;
        // Indexes set the end. With a lower limit, a renewal that enters the log first would bring the next node into reach.
        Lease[] reached = [.. expiry.Due];
        (int leases, int rows) = (0, 0);
        for (int queue = 0; queue < reached.Length; queue++)
        {
            Lease due = expiry.Due[queue];
            reached[queue] = due with { Renewed = -1 };
            foreach ((ReadOnlyMemory<byte> key, byte kind) in root.Leases.Queues.Scan(QueueKey.Prefix(due.TtlMs)))
            {
                Lease lease = QueueKey.LeaseOf(key.Span);
                if (lease.Renewed > due.Renewed || leases == expiry.Limit)
                    break;
                string? node = kind == (byte)LeaseKind.Node ? NameOfNode(root.Catalog, key.Span[QueueKey.NameOffset..]) : null;
                if (node is not null && (rows += RowsOn(root.Catalog, node)) > FewRows)
                {
                    first = leases == 0 ? OfNode(root.Catalog, node) : null;
                    return expiry with { Due = reached[..(queue + 1)] };
                }

                reached[queue] = lease;
                leases++;
            }
        }

        return expiry with { Due = reached };
    }

    /// <summary>Returns a piece that deletes some of the keys that a piece deletes, and keeps the position; null if they are few.</summary>
    public static CopyKeys? OfCopy(StateRoot root, CopyKeys copy)
    {
        KeyRange[] ranges = [.. copy.DeletedKeys(root).Take(StepSize).Select(static key => new KeyRange(key, [.. key, 0], 0, null))];
        return ranges.Length < StepSize ? null : copy with { Piece = new KeyPiece(ranges, copy.Before) };
    }

    /// <summary>Returns a command that deletes some of the tokens of an auth method; null if it has none.</summary>
    public static DeleteTokens? OfAuthMethod(AclTables acl, string name)
    {
        string[] ids = [.. acl.ByMethod.Scan(CatalogKey.Below(name)).Values().Take(StepSize).Select(static token => token.AccessorId)];
        return ids.Length == 0 ? null : new DeleteTokens(ids);
    }

    private static string? NameOfNode(CatalogTables catalog, ReadOnlySpan<byte> key) =>
        catalog.NodesByName.TryGet(key, out NodeEntry entry) ? ((NodeRecord)catalog.Rows.Read(entry.Version, keep: false)).Name : null;

    private static int RowsOn(CatalogTables catalog, string node)
    {
        byte[] below = CatalogKey.Below(node);
        return CountFew(catalog.ServiceTable.ByNode.Scan(below)) + CountFew(catalog.CheckTable.ByNode.Scan(below));
    }

    /// <summary>Stops above <see cref="FewRows"/>, so that a step does not cost the whole node.</summary>
    private static int CountFew(OrderedIndexScan<long> rows)
    {
        int count = 0;
        using OrderedIndexScan<long>.Enumerator row = rows.GetEnumerator();
        while (count <= FewRows && row.MoveNext())
            count++;
        return count;
    }
}
