using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.State.Catalog;

/// <summary>
/// A name with at least one instance. Replaced when an instance, its node or one of its checks changes. All roots with this object
/// therefore share the same view, which is built on first use. After <see cref="ViewBudget"/> has let go of it, readers still get that
/// object while one of them holds it.
/// </summary>
internal sealed class ServiceGroup(string name, long index, long indexWithoutChecks)
{
    /// <summary>Memory of an instance in a view, besides its records.</summary>
    private const int InstanceBytes = 200;

    private ServiceView? _view;
    private WeakReference<ServiceView>? _released;
    private Summaries? _summaries;
    private bool _isUsed;

    /// <summary>Name as first registered.</summary>
    public string Name { get; } = name;

    /// <summary>Index of the last change in the group.</summary>
    public long Index { get; } = index;

    /// <summary>As above, but ignores changes of checks.</summary>
    public long IndexWithoutChecks { get; } = indexWithoutChecks;

    /// <summary>Kept by <see cref="CatalogSummaries"/>, and handed on while no instance changes.</summary>
    public ServiceVariant[]? VariantsInOrder { get; set; }

    /// <summary>Estimated memory of the view.</summary>
    public long ViewBytes { get; private set; }

    /// <summary>Belongs to <see cref="ViewBudget"/>: the group's place in its list.</summary>
    public LinkedListNode<ServiceGroup>? Place { get; set; }

    /// <summary>Belongs to <see cref="ViewBudget"/>: true if the newest catalog lacks this group.</summary>
    public bool IsReplaced { get; set; }

    public ServiceView View(CatalogTables tables, InstanceGroups owner)
    {
        if (Volatile.Read(ref _view) is not { } view)
            return Keep(tables, owner);
        // All readers of a busy service share this cache line.
        if (!_isUsed)
            _isUsed = true;
        return view;
    }

    /// <summary>True if the view was used since the last call.</summary>
    public bool TakeUse() => Interlocked.Exchange(ref _isUsed, false);

    public void LetGoOfView()
    {
        if (_view is { } view)
            _released = new(view);
        Volatile.Write(ref _view, null);
    }

    /// <summary>Returns the answers that were derived from this group and from its mesh endpoints at an index.</summary>
    public DerivedAnswers SummariesWith(long endpointsIndex) =>
        (_summaries is { } known && known.EndpointsIndex == endpointsIndex ? known : _summaries = new(endpointsIndex, new())).Answers;

    private ServiceView Keep(CatalogTables tables, InstanceGroups owner)
    {
        if (_released is null || !_released.TryGetTarget(out ServiceView? view))
            view = new(Index, IndexWithoutChecks, Build(tables, owner));
        view = Interlocked.CompareExchange(ref _view, view, null) ?? view;
        tables.Rows.Views?.Add(this);
        return view;
    }

    private ServiceInstance[] Build(CatalogTables tables, InstanceGroups owner)
    {
        var instances = new List<ServiceInstance>();
        var checks = new List<CheckRecord>();
        NodeRecord? node = null;
        int nodeChecks = 0;
        long bytes = 0;
        foreach ((_, long version) in owner.Members.Scan(CatalogKey.Below(Name)))
        {
            var service = (ServiceRecord)tables.Rows.Read(version, keep: true);
            // Instances come node by node, so the node's own checks stay at the start of the list.
            if (node is null || node.Name != service.Node)
            {
                if (!tables.NodesByName.TryGet(CatalogKey.Of(service.Node), out NodeEntry entry))
                    continue;
                node = (NodeRecord)tables.Rows.Read(entry.Version, keep: true);
                checks.Clear();
                bytes += tables.Rows.DecodedBytesOf(entry.Version) + tables.AddChecksOfInstance(service.Node, "", checks);
                nodeChecks = checks.Count;
            }

            checks.RemoveRange(nodeChecks, checks.Count - nodeChecks);
            if (service.Id.Length > 0)
                bytes += tables.AddChecksOfInstance(service.Node, service.Id, checks);
            bytes += InstanceBytes + tables.Rows.DecodedBytesOf(version);
            instances.Add(new ServiceInstance(node, service, [.. checks]));
        }

        ViewBytes = bytes;
        return [.. instances];
    }

    private sealed record Summaries(long EndpointsIndex, DerivedAnswers Answers);
}
