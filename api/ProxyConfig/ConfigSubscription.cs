using Praetor.Api.MeshTopics;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Subscriptions;
using Praetor.Core.Views;
using Praetor.Runtime.Subscriptions;
using Praetor.Runtime.Views;

namespace Praetor.Api.ProxyConfig;

/// <summary>
/// Subscribes to the config of one proxy, and tells a <see cref="PlanSupply"/> what arrives. In an agent, the config is a layout with
/// endpoint sets. Thread-safe.
/// </summary>
internal sealed class ConfigSubscription : IDisposable
{
    private static readonly DatacenterFailure s_late = new("the endpoints of a cluster have not arrived");

    private readonly Lock _gate = new();
    private readonly PlanSupply _supply = new();
    private readonly OfferLook _look;
    private readonly ProxySource _source;
    private readonly SubscriptionHub _hub;
    private readonly Action _wake;
    private readonly Alarm _alarm;

    /// <summary><see cref="_sets"/> are those of the layout that was last taken from this subscriber.</summary>
    private readonly Subscriber<ConfigVersion> _config;
    private readonly EndpointSubscriptions _sets;

    /// <summary>Requests the whole config while a set has no view. Only its endpoints count, so a deny waits for no request.</summary>
    private Subscriber<ConfigVersion>? _endpoints;
    private ITopicWatch? _watch;
    private bool _isWoken;
    private bool _isDisposed;

    /// <param name="source">Of the proxy.</param>
    /// <param name="hub">Runs the subscriptions.</param>
    /// <param name="changed">Called on any thread. Further changes cause no call until the config was read.</param>
    public ConfigSubscription(ProxySource source, SubscriptionHub hub, Action changed)
    {
        _look = new OfferLook(_supply);
        _source = source;
        _hub = hub;
        _wake = () =>
        {
            if (!Interlocked.Exchange(ref _isWoken, true))
                changed();
        };
        _alarm = new Alarm(hub.Time, _wake);
        _sets = new EndpointSubscriptions(hub, source.Token, _wake);
        _config = Subscribe(Topic);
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
    public ShownOffer Offer()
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
    public ShownOffer Whole()
    {
        lock (_gate)
        {
            ShownOffer offer = Read();
            if (offer.Plan is not null)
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
            bool isSameLayout = !_config.HasChanged && _watch is { IsOpen: true };
            ShownOffer? before = _look.Last;
            return _look.Next(isSameLayout, _sets.WorstState) switch
            {
                Look.Nothing => [],
                Look.Sets => ChangedSets(),
                _ => _look.Difference(before, Read())?.ConvertAll(static each => (each.Name, EndpointSet.Of(each.Endpoints))),
            };
        }
    }

    public void Dispose()
    {
        _config.Dispose();
        lock (_gate)
        {
            _isDisposed = true;
            _watch = null;
            _sets.Subscribe(null, null);
            Step(new PlanEvent.NoPlan(SupplyAnswer.Deregistered));
            _alarm.Set(null);
        }

        _alarm.Dispose();
    }

    private Subscriber<ConfigVersion> Subscribe(ViewTopic? view) => _hub.Subscribe(
        ConfigVersion.TopicOf(new(_source.Node, _source.Id, _source.IsForEnvoy, _source.PlanQuery), view), _source.Token, _wake);

    /// <summary>Gives the supply one event, and carries out its effects.</summary>
    private PlanEffects Step(PlanEvent happened)
    {
        PlanEffects effects = _supply.Step(happened, _alarm.NowMs);
        _alarm.Set(effects.WakeAtMs);
        if (effects.AsksForEndpoints)
            _endpoints ??= Subscribe(view: null);
        else
            Interlocked.Exchange(ref _endpoints, null)?.Dispose();
        return effects;
    }

    private ShownOffer Read()
    {
        // A wake may come after the end, and must not subscribe to sets again.
        if (_isDisposed)
            return new(Plan: null);
        Interlocked.Exchange(ref _isWoken, false);
        SubscriptionState<ConfigVersion> state = _config.Take();
        ConfigVersion? version = state.Match(unknown: null, current: static each => each, stale: static each => each, refused: null);
        _watch = version?.Watch;
        PlanLayout? layout = version?.ReadLayout(caches: !_source.IsForEnvoy);
        _sets.Subscribe(layout, _watch?.Caller.Authorizer);
        DatacenterFailure? refusal = layout is { Plan: null } ? RefusalOf(layout, _watch!.Caller) : null;
        PlanEffects effects = Step(layout is { Plan: not null }
            ? new PlanEvent.Layout(layout, _sets.TakeAll(), RequestedEndpoints())
            : PlanEvent.WithoutLayout(version?.Whole, refusal ?? state.Refusal));
        ProxyProblem? obstacle = OfferLook.IsFromSets(effects) || effects.Offer is null ? null : ObstacleOf(layout);
        var offer = new ShownOffer(effects.Offer, refusal ?? FailureOf(layout, effects), obstacle);
        _look.Note(offer, effects);
        return offer;
    }

    private ProxyPlan? RequestedEndpoints() =>
        _endpoints?.Latest.Match(unknown: null, current: static version => version.Whole, stale: static _ => null, refused: null);

    /// <summary>Says why the offer is not current. A layout that only waits for its sets has not failed.</summary>
    private DatacenterFailure? FailureOf(PlanLayout? layout, PlanEffects effects)
    {
        if (_endpoints?.Latest.Failure is { } ofEndpoints)
            return ofEndpoints;
        if (effects.LacksEndpoints)
            return s_late;
        return layout is null || effects.IsComplete ? _config.Taken.Failure : null;
    }

    private ProxyProblem? ObstacleOf(PlanLayout? layout)
    {
        if (_hub.Watches is not { } topics)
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
}
