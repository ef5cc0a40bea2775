using Praetor.Core.Acl;
using Praetor.Core.Consensus;
using Praetor.Core.Json;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Changes;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>One object about the cluster: its servers and how much there is.</summary>
/// <param name="server">The server that is asked.</param>
/// <param name="services">Knows the times of disks, commits and elections.</param>
internal sealed class ClusterTopic(ServerRuntime server, ApiServices services) : LiveTopic
{
    private CatalogCounts? _counts;

    public override IReadOnlyList<WatchTopic> Watches { get; } =
        [WatchTopic.Table(WatchTable.Nodes), WatchTopic.Table(WatchTable.Checks), WatchTopic.Table(WatchTable.Services), WatchTopic.Table(WatchTable.Sessions), WatchTopic.Table(WatchTable.Peerings)];

    public override string[] Columns { get; } = [];

    public override long IndexOf(StateRoot root) => root.Index;

    public override OrderedIndex<LiveRow> Render(StateRoot root, LiveRows? before, RecentChanges changes) => OrderedIndex<LiveRow>.Empty;

    public override byte[] ValueOf(StateRoot root) => CompactJson.BytesOf(json => Write(json, root));

    private void Write(GoJsonWriter json, StateRoot root)
    {
        ConsensusStatus status = server.Status;
        ServerMember[] servers = [.. status.Servers.OrderBy(each => NameOf(root, each), StringComparer.Ordinal)];
        int voters = servers.Count(static each => each.IsVoter), healthy = servers.Count(each => each.IsVoter && IsAlive(root, each) == true);
        // How much there is tells about things that a caller may not see.
        bool hasFigures = root.Viewer?.Rights.Allows(new AclRight(AclResource.Operator, AclLevel.Read)) != false;
        json.BeginObject();
        json.Member("leader"u8, servers.FirstOrDefault(each => each.Address == status.LeaderAddress) is { } leader && status.LeaderAddress.Length > 0 ? NameOf(root, leader) : "");
        json.Member("leaderSince"u8, server.LeaderId is { } id ? services.Changes.LeaderSince(id) : 0);
        if (status.LeaderAddress.Length == 0 && Array.Find(servers, each => each.Id == services.Changes.LastLeaderId) is { } former)
            json.Member("formerLeader"u8, NameOf(root, former));
        if (hasFigures && server.LeaderId is { } leaderId && services.CommitTimeOf(leaderId) is { } commit)
            json.Member("writeTime"u8, Math.Round(commit.TotalMilliseconds, 2));
        json.Member("index"u8, root.ClientIndex);
        if (Array.TrueForAll(servers, each => IsAlive(root, each) is not null))
            json.Member("tolerance"u8, Math.Max(0, healthy - ((voters / 2) + 1)));
        json.Name("servers"u8);
        json.ObjectList(servers, each =>
        {
            json.Member("name"u8, NameOf(root, each));
            json.Member("voter"u8, each.IsVoter);
            if (IsAlive(root, each) is { } isAlive)
                json.Member("healthy"u8, isAlive);
            if (hasFigures && services.DiskTimeOf(each.Id) is { } disk)
                json.Member("disk"u8, Math.Round(disk.TotalMilliseconds, 1));
            if (hasFigures && status.LeaderAddress.Length == 0 && (each.Id == status.ServerId ? server.IsCandidate : services.IsCandidate(each.Id)))
                json.Member("candidate"u8, true);
        });
        json.Member("seesAll"u8, root.Viewer?.Rights is null or { NodeReadAll: true, ServiceReadAll: true });
        json.Member("seesSessions"u8, root.Viewer?.Rights.Allows(new AclRight(AclResource.Session, AclLevel.Read, Scope: AclScope.All)) != false);
        json.Member("seesKeys"u8, root.Viewer?.Rights.KeyReadTree([]) != false);
        // No secret: acl/bootstrap answers every caller. Before the built-in policies are there, this server has not caught up.
        if (services.Callers is not null && services.Options.IsPrimary && root.Acl is { BootstrapIndex: 0, Policies.Index: > 0 })
            json.Member("needsBootstrap"u8, true);
        if (root.Viewer?.Rights.Allows(new AclRight(AclResource.Peering, AclLevel.Read)) != false)
            WritePeers(json, root);
        if (hasFigures)
        {
            // The page asks operator/doctor only then, because browsers log each refused request.
            json.Member("doctor"u8, true);
            json.Member("term"u8, status.Term);
            json.Member("commit"u8, status.CommitIndex);
            CatalogCounts counts = _counts = CatalogCounts.Of(root, _counts);
            json.Member("services"u8, counts.Services);
            json.Member("instances"u8, counts.Instances);
            json.Member("nodes"u8, counts.Nodes);
            json.Member("keys"u8, root.Kv.Count);
            json.Member("sessions"u8, root.Sessions.Count);
        }

        json.EndObject();
    }

    private static void WritePeers(GoJsonWriter json, StateRoot root)
    {
        json.Name("peers"u8);
        json.ObjectList(root.Peerings.All().Where(static each => !each.HasEnded), peering =>
        {
            json.Member("name"u8, peering.Name);
            json.Member("lost"u8, peering.LostAt?.ToUnixTimeMilliseconds() ?? 0);
        });
    }

    private static string NameOf(StateRoot root, ServerMember member) => root.Catalog.FindNodeById(member.Id)?.Name ?? member.Address;

    /// <summary>Null if the caller does not see the node. Without a leader the catalog cannot change, so gossip counts, too.</summary>
    private bool? IsAlive(StateRoot root, ServerMember member) =>
        root.Catalog.FindNodeById(member.Id) is { } node ? services.IsAliveInGossip(member.Id) && root.Catalog.FindCheck(node.Name, "serfHealth") is not { Status: not CheckStatus.Passing } : null;
}
