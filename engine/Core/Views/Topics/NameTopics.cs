using System.Globalization;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.Views.Topics;

/// <summary>
/// A list of the names that a token may read, which tells an agent that any other does not exist for it. The topic's name is empty. The
/// key of a row is a name in lower case. Hidden names are not counted, and the state for queries is empty.
/// </summary>
internal abstract class NamesTopic : CatalogTopic
{
    /// <summary>The list always exists, and no answer shows its index.</summary>
    public override ViewHead HeadOf(StateRoot root, string name) => new(1);

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        writer.Text((string)row);
        return ViewEnd.None;
    }

    public override object Read(string key, ref FieldReader reader) => reader.Text();

    public override StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows) => StateRoot.Empty;

    public override StateRoot WithTables(StateRoot built, ViewHead head, TableIndexes tables) => built;

    public override WatchTopic[] WatchTopicsOf(string name) => [];

    protected static void AddName(RowList rows, string name) => rows.Add(CatalogKey.Lower(name), "");
}

/// <summary>
/// The names of the services that have a visible instance. A part is a service with the node on which it has changed. Rights that do not
/// show that instance cannot notice the change, and so need no search through the others.
/// </summary>
internal sealed class ServiceNamesTopic : NamesTopic
{
    public static readonly ServiceNamesTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights) => name.Length == 0 ? base.RightsFor(name, rights) : null;

    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        foreach (ServiceRecord service in CatalogChanges.ListedInstances(before.Catalog, after.Catalog, withTags: false))
            changed.AddRows("", string.Create(CultureInfo.InvariantCulture, $"{service.Node.Length} {service.Node}{service.Name}"));
    }

    public override void AddRows(StateRoot root, string name, string? part, RowList rows)
    {
        foreach (string service in part is null ? root.Catalog.ServiceNames() : ShownBy(part, rows.Viewer.Rights))
        {
            if (HasVisibleInstance(root.Catalog, service, rows.Viewer))
                AddName(rows, service);
        }
    }

    private static string[] ShownBy(string part, Authorizer rights)
    {
        string[] fields = part.Split(' ', 2);
        int nodeLength = int.Parse(fields[0], CultureInfo.InvariantCulture);
        (string node, string service) = (fields[1][..nodeLength], fields[1][nodeLength..]);
        return rights.NodeRead(node) && rights.ServiceRead(service) ? [service] : [];
    }

    private static bool HasVisibleInstance(CatalogTables catalog, string name, Visibility viewer) =>
        catalog.Variants(name).Any(variant => viewer.SeesName(variant.Name))
        && (viewer.Rights.NodeReadAll || catalog.Read<ServiceRecord>(catalog.ByName.Members, CatalogKey.Below(name)).Any(viewer.Sees));
}

/// <summary>The names of the visible nodes. A part is a name in lower case.</summary>
internal sealed class NodeNamesTopic : NamesTopic
{
    public static readonly NodeNamesTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights) => name.Length == 0 ? RightsToNodes(rights) : null;

    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        foreach (string node in CatalogChanges.Nodes(before.Catalog, after.Catalog, onlyNames: true))
            changed.AddRows("", CatalogKey.Lower(node));
    }

    public override void AddRows(StateRoot root, string name, string? part, RowList rows)
    {
        foreach (NodeRecord node in NodesOf(root, part))
        {
            if (rows.Viewer.Sees(node))
                AddName(rows, node.Name);
        }
    }
}
