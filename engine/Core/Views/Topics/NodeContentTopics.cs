using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.Views.Topics;

/// <summary>
/// A node with its services, or with its checks. They are two kinds because their indexes differ, and whether rows are hidden. A part is
/// the id of a service or check in lower case.
/// </summary>
internal abstract class NodeContentTopic : CatalogTopic
{
    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        (CatalogTables was, CatalogTables now) = (before.Catalog, after.Catalog);
        // Every part has the node's own row, so any id serves.
        foreach (string node in now.NodesChangedSince(was))
            AddPart(changed, node, "");
        FindChangedContent(was, now, changed);
    }

    public override void AddRows(StateRoot root, string name, string? part, RowList rows)
    {
        if (TryAddNode(root, name, rows))
            AddContent(root.Catalog, name, part, rows);
    }

    public override ViewHead HeadOf(StateRoot root, string name) =>
        new(root.Catalog.NodesByName.TryGet(CatalogKey.Of(name), out NodeEntry entry) ? IndexOf(entry) : 0);

    public override StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows)
    {
        CatalogBatch batch = BatchOf(rows);
        if (batch.FindNode(name) is { } node)
            batch.RestoreNode(node, head.Index);
        return StateRoot.Empty with { Catalog = batch.Commit() };
    }

    protected static void AddPart(IChangedTopics changed, string node, string id) =>
        changed.AddRows(CatalogKey.Lower(node), CatalogKey.Lower(id));

    protected abstract long IndexOf(NodeEntry entry);

    protected abstract void FindChangedContent(CatalogTables was, CatalogTables now, IChangedTopics changed);

    /// <summary>Adds the row with an id, or all if that is null.</summary>
    protected abstract void AddContent(CatalogTables catalog, string node, string? id, RowList rows);
}

/// <summary>A node with its services.</summary>
internal sealed class NodeServicesTopic : NodeContentTopic
{
    public static readonly NodeServicesTopic Instance = new();

    public override WatchTopic[] WatchTopicsOf(string name) => [WatchTopic.Named(WatchKind.NodeWithoutChecks, name)];

    protected override long IndexOf(NodeEntry entry) => entry.IndexWithoutChecks;

    protected override void FindChangedContent(CatalogTables was, CatalogTables now, IChangedTopics changed)
    {
        foreach ((ServiceRecord? old, ServiceRecord? service) in CatalogDifference.Services(was, now))
            AddPart(changed, (service ?? old)!.Node, (service ?? old)!.Id);
    }

    protected override void AddContent(CatalogTables catalog, string node, string? id, RowList rows)
    {
        IEnumerable<ServiceRecord> services =
            id is null ? catalog.ServicesOfNode(node) : catalog.FindService(node, id) is { } one ? [one] : [];
        foreach (ServiceRecord service in services)
        {
            if (rows.Shows(rows.Viewer.Sees(service)))
                Add(rows, service);
        }
    }
}

/// <summary>A node with its own checks and those of its services.</summary>
internal sealed class NodeChecksTopic : NodeContentTopic
{
    public static readonly NodeChecksTopic Instance = new();

    public override WatchTopic[] WatchTopicsOf(string name) => [WatchTopic.Node(name)];

    protected override long IndexOf(NodeEntry entry) => entry.Index;

    protected override void FindChangedContent(CatalogTables was, CatalogTables now, IChangedTopics changed)
    {
        foreach ((CheckRecord? old, CheckRecord? check) in CatalogDifference.Checks(was, now))
            AddPart(changed, (check ?? old)!.Node, (check ?? old)!.CheckId);
    }

    protected override void AddContent(CatalogTables catalog, string node, string? id, RowList rows)
    {
        IEnumerable<CheckRecord> checks = id is null ? catalog.ChecksOfNode(node) : catalog.FindCheck(node, id) is { } one ? [one] : [];
        foreach (CheckRecord check in checks)
        {
            if (rows.Shows(rows.Viewer.Sees(check)))
                Add(rows, check);
        }
    }
}
