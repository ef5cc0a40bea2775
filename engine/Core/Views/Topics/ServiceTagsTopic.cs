using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.Views.Topics;

/// <summary>The names of all services with the tags of their instances. Its name is empty. A part is a name in lower case.</summary>
internal sealed class ServiceTagsTopic : CatalogTopic
{
    public static readonly ServiceTagsTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights) => name.Length == 0 ? base.RightsFor(name, rights) : null;

    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        (CatalogTables was, CatalogTables now) = (before.Catalog, after.Catalog);
        if (was.ServicesIndex != now.ServicesIndex)
            changed.AddHead("");
        IEnumerable<ServiceRecord> onRenamedNodes = CatalogChanges.Nodes(was, now, onlyNames: true).SelectMany(now.ServicesOfNode);
        foreach (ServiceRecord service in CatalogChanges.ListedInstances(was, now, withTags: true).Concat(onRenamedNodes))
            changed.AddRows("", CatalogKey.Lower(service.Name));
    }

    public override ViewHead HeadOf(StateRoot root, string name) => new(root.Catalog.ServicesIndex);

    public override void AddRows(StateRoot root, string name, string? part, RowList rows)
    {
        IEnumerable<string> services = part is null ? root.Catalog.ServiceNames() : [part];
        foreach (string service in services)
            AddRowsOf(root.Catalog, service, rows);
    }

    public override bool IsSame(object before, object after) => ((List<string>)before).SequenceEqual((List<string>)after);

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        writer.TextList((List<string>)row);
        return ViewEnd.None;
    }

    public override object Read(string key, ref FieldReader reader) => new List<string>(reader.TextList() ?? []);

    public override StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows)
    {
        var tagsByName = new SortedList<string, List<string>>(StringComparer.Ordinal);
        foreach ((string service, object tags) in rows)
            tagsByName.Add(service, (List<string>)tags);
        // Rendered answers are kept with the catalog, so it cannot be the empty one that all share.
        var catalog = new CatalogTables { Indexes = default(CatalogIndexes) with { Services = head.Index } };
        return StateRoot.Empty with { Catalog = catalog, ComputedTags = tagsByName };
    }

    public override StateRoot WithTables(StateRoot built, ViewHead head, TableIndexes tables) => built;

    public override WatchTopic[] WatchTopicsOf(string name) => [WatchTopic.Table(WatchTable.Services)];

    /// <summary>Adds a row for each spelling of a name. Tags are in the order in which the instances have them first.</summary>
    private static void AddRowsOf(CatalogTables catalog, string name, RowList rows)
    {
        var viewer = new Visibility(rows.Viewer.Rights);
        foreach ((string spelled, List<string> tags) in catalog.VisibleTo(viewer).TagsByName(name))
            rows.Add(spelled, tags);
        rows.Shows(!viewer.HasHidden);
    }
}
