using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Views;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Views;

namespace Praetor.Api.ProxyFeed;

/// <summary>
/// Follows the plan of one proxy, and tells a <see cref="PlanSupply"/> what arrives. In an agent the plan is a layout with endpoint sets.
/// Each of these comes from its view, and from the HTTP API only while it has none. Thread-safe.
/// </summary>
internal sealed class FollowedPlan : IAsyncDisposable
{
    private static readonly DatacenterFailure s_late = new("the endpoints of a cluster have not arrived");

    private readonly Lock _gate = new();
    private readonly PlanSupply _supply = new();
    private readonly OfferLook _look;
    private readonly ProxySource _source;
    private readonly TimeProvider _time;
    private readonly Action _wake;
    private readonly Alarm _alarm;
    private readonly Follower<ProxyPlan> _ask;
    private readonly RunningFollower<Edition> _layouts;
    private readonly FollowedSets _sets;

    /// <summary>Runs while the supply asks for endpoints.</summary>
    private RunningFollower<ProxyPlan>? _asking;

    /// <summary>The state of <see cref="_layouts"/> that the sets belong to.</summary>
    private Followed<Edition> _seen = Followed<Edition>.Pending;

    private bool _isWoken;

    /// <param name="source">Of the proxy.</param>
    /// <param name="time">Clock.</param>
    /// <param name="changed">Called on any thread, under a lock. Further changes cause no call until the plan was asked for.</param>
    public FollowedPlan(ProxySource source, TimeProvider time, Action changed)
    {
        _look = new OfferLook(_supply);
        _source = source;
        _time = time;
        _wake = () =>
        {
            if (!Interlocked.Exchange(ref _isWoken, true))
                changed();
        };
        _alarm = new Alarm(time, _wake);
        _sets = new FollowedSets(source.Agent, _wake);
        Followers follow = source.FollowersOf(time);
        _ask = follow.AskedPlan(source);
        Follower<Edition> whole = (publish, stopping) =>
            _ask(asked => publish(new(asked.Value is { } plan ? new Edition(null, plan) : null, asked.Failure)), stopping);
        _layouts = new(follow.Watched(Topic, static watch => new(new Edition(watch, null)), whole), _wake, time);
    }

    /// <summary>True if the last offer may have a deny, and must wait for no other input.</summary>
    public bool IsOverdue
    {
        get
        {
            lock (_gate)
                return _supply.State == SupplyState.Overdue;
        }
    }

    /// <inheritdoc cref="PlanSupply.Answer"/>
    public SupplyAnswer Answer
    {
        get
        {
            lock (_gate)
                return _supply.Answer;
        }
    }

    private ViewTopic Topic => ViewTopic.OfPlan(_source.Agent?.Node ?? "", _source.Id, _source.IsForEnvoy);

    /// <summary>Returns the plan that the proxy may get. It is pending again while a new layout waits for its sets.</summary>
    public Followed<ProxyPlan> Offer()
    {
        lock (_gate)
            return Read();
    }

    /// <summary>Tells the supply what the proxy has, or what has become of an offer.</summary>
    public void Tell(PlanEvent happened)
    {
        lock (_gate)
            Step(happened);
    }

    /// <summary>Returns the offer for a proxy that takes it at once.</summary>
    public Followed<ProxyPlan> Whole()
    {
        lock (_gate)
        {
            Followed<ProxyPlan> offer = Read();
            if (offer.Value is not null)
                Step(new PlanEvent.Taken());
            return offer;
        }
    }

    /// <summary>Returns the clusters with other endpoints than at the last look. Null if the proxy needs a whole offer.</summary>
    public List<(string Cluster, EndpointSet Set)>? Changes()
    {
        lock (_gate)
        {
            Interlocked.Exchange(ref _isWoken, false);
            if (_alarm.HasRung)
                Step(new PlanEvent.Tick());
            bool isSameLayout = ReferenceEquals(_layouts.Latest, _seen) && _seen.Value is { Watch.IsOpen: true };
            ShownOffer? before = _look.Last;
            return _look.Next(isSameLayout, _sets.WorstState) switch
            {
                Look.Nothing => [],
                Look.Sets => ChangedSets(),
                _ => _look.Difference(before, ShownOf(Read()))?.ConvertAll(static each => (each.Name, EndpointSet.Of(each.Endpoints))),
            };
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _layouts.DisposeAsync().ConfigureAwait(false);
        lock (_gate)
        {
            _sets.Join(null, null);
            Step(new PlanEvent.NoPlan(SupplyAnswer.Deregistered));
            _alarm.Set(null);
        }

        _alarm.Dispose();
    }

    private static ShownOffer ShownOf(Followed<ProxyPlan> offer) => new(offer.Value, offer.Failure?.Text, offer.Obstacle?.Text);

    /// <summary>A server of a secondary datacenter applies its down policy, too, while the primary is away.</summary>
    private static SupplyAnswer AnswerOf(DatacenterFailure? failure) => failure?.Rejection switch
    {
        Rejection.NotFound => SupplyAnswer.Deregistered,
        Rejection.Forbidden when failure.IsOfToken && !RemoteCallers.IsOfDownPolicy(failure.Text) => SupplyAnswer.Refused,
        _ => SupplyAnswer.Away,
    };

    /// <summary>Gives the supply one event, and carries out its effects.</summary>
    private PlanEffects Step(PlanEvent happened)
    {
        PlanEffects effects = _supply.Step(happened, _alarm.NowMs);
        _alarm.Set(effects.WakeAtMs);
        if (effects.AsksForEndpoints)
            _asking ??= new(_ask, _wake, _time);
        else if (Interlocked.Exchange(ref _asking, null) is { } ended)
            Duties.OfProcess.Track("end of a proxy input", ended.DisposeAsync().AsTask());
        return effects;
    }

    private Followed<ProxyPlan> Read()
    {
        Interlocked.Exchange(ref _isWoken, false);
        _seen = _layouts.Latest;
        Edition? edition = _seen.Value;
        PlanLayout? layout = edition?.Read(isKept: !_source.IsForEnvoy);
        _sets.Join(layout, edition?.Watch?.Caller.Authorizer);
        DatacenterFailure? refusal = layout is { Plan: null } ? RefusalOf(layout, edition!.Watch!.Caller) : null;
        PlanEffects effects = Step(EventOf(edition, layout, refusal ?? _seen.Failure));
        var result = new Followed<ProxyPlan>(effects.Offer, refusal ?? FailureOf(layout, effects))
        {
            Obstacle = OfferLook.IsFromSets(effects) || effects.Offer is null ? null : ObstacleOf(layout),
        };
        _look.Note(ShownOf(result), effects);
        return result;
    }

    private PlanEvent EventOf(Edition? edition, PlanLayout? layout, DatacenterFailure? failure)
    {
        if (layout is { Plan: not null })
            return new PlanEvent.Layout(layout, _sets.TakeAll(), _asking?.Latest is { Failure: null } answer ? answer.Value : null);
        SupplyAnswer why = AnswerOf(failure);
        return edition?.Asked is { } whole && why == SupplyAnswer.Away
            ? new PlanEvent.WholePlan(whole, IsStale: failure is not null)
            : new PlanEvent.NoPlan(why);
    }

    /// <summary>Says why the offer is not current. A layout that only waits for its sets has not failed.</summary>
    private DatacenterFailure? FailureOf(PlanLayout? layout, PlanEffects effects)
    {
        if (_asking?.Latest.Failure is { } ofEndpoints)
            return ofEndpoints;
        if (effects.LacksEndpoints)
            return s_late;
        return layout is null || effects.IsComplete ? _seen.Failure : null;
    }

    private ProxyProblem? ObstacleOf(PlanLayout? layout)
    {
        if (_source.Agent?.Shared.Topics is not { } topics)
            return null;
        return layout is null ? topics.ObstacleOf(Topic)
            : layout.Sets.Select(set => topics.ObstacleOf(new(ViewKind.EndpointSet, set))).OfType<ProxyProblem>().FirstOrDefault();
    }

    private List<(string Cluster, EndpointSet Set)> ChangedSets()
    {
        List<(string Cluster, EndpointSet Set)> changed = _sets.TakeChanged();
        foreach ((string cluster, EndpointSet set) in changed)
            Step(new PlanEvent.Endpoints(cluster, set));
        return changed;
    }

    /// <summary>The stream of an Envoy waits for its registration, whatever its rights.</summary>
    private DatacenterFailure RefusalOf(PlanLayout layout, Caller caller)
    {
        try
        {
            if (layout.Service is not null || !_source.IsForEnvoy)
                caller.RefuseIfMissing(caller.Authorizer.Missing(ProxyRights.Needed(layout.Service)));
            return new(ProxyRights.Unknown(_source.Agent!.Node, _source.Id), Rejection.NotFound);
        }
        catch (PermissionDeniedException denied)
        {
            return new(denied.Message, Rejection.Forbidden, denied.Kind);
        }
    }

    /// <summary>A layout between two changes, or else a whole plan. An Envoy's layout is not kept, since a server has thousands.</summary>
    private sealed class Edition(ITopicWatch? watch, ProxyPlan? asked)
    {
        private PlanLayout? _kept;

        public ITopicWatch? Watch => watch;

        public ProxyPlan? Asked => asked;

        public PlanLayout? Read(bool isKept)
        {
            PlanLayout? layout = watch is { IsOpen: true } ? _kept ?? (PlanLayout?)watch.Read()?.Computed : null;
            _kept = isKept ? layout : null;
            return layout;
        }
    }
}
