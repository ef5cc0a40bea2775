using Microsoft.Extensions.Logging;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Keeps the Raft configuration in line with gossip (gossip-raft 4). Adds new servers without a vote (autopilot promotes them), updates
/// changed addresses, and removes servers that have left. Thread-safe.
/// </summary>
public sealed class ServerSetDuties(ServerRuntime server, string ownId, string ownName, ILogger log) : IServerSetDuties
{
    /// <inheritdoc/>
    public async ValueTask<bool> EnsureAsync(Member member, CancellationToken cancellation)
    {
        if (DatacenterServer.Of(member) is not { } found)
            return true;
        ClusterConfiguration servers = SetOf(await server.ConfigurationAsync(isStale: true, CancellationToken.None).ConfigureAwait(false));
        ServerMember? known = servers.Servers.FirstOrDefault(each => each.Id == found.Id);
        if (known is not null && known.Address == found.Address)
            return true;
        if (known is null && found.IsForeignTo(server.ClusterId))
        {
            ServerSetLog.Foreign(log, found.Name, found.Address, ownName, found.ClusterId, server.ClusterId);
            return true;
        }

        if (known is null && found.FeatureLevel < server.Root.FeatureLevel)
        {
            ServerSetLog.TooOld(log, found.Name, found.Address, found.FeatureLevel, server.Root.FeatureLevel);
            return true;
        }

        string? refusal = await server.ChangeServersAsync(servers.With(new ServerMember(found.Id, found.Address, known?.IsVoter ?? false))).ConfigureAwait(false);
        if (refusal is null)
            ServerSetLog.Added(log, found.Name, found.Id, found.Address);
        return refusal is null;
    }

    /// <inheritdoc/>
    public async ValueTask<bool> RemoveAsync(Member member, CancellationToken cancellation)
    {
        string id = member.Tags.GetValueOrDefault("id", "");
        if (member.Tags.GetValueOrDefault("role") != "consul" || id == ownId)
            return true;
        RaftConfiguration now = await server.ConfigurationAsync(isStale: true, CancellationToken.None).ConfigureAwait(false);
        if (now.Servers.FirstOrDefault(each => each.Server.Id == id) is not { } gone)
            return true;
        // A server that leaves properly requests its own removal.
        if (gone.SinceContact < RaftServer.ContactTime)
            return false;
        string? refusal = await server.ChangeServersAsync(SetOf(now).Without(id)).ConfigureAwait(false);
        if (refusal is null)
            ServerSetLog.Removed(log, member.Name, id);
        return refusal is null;
    }

    private static ClusterConfiguration SetOf(RaftConfiguration now) => new([.. now.Servers.Select(static each => each.Server)]);
}

/// <summary>Log events of the Raft configuration.</summary>
internal static partial class ServerSetLog
{
    [LoggerMessage(Level = LogLevel.Error, Message = "Not adding server {Name} at {Address} to the cluster of {OwnName}: it has a cluster of its own, and clusters are never merged. "
        + "To move it here, stop it, move its data directory away (it may be the last copy of that cluster), and start it without "
        + "bootstrap. One with -dev has neither: start it again with -join, which drops its data: "
        + "its_cluster={TheirCluster} own_cluster={OwnCluster}")]
    public static partial void Foreign(ILogger log, string name, string address, string ownName, string theirCluster, string ownCluster);

    [LoggerMessage(Level = LogLevel.Error, Message = "Not adding server {Name} at {Address}: its release is too old for this cluster. Install the release of the other servers there: "
        + "its_feature_level={Its} feature_level={InForce}")]
    public static partial void TooOld(ILogger log, string name, string address, int its, int inForce);

    [LoggerMessage(Level = LogLevel.Information, Message = "adding server to cluster: server={Name} id={Id} address={Address}")]
    public static partial void Added(ILogger log, string name, string id, string address);

    [LoggerMessage(Level = LogLevel.Information, Message = "removing server by ID: server={Name} id={Id}")]
    public static partial void Removed(ILogger log, string name, string id);

    [LoggerMessage(Level = LogLevel.Warning, Message = "a member claims to be a server, but cannot be verified: "
        + "member={Name} address={Address} error={Error}")]
    public static partial void Unverified(ILogger log, string name, string address, string error);
}
