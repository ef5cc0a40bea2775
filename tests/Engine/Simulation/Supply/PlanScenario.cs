using System.Globalization;
using Praetor.Core;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Supply;
using Praetor.Tests.Simulation.Subscriptions;

namespace Praetor.Tests.Simulation.Supply;

/// <summary>One proxy with changing intentions and upstreams, under failing sources. The README has the rules.</summary>
internal sealed class PlanScenario(int seed, SupplySabotage sabotage)
{
    private const long StepMs = 50, TroubleMs = 40_000, EndMs = 55_000, DenyLimitMs = 2_000, TurnMs = 200;

    private readonly Random _random = new(seed);
    private readonly bool _isEnvoy = seed % 2 == 0;
    private readonly Dictionary<string, SimulatedSubscription<EndpointSet>> _sets = [];

    /// <summary>The intentions that the agent has had since the proxy's start or registration, each with its time.</summary>
    private readonly List<(long AtMs, int Access)> _shown = [];
    private PlanSupply _supply = new();
    private ProxyPresence _presence = new();
    private SimulatedSubscription<ReceivedConfig>? _config;
    private Source _source = Source.Away;

    /// <summary>The newest config that the subscription has had, whatever its source.</summary>
    private SimulatedConfig _known = null!;
    private OfferLook? _look;

    /// <summary>The layout of the last offer; null if that had another source.</summary>
    private PlanLayout? _seen;
    private PlanEffects _effects;
    private ProxyPlan? _answer;
    private ProxyPlan? _running;
    private long _nowMs;
    private long _inputsAtMs;

    /// <summary>Until then, intentions change so often that writes fall into each change of the source.</summary>
    private long _busyUntilMs;
    private long _composedMs = -1;
    private long? _turnMs;
    private long? _goneSinceMs;
    private int _oldestAllowed;
    private bool _isWoken = true;
    private bool _mayLackEndpoints;

    /// <summary>What the subscription gives to the supply.</summary>
    private enum Source
    {
        View,
        Http,
        Away,
        Deregistered,
    }

    private ConfigServers Servers => field ??= new(_random, () => _nowMs);

    private SimulatedSubscription<ReceivedConfig> Config => _config ??= Servers.SubscribeToConfig(sabotage switch
    {
        SupplySabotage.LateResponseTaken => ShellFault.LateResponseTaken,
        SupplySabotage.OlderWatchTaken => ShellFault.OlderWatchTaken,
        SupplySabotage.LeaderlessWatchTaken => ShellFault.LeaderlessWatchTaken,
        _ => ShellFault.None,
    });

    private OfferLook Looks => _look ??= new(_supply);

    public void Run()
    {
        for (; _nowMs < EndMs; _nowMs += StepMs)
        {
            if (_nowMs == TroubleMs)
                Heal();
            else if (_nowMs < TroubleMs && _random.Next(6) == 0)
                Trouble();
            else if (_nowMs < Math.Min(_busyUntilMs, TroubleMs) && _random.Next(2) == 0)
                Servers.Write(access: _random.Next(3));
            Receive();
            Supply();
            Judge();
        }

        bool isNewest = _running is not null && VersionOf(_running) == Servers.Newest.Version;
        Demand(isNewest && _source == Source.View && _supply.State == SupplyState.Current, "no convergence");
    }

    private static int VersionOf(ProxyPlan plan) => int.Parse(plan.Problems[0].Text, CultureInfo.InvariantCulture);

    private static int AccessOf(ProxyPlan plan) => (int)plan.Listeners[0].MaxConnections;

    private void Trouble()
    {
        string[] upstreams = Servers.Newest.Upstreams;
        string upstream = upstreams[_random.Next(upstreams.Length)];
        switch (_random.Next(32))
        {
            case < 8:
                Servers.Write(access: _random.Next(3));
                break;
            case < 11:
                Servers.Write(upstreams: [.. upstreams, $"u{Servers.Newest.Version}"]);
                break;
            case < 13:
                Servers.Write(upstreams: upstreams.Length > 1 ? upstreams.Except([upstream]) : upstreams);
                break;
            case < 16:
                Servers.SetEndpoints(upstream, _random.Next(1, 9));
                break;
            case < 18:
                Servers.SetEndpoints(upstream, port: null);
                break;
            case < 20:
                _answer = _random.Next(3) == 0 ? null : Servers.Newest.Whole;
                _isWoken = true;
                break;
            case < 22:
                _inputsAtMs = _nowMs + _random.Next(4_000);
                _isWoken = true;
                break;
            case < 31:
                ChangeSources();
                break;
            default:
                RestartAgent();
                break;
        }
    }

    private void ChangeSources()
    {
        Servers.HasViews = _random.Next(3) > 0;
        Servers.HasLeader = _random.Next(4) > 0;
        Servers.Responds = _random.Next(4) > 0;
        Servers.Write(isRegistered: _random.Next(6) > 0);
        if (_random.Next(4) == 0)
            Servers.SilenceSets();
        if (_random.Next(4) == 0)
            _busyUntilMs = _nowMs + _random.Next(3_000);
    }

    /// <summary>Runs the subscriptions, and notes which config the agent has. The end of a watch wakes no proxy.</summary>
    private void Receive()
    {
        _isWoken |= Config.Step(_nowMs);
        foreach (SimulatedSubscription<EndpointSet> set in _sets.Values)
            _isWoken |= set.Step(_nowMs);
        ReceivedConfig? received = Config.Value;
        Demand(!(received?.Config.Version < _known?.Version), "an older plan has reached the agent");
        _known = received?.Config ?? _known!;
        _source = received switch
        {
            null => Config.State.Refusal is null ? Source.Away : Source.Deregistered,
            { IsOpen: null } => Source.Http,
            _ when received.IsOpen() != true => Source.Away,
            _ => received.Config.IsRegistered ? Source.View : Source.Deregistered,
        };
        if (_source != Source.Deregistered)
            return;
        _oldestAllowed = Math.Max(_oldestAllowed, (_known?.Version ?? 0) + 1);
        _shown.Clear();
    }

    private void RestartAgent()
    {
        _supply = new PlanSupply();
        _look = null;
        _seen = null;
        _turnMs ??= _isEnvoy ? _nowMs + TurnMs : null;
        _presence = new ProxyPresence();
        _effects = default;
        _goneSinceMs = null;
        _mayLackEndpoints = true;
        _shown.Clear();
        _isWoken = true;
        _config = null;
        _sets.Clear();
        Servers.ForgetLocalState();
        Servers.SilenceSets();
        if (_running is not null && sabotage != SupplySabotage.RestartUntold)
            Step(new PlanEvent.Recalled(_isEnvoy ? null : _running));
    }

    private void Heal()
    {
        Servers.HasViews = true;
        Servers.HasLeader = true;
        Servers.Responds = true;
        Servers.Write(isRegistered: true);
        Array.ForEach(Servers.Newest.Upstreams, name => Servers.SetEndpoints(name, 1));
    }

    /// <summary>An Envoy's feed first only looks at a change, and builds in its turn. A built-in proxy composes at once.</summary>
    private void Supply()
    {
        if (_isWoken || _nowMs >= _presence.WakeAtMs)
            _presence.Step(_source == Source.Away ? null : _source != Source.Deregistered, _nowMs);
        bool haveInputsCome = _nowMs >= _inputsAtMs && _nowMs < _inputsAtMs + StepMs;
        _isWoken |= _nowMs >= _effects.WakeAtMs || haveInputsCome;
        if (_isWoken && _isEnvoy && (NeedsBuild() || haveInputsCome))
            _turnMs ??= _nowMs + TurnMs;

        if (_isEnvoy ? _nowMs >= _turnMs : _isWoken)
            Compose();
        _isWoken = false;
    }

    /// <summary>The look of an Envoy's feed. Changed endpoints alone reach the Envoy without a build.</summary>
    private bool NeedsBuild()
    {
        Step(new PlanEvent.Tick());
        if (_source == Source.View)
            NoteShown();
        bool isOverlooked = _seen is not null && sabotage == SupplySabotage.LayoutAsEndpoints;
        bool isSameLayout = _source == Source.View && (_seen == _known.Layout || isOverlooked);
        SetState[] states = [.. _sets.Keys.Select(name => SetOf(name).State)];
        SetState worst = Array.Find([SetState.WithoutView, SetState.Awaited, SetState.Viewed], states.Append(SetState.Viewed).Contains);
        ShownOffer? before = Looks.Last;
        switch (Looks.Next(isSameLayout, worst))
        {
            case Look.Nothing:
                return false;
            case Look.Sets:
                foreach (string name in _sets.Keys.Where(each => SetOf(each).Last is not null))
                    Step(new PlanEvent.Endpoints(name, SetOf(name).Last!));
                return false;
        }

        ProxyPlan? offer = Offer();
        if (offer is not null && sabotage == SupplySabotage.LookCountsAsTaken)
            Step(new PlanEvent.Taken());
        // The model sends no endpoints alone while a set has no view.
        return Looks.Difference(before, ShownOf(offer)) is not [];
    }

    private ShownOffer ShownOf(ProxyPlan? offer) =>
        new(offer, _source is Source.Away or Source.Deregistered || _effects.LacksEndpoints ? new($"{_source}") : null);

    private ViewedSet SetOf(string name) => _sets.TryGetValue(name, out var set) ? ViewedSet.Of(set.State) : new(SetState.Awaited);

    private void Compose()
    {
        _turnMs = null;
        if (Offer() is not { } offer)
            return;
        if (_source != Source.Away && AccessOf(offer) == _known.Access)
            _composedMs = _nowMs;
        if (_nowMs < _inputsAtMs && _supply.State != SupplyState.Overdue)
        {
            if (sabotage != SupplySabotage.PostponedDropped)
                Step(new PlanEvent.Postponed(offer));
            return;
        }

        Take(offer);
        if (_source != Source.Http || sabotage != SupplySabotage.WholePlanUntold)
            Step(new PlanEvent.Taken());
    }

    private ProxyPlan? Offer()
    {
        string[] wanted = _source == Source.View ? _known.Upstreams : [];
        foreach (string name in _sets.Keys.Except(wanted).ToArray())
            _sets.Remove(name);
        foreach (string name in wanted.Except(_sets.Keys).ToArray())
            _sets[name] = Servers.SubscribeToSet(name);
        ProxyPlan? offer = OfferOfSource();
        _seen = _source == Source.View ? _known.Layout : null;
        Looks.Note(ShownOf(offer), _effects);
        return offer;
    }

    private ProxyPlan? OfferOfSource()
    {
        bool isGone = _source == Source.Deregistered && sabotage != SupplySabotage.RefusalAsOutage;
        if (_source is Source.Away or Source.Deregistered)
            return Step(PlanEvent.WithoutLayout(whole: null, isGone ? Config.State.Refusal ?? new("no layout", Rejection.NotFound) : null));
        ProxyPlan? offer = _source switch
        {
            Source.View => OfferLayout(),
            _ when sabotage == SupplySabotage.WholePlanUntold => _known.Whole,
            _ => Step(PlanEvent.WithoutLayout(_known.Whole, Config.State.Refusal)),
        };
        NoteShown();
        return offer;
    }

    private ProxyPlan? OfferLayout()
    {
        ProxyPlan? answer = _effects.AsksForEndpoints ? _answer : null;
        if (answer is not null && sabotage == SupplySabotage.TwoSourcesOfIntentions)
            return Step(new PlanEvent.WholePlan(answer));
        ProxyPlan? offer = Step(new PlanEvent.Layout(_known.Layout, [.. _known.Upstreams.Select(SetOf)], answer));
        if (offer is not null && sabotage == SupplySabotage.UnknownAsEmpty)
            return offer with { Clusters = [.. offer.Clusters.Select(static each => each with { IsUnknown = false })] };
        if (offer is null || answer is not null || sabotage != SupplySabotage.EndpointsForgotten)
            return offer;
        PlanCluster Emptied(PlanCluster each) => SetOf(each.Name).State == SetState.WithoutView ? each with { Endpoints = [] } : each;
        return offer with { Clusters = [.. offer.Clusters.Select(Emptied)] };
    }

    private void NoteShown()
    {
        _mayLackEndpoints |= _running is not null && AccessOf(_running) != _known.Access;
        if (_running is not null && (_shown.Count == 0 || _shown[^1].Access != _known.Access))
            _shown.Add((_nowMs, _known.Access));
    }

    private ProxyPlan? Step(PlanEvent happened)
    {
        _effects = _supply.Step(happened, _nowMs);
        return _effects.Offer;
    }

    private void Take(ProxyPlan offer)
    {
        Demand(VersionOf(offer) >= _oldestAllowed, "a plan from before the deregistration");
        Demand(_running is null || VersionOf(offer) >= VersionOf(_running), "an older plan");
        Demand(offer.Clusters.All(static each => each.IsUnknown || each.Endpoints.Count > 0), "unknown served as empty");
        ProxyPlan applied = Plans.Applied(offer, _isEnvoy ? _running : null);
        foreach (PlanCluster empty in applied.Clusters.Where(static each => each.Endpoints.Count == 0))
        {
            Demand(_running?.Clusters.Any(each => each.Name == empty.Name && each.Endpoints.Count > 0) != true, "endpoints removed");
            Demand(_mayLackEndpoints, "a layout has not waited for its endpoints");
        }

        bool isNewest = _source == Source.View && AccessOf(offer) == _known.Access;
        _mayLackEndpoints &= !isNewest || offer.Clusters.Any(each => SetOf(each.Name).Last is null);
        _running = applied;
    }

    private void Judge()
    {
        // Intentions that were never composed are only in their source. The agent loses them with it.
        if (_source == Source.Away && _shown.Count > 0 && _shown[^1].AtMs > _composedMs)
            _shown.Clear();
        int due = _shown.FindLastIndex(each => each.AtMs <= _nowMs - DenyLimitMs);
        Demand(due < 0 || _shown.Skip(due).Any(each => each.Access == AccessOf(_running!)), "late intentions");
        _goneSinceMs = _source == Source.Deregistered ? _goneSinceMs ?? _nowMs : _source == Source.Away ? _goneSinceMs : null;
        Demand(_presence.State == Presence.Forgotten == (_nowMs - _goneSinceMs >= ProxyPresence.GraceMs), "wrong presence");
    }

    private void Demand(bool holds, string violation) => Assert.True(holds, $"seed {seed} at {_nowMs} ms: {violation}");
}
