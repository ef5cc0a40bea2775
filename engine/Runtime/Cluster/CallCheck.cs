using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Finds out why a follower that hears its leader cannot call it, as <see cref="CallRule"/> decides (gossip-raft 8.3). Slow answers
/// start no probe, so a burst of writes causes no election. Thread-safe.
/// </summary>
/// <param name="server">The server.</param>
/// <param name="calls">Sends the probes.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class CallCheck(ServerRuntime server, IRpcClient calls, TimeProvider time, ILogger log)
{
    private static readonly Verdict s_none = new(Term: 0, CallFault.None, SendsAgentsAway: false);

    private volatile Verdict _verdict = s_none;
    private string? _lostLeaderId;

    /// <summary>Also answers the probes of other servers.</summary>
    public LinkProbes Probes { get; } = new(calls, server.Consensus.ServerAddressOf, time);

    /// <summary>The server to blame while this one cannot call its present leader.</summary>
    public CallFault Fault => Current.Fault;

    /// <summary>True while the agents of this server should use another.</summary>
    public bool SendsAgentsAway => Current.SendsAgentsAway;

    private Verdict Current => _verdict is var last && last.Term == server.Consensus.Now.Term ? last : s_none;

    /// <summary>Reports that a connection for calls to a server has broken, or could not be opened.</summary>
    public void OnCallsLost(string serverId)
    {
        if (serverId == server.LeaderId)
            Volatile.Write(ref _lostLeaderId, serverId);
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await time.Delay(TimeSpan.FromMilliseconds(CallRule.PauseMs), cancellation).ConfigureAwait(false);
            if (server.Consensus.Now is { Role: RaftRole.Follower, LeaderId: { } leaderId } position)
                await LookAsync(position, leaderId, cancellation).ConfigureAwait(false);
        }
    }

    private async Task LookAsync(ConsensusPosition position, string leaderId, CancellationToken cancellation)
    {
        bool wasLost = Interlocked.Exchange(ref _lostLeaderId, null) == leaderId;
        if (wasLost || Fault != CallFault.None || calls.IsStuck(server.Consensus.ServerAddressOf(leaderId)))
        {
            Take(position.Term, await JudgeAsync(position, leaderId, cancellation).ConfigureAwait(false), leaderId);
        }
        else if (position.CampaignsLast && position.Term != _verdict.Term)
        {
            // It has given way, and may have the bad link. Its successor may be busy with new agents, so this round blames no leader.
            bool reaches = await Probes.ReachesAsync(leaderId, cancellation).ConfigureAwait(false);
            Take(position.Term, reaches ? CallFault.None : CallFault.Follower, leaderId);
        }
    }

    private async Task<CallFault> JudgeAsync(ConsensusPosition position, string leaderId, CancellationToken cancellation)
    {
        string ownId = server.Status.ServerId;
        // All at the same time, because writes wait meanwhile.
        Task<bool> own = Probes.ReachesAsync(leaderId, cancellation);
        bool[] confirmed = await Task.WhenAll(position.Servers.Servers
            .Where(other => other.IsVoter && other.Id != ownId && other.Id != leaderId)
            .Select(other => Probes.ConfirmsAsync(other.Id, leaderId, cancellation))).ConfigureAwait(false);
        if (await own.ConfigureAwait(false))
            return CallFault.None;
        // A leader that has died or is cut off altogether is Raft's matter.
        if (server.Consensus.Now.Term != position.Term || !server.Freshness.Contact.IsKnown)
            return CallFault.None;
        return CallRule.Blame(position.Servers, ownId, confirmed.Count(static confirms => confirms));
    }

    private void Take(long term, CallFault fault, string leaderId)
    {
        CallFault before = _verdict.Term == term ? _verdict.Fault : CallFault.None;
        _verdict = new Verdict(term, fault, CallRule.SendsAgentsAway(fault, before));
        if (fault == before)
            return;
        server.BlameLeader(fault == CallFault.Leader ? term : 0);
        if (fault == CallFault.Leader)
            CallCheckLog.Leader(log, server.Consensus.AddressOf(leaderId));
        else if (fault == CallFault.Follower)
            CallCheckLog.Follower(log, server.Consensus.AddressOf(leaderId));
    }

    private sealed record Verdict(long Term, CallFault Fault, bool SendsAgentsAway);
}

/// <summary>Log lines of <see cref="CallCheck"/>.</summary>
internal static partial class CallCheckLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "most servers cannot call the leader, so it is asked to give way: leader={Leader}")]
    public static partial void Leader(ILogger log, string leader);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "this server hears the leader but cannot call it, so its agents are sent to other servers: leader={Leader}")]
    public static partial void Follower(ILogger log, string leader);
}
