using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Publishing;
using Praetor.Runtime.Views;

namespace Praetor.Tests.Simulation.Views;

/// <summary>An agent with a real <see cref="Follower"/> and <see cref="LeaderSearch"/>, on a network that delays and loses.</summary>
internal sealed class FollowingAgent
{
    private const int MaxViews = 8;

    private readonly ViewScenario _world;
    private readonly string _name;
    private readonly Follower _follower;
    private readonly ViewInvariants _invariants;
    private readonly List<Action<byte[]?>> _calls = [];
    private readonly bool _polls;
    private readonly SubscribedIntentions _intentions;
    private LeaderSearch _search = new();
    private int _server;
    private long _retryAtMs;

    public FollowingAgent(ViewScenario world, string name, long maxBytes)
    {
        (_world, _name, _server) = (world, name, world.Random.Next(world.Servers.Count));
        _follower = new Follower(new ViewBudget(maxBytes), TokenRights.Decode, () => (ulong)world.Random.NextInt64());
        _invariants = new ViewInvariants(world, _follower, maxBytes);
        _polls = world.Random.Next(4) == 0;
        _intentions = new SubscribedIntentions(world, this);
        Search(_search);
    }

    /// <summary>Number of times that it has left a server for one with a leader.</summary>
    public int Moves { get; private set; }

    /// <summary>Until then it reaches no server.</summary>
    public long CutUntilMs { get; set; }

    /// <summary>A program asks a new question.</summary>
    public void Follow() => Run(() =>
    {
        if (_follower.Count >= MaxViews || _follower.IsDown)
            return;
        View view = _follower.Follow(_world.Log.AnySecret(), _world.Log.AnyTopic(), _world.NowMs);
        if (_world.Random.Next(3) != 0)
            view.AddWaiter();
        _invariants.Add(view);
    });

    /// <summary>A program makes a read that needs a barrier.</summary>
    public void Read() => Run(() =>
    {
        if (!_follower.IsDown && _invariants.AnyView() is { } view)
            _invariants.Await(view, _follower.AskBarrier(_world.Random.Next(2) == 0 ? BarrierKind.Default : BarrierKind.Consistent));
    });

    /// <summary>Asks for a barrier for a view, which it begins if there is none. The view is null while no stream can begin.</summary>
    public (View? View, long Barrier) Confirm(View? view, string token, ViewTopic topic)
    {
        if (_follower.IsDown)
            return (null, 0);
        long barrier = 0;
        Run(() =>
        {
            if (view is null)
            {
                (view = _follower.Follow(token, topic, _world.NowMs)).AddWaiter();
                _invariants.Add(view);
            }

            _invariants.Await(view, barrier = _follower.AskBarrier(BarrierKind.Default));
        });
        return (view, barrier);
    }

    public void Stop()
    {
        _intentions.Stop();
        Run(() => _follower.EndAll(ViewEnd.Idle));
    }

    public void CheckConvergence(string violation) => _invariants.CheckConvergence(violation);

    private void Run(Action step)
    {
        step();
        while (_follower.NextCall(_world.NowMs) is { } call)
            Send(call);
        if (_follower.IsDown && _follower.RetryAtMs > Math.Max(_world.NowMs, _retryAtMs))
            _world.After((_retryAtMs = _follower.RetryAtMs) - _world.NowMs, () => Run(static () => { }));
        View[] changed = _follower.TakeChanged();
        _invariants.Check(_world.Strikes(ViewSabotage.ChangeNotReported) ? [] : changed);
    }

    private void Use(int server)
    {
        _server = server;
        Search(_search = new LeaderSearch());
    }

    private void Search(LeaderSearch search) => _world.After(search.PauseMs, () =>
    {
        int asked = (_server + search.Place) % _world.Servers.Count;
        Travel(() => _world.Servers[asked].Ask(search.Question, contact => Travel(() => End(contact), () => End(null))), () => End(null));

        void End(LeaderContact? contact)
        {
            if (search != _search)
                return;
            if (!search.OnAnswer(contact, _world.Servers.Count))
                Search(search);
            else if (_world.Sabotage != ViewSabotage.CutServerKept)
                Leave(asked);
        }
    });

    private void Leave(int next)
    {
        Moves++;
        _world.Count("left");
        Use(next);
        foreach (Action<byte[]?> end in _calls.ToArray())
            end(null);
    }

    private void Travel(Action arrive, Action lose)
    {
        if (!_world.HasFaults || _world.HasOnlySlowGrants)
            _world.After(_world.Random.Next(5), arrive);
        else if (_world.NowMs < CutUntilMs || _world.Random.Next(50) == 0)
            _world.After(_world.Random.Next(400), lose);
        else
            _world.After(_world.Random.Next(_world.Random.Next(10) == 0 ? 300 : 20), arrive);
    }

    private void Send(ViewCall call)
    {
        int server = _server;
        (int credit, long heardMs, var travelling) = (Credit.Window, 0, new Queue<Action>());
        bool isSlow = _world.Random.Next(3) == 0 || _world.HasOnlySlowGrants;
        _calls.Add(End);
        Heard();
        Travel(() => _world.Servers[server].Take(_name, call.Encode(), Answer, call.Waits && !_polls ? Push : null), () => End(null));

        void Heard()
        {
            long atMs = heardMs = _world.NowMs;
            _world.After(2 * Publisher.PulseMs, () =>
            {
                if (heardMs == atMs)
                    End(null);
            });
        }

        // What one call receives keeps its order.
        void Return(Action arrive)
        {
            travelling.Enqueue(arrive);
            Travel(() => travelling.Dequeue()(), () => End(null));
        }

        void Answer(byte[] answer)
        {
            if (call.Waits && answer.Length > 0)
                _world.Count("polled");
            byte[] sent = answer.Length > 0 ? Inspected(answer) : answer;
            Return(() => End(sent));
        }

        bool Push(ReadOnlySpan<byte> delivery)
        {
            if (credit <= 0)
                throw new InvalidOperationException("a push beyond the credit");
            if (_world.HasFaults && _world.Random.Next(100) == 0)
                return _world.Sabotage == ViewSabotage.RefusedPushIgnored;
            _world.Count((credit -= Credit.CostOf(delivery.Length)) > 0 ? "pushed" : "out of credit");
            if (_world.HasFaults && _world.Sabotage == ViewSabotage.PushIsFree)
                _world.After(0, () => _world.Servers[server].Grant(_name, Push, 1));
            byte[] sent = Inspected(delivery.ToArray());
            Return(() =>
            {
                if (!_calls.Contains(End))
                    return;
                Heard();
                Run(() => _follower.OnPush(call, sent, Grant, _world.NowMs));
                if (_server != server)
                    Grant(Credit.Leave);
            });
            return true;
        }

        void Grant(byte granted) => _world.After(_world.HasFaults && isSlow ? 3000 : _world.Random.Next(5), () =>
        {
            credit += granted;
            _world.Servers[server].Grant(_name, Push, granted);
        });

        void End(byte[]? answer)
        {
            if (!_calls.Remove(End))
                return;
            if (answer is not { Length: > 0 } && _server == server)
                Use(_world.Random.Next(_world.Servers.Count));
            Run(answer is null ? () => _follower.OnFailure(call, _world.NowMs) : () => _follower.OnAnswer(call, answer, _world.NowMs));
        }
    }

    private byte[] Inspected(byte[] delivery)
    {
        List<DeliveredItem> items = DeliveredItem.AllOf(delivery, out Delivery start);
        _invariants.CheckSent(items, _world.States[start.Leader]);
        if (items.Exists(static item => item.Kind == DeliveryItem.LastPiece))
            _world.Count("in pieces");
        return items.Find(static item => item.Kind == DeliveryItem.Changes) is { } lost && _world.Strikes(ViewSabotage.ChangeDropped)
            ? [.. delivery[..lost.Bytes.Start], .. delivery[lost.Bytes.End..]]
            : delivery;
    }
}
