using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.Subscriptions;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Tests.Simulation.Subscriptions;

namespace Praetor.Tests.Simulation.Views;

/// <summary>The intentions of one service at an agent, whose subscription changes between a real view and requests.</summary>
internal sealed class SubscribedIntentions
{
    private const int StepMs = 20;

    private static readonly DatacenterFailure s_cut = new("no server answers");
    private static readonly DatacenterFailure s_denied = new("Permission denied", Rejection.Forbidden, FailureKind.Denied);

    private readonly ViewScenario _world;
    private readonly FollowingAgent _agent;
    private readonly string _token;
    private readonly ViewTopic _topic;
    private readonly SimulatedSubscription<Intentions> _subscription;
    private (StateRoot? Root, Intentions? Value) _committed;
    private View? _view;
    private long _index;
    private bool _hasViews = true;
    private bool _hasStopped;

    public SubscribedIntentions(ViewScenario world, FollowingAgent agent)
    {
        _world = world;
        _agent = agent;
        _token = world.Log.AnySecret();
        _topic = world.Log.AnyTopic(ViewKind.Intentions);
        // Pauses count ten times, so that the source changes often within the few seconds of faults.
        _subscription = new(SubscriptionPolicy.ProxyConfig, world.Random)
        {
            Open = Open,
            Respond = Respond,
            MaxDelayMs = 1000,
            Fault = world.Sabotage == ViewSabotage.LateResponseTaken ? ShellFault.LateResponseTaken : ShellFault.None,
        };
        world.After(StepMs, Step);
    }

    /// <summary>The committed intentions; null if the token may not read them.</summary>
    private Intentions? Committed
    {
        get
        {
            StateRoot root = _world.Log.Root;
            if (ReferenceEquals(_committed.Root, root))
                return _committed.Value;
            Authorizer? rights = _world.States.RightsOf(_token, root)?.Caller.Authorizer;
            bool mayRead = rights?.Allows(new AclRight(AclResource.Intention, AclLevel.Read, _topic.Name)) == true;
            _committed = (root, mayRead ? new(root.ClientIndex, ViewAnswer.Of(root, _world.Log.Heap, _topic, rights!).Rows) : null);
            return _committed.Value;
        }
    }

    /// <summary>Ends the subscription, which must have the committed intentions or their refusal by now.</summary>
    public void Stop()
    {
        _hasStopped = true;
        const string Refused = "refused";
        string? had = _subscription.State.Match(unknown: null, current: static value => value.Rows, stale: static _ => null, Refused);
        if (had != (Committed?.Rows ?? Refused))
            throw new InvalidOperationException($"no convergence: the subscription of {_topic} has {had}");
    }

    private void Step()
    {
        if (_hasStopped)
            return;
        _world.After(StepMs, Step);
        if (_world.HasFaults && _world.Random.Next(15) == 0)
            _hasViews = !_hasViews;
        SubscriptionSource before = _subscription.Source;
        _subscription.Step(10 * _world.NowMs);
        if (_subscription.Source != before)
            _world.Count($"source {_subscription.Source}");
        if (_subscription.Value is not { } value)
            return;
        // A restore takes any write back.
        if (value.Index < _index && _world.Log.Restores == 0)
            throw new InvalidOperationException($"a deny may be taken back: intentions of index {value.Index} follow those of {_index}");
        _index = value.Index;
    }

    private (Intentions?, DatacenterFailure?, long) Respond()
    {
        if (_world.HasFaults && _world.NowMs < _agent.CutUntilMs)
            return (null, s_cut, 0);
        // A restore may lower the index, and ends each blocking query.
        return Committed is { } value ? (value, null, ((long)_world.Log.Restores << 32) + value.Index) : (null, s_denied, 0);
    }

    /// <summary>As at a client agent, a watch opens when a barrier has confirmed its view.</summary>
    private SimulatedWatch<Intentions> Open()
    {
        View? view = null;
        long barrier = 0;
        // Afterwards, the run checks that all views have their content.
        if (_hasViews && _world.HasFaults)
            (view, barrier) = _agent.Confirm(_view is { End: ViewEnd.None } ? _view : null, _token, _topic);
        _view = view ?? _view;
        bool hasOpened = false;
        (object? Version, string Rows) read = (null, "");
        return new(IsOpen, () => view!.Content is { IsCurrent: true, Progress.Leader.IsLost: false }, Read);

        bool? IsOpen()
        {
            if (view is not { End: ViewEnd.None } || !_hasViews)
                return false;
            hasOpened |= view.Content is { IsCurrent: true } content && content.Progress.Barrier >= barrier;
            return hasOpened || view.Follower.FailedBarrier >= barrier ? hasOpened : null;
        }

        Intentions Read()
        {
            ViewContent content = view!.Content ?? throw new InvalidOperationException("unknown served as empty: a watch has no content");
            if (read.Version != content.Version)
                read = (content.Version, ViewAnswer.Of(content, _topic).Rows);
            return new(content.Progress.Index, read.Rows);
        }
    }

    private sealed record Intentions(long Index, string Rows);
}
