using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Changes;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>All nodes with their worst check.</summary>
/// <param name="server">Knows the roles of the servers.</param>
internal sealed class NodesTopic(ServerRuntime server) : CatalogTopic
{
    public override string[] Columns { get; } = ["name", "id", "address", "role", "status", "services", "failing", "version", "peer", "index", "since", "why", "meta"];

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
        CheckRecord[] checks = [.. root.Catalog.ChecksOfNode(node.Name)];
        CheckRecord? alive = Array.Find(checks, static check => check.CheckId == "serfHealth");
        CheckRecord? worst = checks.MaxBy(static check => (InstanceStatus.SeverityOf(check), check.ServiceId.Length == 0));
        json.String(node.Id);
        json.String(node.Address);
        json.String(node.PeerName.Length > 0 ? "imported" : RoleOf(server.Status, node.Id) ?? (alive is null ? "external" : "client"));
        json.String(alive is { Status: CheckStatus.Critical } ? "failed" : worst is null ? "unknown" : InstanceStatus.SeverityOf(worst) == 2 ? CheckStatus.Maintenance : worst.Status);
        json.Number(root.Catalog.ServicesOfNode(node.Name).Count());
        json.Number(checks.Count(static check => check.Status != CheckStatus.Passing));
        json.String(node.Meta?.GetValueOrDefault("consul-version") ?? "");
        json.String(node.PeerName);
        json.Number(root.Catalog.NodeIndex(node.Name));
        json.Number(InstanceStatus.SinceOf(worst, changes));
        json.String(InstanceStatus.WhyOf(worst, checks));
        json.StringMapOrEmpty(node.Meta);
    }
}
