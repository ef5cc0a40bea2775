using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Core.State.Autopilot;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Manages the servers of the cluster while this server leads. Every two seconds it evaluates their health, promotes stable new servers to
/// voters, takes the votes of leaving ones, and removes dead ones (gossip-raft 6.1). Thread-safe.
/// </summary>
public sealed class Autopilot
{
    private static readonly TimeSpan s_judgePeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_urgentPeriod = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_cleanPeriod = TimeSpan.FromSeconds(10);

    private readonly ServerRuntime _server;
    private readonly Func<IReadOnlyList<Member>> _members;
    private readonly Func<AutopilotConfig> _rules;
    private readonly Func<string, bool> _forceLeave;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private AutopilotState? _state;
    private long _leadingSince;
    private long _cleanedAt;
    private bool _wasLeader;

    /// <summary>Creates an autopilot; start it with <see cref="RunAsync"/>.</summary>
    /// <param name="server">The local server.</param>
    /// <param name="members">Returns the current LAN members.</param>
    /// <param name="rules">Returns the current settings.</param>
    /// <param name="forceLeave">Marks a failed member as left.</param>
    /// <param name="time">Clock.</param>
    /// <param name="log">Log.</param>
    public Autopilot(ServerRuntime server, Func<IReadOnlyList<Member>> members, Func<AutopilotConfig> rules, Func<string, bool> forceLeave, TimeProvider time, ILogger log)
    {
        _server = server;
        _members = members;
        _rules = rules;
        _forceLeave = forceLeave;
        _time = time;
        _log = log;
    }

    /// <summary>The last evaluation; null on a server that does not lead.</summary>
    public AutopilotState? State => _server.IsReadyLeader ? Volatile.Read(ref _state) : null;

    /// <summary>Evaluates all servers now.</summary>
    public async Task<AutopilotState> JudgeAsync()
    {
        AutopilotState state = await EvaluateAsync(isStale: true, CancellationToken.None).ConfigureAwait(false);
        Volatile.Write(ref _state, state);
        return state;
    }

    /// <summary>Evaluates all servers without keeping the result. Only the leader knows their logs; a stale answer lacks them.</summary>
    internal async Task<AutopilotState> EvaluateAsync(bool isStale, CancellationToken cancellation)
    {
        RaftConfiguration servers = await _server.ConfigurationAsync(isStale, cancellation).ConfigureAwait(false);
        return ServerHealthEvaluator.Judge(
            servers, _server.Status.Term, _members(), _rules(), Volatile.Read(ref _state), _time.GetUtcNow(), _time.GetElapsedTime(0));
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = _time.Ticker(s_judgePeriod);
        while (true)
        {
            // A new configuration counts as a change of leadership.
            Task changed = _server.NextLeadershipChange;
            Task tick = timer.WaitForNextTickAsync(cancellation).AsTask();
            await LookAsync().ConfigureAwait(false);
            bool isUrgent = State is { } state && ServerHealthEvaluator.IsUrgent(state);
            if (isUrgent || await Task.WhenAny(tick, changed).ConfigureAwait(false) == changed)
                timer.Period = s_urgentPeriod;
            await tick.ConfigureAwait(false);
            if (timer.Period != s_judgePeriod)
                timer.Period = s_judgePeriod;
        }
    }

    private async Task LookAsync()
    {
        if (!_server.IsReadyLeader)
        {
            _wasLeader = false;
            Volatile.Write(ref _state, null);
            return;
        }

        if (!_wasLeader)
        {
            _wasLeader = true;
            _leadingSince = _cleanedAt = _time.GetTimestamp();
        }

        AutopilotConfig rules = _rules();
        TimeSpan stabilization = GoDuration.ToTimeSpan(rules.ServerStabilizationTimeNs);
        AutopilotState state = await JudgeAsync().ConfigureAwait(false);
        if (_server.IsLeaving)
            return;
        // A new leader has not observed the servers for long enough, so healthy ones count as stable (gossip-raft 6.1).
        if (_time.GetElapsedTime(_leadingSince) < stabilization * 1.1)
            stabilization = TimeSpan.Zero;
        if (ServerHealthEvaluator.ToPromote(state, stabilization) is { } newcomer)
        {
            JudgedServer? replaced = ServerHealthEvaluator.ToReplace(state, rules, newcomer);
            if (replaced is null || await MakeRoomAsync(replaced).ConfigureAwait(false))
                await SetVoteAsync(newcomer, isVoter: true).ConfigureAwait(false);
            // The voters that were judged are no longer those of the configuration.
            if (replaced is not null)
                return;
        }
        else if ((ServerHealthEvaluator.ToDemote(state, rules) ?? ServerHealthEvaluator.DevToDemote(state)) is { } demoted)
        {
            await SetVoteAsync(demoted, isVoter: false).ConfigureAwait(false);
            return;
        }
        else if (ServerHealthEvaluator.SuccessorOfDev(state) is { } successor)
        {
            await HandOverAsync(successor).ConfigureAwait(false);
            return;
        }

        if (_time.GetElapsedTime(_cleanedAt) < s_cleanPeriod)
            return;
        _cleanedAt = _time.GetTimestamp();
        foreach (JudgedServer gone in ServerHealthEvaluator.ToRemove(state, rules))
            await RemoveAsync(gone).ConfigureAwait(false);
    }

    private async Task<ClusterConfiguration> ServersAsync()
    {
        RaftConfiguration now = await _server.ConfigurationAsync(isStale: true, CancellationToken.None).ConfigureAwait(false);
        return new ClusterConfiguration([.. now.Servers.Select(static server => server.Server)]);
    }

    /// <summary>Removes a dead voter. True once that is committed, because Raft takes one change at a time.</summary>
    private async Task<bool> MakeRoomAsync(JudgedServer replaced)
    {
        await RemoveAsync(replaced).ConfigureAwait(false);
        RaftConfiguration now = await _server.ConfigurationAsync(isStale: true, CancellationToken.None).ConfigureAwait(false);
        ConsensusView consensus = _server.Consensus;
        return now.Servers.All(server => server.Server.Id != replaced.Id)
            && await consensus.WaitUntilAppliedAsync(now.Index, consensus.Hold(), CancellationToken.None).ConfigureAwait(false);
    }

    private async Task HandOverAsync(JudgedServer successor)
    {
        if (await _server.TransferLeadershipHereAsync(successor.Id).ConfigureAwait(false) is { } refusal)
            AutopilotLog.NotHandedOver(_log, successor.Name, refusal);
        else
            AutopilotLog.HandingOver(_log, successor.Name);
    }

    private async Task SetVoteAsync(JudgedServer judged, bool isVoter)
    {
        ClusterConfiguration servers = await ServersAsync().ConfigureAwait(false);
        if (!servers.Contains(judged.Id) || servers.IsVoter(judged.Id) == isVoter)
            return;
        ClusterConfiguration next = servers.With(new ServerMember(judged.Id, judged.Address, isVoter));
        if (await _server.ChangeServersAsync(next).ConfigureAwait(false) is { } refusal)
            AutopilotLog.VoteUnchanged(_log, judged.Name, refusal);
        else if (isVoter)
            AutopilotLog.Promoted(_log, judged.Name, judged.Id);
        else
            AutopilotLog.Demoted(_log, judged.LeavingFor is null ? "has no disk" : "is leaving", judged.Name, judged.Id);
    }

    /// <summary>
    /// Removes a dead server. A member of the pool is forced to leave, which also removes it from the configuration. Otherwise only the
    /// configuration changes.
    /// </summary>
    private async Task RemoveAsync(JudgedServer gone)
    {
        string name = gone.Name.Length > 0 ? gone.Name : gone.Address;
        AutopilotLog.Removing(_log, name, gone.Id);
        if (gone.Status == MemberStatus.Failed)
            _forceLeave(gone.Name);
        // Never forwarded: the server may answer the next leader.
        ClusterConfiguration servers = await ServersAsync().ConfigureAwait(false);
        if (servers.Contains(gone.Id) && await _server.ChangeServersAsync(servers.Without(gone.Id)).ConfigureAwait(false) is { } refusal)
            AutopilotLog.NotRemoved(_log, name, refusal);
    }
}

/// <summary>Log lines of the autopilot.</summary>
internal static partial class AutopilotLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Promoting server: name={Name} id={Id}")]
    public static partial void Promoted(ILogger log, string name, string id);

    [LoggerMessage(Level = LogLevel.Information, Message = "Demoting server, because it {Reason}: name={Name} id={Id}")]
    public static partial void Demoted(ILogger log, string reason, string name, string id);

    [LoggerMessage(Level = LogLevel.Information, Message = "Transferring leadership to a server with a disk: name={Name}")]
    public static partial void HandingOver(ILogger log, string name);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Leadership not transferred yet: name={Name} reason={Reason}")]
    public static partial void NotHandedOver(ILogger log, string name, string reason);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Vote of a server not changed yet: name={Name} reason={Reason}")]
    public static partial void VoteUnchanged(ILogger log, string name, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Attempting removal of failed server node: name={Name} id={Id}")]
    public static partial void Removing(ILogger log, string name, string id);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Server not removed yet: name={Name} reason={Reason}")]
    public static partial void NotRemoved(ILogger log, string name, string reason);
}
