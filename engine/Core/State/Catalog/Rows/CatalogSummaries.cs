using System.Text;
using Praetor.Core.State.Catalog.Selecting;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>
/// Answers about all services or checks, from the counts that each change updates. For a caller who may not read all nodes, every instance
/// must be asked about, and is a variant of its own.
/// </summary>
public static class CatalogSummaries
{
    /// <summary>With more variants, their instances are all read.</summary>
    private const int FewVariants = 16;

    /// <summary>Returns the variants of one service, or of all in the order of their lower-case names.</summary>
    public static IEnumerable<ServiceVariant> Variants(this CatalogTables catalog, string? service = null)
    {
        if (catalog.Viewer is not { } viewer)
            return Counted(catalog, service);
        return viewer.Rights.NodeReadAll
            ? Counted(catalog, service).Where(variant => viewer.SeesName(variant.Name))
            : Visible(catalog, service).Select(ServiceVariant.Of);
    }

    /// <summary>Returns the number of instances whose variant is wanted.</summary>
    public static int CountInstances(this CatalogTables catalog, Func<ServiceVariant, bool> isWanted) =>
        catalog.Variants().Sum(variant => isWanted(variant) ? variant.Count : 0);

    /// <summary>Returns the number of nodes that the caller may read.</summary>
    public static int CountNodes(this CatalogTables catalog) =>
        catalog.Viewer is { Rights.NodeReadAll: false } ? new CatalogScan(catalog, RowKind.Node).Rows().Count() : catalog.NodeCount;

    /// <summary>Returns the instances whose variant is wanted, service by service. It reads no row of other services.</summary>
    public static IEnumerable<ServiceRecord> InstancesWhere(this CatalogTables catalog, Func<ServiceVariant, bool> isWanted) =>
        Counted(catalog, service: null).Where(isWanted).Select(static variant => CatalogKey.Lower(variant.Name)).Distinct()
            .SelectMany(name => Members(catalog, name))
            .Where(each => isWanted(ServiceVariant.Of(each)) && catalog.Viewer?.Sees(each) != false);

    /// <summary>
    /// Returns each spelling of one service or of all, with the tags of its instances in the order in which these have them first.
    /// </summary>
    public static Dictionary<string, List<string>> TagsByName(this CatalogTables catalog, string? service = null)
    {
        if (catalog.Viewer is { Rights.NodeReadAll: false })
            return TagsOf(Visible(catalog, service).Where(each => HasVisibleNode(catalog, each)).Select(ServiceVariant.Of));
        return TagsOf(InOrder(catalog, service).Where(variant => catalog.Viewer?.SeesName(variant.Name) != false));
    }

    /// <summary>Collects the tags of each spelling, each once, in the order in which they are first met.</summary>
    public static Dictionary<string, List<string>> TagsOf(IEnumerable<ServiceVariant> variants)
    {
        var tagsByName = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        var seen = new Dictionary<string, HashSet<string>>(StringComparer.Ordinal);
        foreach (ServiceVariant variant in variants)
        {
            if (!tagsByName.TryGetValue(variant.Name, out List<string>? tags))
                tagsByName[variant.Name] = tags = new(variant.Tags.Length);
            foreach (string tag in variant.Tags)
            {
                // Searching a short list is faster than building a set.
                if (tags.Count < 16 ? !tags.Contains(tag) : SetOf(variant.Name, tags).Add(tag))
                    tags.Add(tag);
            }
        }

        return tagsByName;

        HashSet<string> SetOf(string name, List<string> tags) =>
            seen.TryGetValue(name, out HashSet<string>? set) ? set : seen[name] = new HashSet<string>(tags, StringComparer.Ordinal);
    }

    /// <summary>Returns how many checks have each name, without regard to the caller's rights.</summary>
    public static Dictionary<string, int> CountChecksByName(this CatalogTables catalog)
    {
        var counts = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach ((ReadOnlyMemory<byte> name, long count) in catalog.CheckTable.Names.Scan([]))
            counts[Encoding.UTF8.GetString(name.Span)] = (int)count;
        return counts;
    }

    /// <summary>Returns the checks that do not pass, node by node and without outputs, since a node may have thousands.</summary>
    public static IEnumerable<List<CheckRecord>> FailingChecksByNode(this CatalogTables catalog)
    {
        List<CheckRecord> ofOne = [];
        foreach (CheckRecord check in catalog.FailingChecks())
        {
            if (ofOne.Count > 0 && CatalogKey.Lower(check.Node) != CatalogKey.Lower(ofOne[0].Node))
            {
                yield return ofOne;
                ofOne = [];
            }

            ofOne.Add(check with { Output = "", Notes = "", Definition = null });
        }

        if (ofOne.Count > 0)
            yield return ofOne;
    }

    /// <summary>Returns the instances that some checks of one node count for, each once.</summary>
    public static IEnumerable<ServiceRecord> InstancesWith(this CatalogTables catalog, List<CheckRecord> checks) =>
        checks.Exists(static check => check.ServiceId.Length == 0)
            ? catalog.ServicesOfNode(checks[0].Node)
            : checks.Select(static check => CatalogKey.Lower(check.ServiceId)).Distinct()
                .Select(id => catalog.FindService(checks[0].Node, id)).OfType<ServiceRecord>();

    /// <summary>
    /// Returns a place for short answers about a service that outlive its view. It is replaced when an instance, its node or a check
    /// changes,
    /// also of its mesh endpoints. Null without instances, and for a caller with limited rights.
    /// </summary>
    public static DerivedAnswers? SummariesOf(this CatalogTables catalog, string service)
    {
        byte[] key = CatalogKey.Of(service);
        if (catalog.Viewer is not null || !catalog.ByName.Groups.TryGet(key, out ServiceGroup? group))
            return null;
        return group.SummariesWith(catalog.Endpoints.Groups.TryGet(key, out ServiceGroup? endpoints) ? endpoints.Index : 0);
    }

    /// <summary>Notes whether any instance is hidden from the caller, for an answer that is drawn from all of them.</summary>
    public static void NoteHiddenInstances(this CatalogTables catalog)
    {
        using IEnumerator<ServiceVariant> variants = catalog.Variants().GetEnumerator();
        while (catalog.Viewer is { HasHidden: false } && variants.MoveNext())
        {
            // The viewer notes each variant that the scan leaves out.
        }
    }

    /// <summary>True if the caller may read an instance of a service. It also notes whether one is hidden.</summary>
    internal static bool HasVisibleInstance(this CatalogTables catalog, string service)
    {
        if (catalog.Viewer is not { } viewer)
            return Counted(catalog, service).Any();
        bool seesName = false;
        foreach (ServiceVariant variant in Counted(catalog, service))
            seesName |= viewer.SeesName(variant.Name);
        if (!seesName)
            return false;
        bool isFound = viewer.Rights.NodeReadAll;
        foreach (LazyRow instance in isFound ? [] : Undecided(catalog, service))
        {
            if ((isFound |= instance.IsVisible()) && viewer.HasHidden)
                break;
        }

        return isFound;
    }

    /// <summary>
    /// The node's name may have changed its case since the instance was written, and the caller may read only the old one.
    /// </summary>
    private static bool HasVisibleNode(CatalogTables catalog, ServiceRecord service) => catalog.FindNode(service.Node) is not null;

    private static IEnumerable<ServiceVariant> Counted(CatalogTables catalog, string? service)
    {
        foreach ((ReadOnlyMemory<byte> key, long count) in catalog.ServiceTable.Variants.Scan(PrefixOf(service)))
            yield return ServiceVariant.Read(key.Span, count);
    }

    /// <summary>Returns the variants of each service in the order of their first instances.</summary>
    private static IEnumerable<ServiceVariant> InOrder(CatalogTables catalog, string? service)
    {
        var ofOne = new List<ServiceVariant>();
        foreach (ServiceVariant? next in Counted(catalog, service).Append(null))
        {
            if (ofOne.Count > 0 && (next is null || CatalogKey.Lower(next.Name) != CatalogKey.Lower(ofOne[0].Name)))
            {
                foreach (ServiceVariant variant in ofOne.Count == 1 ? ofOne : Sorted(catalog, ofOne))
                    yield return variant;
                ofOne.Clear();
            }

            if (next is not null)
                ofOne.Add(next);
        }
    }

    /// <summary>Reads instances until it has met all variants but one, which must then be the last.</summary>
    private static IEnumerable<ServiceVariant> Sorted(CatalogTables catalog, List<ServiceVariant> variants)
    {
        string name = variants[0].Name;
        if (!catalog.ByName.Groups.TryGet(CatalogKey.Of(name), out ServiceGroup? group))
            return variants;
        if (group.VariantsInOrder is { } known)
            return known;
        if (variants.Count > FewVariants)
        {
            // One variant with all tags stands for each spelling.
            return group.VariantsInOrder = [.. TagsOf(Members(catalog, name).Select(ServiceVariant.Of))
                .Select(static each => new ServiceVariant(each.Key, "", ConnectNative: false, [.. each.Value], Count: 0))];
        }

        var sorted = new List<ServiceVariant>();
        List<ServiceVariant> rest = [.. variants];
        foreach (ServiceRecord instance in Members(catalog, name).TakeWhile(_ => rest.Count > 1))
        {
            if (rest.FindIndex(variant => variant.Describes(instance)) is >= 0 and var at)
            {
                sorted.Add(rest[at]);
                rest.RemoveAt(at);
            }
        }

        return group.VariantsInOrder = [.. sorted, .. rest];
    }

    /// <summary>A caller with limited rights reads them at each request.</summary>
    private static IEnumerable<ServiceRecord> Members(CatalogTables catalog, string? service) =>
        catalog.Read<ServiceRecord>(catalog.ByName.Members, PrefixOf(service), keep: catalog.Viewer is not null);

    /// <summary>Decodes only the members that the caller may read.</summary>
    private static IEnumerable<ServiceRecord> Visible(CatalogTables catalog, string? service) =>
        Undecided(catalog, service).Where(static row => row.IsVisible()).Select(static row => row.Decode<ServiceRecord>());

    private static IEnumerable<LazyRow> Undecided(CatalogTables catalog, string? service)
    {
        RowKeeping keeping = catalog.Rows.CanKeepBytesOf(catalog.ServiceCount) ? RowKeeping.Bytes : RowKeeping.Record;
        foreach ((_, long version) in catalog.ByName.Members.Scan(PrefixOf(service)))
            yield return new LazyRow(catalog, RowKind.Service, version, keeping);
    }

    private static byte[] PrefixOf(string? service) => service is null ? [] : CatalogKey.Below(service);
}
