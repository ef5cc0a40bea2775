using Praetor.Core.Acl;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Publishing;
using Praetor.Runtime.Views;
using Praetor.Storage.Heap;

namespace Praetor.Tests.Simulation.Views;

/// <summary>A server that applies the log at its own pace, and drives a real <see cref="Publisher"/> as its shell does.</summary>
internal sealed class PublishingServer
{
    private readonly ViewScenario _world;
    private readonly TokenRights _rights;
    private readonly Dictionary<string, ViewRights?> _kept = [];
    private readonly List<Action<LeaderContact?>> _watches = [];
    private readonly int _lagMs;
    private long _cutAtMs;
    private long _cutUntilMs;
    private MemoryRecordHeap _heap = null!;
    private StateMachine _machine = null!;

    public PublishingServer(ViewScenario world, int lagMs)
    {
        (_world, _lagMs) = (world, lagMs);
        _rights = PublishedStates.RightsIn(() => _machine.Root);
        Start(world.Log.Count);
    }

    public Publisher Publisher { get; private set; } = null!;

    /// <summary>Its release cannot hold a question until the leader is lost, and does not push.</summary>
    public bool IsOlder { get; init; }

    private bool IsCut => _world.NowMs < _cutUntilMs;

    private long SilenceMs => IsCut ? _world.NowMs - _cutAtMs : 0;

    private LeaderContact Contact => LeaderContact.Of("leader", SilenceMs, SilenceMs);

    private int Applied => (int)_machine.Root.Index;

    /// <summary>Takes its leader away. It applies nothing and confirms no barrier, but agents reach it.</summary>
    public void Cut(long untilMs) => (_cutAtMs, _cutUntilMs) = (IsCut ? _cutAtMs : _world.NowMs, untilMs);

    public void Ask(LeaderQuestion question, Action<LeaderContact?> answer)
    {
        if (question == LeaderQuestion.Watch && !IsOlder && !Contact.IsLost)
            _watches.Add(answer);
        else if (question == LeaderQuestion.Now && _world.Sabotage == ViewSabotage.SilenceIgnored)
            answer(Contact with { AgeMs = 0 });
        else
            answer(Contact);
    }

    /// <summary>Learns of the log's present end after its delay.</summary>
    public void OnCommit()
    {
        int through = _world.Log.Count;
        _world.After(_world.Random.Next(_world.HasFaults ? _lagMs : 5), () =>
        {
            if (Apply(through) && _world.Sabotage != ViewSabotage.WritesWakeNobody)
                Advance();
        });
    }

    public void Tick()
    {
        if (Contact.IsLost)
            EndWatches(Contact);
        if (_world.Sabotage == ViewSabotage.WritesWakeNobody && Publisher.Views > 0)
            return;
        Advance();
        Publisher.Tick();
    }

    /// <summary>Loads the leader's snapshot under its open streams.</summary>
    public void Reload()
    {
        _machine.Restore(_world.Log.SnapshotAt(_world.Random.Next(Applied, _world.Log.Count + 1)), new ChangeSet());
        Advance();
    }

    /// <summary>Loses its publisher, and the end of its state.</summary>
    public void Restart()
    {
        Publisher.CloseAll();
        EndWatches(null);
        Start(Applied - _world.Random.Next(Math.Min(Applied, 20)));
    }

    public void Grant(string agent, PushDelivery push, byte credit)
    {
        Advance();
        if (_world.Sabotage != ViewSabotage.GrantIgnored)
            Publisher.Grant(agent, push, credit);
    }

    public void Take(string agent, byte[] request, Action<byte[]> answer, PushDelivery? push)
    {
        ViewCall call = Tampered(ViewCall.Decode(request));
        int committed = _world.Log.Count;
        _world.After(call.Barrier == BarrierKind.None ? 0 : _world.Random.Next(20), () =>
        {
            bool isConfirmed = call.Barrier != BarrierKind.None && !IsCut;
            if (isConfirmed && (_world.Sabotage != ViewSabotage.BarrierNotAwaited || call.ResumeIndex is not null))
                Apply(committed);
            PublishedState state = Advance();
            bool isOvertaken = _world.Random.Next(4) == 0 && Apply(_world.Random.Next(Applied, _world.Log.Count + 1));
            state.Newest = _machine.Root;
            Publisher.Take(agent, call, isConfirmed, answer, IsOlder ? null : push);
            if (isOvertaken)
                _world.After(1, () => Advance());
        });
    }

    private void EndWatches(LeaderContact? contact)
    {
        _watches.ForEach(answer => answer(contact));
        _watches.Clear();
    }

    private void Start(int index)
    {
        _machine = new StateMachine(_heap = new MemoryRecordHeap());
        _machine.Restore(_world.Log.SnapshotAt(index), new ChangeSet());
        Publisher = new Publisher(_heap, RightsOf, RandomLog.Planning, pieceBytes: _world.PieceBytes);
    }

    private bool Apply(int through)
    {
        if (IsCut || through <= Applied)
            return false;
        LogEntry[] entries = _world.Log.Between(Applied, through);
        _machine.Apply(entries, new CommandResult[entries.Length], new ChangeSet());
        return true;
    }

    private PublishedState Advance()
    {
        var state = new PublishedState(_machine.Root, _heap);
        StateRoot root = _world.Sabotage == ViewSabotage.RestoreUnnoticed ? state.Root with { LastRestore = "" } : state.Root;
        Publisher.Advance(new ServerNow(root, "cluster", _world.States.Add(state), _world.NowMs, DateTimeOffset.UnixEpoch));
        return state;
    }

    private ViewCall Tampered(ViewCall call) => _world.Sabotage switch
    {
        ViewSabotage.DigestIgnored => call with { Follows = [.. call.Follows.Select(static follow => follow with { Digest = [] })] },
        ViewSabotage.ResumeIndexIgnored when call.ResumeIndex is not null => call with { ResumeIndex = 0 },
        _ => call,
    };

    private ViewRights? RightsOf(string secret) => (_world.Sabotage, _rights.Of(secret)) switch
    {
        (ViewSabotage.RightsKept, var rights) => _kept.TryAdd(secret, rights) ? rights : _kept[secret],
        (ViewSabotage.RowsUnfiltered, { } rights) => new(rights.Caller with { Authorizer = Authorizer.Everything }, rights.Encoded),
        (_, var rights) => rights,
    };
}
