using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Changes;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>All nodes. Only its own checks decide the status of a node; those of its services can be its reason.</summary>
/// <param name="server">Knows the roles of the servers.</param>
internal sealed class NodesTopic(ServerRuntime server) : CatalogTopic
{
    public override string[] Columns { get; } =
    [
        "name", "id", "address", "role", "status", "services", "failing", "version", "peer", "index", "since", "why", "meta", "ok",
        "proxied",
    ];

    /// <summary>Roles change with the log, not with the catalog.</summary>
    public override long IndexOf(StateRoot root) => root.ClientIndex;

    protected override IEnumerable<string> Changed(CatalogTables before, CatalogTables now) =>
        now.NodesChangedSince(before).Concat(server.Status.Servers.Select(member => now.FindNodeById(member.Id)?.Name).OfType<string>());

    protected override Action<GoJsonWriter>? ColumnsOf(string name, StateRoot root, RecentChanges changes) =>
        root.Catalog.FindNode(name) is { } node ? json => Write(json, node, root, changes) : null;

    private static string? RoleOf(ConsensusStatus status, string nodeId) =>
        status.Servers.FirstOrDefault(each => each.Id.Equals(nodeId, StringComparison.OrdinalIgnoreCase)) is not { } member ? null
        : member.Address == status.LeaderAddress ? "leader"
        : member.IsVoter ? "voter"
        : "non-voter";

    private void Write(GoJsonWriter json, NodeRecord node, StateRoot root, RecentChanges changes)
    {
        (CheckRecord? alive, int failing) = (null, 0);
        foreach (CheckRecord check in root.Catalog.ChecksOfNode(node.Name))
        {
            alive ??= check.CheckId == "serfHealth" ? check : null;
            failing += check.Status == CheckStatus.Passing ? 0 : 1;
        }

        var instances = new NodeInstances(root.Catalog, node.Name);
        CheckRecord? own = alive is { Status: CheckStatus.Critical } ? alive : InstanceStatus.WorstOf(instances.OwnChecksOf(null));
        // Reports of proxies are not state. The page takes those of these instances that have one from the count.
        var proxied = new List<string>();
        (int services, int ok, string culprit) = (0, 0, "");
        CheckRecord? ofServices = null;
        foreach (ServiceRecord service in instances.Services.Where(static service => service.Kind != ServiceKinds.ConnectProxy))
        {
            services++;
            CheckRecord? deciding = InstanceStatus.WorstOf(instances.OwnChecksOf(service).Concat(instances.SharedChecksOf(service)));
            if (deciding is null or { Status: CheckStatus.Passing })
            {
                ok++;
                if (instances.HasProxy(service))
                    proxied.Add(service.Name);
            }
            else if (ofServices is null || InstanceStatus.SeverityOf(deciding) > InstanceStatus.SeverityOf(ofServices))
            {
                (ofServices, culprit) = (deciding, service.Name);
            }
        }

        CheckRecord? worst = own is { Status: not CheckStatus.Passing } ? own : ofServices ?? own;
        json.String(node.Id);
        json.String(node.Address);
        json.String(node.PeerName.Length > 0 ? "imported" : RoleOf(server.Status, node.Id) ?? (alive is null ? "external" : "client"));
        json.String(alive is { Status: CheckStatus.Critical } ? "failed"
            : own is null ? "unknown"
            : InstanceStatus.SeverityOf(own) == 2 ? CheckStatus.Maintenance
            : own.Status);
        json.Number(services);
        json.Number(failing);
        json.String(node.Meta?.GetValueOrDefault("consul-version") ?? "");
        json.String(node.PeerName);
        json.Number(root.Catalog.NodeIndex(node.Name));
        json.Number(InstanceStatus.SinceOf(worst, changes));
        string why = InstanceStatus.WhyOf(worst, node.PeerName.Length > 0 ? root.Catalog.ChecksOfNode(node.Name) : []);
        json.String(worst is not { ServiceId.Length: > 0 } ? why : $"{ok} of {services} ok. {culprit}: {why}");
        json.StringMapOrEmpty(node.Meta);
        json.Number(ok);
        json.StringListOrEmpty([.. proxied]);
    }
}
