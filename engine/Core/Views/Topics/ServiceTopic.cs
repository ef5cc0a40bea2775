using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Views.Topics;

/// <summary>The instances of a service with their nodes and checks, and all checks that carry its name. A part is a node.</summary>
internal sealed class ServiceTopic : CatalogTopic
{
    public static readonly ServiceTopic Instance = new();

    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        (CatalogTables was, CatalogTables now) = (before.Catalog, after.Catalog);
        if (ReferenceEquals(was, now))
            return;
        foreach (string name in now.ServicesChangedSince(was))
            changed.AddHead(CatalogKey.Lower(name));
        CatalogChanges.FindInstances(
            was, now, service => AddPart(service.Name, service.Node), check => AddPart(check.ServiceName, check.Node));

        void AddPart(string service, string node) => changed.AddRows(CatalogKey.Lower(service), CatalogKey.Lower(node));
    }

    public override ViewHead HeadOf(StateRoot root, string name) =>
        root.Catalog.ByName.Groups.TryGet(CatalogKey.Of(name), out ServiceGroup? group)
            ? new ViewHead(group.Index, group.IndexWithoutChecks, group.Name)
            : new ViewHead(0);

    public override void AddRows(StateRoot root, string name, string? part, RowList rows)
    {
        CatalogTables catalog = root.Catalog;
        byte[] below = part is null ? CatalogKey.Below(name) : CatalogKey.Below(name, part);
        // After an instance has got another name, its checks still carry the old one.
        foreach (CheckRecord check in catalog.Read<CheckRecord>(catalog.CheckTable.Strays, below, keep: false))
            AddNamed(catalog, name, check, rows);
        foreach (ServiceRecord service in catalog.Read<ServiceRecord>(catalog.ByName.Members, below, keep: false))
        {
            if (rows.Refusal == ViewEnd.TooLarge)
                return;
            List<CheckRecord> checks = ChecksOf(catalog, service);
            if (rows.Shows(rows.Viewer.Sees(service)) && catalog.FindNode(service.Node) is { } node)
            {
                Add(rows, node);
                Add(rows, service);
                checks.ForEach(check => Add(rows, check));
                if (rows.Viewer.Sees(node))
                    checks.RemoveAll(rows.Viewer.Sees);
            }

            foreach (CheckRecord check in checks)
            {
                if (check.ServiceId.Length > 0 && CatalogBatch.IsSameName(name, check.ServiceName))
                    AddNamed(catalog, name, check, rows);
            }
        }
    }

    public override StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows) =>
        RootOf(BatchOf(rows), head);

    /// <summary>Makes the result of <see cref="Build"/> from an earlier one and the rows that differ. Null if it cannot.</summary>
    public static StateRoot? Update(
        StateRoot built, ViewHead head, IEnumerable<KeyValuePair<string, object>> removed, IEnumerable<KeyValuePair<string, object>> added)
    {
        if (head.Index == 0)
            return null;
        var batch = new CatalogBatch(built.Catalog, new ChangeSet());
        foreach ((_, object row) in removed)
        {
            batch.Forget(row);
            batch.Touch(head.Name, row);
        }

        foreach ((_, object row) in added)
            batch.Touch(head.Name, row);
        return RootOf(BatchOf(added, batch), head);
    }

    public override WatchTopic[] WatchTopicsOf(string name) =>
        [WatchTopic.Service(name), WatchTopic.Named(WatchKind.ServiceWithoutChecks, name)];

    /// <summary>Adds a check with the name of the service that is not shown with its instance.</summary>
    private static void AddNamed(CatalogTables catalog, string name, CheckRecord check, RowList rows)
    {
        if (!rows.Viewer.Sees(check))
        {
            // Without a hidden instance, only answers about checks would say that rows are hidden. A view has one flag for all.
            byte[] key = CatalogKey.Of(name, check.Node, check.ServiceId);
            if (catalog.Find<ServiceRecord>(catalog.ByName.Members, key, keep: false) is not { } owner || rows.Viewer.Sees(owner))
                rows.Refusal = ViewEnd.Unsupported;
        }
        else if (check.ServiceId.Length > 0 && catalog.FindNode(check.Node) is { } node)
        {
            // The node's name may have changed its case since the check was written, and the token may read only the old one.
            if (!rows.Viewer.Sees(node))
                rows.Refusal = ViewEnd.Unsupported;
            Add(rows, node);
            Add(rows, check);
        }
    }

    private static StateRoot RootOf(CatalogBatch batch, ViewHead head)
    {
        if (head.Index > 0)
            batch.RestoreGroup(head.Name, head.Index, head.IndexWithoutChecks);
        return StateRoot.Empty with { Catalog = batch.Commit() };
    }
}
