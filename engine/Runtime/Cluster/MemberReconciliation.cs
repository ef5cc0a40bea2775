using System.Globalization;
using Praetor.Core;
using Praetor.Core.Gossip;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Restore;

namespace Praetor.Runtime.Cluster;

/// <summary>Determines what the leader writes into the catalog for a member (http-agent 4.3, gossip-raft 4). Pure.</summary>
public static class MemberReconciliation
{
    /// <summary>Id of the health check that gossip controls.</summary>
    public const string SerfCheckId = "serfHealth";
    private const string SerfCheckName = "Serf Health Status";

    /// <summary>
    /// True if a member decides about the node of its name. Gossip tells names apart by case and the catalog does not, so several members
    /// may mean one node. Those that are up come first, and among equals the one that has the node: two never take turns.
    /// </summary>
    /// <param name="member">The member; it may have been reaped.</param>
    /// <param name="namesakes">The current members whose names equal its own but for case.</param>
    /// <param name="held">The node in the catalog.</param>
    public static bool Decides(Member member, IEnumerable<Member> namesakes, NodeView? held) => namesakes.All(other =>
        other.Name == member.Name ? member.IsUp || !other.IsUp
        : other.IsUp != member.IsUp ? member.IsUp
        : HasNode(other, held) != HasNode(member, held) ? HasNode(member, held)
        : other.Name != held?.Node.Name && (member.Name == held?.Node.Name || string.CompareOrdinal(member.Name, other.Name) < 0));

    /// <summary>
    /// Returns the registration that corrects the catalog for an alive member, or null if it is correct. Requires the same id, spelling and
    /// address, a passing serfHealth, and for servers the service <c>consul</c> with the right port and meta. Keeps a passing serfHealth
    /// that a user has edited.
    /// </summary>
    public static RegisterRequest? Alive(Member member, NodeView? held)
    {
        ServiceRecord? service = ServerService(member);
        bool isSameNode = HasNode(member, held) && held!.Node.Address == member.Addr && held.Node.Name == member.Name;
        if (isSameNode && IsPassing(held!) && (service is null || HoldsService(held!, service)))
            return null;
        return new RegisterRequest
        {
            Node = new NodeRecord
            {
                Id = member.Id,
                Name = member.Name,
                Address = member.Addr,
                Datacenter = member.Tags.GetValueOrDefault("dc", ""),
                TaggedAddresses = MovedTags(held?.Node, member.Addr),
                Meta = held?.Node.Meta ?? new SortedList<string, string>(StringComparer.Ordinal) { ["consul-version"] = Version(member) },
                Locality = held?.Node.Locality,
            },
            // The agent may register itself at the same time; its meta and addresses must not be overwritten.
            SkipNodeUpdate = held is null || isSameNode,
            Service = service,
            Checks = [SerfCheck(member, CheckStatus.Passing, "Agent alive and reachable")],
        };
    }

    /// <summary>
    /// Returns the registrations that give the services and checks of a node the spelling of its member. Rights depend on it, so an agent
    /// that was renamed only in case might otherwise neither see nor change them.
    /// </summary>
    public static IEnumerable<RegisterRequest> Respelled(Member member, NodeView? held)
    {
        if (held is null)
            yield break;
        var request = new RegisterRequest { Node = held.Node with { Id = "", Name = member.Name }, SkipNodeUpdate = true };
        CheckRecord[] checks = [.. held.Checks.Where(check => check.Node != member.Name && check.CheckId != SerfCheckId)];
        if (checks.Length > 0)
            yield return request with { Checks = checks };
        foreach (ServiceRecord service in held.Services.Where(each => each.Node != member.Name && each.Id != ServiceRecord.OfServers))
            yield return request with { Service = service };
    }

    /// <summary>
    /// Returns the registration that marks a failed member critical. Null if it already is, or if the node is not registered. Its other
    /// data stays unchanged.
    /// </summary>
    public static RegisterRequest? Failed(Member member, NodeView? held)
    {
        if (held is null || held.Checks.Any(static check => check is { CheckId: SerfCheckId, Status: CheckStatus.Critical }))
            return null;
        return new RegisterRequest
        {
            // If the node has been renamed meanwhile, its id would bring the old name back and remove the new one.
            Node = held.Node with { Id = "" },
            SkipNodeUpdate = true,
            Checks = [SerfCheck(member, CheckStatus.Critical, "Agent not live or unreachable")],
        };
    }

    /// <summary>
    /// Returns the registration that releases a node's name for the alive member of that name with another id, which has lost its disk.
    /// Null if the name is free. Call it only for the member that <see cref="Decides"/>.
    /// </summary>
    public static RegisterRequest? Replaced(Member member, NodeView? held) =>
        held is { Node.Id.Length: > 0 } && member.Id.Length > 0 && !HasNode(member, held) ? Failed(member, held) : null;

    /// <summary>Returns the nodes that are deregistered if they have no member. Imported nodes are among them once their agents are overdue.</summary>
    public static IEnumerable<string> NeedingMembers(CatalogTables catalog, DateTimeOffset now) =>
        catalog.Nodes().Select(node => catalog.FindCheck(node.Name, SerfCheckId))
            .Where(check => check is { CheckId: SerfCheckId } && !(AwaitedAgents.DueBy(check) > now)).Select(static check => check!.Node);

    /// <summary>Tags with the old address move with the node. This write may follow the agent's own, and must not bring that address back.</summary>
    private static SortedList<string, string>? MovedTags(NodeRecord? held, string address)
    {
        if (held?.TaggedAddresses is null)
            return null;
        var moved = new SortedList<string, string>(StringComparer.Ordinal);
        foreach ((string tag, string tagged) in held.TaggedAddresses)
            moved[tag] = tagged == held.Address ? address : tagged;
        return moved;
    }

    private static bool HasNode(Member member, NodeView? held) => member.Id.Equals(held?.Node.Id, StringComparison.OrdinalIgnoreCase);

    private static bool IsPassing(NodeView held) => held.Checks.Any(static check => check is { CheckId: SerfCheckId, Status: CheckStatus.Passing } && AwaitedAgents.DueBy(check) is null);

    private static bool HoldsService(NodeView held, ServiceRecord service) => held.Services.Any(other =>
        other.Id == service.Id && other.Node == service.Node && other.Name == service.Name && other.Port == service.Port
        && (other.Meta ?? new Dictionary<string, string>()).OrderBy(pair => pair.Key, StringComparer.Ordinal).SequenceEqual(service.Meta!));

    /// <summary>Returns the service of a server; null for a client agent.</summary>
    private static ServiceRecord? ServerService(Member member)
    {
        if (member.Tags.GetValueOrDefault("role", "") != "consul" || !int.TryParse(member.Tags.GetValueOrDefault("port"), CultureInfo.InvariantCulture, out int port))
            return null;
        var meta = new SortedList<string, string>(StringComparer.Ordinal)
        {
            ["non_voter"] = member.Tags.ContainsKey("nonvoter") ? "true" : "false",
            ["read_replica"] = member.Tags.ContainsKey("read_replica") ? "true" : "false",
            ["raft_version"] = member.Tags.GetValueOrDefault("raft_vsn", "0"),
            ["serf_protocol_current"] = Text(member.ProtocolCur),
            ["serf_protocol_min"] = Text(member.ProtocolMin),
            ["serf_protocol_max"] = Text(member.ProtocolMax),
            ["version"] = Version(member),
        };
        foreach (string tag in new[] { "grpc_port", "grpc_tls_port" })
        {
            if (member.Tags.TryGetValue(tag, out string? grpcPort))
                meta[tag] = grpcPort;
        }

        return new ServiceRecord { Node = member.Name, Id = ServiceRecord.OfServers, Name = ServiceRecord.OfServers, Port = port, Tags = [], Meta = meta };
    }

    private static string Version(Member member) => member.Tags.GetValueOrDefault("build", ProductVersion.ConsulLevel).Split(':')[0];

    private static CheckRecord SerfCheck(Member member, string status, string output) =>
        new() { Node = member.Name, CheckId = SerfCheckId, Name = SerfCheckName, Status = status, Output = output };

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
