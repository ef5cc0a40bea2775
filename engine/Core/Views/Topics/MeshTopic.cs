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
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Gateways;

namespace Praetor.Core.Views.Topics;

/// <summary>
/// The instances that accept calls to a service. They depend on entries that the token may not read, so the server computes the
/// <see cref="MeshView"/>. A row is an instance with its node and checks, and one more has the indexes. It has no parts.
/// </summary>
internal sealed class MeshTopic(bool isIngress) : CatalogTopic
{
    public static readonly MeshTopic Endpoints = new(isIngress: false);
    public static readonly MeshTopic Ingress = new(isIngress: true);

    private const string SummaryKey = "";

    /// <summary>The indexes of whole tables that an index includes, because something that it depends on does not exist.</summary>
    [Flags]
    private enum Missing : byte
    {
        None = 0,
        Service = 1,
        Endpoints = 2,
    }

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
        if (!isIngress || leadsToAll)
        {
            foreach (IndexDifference<ServiceGroup> group in OrderedIndexDifference.Between(was.Endpoints.Groups, now.Endpoints.Groups))
                Add((group.After ?? group.Before)!.Name);
        }

        if (links.IsEmpty)
            return;
        foreach (string service in now.ServicesChangedSince(was))
        {
            if (!isIngress && leadsToAll)
                Add(service);
            if (after.ConfigEntries.Find(GatewayKind, service) is null)
                continue;
            bool isForAll = Includes(links.ToAll, service);
            foreach (string name in changed.Names.Where(name => isForAll || Includes(links.To(name), service)))
                Add(name);
        }

        foreach ((_, VirtualIp? old, VirtualIp? ip) in OrderedIndexDifference.Between(was.VirtualIps.ByService, now.VirtualIps.ByService))
            Add((ip ?? old)!.Service);

        bool Differs(string kind) => before.ConfigEntries.IndexOf(kind) != after.ConfigEntries.IndexOf(kind);

        void Add(string name) => changed.AddRows(CatalogKey.Lower(name), null);
    }

    public override ViewHead HeadOf(StateRoot root, string name)
    {
        MeshView found = Find(root, name, default);
        return new ViewHead(Math.Max(found.View.Index, found.LinksIndex));
    }

    public override void AddRows(StateRoot root, string name, string? part, RowList rows)
    {
        rows.Add(SummaryKey, SummaryOf(root, name));
        StateRoot visible = root.VisibleTo(rows.Viewer.Rights);
        MeshView found = Find(visible, name);
        int ownCount = isIngress ? 0 : visible.Catalog.EndpointsOf(name).Instances.Length;
        rows.Shows(visible.Viewer?.HasHidden != true);
        ServiceInstance[] instances = found.View.Instances;
        for (int i = 0; i < instances.Length; i++)
        {
            // Keys sort as the instances do: the service's own endpoints, then gateway by gateway.
            ServiceRecord service = instances[i].Service;
            string group = i < ownCount ? "e" : $"g{service.Name.ToUpperInvariant()}\0";
            rows.Add(group + Encoding.Latin1.GetString(CatalogKey.Of(service.Node, service.Id)), instances[i]);
        }
    }

    /// <summary>A gateway's record with the virtual address of the service is a new object each time.</summary>
    public override bool IsSame(object before, object after) => (before, after) is (ServiceInstance one, ServiceInstance other)
        ? one.Node == other.Node && one.Checks.SequenceEqual(other.Checks) && (one.Service == other.Service
            || (one.Service.ModifyIndex == other.Service.ModifyIndex && CatalogCodec.SameContent(one.Service, other.Service)))
        : before.Equals(after);

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        if (row is Summary summary)
        {
            writer.Int(summary.Index);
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
        ? new Summary(reader.Index(), (Missing)reader.Byte(), (Missing)reader.Byte(), reader.Text())
        : new ServiceInstance(
            (NodeRecord)base.Read("n", ref reader),
            (ServiceRecord)base.Read("s", ref reader),
            reader.List(1, static (ref from) => CatalogCodec.ReadCheck(ref from, withIndexes: true)) ?? []);

    public override StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows)
    {
        var summary = new Summary(0, Missing.None, Missing.None, "");
        var instances = new List<ServiceInstance>();
        foreach ((_, object row) in rows)
        {
            if (row is ServiceInstance instance)
                instances.Add(instance);
            else
                summary = (Summary)row;
        }

        return StateRoot.Empty with { Computed = Tuple.Create(summary, new ServiceView(summary.Index, summary.Index, [.. instances])) };
    }

    public override StateRoot WithTables(StateRoot built, ViewHead head, TableIndexes tables)
    {
        (Summary summary, ServiceView view) = (Tuple<Summary, ServiceView>)built.Computed!;
        CatalogTables nothing = CatalogTables.Empty.With(tables.Catalog);
        if (IndexOf(summary.OfInstances) is var index && index > view.Index)
            view = new ServiceView(index, index, view.Instances);
        return built with { Computed = new MeshView(view, [summary.Gateways], Math.Max(head.Index, IndexOf(summary.OfLinks))) };

        long IndexOf(Missing missing) => Math.Max(
            (missing & Missing.Service) == 0 ? 0 : nothing.Service("").Index,
            (missing & Missing.Endpoints) == 0 ? 0 : nothing.EndpointsOf("").Index);
    }

    public override WatchTopic[] WatchTopicsOf(string name) => [WatchTopic.Named(WatchKind.Endpoints, name)];

    private static bool Includes(IReadOnlyList<GatewayLink> links, string gateway)
    {
        foreach (GatewayLink link in links)
        {
            if (CatalogKey.Lower(link.Gateway) == CatalogKey.Lower(gateway))
                return true;
        }

        return false;
    }

    /// <summary>Finds out which indexes of tables count by making each the highest of all. What is hidden counts, too.</summary>
    private Summary SummaryOf(StateRoot root, string name)
    {
        MeshView own = Find(root, name, default);
        MeshView service = Find(root, name, default(CatalogIndexes) with { ServiceVanished = long.MaxValue });
        MeshView endpoints = Find(root, name, default(CatalogIndexes) with { EndpointsVanished = long.MaxValue });
        IEnumerable<EntryRecord> gateways = own.Gateways.Select(gateway => root.ConfigEntries.Find(GatewayKind, gateway)!);
        return new Summary(
            own.View.Index,
            MissingOf(service.View.Index, endpoints.View.Index),
            MissingOf(service.LinksIndex, endpoints.LinksIndex),
            string.Join('/', gateways.Select(static entry => entry.CreateIndex.ToString(CultureInfo.InvariantCulture))));

        static Missing MissingOf(long ofService, long ofEndpoints) =>
            (ofService == long.MaxValue ? Missing.Service : Missing.None)
            | (ofEndpoints == long.MaxValue ? Missing.Endpoints : Missing.None);
    }

    private MeshView Find(StateRoot root, string name, CatalogIndexes tables) =>
        Find(root with { Catalog = root.Catalog.With(tables) }, name);

    private MeshView Find(StateRoot root, string name) => isIngress ? MeshView.Ingress(root, name) : MeshView.Endpoints(root, name);

    /// <summary>What decides the index of an answer, and the end of a wait.</summary>
    /// <param name="Index">Index of the instances, without those of whole tables.</param>
    /// <param name="OfInstances">What that index includes.</param>
    /// <param name="OfLinks">What the index of the links includes.</param>
    /// <param name="Gateways">Changes with the set of gateways. It has the indexes of their entries, because names may be hidden.</param>
    private sealed record Summary(long Index, Missing OfInstances, Missing OfLinks, string Gateways);
}
