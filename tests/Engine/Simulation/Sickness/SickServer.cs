using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.Views;

namespace Praetor.Tests.Simulation.Sickness;

/// <summary>
/// A server with the product's timing. <see cref="Raft"/>, <see cref="CopyAge"/> and <see cref="AsideRule"/> are the product's; its disk
/// and its apply loop are models that can be slow or stuck.
/// </summary>
internal sealed class SickServer
{
    private static readonly RaftOptions s_options = new();

    private readonly SickWorld _world;
    private readonly RaftEffects _effects = new();
    private readonly List<EntryShape> _log = [];
    private readonly List<LogWrite> _unsynced = [];
    private readonly CopyAge _age;

    /// <summary>No two machines are equally fast.</summary>
    private readonly double _pace;
    private bool _isSyncing;
    private bool _isApplying;
    private long _tickAtMs = long.MaxValue;
    private long _asideSinceMs;
    private long _syncedSinceMs;
    private long _campaignedMs;

    public SickServer(SickWorld world, string id, ClusterConfiguration servers)
    {
        _world = world;
        Id = id;
        _pace = 0.95 + (world.Random.NextDouble() / 10);
        Calls = new SickCalls(world, this);
        _age = new CopyAge(world.NowMs);
        var start = new RaftStart(id, servers, [], new HardState(1, null), new LogMetadata(), SnapshotIndex: 0);
        Core = new Raft(start, s_options, new Random(world.Random.Next()), world.NowMs);
    }

    public string Id { get; }

    public Raft Core { get; }

    public SickCalls Calls { get; }

    public Ailment Ailment { get; private set; }

    public bool IsUp { get; set; } = true;

    public long Applied { get; private set; }

    public bool Leads => IsUp && Core.Role == RaftRole.Leader;

    public bool IsReadyLeader => Leads && Applied >= Core.TermStartIndex;

    public bool IsAside { get; private set; }

    /// <summary>The server that gets the requests of this one while it stands aside.</summary>
    public SickServer? StandIn { get; private set; }

    public LeaderContact Contact
    {
        get
        {
            long silenceMs = _age.SilenceMs(Leads, _world.NowMs);
            long ageMs = _world.Missing == MissingRepair.AgeByHeartbeat ? silenceMs : _age.AgeMs(Applied, Leads, _world.NowMs);
            return LeaderContact.Of(Core.LeaderId, silenceMs, ageMs);
        }
    }

    /// <summary>What it answers agents and other servers.</summary>
    public LeaderContact Reported => IsAside || Calls.SendsAgentsAway ? Contact.AsLost() : Contact;

    public void Start()
    {
        Step(RaftEvent.Tick(_world.NowMs));
        _world.Repeat(LookAtOthers);
        Calls.Start();
        if (_world.Missing == MissingRepair.HandoverToAnyone)
            _world.Repeat(HandOverToAnyone);
    }

    public void Suffer(Ailment ailment)
    {
        Ailment = ailment;
        Sync();
        Apply();
    }

    /// <summary>True if it has applied the entry that it proposed at this index in this term.</summary>
    public bool HasApplied(long index, long term) => Applied >= index && _log[(int)index - 1].Term == term;

    public void Step(RaftEvent happened)
    {
        if (!IsUp || IsTooLate(happened))
            return;
        _effects.Clear();
        Core.Step(happened, _effects);
        Core.Flush(_effects);
        if (_effects.Violation is { } violation)
            throw new InvalidOperationException($"safety: {violation}");
        Write();
        if (_effects.RoleChanged)
            NoteRole();
        NoteCommits();
        _age.Note(Core, Applied);
        foreach (RaftMessage message in _effects.Messages)
            _world.Network.Send(this, message with { Entries = EntriesOf(message) });
        Arm(_effects.NextTickMs ?? long.MaxValue);
        Sync();
        Apply();
    }

    private EntryShape[] EntriesOf(in RaftMessage message) =>
        message.Count == 0 ? [] : [.. _log.GetRange((int)message.Index, message.Count)];

    private LeaderAnswer? Ask(SickServer other) => _world.Network.Carries(this, other) ? new LeaderAnswer(other.Reported) : null;

    private bool IsTooLate(in RaftEvent happened) => _world.Missing == MissingRepair.FixedElectionDeadline
        && happened is { Kind: RaftEventKind.Message, Message.Kind: RaftMessageKind.VoteReply }
        && _world.NowMs - _campaignedMs > 2 * s_options.ElectionTimeoutMs;

    private void Write()
    {
        int next = 0;
        foreach (LogWrite write in _effects.Writes)
        {
            if (write.TruncateFrom is { } from)
                _log.RemoveRange((int)from - 1, _log.Count - (int)from + 1);
            for (int end = next + write.EntryCount; next < end; next++)
                _log.Add(_effects.Entries[next].Shape);
            _unsynced.Add(write);
        }
    }

    private void NoteRole()
    {
        _world.Trace($"{Id} is {Core.Role} in term {Core.Term} {_effects.SteppedDown}");
        if (Core.Role == RaftRole.Candidate)
            _campaignedMs = _world.NowMs;
        if (Leads && !_world.Leaders.TryAdd(Core.Term, this) && _world.Leaders[Core.Term] != this)
            throw new InvalidOperationException($"safety: two leaders in term {Core.Term}");
    }

    private void NoteCommits()
    {
        while (_world.Commits.Count < Core.CommitIndex)
            _world.Commits.Add((_log[_world.Commits.Count].Term, _world.NowMs));
        if (_effects.CommitIndex is { } index && _world.Commits[(int)index - 1].Term != _log[(int)index - 1].Term)
            throw new InvalidOperationException($"safety: {Id} commits another entry at {index}");
    }

    /// <summary>An early tick does no harm, so a timer is only ever set to an earlier time.</summary>
    private void Arm(long atMs)
    {
        if (atMs >= _tickAtMs)
            return;
        _tickAtMs = atMs;
        _world.After(Math.Max(1, atMs - _world.NowMs), () =>
        {
            if (_tickAtMs != atMs)
                return;
            _tickAtMs = long.MaxValue;
            Step(RaftEvent.Tick(_world.NowMs));
        });
    }

    /// <summary>As the log's writer does: one sync for each vote and truncation, and one for all entries that wait.</summary>
    private void Sync()
    {
        if (_isSyncing || _unsynced.Count == 0 || Ailment == Ailment.HungDisk)
            return;
        int syncs = _unsynced.Count(static write => write.HardState is not null || write.TruncateFrom is not null)
            + (_unsynced.Exists(static write => write.EntryCount > 0) ? 1 : 0);
        long last = _unsynced[^1].Number;
        _unsynced.Clear();
        _isSyncing = true;
        _syncedSinceMs = _world.NowMs;
        long eachMs = Ailment == Ailment.SlowDisk ? (long)(_world.Sickness.SyncMs * _pace) : _world.Random.Next(1, 8);
        _world.After(syncs * eachMs, () =>
        {
            _isSyncing = false;
            Step(RaftEvent.Persisted(_world.NowMs, last));
        });
    }

    private void Apply()
    {
        if (_isApplying || Applied >= Core.CommitIndex || Ailment == Ailment.StuckApply)
            return;
        bool isSlow = Ailment == Ailment.SlowApply;
        long through = isSlow ? Applied + 1 : Core.CommitIndex;
        _isApplying = true;
        _world.After(isSlow ? (long)Math.Round(_world.Sickness.ApplyMs * _pace) : 1, () =>
        {
            _isApplying = false;
            Applied = through;
            Apply();
        });
    }

    /// <summary>One round of <c>StandIns</c>.</summary>
    private long LookAtOthers()
    {
        List<SickServer> others = _world.Servers.FindAll(server => server != this && server.IsUp);
        bool isAside = IsUp && AsideRule.IsBehind(Contact, IsAside);
        if (isAside)
        {
            LeaderAnswer?[] answers = [.. others.Select(Ask)];
            StandIn = others.ElementAtOrDefault(Array.FindIndex(answers, AsideRule.KeepsUp));
            isAside = _world.Missing == MissingRepair.AsideAmongEquals
                || AsideRule.StandsAside(Contact, IsAside, hasBacklog: Applied < Core.CommitIndex, answers);
        }

        if (isAside != IsAside)
        {
            _world.Trace($"{Id} {(isAside ? "stands aside" : "answers again")} at the age of {Contact.AgeMs} ms");
            IsAside = isAside;
            _asideSinceMs = _world.NowMs;
        }

        if (IsAside && _world.NowMs - _asideSinceMs >= AsideRule.GiveWayMs && _world.Missing != MissingRepair.StaysWhileBehind)
            Step(RaftEvent.GiveWay(_world.NowMs, "behind"));
        return AsideRule.PeriodMs;
    }

    private long HandOverToAnyone()
    {
        if (Leads && _isSyncing && _world.NowMs - _syncedSinceMs >= s_options.DiskStallMs)
            Step(RaftEvent.Transfer(_world.NowMs, peer: null));
        return s_options.HeartbeatMs;
    }
}
