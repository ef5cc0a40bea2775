using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.Views.Topics;

/// <summary>A kind of view whose rows are nodes, instances and checks. The first letter of a key tells which.</summary>
internal abstract class CatalogTopic : TableTopic
{
    public override Authorizer? RightsFor(string name, ViewRights rights) =>
        rights.Caller.Authorizer.CatalogReadAll ? Authorizer.Everything : rights.Caller.Authorizer;

    public override bool IsSame(object before, object after) => CatalogDifference.IsSameRow(before, after);

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        switch (row)
        {
            case NodeRecord node:
                CatalogCodec.Write(writer, node, withIndexes: true);
                writer.Int(node.LeaseMs);
                break;
            case ServiceRecord service:
                CatalogCodec.Write(writer, service, withIndexes: true);
                writer.Int(service.LeaseMs);
                break;
            default:
                CatalogCodec.Write(writer, (CheckRecord)row, withIndexes: true);
                break;
        }

        return ViewEnd.None;
    }

    public override object Read(string key, ref FieldReader reader) => key switch
    {
        ['n', ..] => CatalogCodec.ReadNode(ref reader, withIndexes: true) with { LeaseMs = reader.Int32() },
        ['s', ..] => CatalogCodec.ReadService(ref reader, withIndexes: true) with { LeaseMs = reader.Int32() },
        _ => CatalogCodec.ReadCheck(ref reader, withIndexes: true),
    };

    /// <summary>Answers about a name that does not exist, or whose rows are all hidden, show the indexes of whole tables.</summary>
    public override StateRoot WithTables(StateRoot built, ViewHead head, TableIndexes tables) =>
        head is { Index: > 0, HasHidden: false } ? built : built with { Catalog = built.Catalog.With(tables.Catalog) };

    /// <summary>The rights that select rows which depend on nodes only.</summary>
    protected static Authorizer RightsToNodes(ViewRights rights) =>
        rights.Caller.Authorizer.NodeReadAll ? Authorizer.Everything : rights.Caller.Authorizer;

    /// <summary>Returns the node with a name, or all if that is null.</summary>
    protected static IEnumerable<NodeRecord> NodesOf(StateRoot root, string? name) =>
        name is null ? root.Catalog.Nodes() : root.Catalog.FindNode(name) is { } node ? [node] : [];

    /// <summary>Adds the node that a view is about. A hidden one refuses the view, whose head would have its index.</summary>
    protected static bool TryAddNode(StateRoot root, string name, RowList rows)
    {
        if (root.Catalog.FindNode(name) is not { } node)
            return false;
        if (!rows.Viewer.Sees(node))
        {
            rows.Refusal = ViewEnd.Rights;
            return false;
        }

        Add(rows, node);
        return true;
    }

    protected static void Add(RowList rows, NodeRecord node) => rows.Add("n" + CatalogKey.Lower(node.Name), node);

    protected static void Add(RowList rows, ServiceRecord service) => rows.Add(KeyOf('s', service.Node, service.Id), service);

    protected static void Add(RowList rows, CheckRecord check) => rows.Add(KeyOf('c', check.Node, check.CheckId), check);

    /// <summary>
    /// Returns the checks of an instance's node, then its own. A feed encodes a row once, so keeping it decoded would only burden the
    /// collector, and push the rows of busy services out of the cache.
    /// </summary>
    protected static List<CheckRecord> ChecksOf(CatalogTables catalog, ServiceRecord service)
    {
        var checks = new List<CheckRecord>();
        catalog.AddChecksOfInstance(service.Node, "", checks);
        if (service.Id.Length > 0)
            catalog.AddChecksOfInstance(service.Node, service.Id, checks, keep: false);
        return checks;
    }

    /// <summary>Returns an open batch with these rows: the given one, or a new one.</summary>
    protected static CatalogBatch BatchOf(IEnumerable<KeyValuePair<string, object>> rows, CatalogBatch? batch = null)
    {
        batch ??= new CatalogBatch(CatalogTables.Empty, new ChangeSet());
        foreach ((_, object row) in rows)
        {
            if (row is NodeRecord node)
                batch.RestoreNode(node, node.ModifyIndex);
            else if (row is ServiceRecord service)
                batch.RestoreService(service);
            else
                batch.RestoreCheck((CheckRecord)row);
        }

        return batch;
    }

    private static string KeyOf(char letter, string node, string id) => letter + Encoding.UTF8.GetString(CatalogKey.Of(node, id));
}
