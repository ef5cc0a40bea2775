using Praetor.Core.Acl;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Txn;

/// <summary>Rights that the operations of a transaction need (acl 7). No state.</summary>
public static class TxnRights
{
    /// <summary>The right that an operation lacks; null if it may run. What a read may not show is left out of its result instead.</summary>
    public static AclRight? Missing(Authorizer rights, StateRoot root, TxnOp op) => op.Verb switch
    {
        TxnVerb.KvGet or TxnVerb.KvGetOrEmpty or TxnVerb.KvGetTree or TxnVerb.NodeGet or TxnVerb.ServiceGet or TxnVerb.CheckGet => null,
        TxnVerb.KvCheckIndex or TxnVerb.KvCheckSession => rights.MissingKey(AclLevel.Read, op.Key),
        TxnVerb.KvDeleteTree => rights.MissingKey(AclLevel.Write, op.Key, isPrefix: true),
        < TxnVerb.NodeGet => rights.MissingKey(AclLevel.Write, op.Key),
        < TxnVerb.ServiceGet => CatalogRights.OfNode(rights, root.Catalog, op.Node!),
        < TxnVerb.CheckGet => OfService(rights, root.Catalog, op.Service!),
        _ => CatalogRights.OfCheck(rights, root.Catalog, op.Check!),
    };

    /// <summary>
    /// The error of a get of a node, service or check that the caller does not see; null if it may run. It is the same for a hidden one as for a missing one, so
    /// that it does not tell which of them exist. What an earlier operation stores is there when the get runs.
    /// Call it for each operation in order, with one set that collects the stored names.
    /// </summary>
    public static string? Unseen(Authorizer rights, CatalogTables catalog, TxnOp op, HashSet<string> stored)
    {
        if (op.IsCatalogSet)
            stored.UnionWith(op.Names);
        if (!op.IsCatalogGet || (rights.NodeReadAll && rights.ServiceReadAll) || stored.Overlaps(op.Names))
            return null;
        var found = new TxnResult(null, null, null,
            Node: op.Node is not { } node ? null : node.Id.Length > 0 ? catalog.FindNodeById(node.Id) : catalog.FindNode(node.Name),
            Service: op.Service is { } service ? catalog.FindService(service.Node, service.Id) : null,
            Check: op.Check is { } check ? catalog.FindCheck(check.Node, check.CheckId) : null);
        return found is not { Node: null, Service: null, Check: null } && MayShow(rights, found) ? null : op.Missing;
    }

    /// <summary>The operation to run for a caller. A key that they may not read gives no result, and no error either if it is missing: nobody learns whether it exists.</summary>
    public static TxnOp Concealing(Authorizer rights, TxnOp op) => op.Verb == TxnVerb.KvGet && !rights.KeyRead(op.Key) ? op with { Verb = TxnVerb.KvGetOrEmpty } : op;

    /// <summary>Whether a result may be shown.</summary>
    public static bool MayShow(Authorizer rights, TxnResult result) =>
        result.Key is { } key ? rights.KeyRead(key)
        : result.Node is { } node ? rights.NodeRead(node.Name)
        : result.Service is { } service ? rights.ServiceRead(service.Name)
        : result.Check is not { } check || CatalogRights.MayRead(rights, check);

    /// <summary>A deletion may name the id alone.</summary>
    private static AclRight? OfService(Authorizer rights, CatalogTables catalog, ServiceRecord service) =>
        CatalogRights.OfService(rights, catalog, service.Name.Length > 0 ? service : catalog.FindService(service.Node, service.Id) ?? service);
}
