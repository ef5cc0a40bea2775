using Praetor.Core.Ports;

namespace Praetor.Core.Consensus;

/// <summary>Roles of Raft section 5.1, with the pre-vote (Raft thesis 9.6) as a role of its own.</summary>
public enum RaftRole : byte
{
    /// <summary>Follows a leader or waits for one.</summary>
    Follower,

    /// <summary>Asks whether it could win an election.</summary>
    PreCandidate,

    /// <summary>Requests votes.</summary>
    Candidate,

    /// <summary>Accepts proposals and replicates them.</summary>
    Leader,
}

/// <summary>The durable state of a server at its start.</summary>
/// <param name="Id">Id of this server.</param>
/// <param name="SnapshotServers">Configuration in the snapshot; empty without a snapshot.</param>
/// <param name="Configurations">Configurations in the log after the snapshot, with their indexes, in order.</param>
/// <param name="HardState">Saved term and vote.</param>
/// <param name="Log">Terms and sizes of the log entries.</param>
/// <param name="SnapshotIndex">Last index of the newest snapshot, which is always committed.</param>
public sealed record RaftStart(string Id, ClusterConfiguration SnapshotServers, IReadOnlyList<(long Index, ClusterConfiguration Servers)> Configurations, HardState HardState, LogMetadata Log,
    long SnapshotIndex)
{
    /// <summary>A new unique cluster id. The server uses it if it leads a cluster without one.</summary>
    public string NewClusterId { get; init; } = "";

    /// <inheritdoc cref="Raft.IsSetAside"/>
    public bool IsSetAside { get; init; }

    /// <summary>
    /// Returns the state to save if the disk has lost writes. The only voter has no leader to wait for. A server that was recovering
    /// already may only seem to be the only voter, because it has just the beginning of the log.
    /// </summary>
    public HardState AfterLoss()
    {
        ClusterConfiguration servers = Configurations.Count > 0 ? Configurations[^1].Servers : SnapshotServers;
        HardState state = HardState.Term >= Log.LastTerm ? HardState : new HardState(Log.LastTerm, null);
        return state with { IsRecovering = HardState.IsRecovering || !servers.IsOnlyVoter(Id) };
    }
}

/// <summary>
/// Raft (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", and Ongaro's thesis) as a pure state machine: events
/// in, effects out. It does no I/O and has no threads or clock; randomness comes from a seeded generator. It relies only on durable facts
/// that an event has reported. A vote is sent and counted after it is saved. An entry is acknowledged and counted after the log has
/// reported it durable.
/// </summary>
public sealed partial class Raft
{
    /// <summary>
    /// Largest accepted lead of a message's term. Each election adds one, so a larger lead means damage or an attack. Following it could
    /// exhaust the range of terms, and no election could succeed again.
    /// </summary>
    private const long MaxTermsAhead = 1L << 32;

    /// <summary>Most messages that wait for the disk. One that hangs would otherwise collect the answers to all heartbeats.</summary>
    private const int MaxHeldMessages = 1024;

    private readonly string _id;
    private RaftOptions _options;
    private readonly Random _random;
    private readonly LogMetadata _log;
    private readonly List<(long Index, ClusterConfiguration Servers)> _configurations;
    private readonly Queue<OpenWrite> _openWrites = new();
    private readonly List<RaftMessage> _held = [];
    private HardState _hardState;
    private long _hardStateWrite;
    private long _hardStateSinceMs;
    private long _lastWrite;
    private long _persistedWrite;
    private long _durableIndex;
    private long _nowMs;
    private long _electionDueMs;
    private long _leaderContactMs;
    private long _leadersCommitIndex;
    private long _promisedUntilMs;
    private bool _isLeaderGone;

    private struct OpenWrite
    {
        public long Number;
        public long LastIndex;
        public long StartedMs;
    }

    /// <summary>Creates a server after its start: a follower that does not know a leader yet.</summary>
    public Raft(RaftStart start, RaftOptions options, Random random, long nowMs)
    {
        _id = start.Id;
        _options = options;
        _random = random;
        _log = start.Log;
        _configurations = [(start.SnapshotIndex, start.SnapshotServers)];
        foreach ((long index, ClusterConfiguration servers) in start.Configurations)
            AddConfiguration(index, servers);
        _newClusterId = start.NewClusterId;
        IsSetAside = start.IsSetAside;
        // If the log contains a later term than the saved one, this server has seen that term and must not go back.
        _hardState = start.HardState.Term >= _log.LastTerm ? start.HardState : new HardState(_log.LastTerm, null);
        // An empty server cannot know whether it is new or was emptied.
        if (Servers.Servers.Count == 0)
            _hardState = _hardState with { IsRecovering = true };
        _durableIndex = _log.LastIndex;
        CommitIndex = _snapshotIndex = start.SnapshotIndex;
        _nowMs = nowMs;
        // Before the restart it may have promised a leader not to vote, so it waits out the longest lease.
        _leaderContactMs = nowMs;
        _promisedUntilMs = nowMs + Math.Max(options.LeaseMs, options.LongestLeaseMs);
        _isLeaderGone = true;
        // A single voter has no leader to wait for; waiting would only delay the start.
        _electionDueMs = IsLoneVoter ? nowMs : nowMs + RandomElectionTimeoutMs();
    }

    /// <summary>Id of this server.</summary>
    public string Id => _id;

    /// <summary>Current role.</summary>
    public RaftRole Role { get; private set; }

    /// <summary>Current term.</summary>
    public long Term => _hardState.Term;

    /// <summary>Id of the leader in this term, if known.</summary>
    public string? LeaderId { get; private set; }

    /// <summary>True while this server campaigns because the leader transfers leadership to it.</summary>
    public bool IsTakingOver => Role == RaftRole.Candidate && _isTransferElection;

    /// <summary>The current configuration: the newest one in the log, committed or not (Raft section 6).</summary>
    public ClusterConfiguration Servers => _configurations[^1].Servers;

    /// <summary>Index of the log entry that contains <see cref="Servers"/>.</summary>
    public long ServersIndex => _configurations[^1].Index;

    /// <summary>Last index in the log, durable or not.</summary>
    public long LastIndex => _log.LastIndex;

    /// <summary>Term of the last entry.</summary>
    public long LastTerm => _log.LastTerm;

    /// <summary>Last index that is durable on this server.</summary>
    public long DurableIndex => _durableIndex;

    /// <summary>Highest index known to be committed.</summary>
    public long CommitIndex { get; private set; }

    /// <summary>Highest commit index that it has heard of. Its log may end before that.</summary>
    public long HeardCommitIndex => Math.Max(CommitIndex, _leadersCommitIndex);

    /// <summary>Time of the last contact with a leader, in milliseconds.</summary>
    public long LeaderContactMs => Role == RaftRole.Leader ? _nowMs : _leaderContactMs;

    /// <summary>
    /// Index of the first entry of this leader's term. The leader may serve reads only after applying it, because only then does it know
    /// all committed entries (Raft section 8).
    /// </summary>
    public long TermStartIndex { get; private set; }

    /// <summary>True for a leader without followers. It sends no messages and needs no clock.</summary>
    public bool IsAlone => Role == RaftRole.Leader && _peers.Count == 0 && IsLoneVoter;

    private bool IsLoneVoter => Servers.IsOnlyVoter(_id);

    /// <summary>
    /// Changes the options at any time. Promises made under the old options stay valid, and running timeouts keep their length.
    /// </summary>
    public void Tune(RaftOptions options)
    {
        _options = options;
        Promise();
    }

    /// <summary>Handles one event and adds its effects.</summary>
    public void Step(in RaftEvent happened, RaftEffects effects)
    {
        _nowMs = Math.Max(_nowMs, happened.NowMs);
        switch (happened.Kind)
        {
            case RaftEventKind.Tick:
                OnTick(effects);
                break;
            case RaftEventKind.Propose:
                OnPropose(happened.Sizes.Span, effects);
                break;
            case RaftEventKind.Message:
                OnMessage(happened.Message, effects);
                break;
            case RaftEventKind.Persisted:
                OnPersisted(happened.Number, effects);
                break;
            case RaftEventKind.SnapshotPersisted:
                OnSnapshotPersisted(happened.Number, happened.Bytes, happened.KeepsNoTrail, effects);
                break;
            case RaftEventKind.SnapshotReceived:
                OnSnapshotReceived(happened.Number, happened.Term, happened.Servers!, effects);
                break;
            case RaftEventKind.SnapshotSent:
                OnSnapshotSent(happened.Peer!, happened.Number, happened.IsOk);
                break;
            case RaftEventKind.PeerUnreachable:
                OnPeerUnreachable(happened.Peer!);
                break;
            case RaftEventKind.ConfirmRead:
                OnConfirmRead(happened.Number, effects);
                break;
            case RaftEventKind.ChangeServers:
                OnChangeServers(happened.Servers!, effects);
                break;
            case RaftEventKind.Transfer:
                OnTransfer(happened.Peer, effects);
                break;
            case RaftEventKind.GiveWay:
                GiveWay(happened.Reason!, effects);
                break;
            case RaftEventKind.BlameLeader:
                _blamedTerm = happened.Term;
                break;
            case RaftEventKind.Bootstrap:
                OnBootstrap(happened.Servers!, effects);
                break;
        }
    }

    /// <summary>Ends a series of steps; a leader then sends all new entries together. Call it once before executing the effects.</summary>
    public void Flush(RaftEffects effects)
    {
        if (Role == RaftRole.Leader)
            Replicate(effects);
        CompactIfCaughtUp(effects);
        effects.NextTickMs = NextTickMs();
    }

    private long? NextTickMs() => Role switch
    {
        RaftRole.Leader => IsAlone ? null : _heartbeatDueMs,
        _ => MayCampaign && !IsSavingVote ? _electionDueMs : null,
    };

    private void OnTick(RaftEffects effects)
    {
        if (Role == RaftRole.Leader)
            LeaderTick(effects);
        else if (_nowMs >= _electionDueMs && MayCampaign && !IsSavingVote)
            ElectionTick(effects);
    }

    private void OnMessage(in RaftMessage message, RaftEffects effects)
    {
        if (message.To != _id || !IsTrusted(message, effects))
            return;
        switch (message.Kind)
        {
            case RaftMessageKind.PreVote:
                OnPreVote(message, effects);
                break;
            case RaftMessageKind.PreVoteReply:
                OnPreVoteReply(message, effects);
                break;
            case RaftMessageKind.Vote:
                OnVote(message, effects);
                break;
            case RaftMessageKind.VoteReply:
                OnVoteReply(message, effects);
                break;
            case RaftMessageKind.Append:
                OnAppend(message, effects);
                break;
            case RaftMessageKind.AppendReply:
                OnAppendReply(message, effects);
                break;
            case RaftMessageKind.TimeoutNow:
                OnTimeoutNow(message, effects);
                break;
        }
    }

    /// <summary>
    /// Accepts requests from any server of this cluster, because the entry that added the sender may not have arrived yet. Accepts replies
    /// only from servers of the configuration, as only these receive requests.
    /// </summary>
    private bool IsTrusted(in RaftMessage message, RaftEffects effects)
    {
        if (Servers.IsForeign(message.From, message.ClusterId))
        {
            effects.ForeignServer = message.From;
            return false;
        }

        if (message.Term - Term > MaxTermsAhead)
        {
            effects.Violation = $"term {message.Term} of server {message.From} is out of range, this server is in term {Term}";
            return false;
        }

        if (Servers.ClusterId.Length == 0 && message.ClusterId.Length > 0)
            _newClusterId = message.ClusterId;
        return !message.IsReply || Servers.Contains(message.From);
    }

    /// <summary>All writes up to this number are durable. Sends the votes and acknowledgements that waited for them.</summary>
    private void OnPersisted(long write, RaftEffects effects)
    {
        bool wasSavingVote = IsSavingVote;
        _persistedWrite = Math.Max(_persistedWrite, write);
        if (_openWrites.TryPeek(out OpenWrite oldest) && oldest.Number <= write)
            WriteTimes.Add(oldest.StartedMs, _nowMs);
        bool more = false;
        while (_openWrites.TryPeek(out OpenWrite open) && open.Number <= write)
        {
            _openWrites.Dequeue();
            more |= open.LastIndex > _durableIndex;
            _durableIndex = Math.Max(_durableIndex, open.LastIndex);
        }

        if (IsHardStateDurable)
        {
            effects.Messages.AddRange(_held);
            _held.Clear();
            if (wasSavingVote)
                AwaitOtherVotes(_nowMs - _hardStateSinceMs);
            if (Role == RaftRole.Candidate)
                CountVote(_id, Faults, effects);
        }

        if (!more)
            return;
        if (Role == RaftRole.Leader)
            AdvanceCommit(effects);
        else
            AcknowledgeDurable(effects);
    }

    private bool IsHardStateDurable => _persistedWrite >= _hardStateWrite;

    /// <summary>Holds messages back until their term is durable. A crash could otherwise make this server forget the term.</summary>
    private void Send(in RaftMessage message, RaftEffects effects)
    {
        if (_held.Count >= MaxHeldMessages)
            return;
        (IsHardStateDurable ? effects.Messages : _held).Add(message.IsReply
            ? message with { Faults = Faults, IsLeaving = IsLeaving && message.Kind == RaftMessageKind.AppendReply }
            : message);
    }

    private void Save(HardState state, RaftEffects effects)
    {
        if (state.Term != _hardState.Term)
            _held.Clear();
        _hardState = state;
        _hardStateSinceMs = _nowMs;
        // A new term and the vote in it share one sync.
        if (effects.Writes is [.., { HardState: not null } last])
        {
            effects.Writes[^1] = last with { HardState = state };
            return;
        }

        _hardStateWrite = ++_lastWrite;
        effects.Writes.Add(new LogWrite(_lastWrite) { HardState = state });
        _openWrites.Enqueue(new OpenWrite { Number = _lastWrite, StartedMs = _nowMs });
    }

    /// <summary>Requests a write of the entries added since <paramref name="firstEntry"/> of the effects.</summary>
    private void WriteEntries(int firstEntry, long? truncateFrom, RaftEffects effects)
    {
        _lastWrite++;
        effects.Writes.Add(new LogWrite(_lastWrite) { TruncateFrom = truncateFrom, EntryCount = effects.Entries.Count - firstEntry });
        _openWrites.Enqueue(new OpenWrite { Number = _lastWrite, LastIndex = _log.LastIndex, StartedMs = _nowMs });
    }

    private void AddEntry(in EntryShape shape, bool isProposed, RaftEffects effects)
    {
        _log.Append(shape.Term, shape.SizeBytes);
        effects.Entries.Add(new NewEntry(_log.LastIndex, shape, isProposed));
        if (shape.Servers is { } servers)
            Adopt(_log.LastIndex, servers, effects);
    }

    /// <summary>Becomes a follower: of a newer term, or of this term's leader.</summary>
    private void Follow(long term, string? leader, RaftEffects effects)
    {
        bool changed = Role != RaftRole.Follower || term != Term || LeaderId != leader;
        if (Role == RaftRole.Leader)
            StopLeading(effects);
        if (term > Term)
            Save(_hardState with { Term = term, VotedFor = null }, effects);
        if (Role != RaftRole.Follower)
            _electionDueMs = _nowMs + RandomElectionTimeoutMs();
        Role = RaftRole.Follower;
        LeaderId = leader;
        _votes = null;
        effects.RoleChanged |= changed;
    }

    private void Commit(long index, RaftEffects effects)
    {
        if (index <= CommitIndex)
            return;
        CommitIndex = index;
        effects.CommitIndex = index;
    }
}
