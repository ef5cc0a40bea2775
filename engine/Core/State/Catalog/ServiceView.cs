using Praetor.Core.Acl;
using Praetor.Core.Caching;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Core.State.Catalog;

/// <summary>
/// One reader's access to the instances of a service, or to its mesh endpoints, as far as its rights show them. The <see cref="Roster"/>
/// is found on first use, and rows are decoded one at a time. It pins its catalog, so keep its <see cref="Version"/> or roster instead.
/// </summary>
public sealed class ServiceView
{
    private readonly ServiceGroup? _group;
    private readonly bool _isInMesh;
    private readonly long _index;
    private readonly long _indexWithoutChecks;
    private Roster? _roster;

    /// <summary>Makes a view of computed instances.</summary>
    public ServiceView(long index, long indexWithoutChecks, ServiceInstance[] instances)
        : this(CatalogTables.Empty, index, indexWithoutChecks, instances.Length == 0 ? Roster.Empty : Roster.Empty.Append(instances))
    {
    }

    internal ServiceView(CatalogTables tables, ServiceGroup group, bool isInMesh)
        : this(tables, group.Index, group.IndexWithoutChecks, null) => (_group, _isInMesh) = (group, isInMesh);

    internal ServiceView(CatalogTables tables, long index, long indexWithoutChecks, Roster? roster) =>
        (Tables, _index, _indexWithoutChecks, _roster) = (tables, index, indexWithoutChecks, roster);

    /// <summary>X-Consul-Index of this service. For a caller without limits it needs no roster.</summary>
    public long Index => SeemsMissing ? Tables.IndexOfMissingService : _index;

    /// <summary>X-Consul-Index for answers without checks, which ignores changes of checks.</summary>
    public long IndexWithoutChecks => SeemsMissing ? Tables.IndexOfMissingService : _indexWithoutChecks;

    /// <summary>The instances as small values. The first use notes at the caller's <see cref="Visibility"/> if some are hidden.</summary>
    public Roster Roster => _roster ??= FindRoster(_group!);

    /// <summary>False if finding the roster may take long, or wait for another reader. An event loop must then leave it alone.</summary>
    public bool IsQuick => _roster is not null || (_group!.Keeper.IsQuick(_group, Groups.Members) && IsQuickToSelect(_group));

    /// <summary>Number of instances.</summary>
    public int Count => Roster.Count;

    /// <summary>The same object means the same instances. For a caller without limits it is small, and needs no roster.</summary>
    public object Version => _group is null || (Tables.Viewer is not null && Count < WholeOf(_group).Count) ? Roster : _group;

    /// <summary>Decodes the instances, sorted by (lower-case node, lower-case service id). Together they may not fit into memory.</summary>
    public IEnumerable<ServiceInstance> Instances => Decode(Roster);

    /// <summary>Answers derived only from these instances. They need no invalidation.</summary>
    public DerivedAnswers Derived => Roster.Derived;

    /// <summary>Counts what is kept for these instances.</summary>
    public ReadBudget Budget => Tables.Budget;

    internal CatalogTables Tables { get; }

    private InstanceGroups Groups => _isInMesh ? Tables.Endpoints : Tables.ByName;

    /// <summary>A service whose instances are all hidden must not show that it exists.</summary>
    private bool SeemsMissing => _group is not null && Tables.Viewer is not null && Count == 0 && !_isInMesh;

    /// <summary>Decodes an entry of this roster. A reader who keeps what it makes does not <paramref name="keep"/> the rows.</summary>
    public ServiceInstance InstanceOf(RosterEntry entry, bool keep = true)
    {
        if (entry.Computed is { } computed)
            return computed;
        ReadOnlySpan<long> versions = CheckVersionsOf(entry);
        var checks = new CheckRecord[versions.Length];
        for (int i = 0; i < checks.Length; i++)
            checks[i] = (CheckRecord)Tables.Rows.Read(versions[i], keep);
        return new ServiceInstance(NodeOf(entry, keep), ServiceOf(entry, keep), checks);
    }

    /// <summary>Decodes only its node.</summary>
    public NodeRecord NodeOf(RosterEntry entry, bool keep = true) =>
        entry.Computed?.Node ?? (NodeRecord)Tables.Rows.Read(entry.NodeVersion, keep);

    /// <summary>Decodes only its service.</summary>
    public ServiceRecord ServiceOf(RosterEntry entry, bool keep = true) =>
        entry.Computed?.Service ?? (ServiceRecord)Tables.Rows.Read(entry.ServiceVersion, keep);

    /// <summary>Returns the checks of an entry as versions that this catalog has.</summary>
    internal ReadOnlySpan<long> CheckVersionsOf(RosterEntry entry) =>
        entry.Has(InstanceFacts.LooseChecks) ? Tables.CheckVersionsOf(ServiceOf(entry)).ToArray() : entry.CheckVersions;

    private IEnumerable<ServiceInstance> Decode(Roster roster)
    {
        foreach ((_, RosterEntry entry) in roster.Entries.Scan([]))
            yield return InstanceOf(entry);
    }

    /// <summary>Returns all or nothing if one decision of the rights tells that; otherwise null.</summary>
    private static Roster? SelectAtOnce(Roster whole, Authorizer rights) =>
        !whole.HasOneName ? null
        : !rights.ServiceRead(whole.UsualName) ? Roster.Empty
        : rights.NodeReadAll ? whole
        : null;

    private bool IsQuickToSelect(ServiceGroup group)
    {
        if (Tables.Viewer is not { Rights: var rights })
            return true;
        Roster whole = WholeOf(group);
        return whole.Count <= RosterKeeper.FewInstances
            || SelectAtOnce(whole, rights) is not null
            || group.Keeper.VisibleTo(rights).IsAt(whole);
    }

    private Roster WholeOf(ServiceGroup group) => group.Keeper.RosterOf(group, Tables.Complete, Groups.Members);

    private Roster FindRoster(ServiceGroup group)
    {
        Roster whole = WholeOf(group);
        if (Tables.Viewer is not { } viewer)
            return whole;
        Roster part = SelectAtOnce(whole, viewer.Rights) ?? group.Keeper.VisibleTo(viewer.Rights).PartOf(whole, Tables, viewer.Rights);
        viewer.HasHidden |= part.Count < whole.Count;
        return part;
    }
}
