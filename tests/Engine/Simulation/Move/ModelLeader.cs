using Praetor.Core.Move;
using Praetor.Core.State.Move;

namespace Praetor.Tests.Simulation.Move;

/// <summary>Asks a datacenter for an attempt: by the operator, or by the datacenter that decides.</summary>
internal sealed record SwitchRequest(string Decider = "", long DecidersAttempt = 0)
{
    /// <summary>Null while there is no answer.</summary>
    public bool? IsTaken { get; set; }
}

/// <summary>One term of a leader of Praetor: the shell around <see cref="Switcher"/>. What it remembers ends with the term.</summary>
internal sealed class ModelLeader
{
    private const long CallsPerMs = 10;
    private const long AnswerLimitMs = 5_000;

    private readonly MoveScenario _world;
    private readonly ModelDatacenter _datacenter;
    private readonly IEnumerator<long> _work;
    private readonly (long Revision, long HeardMs)[] _reports;
    private readonly (MoveState? Move, bool IsComplete)[] _seen = new (MoveState?, bool)[3];
    private readonly Dictionary<string, SwitchRequest> _joins = [];
    private SwitchAttempt? _attempt;
    private ModelEntry? _staged;
    private long _begunMs;
    private long? _heldMs;
    private long _revisionMs;
    private long _resumesMs;
    private long _calls;

    public ModelLeader(MoveScenario world, ModelDatacenter datacenter, ModelHost host)
    {
        (_world, _datacenter, Host, Move, _revisionMs) = (world, datacenter, host, datacenter.Move, world.NowMs);
        _reports = new (long, long)[datacenter.Hosts.Length];
        _work = Work().GetEnumerator();
    }

    public ModelHost Host { get; }

    /// <summary>The move in its state, which stands still once it is deposed.</summary>
    public MoveState Move { get; private set; }

    public SwitchRequest? Request { get; set; }

    public long EndsMs { get; set; } = long.MaxValue;

    private ModelConsul Consul => Host.Consul!;

    public void Learn(MoveState move) => (Move, _revisionMs) = (move, _world.NowMs);

    /// <summary>Takes the revision that a host has carried out. False if it has no time for that in this tick.</summary>
    public bool Hear(ModelHost host, long revision)
    {
        if (revision != _reports[host.Number].Revision && !Serve())
            return false;
        _reports[host.Number] = (revision, _world.NowMs);
        return true;
    }

    /// <summary>Returns the survivor if it may answer a held request. A deposed leader fails in its consistent read.</summary>
    public ModelConsul? Survivor() => Consul.IsRunning && _world.Sabotage switch
    {
        MoveSabotage.ReadsBeforeFreeze => Move.IsSwitching && this == _datacenter.Leader,
        MoveSabotage.DeposedLeaderReads => Switcher.IsFrozen(Move, _attempt),
        _ => Switcher.IsFrozen(Move, _attempt) && this == _datacenter.Leader,
    } ? Consul : null;

    public bool Serve() => _calls-- > 0;

    public void Tick()
    {
        _calls = CallsPerMs * _world.TickMs;
        if (Move.IsSwitching)
            Poll();
        if (_world.NowMs >= _resumesMs && _work.MoveNext())
            _resumesMs = _world.NowMs + _work.Current;
    }

    /// <summary>Each value is a pause, of one tick at least.</summary>
    private IEnumerable<long> Work()
    {
        while (true)
        {
            yield return 0;
            if (Request is null && !Move.IsSwitching)
                continue;
            foreach (long pause in Request is { } request ? Begin(request) : CarryOut(Step()))
                yield return pause;
        }
    }

    private IEnumerable<long> Begin(SwitchRequest request)
    {
        ConsulRaft before = Consul.Look();
        string[] servers = Array.ConvertAll(_datacenter.Servers, static server => server.Id);
        if (Move.Phase != MovePhase.Copying || Switcher.Refusal(before, servers) is not null)
        {
            (request.IsTaken, Request) = (false, null);
            yield break;
        }

        bool decides = request.Decider.Length == 0;
        MoveState first = decides
            ? Switcher.Begin(Move, Host.Id)
            : Federated.Join(Move, Host.Id, request.Decider, request.DecidersAttempt);
        MoveWrite write = Propose(first, null);
        while (write.IsApplied is null)
            yield return 0;
        (request.IsTaken, Request) = (write.IsApplied, null);
        if (write.IsApplied == false)
            yield break;
        before = _world.Sabotage == MoveSabotage.VotersNotCommitted ? before with { LastLogIndex = 0 } : before;
        (_attempt, _begunMs, _heldMs, _staged) = (new SwitchAttempt(first.Attempt, before), _world.NowMs, null, null);
        _joins.Clear();
        foreach (ModelDatacenter other in _world.Datacenters.Where(other => decides && other != _datacenter))
        {
            _joins[other.Name] = new SwitchRequest(_datacenter.Name, first.Attempt);
            _world.Send(_datacenter, other, _joins[other.Name]);
        }
    }

    private SwitchStep Step()
    {
        SwitchFacts facts = Facts();
        OtherMove[] others = [.. _world.Datacenters.Where(other => other != _datacenter).Select(Seen)];
        SwitchStep step = Federated.Step(Move, _attempt, facts, _datacenter.Name, others);
        bool isOwn = _attempt?.Number == Move.Attempt;
        return _world.Sabotage switch
        {
            MoveSabotage.AttemptOrphaned when !isOwn => default,
            MoveSabotage.ReadyAbortsByItself when Move.Phase == MovePhase.Ready && step.Next is null
                && (!isOwn || facts.AttemptMs > Switcher.DeadlineMs) =>
                new SwitchStep(SwitchAction.Write, Switcher.Abort(Move, "it waits no longer")),
            _ => step,
        };
    }

    private OtherMove Seen(ModelDatacenter other)
    {
        bool hasFailed = _joins.TryGetValue(other.Name, out SwitchRequest? join)
            && (join.IsTaken == false || (join.IsTaken is null && _world.NowMs - _begunMs > AnswerLimitMs));
        return new OtherMove(other.Name, _seen[other.Number].Move, _seen[other.Number].IsComplete, hasFailed ? "it takes no part" : null);
    }

    private IEnumerable<long> CarryOut(SwitchStep step)
    {
        if (step.Next is { } next)
        {
            if (_world.Sabotage == MoveSabotage.SnapshotBeforeFence && Move.Phase == MovePhase.Holding)
                _staged = Consul.Applied;
            _heldMs ??= next.Phase == MovePhase.Holding ? _world.NowMs : null;
            MoveWrite write = Propose(next, step.Action == SwitchAction.WriteWithCopy ? _staged : null);
            while (write.IsApplied is null)
                yield return 0;
        }
        else if (step.Action == SwitchAction.Refresh)
        {
            (_staged, _attempt) = (Consul.Applied, _attempt! with { IsRefreshed = true });
        }
        else if (step.Action == SwitchAction.Prepare)
        {
            _attempt = Consul.IsRunning ? _attempt! with { IsPrepared = true } : _attempt! with { Failure = "no lock-delays" };
        }
        else if (step.Action == SwitchAction.Look)
        {
            _attempt = Consul.IsRunning ? _attempt! with { Frozen = Look() } : _attempt! with { Failure = "no answer" };
        }
        else if (step.Action == SwitchAction.Confirm && _world.Sabotage == MoveSabotage.NoConfirmingRead)
        {
            _attempt = _attempt! with { Confirmed = _attempt.Before with { CommitIndex = long.MaxValue } };
        }
        else if (step.Action == SwitchAction.Confirm)
        {
            bool isRead = Consul.Read();
            _world.OnStep(_datacenter, "Confirm");
            yield return 0;
            _attempt = isRead && Consul.IsRunning
                ? _attempt! with { Confirmed = Look() }
                : _attempt! with { Failure = "no consistent read" };
        }
        else if (step.Action == SwitchAction.Copy)
        {
            bool isFromFiles = Move.Fenced.Contains(Host.Id);
            (ModelEntry copy, bool isTaken) = (isFromFiles ? Consul.Last : Consul.Applied, isFromFiles || Consul.IsRunning);
            _staged = _world.Sabotage == MoveSabotage.SnapshotBeforeFence ? _staged : copy;
            _world.OnStep(_datacenter, "Copy");
            yield return _datacenter.Layout.CopyMs;
            long index = _world.Sabotage == MoveSabotage.SnapshotBehindCommit ? long.MaxValue : copy.Index;
            ConsulRaft after = isFromFiles ? _attempt!.Before : Look();
            after = _world.Sabotage == MoveSabotage.QuorumShrinksAfterSnapshot ? after with { LastLogIndex = 0 } : after;
            _attempt = isTaken && (isFromFiles || Consul.IsRunning)
                ? _attempt! with { Copied = after, CopyIndex = index }
                : _attempt! with { Failure = "no snapshot" };
        }
    }

    private ConsulRaft Look() => _world.Sabotage == MoveSabotage.NoCheckOfTermOrVoters && _attempt!.Before is var before
        ? Consul.Look() with { LastLogTerm = before.LastLogTerm, Voters = before.Voters, Others = before.Others }
        : Consul.Look();

    private MoveWrite Propose(MoveState next, ModelEntry? copy) => _datacenter.Propose(this, next, copy, _world.DelayMs());

    /// <summary>An answer comes from a leader of the other datacenter, deposed or not, or has been on its way for any time.</summary>
    private void Poll()
    {
        foreach (ModelDatacenter other in _world.Datacenters)
        {
            if (other == _datacenter || other.Leaders.Count == 0 || !_datacenter.Reaches(other) || _world.OneIn(2))
                continue;
            ModelLeader leader = _world.Pick(other.Leaders);
            _seen[other.Number] = _world.OneIn(8)
                ? (_world.Pick(other.Revisions), true)
                : (leader.Move, Switcher.IsComplete(leader.Move, leader._attempt, leader.Facts()));
        }
    }

    private SwitchFacts Facts()
    {
        (string? server, string? lost, string? objection, bool hasClient, bool isBusy) = (null, null, null, false, false);
        foreach (ModelHost host in _datacenter.Hosts)
        {
            (long revision, long heardMs) = _reports[host.Number];
            bool isHeard = _world.NowMs - heardMs < Switcher.ServerPatienceMs;
            lost = host.Consul is null || isHeard ? lost : host.Id;
            isBusy |= host.Consul is null && isHeard && revision != Move.Revision;
            objection = Move.Phase == MovePhase.Saving && revision == Move.Revision && host.Objects ? host.Id : objection;
            if (revision != Move.Revision && host.Consul is not null)
                server = host.Id;
            else if (revision != Move.Revision)
                hasClient |= _world.NowMs - heardMs < 60_000;
        }

        return new SwitchFacts(_world.NowMs - (_heldMs ?? _begunMs), _world.NowMs - _revisionMs, server, hasClient)
        {
            LostServer = lost,
            HasBusyClient = isBusy,
            Objection = objection,
        };
    }
}
