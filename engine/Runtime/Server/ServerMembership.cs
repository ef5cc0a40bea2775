using System.Text;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Runtime.Consensus;

namespace Praetor.Runtime.Server;

/// <summary>
/// Reads and changes the Raft configuration and leadership for operators. The leader executes changes; any server accepts them.
/// Thread-safe.
/// </summary>
internal sealed class ServerMembership(ConsensusView consensus, LeaderClient leader, RaftLoop raftLoop)
{
    /// <inheritdoc cref="ServerRuntime.ConfigurationAsync"/>
    public Task<RaftConfiguration> ConfigurationAsync(bool isStale, CancellationToken cancellation) => isStale
        ? ConfigurationHereAsync()
        : leader.AskAsync(ConfigurationHereAsync, static answer => RaftConfiguration.Decode(answer.Span), ServerMethod.Configuration, default, cancellation);

    /// <inheritdoc cref="ServerRuntime.RemoveServerAsync"/>
    public Task<string?> RemoveAsync(string id, CancellationToken cancellation) =>
        leader.AskAsync(() => RemoveHereAsync(id), ReasonOf, ServerMethod.RemoveServer, Encoding.UTF8.GetBytes(id), cancellation);

    /// <inheritdoc cref="ServerRuntime.TransferLeadershipAsync"/>
    public Task<string?> TransferLeadershipAsync(string? toServerId, CancellationToken cancellation) =>
        leader.AskAsync(() => TransferHereAsync(toServerId ?? ""), ReasonOf, ServerMethod.TransferLeadership, Encoding.UTF8.GetBytes(toServerId ?? ""), cancellation);

    /// <inheritdoc cref="ServerRuntime.ChangeServersAsync"/>
    public Task<string?> ChangeAsync(ClusterConfiguration servers) => raftLoop.RequestAsync(RaftEvent.ChangeServers(raftLoop.NowMs, servers));

    /// <inheritdoc cref="ServerRuntime.TransferLeadershipHereAsync"/>
    public Task<string?> BeginTransferAsync(string? id) => raftLoop.RequestAsync(RaftEvent.Transfer(raftLoop.NowMs, id));

    public Task<RaftConfiguration> ConfigurationHereAsync() => raftLoop.InspectAsync(raft => RaftConfiguration.Of(raft, raftLoop.NowMs));

    public async Task<string?> RemoveHereAsync(string id)
    {
        if (!consensus.IsReadyLeader)
            throw new NotLeaderException();
        ClusterConfiguration servers = consensus.Now.Servers;
        return servers.Contains(id) ? await ChangeAsync(servers.Without(id)).ConfigureAwait(false) : $"id \"{id}\" was not found in the Raft configuration";
    }

    public async Task<string?> TransferHereAsync(string id)
    {
        if (!consensus.IsReadyLeader)
            throw new NotLeaderException();
        if (id.Length > 0 && !consensus.Now.Servers.Contains(id))
            return $"Could not find address for server id {id}";
        return await BeginTransferAsync(id.Length == 0 ? null : id).ConfigureAwait(false);
    }

    private static string? ReasonOf(ReadOnlyMemory<byte> answer) => answer.IsEmpty ? null : Encoding.UTF8.GetString(answer.Span);
}
