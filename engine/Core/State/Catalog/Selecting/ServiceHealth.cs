using System.Text;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.State.Catalog.Selecting;

/// <summary>How many instances of a service have each status. An instance has the worst of its own checks and those of its node.</summary>
public sealed class ServiceHealth
{
    /// <summary>Estimated memory of one while it is counted, with its name.</summary>
    public const int Bytes = 200;

    private ServiceHealth(string name) => Name = name;

    /// <summary>From the mildest to the worst.</summary>
    private enum Ailment
    {
        None,
        Warning,
        Critical,
        Maintenance,
    }

    /// <summary>The name. Of several spellings it is the lowest, so that all servers agree.</summary>
    public string Name { get; private set; }

    /// <summary>Instances whose checks all pass, or that have none.</summary>
    public int Passing { get; private set; }

    /// <summary>Instances that neither pass nor are critical. DNS still answers with them.</summary>
    public int Warning { get; private set; }

    /// <summary>Instances with a critical check.</summary>
    public int Critical { get; private set; }

    /// <summary>Instances that are in maintenance, or whose node is, whatever their other checks say.</summary>
    public int Maintenance { get; private set; }

    /// <summary>Counts the instances that the caller may read, and returns each service that has one.</summary>
    /// <remarks>It reads only the rows of what fails, unless the caller may not read all nodes.</remarks>
    public static IReadOnlyCollection<ServiceHealth> OfAll(CatalogTables catalog)
    {
        var services = new Dictionary<string, ServiceHealth>(StringComparer.Ordinal);
        foreach ((string name, int count) in Instances(catalog))
        {
            string key = CatalogKey.Lower(name);
            if (!services.TryGetValue(key, out ServiceHealth? service))
                services[key] = service = new ServiceHealth(name);
            service.Add(name, count);
        }

        foreach ((LazyRow instance, Ailment ailment) in Ailing(catalog))
        {
            if (instance.IsVisible())
                services[CatalogKey.Lower(instance.ServiceName)].Move(ailment);
        }

        return services.Values;
    }

    /// <summary>Returns groups of the instances that the caller may read.</summary>
    private static IEnumerable<(string Name, int Count)> Instances(CatalogTables catalog) => catalog.Viewer is { Rights.NodeReadAll: false }
        ? IndexedRow.Services(catalog, node: null, service: null, RowKeeping.Nothing)
            .Where(static row => row.IsVisible()).Select(static row => (row.ServiceName, 1))
        : catalog.Variants().Select(static variant => (variant.Name, variant.Count));

    /// <summary>Returns each instance that does not pass, without regard to the caller's rights.</summary>
    private static IEnumerable<(LazyRow Instance, Ailment Ailment)> Ailing(CatalogTables catalog)
    {
        foreach ((string node, Dictionary<string, Ailment> byId) in AilmentsByNode(catalog))
        {
            Ailment ofNode = byId.GetValueOrDefault("");
            // Outside ASCII, a check may spell the id of its instance in a way that gives another key.
            if (ofNode == Ailment.None && byId.Keys.All(static id => Ascii.IsValid(id)))
            {
                foreach ((string id, Ailment ailment) in byId)
                {
                    if (catalog.ServiceTable.ByNode.TryGet(CatalogKey.Of(node, id), out long version))
                        yield return (new LazyRow(catalog, RowKind.Service, version, RowKeeping.Nothing), ailment);
                }

                continue;
            }

            foreach (LazyRow instance in IndexedRow.Services(catalog, node, service: null, RowKeeping.Nothing))
            {
                if (Worse(ofNode, byId.GetValueOrDefault(instance.ServiceId)) is var ailment and not Ailment.None)
                    yield return (instance, ailment);
            }
        }
    }

    /// <summary>Returns the worst of the failing checks for each service id of a node. The next node reuses the dictionary.</summary>
    private static IEnumerable<(string Node, Dictionary<string, Ailment> ById)> AilmentsByNode(CatalogTables catalog)
    {
        var byId = new Dictionary<string, Ailment>(StringComparer.OrdinalIgnoreCase);
        IndexedRow? first = null;
        OrderedIndex<long> failing = catalog.CheckTable.Failing;
        foreach (IndexedRow check in IndexedRow.In(catalog, RowKind.Check, failing, node: null, service: null, RowKeeping.Nothing))
        {
            if (first is not null && !check.SharesNodeWith(first))
            {
                yield return (first.NodeName, byId);
                byId.Clear();
                first = null;
            }

            first ??= check;
            string id = check.ServiceId;
            byId[id] = Worse(byId.GetValueOrDefault(id), AilmentOf(check));
        }

        if (first is not null)
            yield return (first.NodeName, byId);
    }

    private static Ailment AilmentOf(LazyRow check)
    {
        if (check.IsMaintenance)
            return Ailment.Maintenance;
        return check.Status == CheckStatus.Critical ? Ailment.Critical : Ailment.Warning;
    }

    private static Ailment Worse(Ailment one, Ailment other) => one > other ? one : other;

    private void Add(string spelling, int count)
    {
        if (string.CompareOrdinal(spelling, Name) < 0)
            Name = spelling;
        Passing += count;
    }

    /// <summary>Corrects the status of an instance that was added as passing.</summary>
    private void Move(Ailment ailment)
    {
        Passing--;
        if (ailment == Ailment.Warning)
            Warning++;
        else if (ailment == Ailment.Critical)
            Critical++;
        else
            Maintenance++;
    }
}
