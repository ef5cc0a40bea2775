using System.Collections.Immutable;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Tests.State.Rows;

/// <summary>A catalog as three lists. Every question is a search, and an index moves when the answer differs from the last one.</summary>
internal sealed record CatalogModel
{
    public static readonly string[] NodeNames = ["a", "a\0b", "ab", "B\u00e4r", "c", "d"];
    public static readonly string[] ServiceNames = ["web", "WEB", "web2", "db", "\u00dcbel"];
    public static readonly string[] Addresses = ["10.0.0.1", "10.0.0.2", "Host"];

    public ImmutableList<NodeRecord> Nodes { get; private init; } = [];

    public ImmutableList<ServiceRecord> Services { get; private init; } = [];

    public ImmutableList<CheckRecord> Checks { get; private init; } = [];

    /// <summary>False for a large catalog: to find the indexes, each write asks all questions.</summary>
    public bool HasIndexes { get; init; } = true;

    private ImmutableDictionary<string, long> Indexes { get; init; } = [];

    public int RowCount => Nodes.Count + Services.Count + Checks.Count;

    /// <summary>The answers of the real catalog, as <see cref="Answers"/> has them.</summary>
    public static List<string> AnswersOf(CatalogTables catalog)
    {
        List<string> lines = [Text(catalog.Nodes()), Text(catalog.Services()), Text(catalog.Checks())];
        lines.Add($"{catalog.NodesIndex} {catalog.ServicesIndex} {catalog.ChecksIndex}");
        foreach (string node in NodeNames.Where(name => catalog.FindNode(name) is not null))
            lines.Add($"{catalog.NodeIndex(node)} {Text(catalog.ServicesOfNode(node))} {Text(catalog.ChecksOfNode(node))}");
        foreach (string name in ServiceNames)
        {
            ServiceView view = catalog.Service(name);
            lines.Add($"{(view.Count > 0 ? view.Index : 0)} {Text(view.Instances)} {Text(catalog.ChecksOfService(name))}");
            lines.Add(Text(catalog.EndpointsOf(name).Instances));
        }

        lines.AddRange(Addresses.Select(address => Text(catalog.NodesByAddress(address)) + Text(catalog.ServicesByAddress(address))));
        lines.AddRange([Text(catalog.FailingChecks()), Text(catalog.ChecksInState("CRITICAL")), Text(catalog.ChecksInState("passing"))]);
        lines.Add(Text(catalog.TagsByName().Select(pair => $"{pair.Key}:{Text(pair.Value)}").Order(StringComparer.Ordinal)));
        lines.Add(Text(catalog.CountChecksByName().Select(pair => $"{pair.Key}:{pair.Value}").Order(StringComparer.Ordinal)));
        lines.Add($"{catalog.CountInstances(each => each.Kind.Length > 0)} {catalog.CountInstances(each => each.ConnectNative)}");
        return lines;
    }

    public List<string> Answers()
    {
        List<string> lines = [Text(Nodes), Text(Services), Text(Checks)];
        lines.Add($"{IndexOf("nodes")} {IndexOf("services")} {IndexOf("checks")}");
        foreach (string node in NodeNames.Where(name => Nodes.Exists(each => each.Name == name)))
            lines.Add($"{IndexOf($"node {node}")} {On(node)}");
        foreach (string name in ServiceNames)
        {
            ServiceInstance[] instances = Instances(each => Same(each.Name, name));
            lines.Add($"{(instances.Length > 0 ? IndexOf($"service {name}") : 0)} {Text(instances)} {Text(ChecksOf(name))}");
            lines.Add(Text(Instances(each => Same(each.MeshDestination, name))));
        }

        lines.AddRange(Addresses.Select(at =>
            Text(Nodes.Where(each => each.Address == at)) + Text(Services.Where(each => each.Address == at))));
        lines.Add(Text(Checks.Where(check => check.Status != "passing")));
        lines.AddRange([Text(Checks.Where(check => Same(check.Status, "critical"))),
            Text(Checks.Where(check => Same(check.Status, "passing")))]);
        lines.Add(Text(Services.GroupBy(each => each.Name)
            .Select(group => $"{group.Key}:{Text(group.SelectMany(each => each.Tags ?? []).Distinct())}").Order(StringComparer.Ordinal)));
        lines.Add(Text(Checks.CountBy(check => check.Name).Select(pair => $"{pair.Key}:{pair.Value}").Order(StringComparer.Ordinal)));
        lines.Add($"{Services.Count(each => each.Kind.Length > 0)} {Services.Count(each => each.ConnectNative)}");
        return lines;
    }

    public CatalogModel Register(long index, RegisterRequest request)
    {
        string node = request.Node.Name;
        if (request.Checks.Any(check => check.ServiceId.Length > 0 && !Same(check.ServiceId, request.Service?.Id)
            && Find(node, check.ServiceId) is null))
            return this;
        // A renamed node loses all that was on it, but keeps its age.
        NodeRecord? renamed = Nodes.Find(each => each.Id.Length > 0 && each.Id == request.Node.Id && !Same(each.Name, node));
        CatalogModel next = renamed is null ? this : Deregister(index, new(renamed.Name, "", ""));
        long born = renamed?.CreateIndex ?? index;
        next = next with
        {
            Nodes = Put(next.Nodes, request.Node, each => (each.Name, ""), each => each.CreateIndex,
                (each, create, modify) => each with { CreateIndex = create == index ? born : create, ModifyIndex = modify }, index),
        };
        if (request.Service is { } service)
        {
            next = next with
            {
                Services = Put(next.Services, service with { Node = node }, each => (each.Node, each.Id), each => each.CreateIndex,
                    (each, create, modify) => each with { CreateIndex = create, ModifyIndex = modify }, index),
            };
        }

        foreach (CheckRecord check in request.Checks)
        {
            ServiceRecord? owner = next.Find(node, check.ServiceId);
            next = next with
            {
                Checks = Put(next.Checks, check with { Node = node, ServiceName = owner?.Name ?? "", ServiceTags = owner?.Tags },
                    each => (each.Node, each.CheckId), each => each.CreateIndex,
                    (each, create, modify) => each with { CreateIndex = create, ModifyIndex = modify }, index),
            };
        }

        return Indexed(next, index);
    }

    public CatalogModel Deregister(long index, DeregisterRequest request)
    {
        bool isAll = request is { ServiceId: "", CheckId: "" }, isService = Find(request.Node, request.ServiceId) is not null;
        return Indexed(
            this with
            {
                Nodes = Nodes.RemoveAll(node => isAll && Same(node.Name, request.Node)),
                Services = Services.RemoveAll(each => Same(each.Node, request.Node) && (isAll || Same(each.Id, request.ServiceId))),
                Checks = Checks.RemoveAll(each => Same(each.Node, request.Node)
                    && (isAll || Same(each.CheckId, request.CheckId) || (isService && Same(each.ServiceId, request.ServiceId)))),
            },
            index);
    }

    /// <summary>The model deals out no virtual addresses. Its new mesh endpoints take those of the real catalog.</summary>
    public CatalogModel WithVirtualAddressesOf(CatalogTables catalog) => this with
    {
        Services = Services.ConvertAll(each => each is { MeshDestination: not null, TaggedAddresses: null }
            ? each with { TaggedAddresses = catalog.FindService(each.Node, each.Id)?.TaggedAddresses }
            : each),
    };

    public ServiceInstance[] Instances(Func<ServiceRecord, bool> isWanted)
    {
        Dictionary<string, NodeRecord> nodes = Nodes.ToDictionary(node => node.Name, StringComparer.OrdinalIgnoreCase);
        ILookup<string, CheckRecord> checks = Checks.ToLookup(check => check.Node, StringComparer.OrdinalIgnoreCase);
        return
        [
            .. Services.Where(isWanted).Select(service => new ServiceInstance(
                nodes[service.Node],
                service,
                [.. new[] { "", service.Id }.SelectMany(id => checks[service.Node].Where(each => Same(each.ServiceId, id)))])),
        ];
    }

    public static bool Same(string? one, string? other) => string.Equals(one, other, StringComparison.OrdinalIgnoreCase);

    private static ImmutableList<T> Put<T>(
        ImmutableList<T> rows, T row, Func<T, (string, string)> keyOf, Func<T, long> createdAt, Func<T, long, long, T> indexed, long index)
        where T : class
    {
        string Key(T each) => $"{keyOf(each).Item1.Replace("\0", "\0z")}\0\0{keyOf(each).Item2}".ToLowerInvariant();
        int Compare(T one, T other) => string.CompareOrdinal(Key(one), Key(other));
        int at = rows.BinarySearch(row, Comparer<T>.Create(Compare));
        if (at < 0)
            return rows.Insert(~at, indexed(row, index, index));
        return Text(indexed(rows[at], 0, 0)) == Text(row) ? rows : rows.SetItem(at, indexed(row, createdAt(rows[at]), index));
    }

    private static string Text(object? value) => value switch
    {
        null => "null",
        string text => text,
        IReadOnlyDictionary<string, string> map => string.Join(',', map),
        NodeRecord n => $"({n.Name} {n.Id} {n.Address} {Text(n.Meta)} {n.CreateIndex} {n.ModifyIndex})",
        ServiceRecord s => $"({s.Node} {s.Id} {s.Name} {s.Kind} {s.MeshDestination} {s.Address} {s.Port} {Text(s.Tags)} "
            + $"{Text(s.Meta)} {s.Weights} {s.CreateIndex} {s.ModifyIndex})",
        CheckRecord c => $"({c.Node} {c.CheckId} {c.Name} {c.Status} {c.ServiceId} {c.ServiceName} {Text(c.ServiceTags)} {c.Output.Length} "
            + $"{c.CreateIndex} {c.ModifyIndex})",
        ServiceInstance instance => Text(instance.Node) + Text(instance.Service) + Text(instance.Checks),
        _ => $"[{string.Join(',', ((IEnumerable<object>)value).Select(Text))}]",
    };

    private long IndexOf(string question) => Indexes.GetValueOrDefault(question);

    private ServiceRecord? Find(string node, string id) => Services.Find(each => Same(each.Node, node) && Same(each.Id, id));

    private string On(string node) => $"{Text(Services.Where(each => each.Node == node))} {Text(Checks.Where(each => each.Node == node))}";

    private IEnumerable<CheckRecord> ChecksOf(string service) => Checks.Where(check => Same(check.ServiceName, service));

    private IEnumerable<(string Question, string Answer)> Watched() =>
    [
        ("nodes", Text(Nodes)), ("services", Text(Services)), ("checks", Text(Checks)),
        .. NodeNames.Select(name => ($"node {name}", Text(Nodes.Find(node => node.Name == name)) + On(name))),
        .. ServiceNames.Select(name => ($"service {name}", Text(Instances(each => Same(each.Name, name)))
            + Text(ChecksOf(name).Select(check => Text(check) + Text(Nodes.Find(node => node.Name == check.Node)))))),
    ];

    private CatalogModel Indexed(CatalogModel next, long index) => !HasIndexes ? next : next with
    {
        Indexes = Indexes.SetItems(next.Watched().Except(Watched()).Select(changed => KeyValuePair.Create(changed.Question, index))),
    };
}
