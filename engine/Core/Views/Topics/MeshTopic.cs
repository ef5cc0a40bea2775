using System.Globalization;
using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Gateways;

namespace Praetor.Core.Views.Topics;

/// <summary>
/// The instances that accept calls to a service. They depend on entries that the token may not read, so the server computes the
/// <see cref="MeshView"/>. A row is an instance with its node and checks, and one more has the indexes. A part is that row, or the
/// service's own endpoints on one node. A change that concerns gateways compares all rows.
/// </summary>
internal sealed class MeshTopic(bool isIngress) : CatalogTopic
{
    public static readonly MeshTopic Endpoints = new(isIngress: false);
    public static readonly MeshTopic Ingress = new(isIngress: true);

    private const string SummaryKey = "";

    private string GatewayKind => isIngress ? IngressGateway.Description.Name : TerminatingGateway.Description.Name;

    public override Authorizer? RightsFor(string name, ViewRights rights) =>
        rights.Caller.Authorizer.ServiceRead(name) ? base.RightsFor(name, rights) : null;

    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        GatewayLinks links = isIngress ? after.ConfigEntries.IngressGateways : after.ConfigEntries.TerminatingGateways;
        bool leadsToAll = links.ToAll.Count > 0;
        if (Differs(GatewayKind)
            || (isIngress && leadsToAll && (Differs(ServiceDefaults.Description.Name) || Differs(ProxyDefaults.Description.Name))))
        {
            foreach (string name in changed.Names)
                Add(name);
            return;
        }

        (CatalogTables was, CatalogTables now) = (before.Catalog, after.Catalog);
        FindChangedEndpoints(was, now, leadsToAll, changed);
        if (links.IsEmpty)
            return;
        foreach (IndexDifference<ServiceGroup> group in OrderedIndexDifference.Between(was.ByName.Groups, now.ByName.Groups))
        {
            string service = (group.After ?? group.Before)!.Name;
            if (!isIngress && leadsToAll && DiffersWithoutChecks(group))
                Add(service);
            if (after.ConfigEntries.Find(GatewayKind, service) is null)
                continue;
            bool isForAll = Includes(links.ToAll, service);
            foreach (string name in changed.Names.Where(name => isForAll || Includes(links.To(name), service)))
                Add(name);
        }

        foreach ((_, VirtualIp? old, VirtualIp? ip) in OrderedIndexDifference.Between(was.VirtualIps.ByService, now.VirtualIps.ByService))
        {
            // The count of its uses changes with each proxy.
            if ((old?.Service, old?.Number, old?.Ranges) != (ip?.Service, ip?.Number, ip?.Ranges))
                Add((ip ?? old)!.Service);
        }

        bool Differs(string kind) => before.ConfigEntries.IndexOf(kind) != after.ConfigEntries.IndexOf(kind);

        void Add(string name) => changed.AddRows(CatalogKey.Lower(name), null);
    }

    public override ViewHead HeadOf(StateRoot root, string name)
    {
        MeshView found = FindGateways(root, name, default);
        return new ViewHead(Math.Max(found.View.Index, found.LinksIndex), Math.Max(found.View.IndexWithoutChecks, found.LinksIndex));
    }

    public override void AddRows(StateRoot root, string name, string? part, RowList rows)
    {
        if (part is null or SummaryKey)
            rows.Add(SummaryKey, SummaryOf(root, name));
        if (!isIngress && part != SummaryKey)
            AddEndpoints(root.Catalog, part is null ? CatalogKey.Below(name) : CatalogKey.Below(name, part), rows);
        if (part is not null)
            return;
        StateRoot visible = root.VisibleTo(rows.Viewer.Rights);
        foreach (ServiceInstance gateway in FindGateways(visible, name).View.Instances)
            rows.Add(KeyOf($"g{gateway.Service.Name.ToUpperInvariant()}\0", gateway.Service), gateway);
        rows.Shows(visible.Viewer?.HasHidden != true);
    }

    public override bool IsSame(object before, object after) => (before, after) is (ServiceInstance one, ServiceInstance other)
        ? CatalogDifference.IsSameRow(one.Node, other.Node) && CatalogDifference.IsSameRow(one.Service, other.Service)
            && one.Checks.Length == other.Checks.Length
            && one.Checks.Zip(other.Checks, CatalogDifference.IsSameRow).All(static same => same)
        : before.Equals(after);

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        if (row is Summary summary)
        {
            writer.Int(summary.Index);
            writer.Int(summary.IndexWithoutChecks);
            writer.Byte((byte)summary.OfInstances);
            writer.Byte((byte)summary.OfLinks);
            writer.Text(summary.Gateways);
            return ViewEnd.None;
        }

        var instance = (ServiceInstance)row;
        base.Write(writer, instance.Node, values);
        base.Write(writer, instance.Service, values);
        writer.List(instance.Checks, static (to, check) => CatalogCodec.Write(to, check, withIndexes: true));
        return ViewEnd.None;
    }

    public override object Read(string key, ref FieldReader reader) => key == SummaryKey
        ? new Summary(reader.Index(), reader.Index(), (MissingParts)reader.Byte(), (MissingParts)reader.Byte(), reader.Text())
        : new ServiceInstance(
            (NodeRecord)base.Read("n", ref reader),
            (ServiceRecord)base.Read("s", ref reader),
            reader.List(1, static (ref from) => CatalogCodec.ReadCheck(ref from, withIndexes: true)) ?? []);

    public override StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows)
    {
        var byKey = new Dictionary<string, object>(rows);
        return Update(StateRoot.Empty, byKey.Keys.Order(StringComparer.Ordinal), key => byKey.GetValueOrDefault(key));
    }

    /// <summary>Makes the result of <see cref="Build"/> from an earlier one, and the sorted keys of the rows that differ.</summary>
    public static StateRoot Update(StateRoot built, IEnumerable<string> keys, Func<string, object?> find)
    {
        Summary summary = find(SummaryKey) as Summary ?? new(0, 0, MissingParts.None, MissingParts.None, "");
        Roster roster = (built.ComputedMesh?.Found.View.Roster ?? Roster.Empty).With(keys, key => find(key) as ServiceInstance);
        var view = new ServiceView(CatalogTables.Empty, summary.Index, summary.IndexWithoutChecks, roster);
        var found = new MeshView(view, [summary.Gateways], LinksIndex: 0);
        return StateRoot.Empty with { ComputedMesh = new ComputedMesh(found, summary.OfInstances, summary.OfLinks) };
    }

    public override StateRoot WithTables(StateRoot built, ViewHead head, TableIndexes tables)
    {
        ComputedMesh mesh = built.ComputedMesh!;
        ServiceView view = mesh.Found.View;
        CatalogTables nothing = CatalogTables.Empty.With(tables.Catalog);
        if (IndexOf(mesh.OfInstances) is var index && index > view.IndexWithoutChecks)
            view = new ServiceView(view.Tables, Math.Max(index, view.Index), index, view.Roster);
        // The head keeps the highest index of all servers. They differ only by loaded snapshots, which raise both indexes.
        long linksIndex = Math.Max(head.IndexWithoutChecks, IndexOf(mesh.OfLinks));
        return built with { ComputedMesh = mesh with { Found = mesh.Found with { View = view, LinksIndex = linksIndex } } };

        long IndexOf(MissingParts missing) => Math.Max(
            (missing & MissingParts.Service) == 0 ? 0 : nothing.Service("").Index,
            (missing & MissingParts.Endpoints) == 0 ? 0 : nothing.EndpointsOf("").Index);
    }

    public override WatchTopic[] WatchTopicsOf(string name) =>
        [WatchTopic.Named(WatchKind.Endpoints, name), WatchTopic.Named(WatchKind.EndpointsWithoutChecks, name)];

    private static bool DiffersWithoutChecks(IndexDifference<ServiceGroup> group) =>
        group.Before?.IndexWithoutChecks != group.After?.IndexWithoutChecks;

    /// <summary>Keys sort as the instances do: the service's own endpoints, then gateway by gateway.</summary>
    private static string KeyOf(string group, ServiceRecord service) =>
        group + Encoding.Latin1.GetString(CatalogKey.Of(service.Node, service.Id));

    private static void AddEndpoints(CatalogTables catalog, byte[] below, RowList rows)
    {
        foreach (ServiceRecord service in catalog.Read<ServiceRecord>(catalog.Endpoints.Members, below, keep: false))
        {
            if (rows.Shows(rows.Viewer.Sees(service)) && catalog.FindNode(service.Node) is { } node)
                rows.Add(KeyOf("e", service), new ServiceInstance(node, service, [.. ChecksOf(catalog, service)]));
        }
    }

    private static bool Includes(IReadOnlyList<GatewayLink> links, string gateway)
    {
        foreach (GatewayLink link in links)
        {
            if (CatalogKey.Lower(link.Gateway) == CatalogKey.Lower(gateway))
                return true;
        }

        return false;
    }

    /// <summary>Ingress gateways depend on the endpoints of a service only through a wildcard, and never on their checks.</summary>
    private void FindChangedEndpoints(CatalogTables was, CatalogTables now, bool leadsToAll, IChangedTopics changed)
    {
        if (ReferenceEquals(was.Endpoints, now.Endpoints) || (isIngress && !leadsToAll))
            return;
        foreach (IndexDifference<ServiceGroup> group in OrderedIndexDifference.Between(was.Endpoints.Groups, now.Endpoints.Groups))
        {
            if (!isIngress || DiffersWithoutChecks(group))
                changed.AddRows(CatalogKey.Lower((group.After ?? group.Before)!.Name), isIngress ? null : SummaryKey);
        }

        if (!isIngress)
            CatalogChanges.FindInstances(was, now, AddPart, onCheck: null);

        void AddPart(ServiceRecord service)
        {
            if (service.MeshDestination is { } destination)
                changed.AddRows(CatalogKey.Lower(destination), CatalogKey.Lower(service.Node));
        }
    }

    /// <summary>Finds out which indexes of tables count by making each the highest of all. What is hidden counts, too.</summary>
    private Summary SummaryOf(StateRoot root, string name)
    {
        MeshView own = FindGateways(root, name, default);
        MeshView service = FindGateways(root, name, default(CatalogIndexes) with { ServiceVanished = long.MaxValue });
        MeshView endpoints = FindGateways(root, name, default(CatalogIndexes) with { EndpointsVanished = long.MaxValue });
        IEnumerable<EntryRecord> gateways = own.Gateways.Select(gateway => root.ConfigEntries.Find(GatewayKind, gateway)!);
        return new Summary(
            own.View.Index,
            own.View.IndexWithoutChecks,
            MissingOf(service.View.Index, endpoints.View.Index),
            MissingOf(service.LinksIndex, endpoints.LinksIndex),
            string.Join('/', gateways.Select(static entry => entry.CreateIndex.ToString(CultureInfo.InvariantCulture))));

        static MissingParts MissingOf(long ofService, long ofEndpoints) =>
            (ofService == long.MaxValue ? MissingParts.Service : MissingParts.None)
            | (ofEndpoints == long.MaxValue ? MissingParts.Endpoints : MissingParts.None);
    }

    private MeshView FindGateways(StateRoot root, string name, CatalogIndexes tables) =>
        FindGateways(root with { Catalog = root.Catalog.With(tables) }, name);

    /// <summary>The result has the indexes of the service's own endpoints, but not their instances, which may be thousands.</summary>
    private MeshView FindGateways(StateRoot root, string name) => isIngress
        ? MeshView.Ingress(root, name)
        : MeshView.Endpoints(root, name, root.Catalog.Endpoints.Groups.TryGet(CatalogKey.Of(name), out ServiceGroup? group)
            ? new ServiceView(group.Index, group.IndexWithoutChecks, [])
            : root.Catalog.EndpointsOf(name));

    /// <summary>What decides the index of an answer, and the end of a wait.</summary>
    /// <param name="Index">Index of the instances, without those of whole tables.</param>
    /// <param name="IndexWithoutChecks">The same for answers without checks.</param>
    /// <param name="OfInstances">What both include.</param>
    /// <param name="OfLinks">What the index of the links includes.</param>
    /// <param name="Gateways">Changes with the set of gateways. It has the indexes of their entries, because names may be hidden.</param>
    private sealed record Summary(long Index, long IndexWithoutChecks, MissingParts OfInstances, MissingParts OfLinks, string Gateways);
}
