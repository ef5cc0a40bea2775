using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Views.Topics;

/// <summary>The record of one node, for DNS. Its services and checks do not concern it.</summary>
internal sealed class NodeTopic : CatalogTopic
{
    public static readonly NodeTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights) => RightsToNodes(rights);

    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        foreach (string node in CatalogChanges.Nodes(before.Catalog, after.Catalog))
            changed.AddRows(CatalogKey.Lower(node), null);
    }

    public override ViewHead HeadOf(StateRoot root, string name) => new(root.Catalog.FindNode(name)?.ModifyIndex ?? 0);

    public override void AddRows(StateRoot root, string name, string? part, RowList rows) => TryAddNode(root, name, rows);

    public override StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows) =>
        StateRoot.Empty with { Catalog = BatchOf(rows).Commit() };

    public override StateRoot WithTables(StateRoot built, ViewHead head, TableIndexes tables) => built;

    public override WatchTopic[] WatchTopicsOf(string name) => [];
}

/// <summary>The records of all nodes. Its name is empty. A part is the name of a node in lower case.</summary>
internal sealed class NodeListTopic : CatalogTopic
{
    public static readonly NodeListTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights) => name.Length == 0 ? RightsToNodes(rights) : null;

    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        // A node that has come and gone between the two states has left only the index of the table.
        if (before.Catalog.NodesIndex != after.Catalog.NodesIndex)
            changed.AddHead("");
        foreach (string node in CatalogChanges.Nodes(before.Catalog, after.Catalog))
            changed.AddRows("", CatalogKey.Lower(node));
    }

    public override ViewHead HeadOf(StateRoot root, string name) => new(root.Catalog.NodesIndex);

    public override void AddRows(StateRoot root, string name, string? part, RowList rows)
    {
        foreach (NodeRecord node in NodesOf(root, part))
        {
            if (rows.Shows(rows.Viewer.Sees(node)))
                Add(rows, node);
        }
    }

    public override StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows) =>
        StateRoot.Empty with { Catalog = BatchOf(rows).Commit().With(default(CatalogIndexes) with { Nodes = head.Index }) };

    public override StateRoot WithTables(StateRoot built, ViewHead head, TableIndexes tables) => built;

    public override WatchTopic[] WatchTopicsOf(string name) => [WatchTopic.Table(WatchTable.Nodes)];
}
