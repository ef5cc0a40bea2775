using Microsoft.Extensions.Logging;
using Praetor.Core.Codec;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Core.State.Autopilot;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Manages the servers of the cluster while this server leads. Every two seconds it evaluates their health, promotes stable new servers to
/// voters, and removes dead ones (gossip-raft 6.1). Thread-safe.
/// </summary>
public sealed class Autopilot
{
    private static readonly TimeSpan s_judgePeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_cleanPeriod = TimeSpan.FromSeconds(10);

    private readonly ServerRuntime _server;
    private readonly Func<IReadOnlyList<Member>> _members;
    private readonly Func<AutopilotConfig> _rules;
    private readonly Func<string, bool> _forceLeave;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    /// <summary>Voters that this leader removed because they seemed dead. Only <see cref="RunAsync"/> uses it.</summary>
    private readonly HashSet<string> _removedVoters = [];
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
            servers, _server.Status.Term, _members(), _rules(), Volatile.Read(ref _state), _time.GetUtcNow());
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(s_judgePeriod, _time);
        do
        {
            if (!_server.IsReadyLeader)
            {
                _wasLeader = false;
                Volatile.Write(ref _state, null);
                continue;
            }

            if (!_wasLeader)
            {
                _wasLeader = true;
                _leadingSince = _cleanedAt = _time.GetTimestamp();
                _removedVoters.Clear();
            }

            await LookAsync().ConfigureAwait(false);
        }
        while (await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false));
    }

    private async Task LookAsync()
    {
        AutopilotConfig rules = _rules();
        TimeSpan stabilization = GoDuration.ToTimeSpan(rules.ServerStabilizationTimeNs);
        AutopilotState state = await JudgeAsync().ConfigureAwait(false);
        // A new leader has not observed the servers for long enough, so healthy ones count as stable (gossip-raft 6.1).
        if (_time.GetElapsedTime(_leadingSince) < stabilization * 1.1)
            stabilization = TimeSpan.Zero;
        if (ServerHealthEvaluator.ToPromote(state, stabilization, _removedVoters, _time.GetUtcNow()) is { } newcomer)
        {
            JudgedServer? replaced = ServerHealthEvaluator.ToReplace(state, rules, newcomer);
            if (replaced is null || await MakeRoomAsync(replaced).ConfigureAwait(false))
                await PromoteAsync(newcomer).ConfigureAwait(false);
            // The voters that were judged are no longer those of the configuration.
            if (replaced is not null)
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

    private async Task PromoteAsync(JudgedServer newcomer)
    {
        ClusterConfiguration servers = await ServersAsync().ConfigureAwait(false);
        if (!servers.Contains(newcomer.Id) || servers.IsVoter(newcomer.Id))
            return;
        if (await _server.ChangeServersAsync(servers.With(new ServerMember(newcomer.Id, newcomer.Address, IsVoter: true))).ConfigureAwait(false) is { } refusal)
            AutopilotLog.NotPromoted(_log, newcomer.Name, refusal);
        else
        {
            _removedVoters.Remove(newcomer.Id);
            AutopilotLog.Promoted(_log, newcomer.Name, newcomer.Id);
        }
    }

    /// <summary>
    /// Removes a dead server. A member of the pool is forced to leave, which also removes it from the configuration. Otherwise only the
    /// configuration changes.
    /// </summary>
    private async Task RemoveAsync(JudgedServer gone)
    {
        string name = gone.Name.Length > 0 ? gone.Name : gone.Address;
        AutopilotLog.Removing(_log, name, gone.Id);
        if (gone.IsVoter)
            _removedVoters.Add(gone.Id);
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

    [LoggerMessage(Level = LogLevel.Debug, Message = "Server not promoted yet: name={Name} reason={Reason}")]
    public static partial void NotPromoted(ILogger log, string name, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Attempting removal of failed server node: name={Name} id={Id}")]
    public static partial void Removing(ILogger log, string name, string id);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Server not removed yet: name={Name} reason={Reason}")]
    public static partial void NotRemoved(ILogger log, string name, string reason);
}
