using Praetor.Core.Filtering;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Core.State.Catalog.Selecting;

/// <summary>
/// What a request asks of the rows of a list: its filter, node metadata and tags. It decides on their bytes, and tells the names by which
/// an index finds them. Immutable.
/// </summary>
public sealed record RowSelection
{
    private RowSelection()
    {
    }

    /// <summary>The way from the listed row to the row that a selector means.</summary>
    private enum Reach
    {
        Own,
        ItsNode,
        AnyBelow,
    }

    /// <summary>Keeps all rows.</summary>
    public static RowSelection All { get; } = new();

    /// <summary>If not null, only rows of this node can stay.</summary>
    public string? Node { get; private init; }

    /// <summary>If not null, only rows of this service can stay, or nodes with an instance of it.</summary>
    public string? Service { get; private init; }

    private Predicate<LazyRow>? Test { get; init; }

    /// <summary>Selects nodes.</summary>
    public static RowSelection Of(Filter<NodeRecord> filter) => Of(filter.Expression, static all => new(RowKind.Node, Reach.Own, all));

    /// <summary>Selects checks.</summary>
    public static RowSelection Of(Filter<CheckRecord> filter) => Of(filter.Expression, static all => new(RowKind.Check, Reach.Own, all));

    /// <summary>Selects services.</summary>
    public static RowSelection Of(Filter<ServiceRecord> filter) =>
        Of(filter.Expression, static all => new(RowKind.Service, Reach.Own, all));

    /// <summary>Selects instances, or the services of a scan <see cref="CatalogScan.WithNodes"/>.</summary>
    public static RowSelection Of(Filter<ServiceNodeRow> filter) => Of(filter.Expression, static all => all[0] switch
    {
        "NodeMeta" => new(RowKind.Node, Reach.ItsNode, ["Meta", .. all[1..]]),
        "ServiceName" => new(RowKind.Service, Reach.Own, ["Service"]),
        "PeerName" => new(RowKind.Service, Reach.Own, all),
        string name when name.StartsWith("Service", StringComparison.Ordinal) =>
            new(RowKind.Service, Reach.Own, [name["Service".Length..], .. all[1..]]),
        _ => new(RowKind.Node, Reach.ItsNode, all),
    });

    /// <summary>Selects instances.</summary>
    public static RowSelection Of(Filter<ServiceInstance> filter) => Of(filter.Expression, static all => all[0] switch
    {
        "Node" => new(RowKind.Node, Reach.ItsNode, all[1..]),
        "Service" => new(RowKind.Service, Reach.Own, all[1..]),
        _ => new(RowKind.Check, Reach.AnyBelow, all[1..]),
    });

    /// <summary>Selects nodes, also by what is on them.</summary>
    public static RowSelection Of(Filter<NodeView> filter) => Of(filter.Expression, static all => all[0] switch
    {
        "Services" => new(RowKind.Service, Reach.AnyBelow, all[1..]),
        "Checks" => new(RowKind.Check, Reach.AnyBelow, all[1..]),
        _ => new(RowKind.Node, Reach.Own, all),
    });

    /// <summary>Also asks for metadata of the node. Services and checks need a scan <see cref="CatalogScan.WithNodes"/>.</summary>
    public RowSelection WithNodeMeta(IReadOnlyDictionary<string, string> pairs)
    {
        List<FilterNode> terms = [];
        foreach ((string key, string value) in pairs)
            terms.Add(new FilterNode.Match(["Meta", key], FilterOperator.Equal, value));
        return After(Filter.Combine(new FilterNode.And([.. terms]), static match =>
            Bind(match, new Place(RowKind.Node, Reach.ItsNode, match.Selector))));
    }

    /// <summary>Also asks for tags of a service.</summary>
    public RowSelection WithTags(TagSelection tags) =>
        After(row => row.Form is ServiceRecord service ? tags.Matches(service.Tags) : tags.MatchesStored(new ServiceRow(row.Bytes).Tags));

    /// <summary>True if a row of a scan stays.</summary>
    public bool Keeps(LazyRow row) => Test is null || Test(row);

    /// <summary>Returns the entries of a view that may stay, in order.</summary>
    public IEnumerable<RosterEntry> Candidates(ServiceView view) =>
        Node is null ? view.Roster.Entries.Scan([]).Values() : view.Roster.CandidatesOn(Node);

    /// <summary>True if an entry of a view stays.</summary>
    public bool Keeps(ServiceView view, RosterEntry entry)
    {
        if (Test is null)
            return true;
        bool keepsBytes = Node is null && view.Count > RosterKeeper.FewInstances && view.Tables.Rows.CanKeepBytesOf(view.Count);
        return Test(new InstanceRow(view, entry, keepsBytes ? RowKeeping.Bytes : RowKeeping.Record));
    }

    /// <summary>Returns those of <see cref="CatalogTables.ServiceNames"/> of which an instance may stay.</summary>
    public IEnumerable<string> ServiceNames(CatalogTables catalog)
    {
        if (Node is null && Service is null)
            return catalog.ServiceNames();
        IEnumerable<LazyRow> instances = new CatalogScan(catalog, RowKind.Service).Rows(this);
        return catalog.NamesInOrder((Service is null ? instances : instances.Take(1)).Select(static row => row.ServiceName));
    }

    /// <summary>Returns the nodes that may stay, for a list that shows all that is on them. Any hidden row counts for it.</summary>
    public IEnumerable<LazyRow> WholeNodes(CatalogTables catalog)
    {
        new CatalogScan(catalog, RowKind.Service).NoteHidden();
        new CatalogScan(catalog, RowKind.Check).NoteHidden();
        return new CatalogScan(catalog, RowKind.Node).Rows(this);
    }

    private static RowSelection Of(FilterNode? expression, Func<string[], Place> locate) =>
        expression is null ? All : Compile(expression, locate);

    private static RowSelection Compile(FilterNode expression, Func<string[], Place> locate) => new()
    {
        Test = Filter.Combine(expression, match => Bind(match, locate(match.Selector))),
        Node = expression.RequiredValue(selector => locate(selector).Selector is ["Node"]),
        Service = expression.RequiredValue(selector => locate(selector).IsServiceName),
    };

    private static Predicate<LazyRow> Bind(FilterNode.Match match, Place place)
    {
        if (place.Selector.Length == 0)
            return row => row.Below(place.Kind).Any() == (match.Operator == FilterOperator.IsNotEmpty);
        Predicate<LazyRow> test = StoredSelectors.Bind(place.Kind, match with { Selector = place.Selector });
        Func<LazyRow, bool> ofEach = test.Invoke;
        return place.Reach switch
        {
            Reach.Own => test,
            Reach.ItsNode => row => test(row.Node!),
            _ => row => row.Below(place.Kind).Any(ofEach),
        };
    }

    /// <summary>The filter comes last, because a regular expression has limited time.</summary>
    private RowSelection After(Predicate<LazyRow> first) => this with { Test = Test is { } then ? row => first(row) && then(row) : first };

    /// <summary>A selector of a list's item, as one of a single row.</summary>
    private sealed record Place(RowKind Kind, Reach Reach, string[] Selector)
    {
        /// <summary>A check says nothing about its instance: it keeps the name when that gets another.</summary>
        public bool IsServiceName => this is (RowKind.Service, _, ["Service"]) or (RowKind.Check, Reach.Own, ["ServiceName"]);
    }
}
