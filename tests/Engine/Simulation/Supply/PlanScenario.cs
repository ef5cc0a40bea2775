using System.Globalization;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;

namespace Praetor.Tests.Simulation.Supply;

/// <summary>One proxy with changing intentions and upstreams, under failing sources. The README has the rules.</summary>
internal sealed class PlanScenario(int seed, SupplySabotage sabotage)
{
    private const long StepMs = 50, TroubleMs = 40_000, EndMs = 45_000, DenyLimitMs = 2_000, TurnMs = 200;

    private readonly Random _random = new(seed);
    private readonly bool _isEnvoy = seed % 2 == 0;
    private readonly List<string> _upstreams = ["u0"];
    private readonly Dictionary<string, ViewedSet> _sets = new() { ["u0"] = new(SetState.Viewed, EndpointSet.Of(Plans.Healthy(1))) };

    /// <summary>The intentions that the agent has had since the proxy's start or registration, each with its time.</summary>
    private readonly List<(long AtMs, int Access)> _shown = [];
    private PlanSupply _supply = new();
    private ProxyPresence _presence = new();
    private Source _source = Source.View;
    private OfferLook? _look;

    /// <summary>The layout of the last offer; null if that had another source.</summary>
    private PlanLayout? _seen;
    private PlanEffects _effects;
    private ProxyPlan? _answer;
    private ProxyPlan? _running;
    private PlanLayout? _layout;
    private long _nowMs;
    private long _inputsAtMs;
    private long _composedMs = -1;
    private long? _turnMs;
    private long? _goneSinceMs;
    private int _version;
    private int _oldestAllowed;
    private int _access;
    private bool _isWoken = true;
    private bool _mayLackEndpoints;

    private enum Source
    {
        View,
        Http,
        Away,
        Deregistered,
    }

    /// <summary>The plan at the servers. The limit of its listener stands for its intentions, and its problem tells its version.</summary>
    private PlanLayout Layout => _layout ??= new("web", Plans.Of(_upstreams.Select(static name => new PlanCluster(name))) with
    {
        Listeners = [new PlanListener("public_listener", "", 1) { IsInbound = true, MaxConnections = _access, Entrances = [] }],
        Problems = [new ProxyProblem($"{_version}")],
    }, [.. _upstreams]);

    private OfferLook Looks => _look ??= new(_supply);

    private ProxyPlan Whole =>
        Layout.Plan! with { Clusters = [.. Layout.Plan.Clusters.Select(static each => each with { Endpoints = Plans.Healthy(1) })] };

    public void Run()
    {
        for (; _nowMs < EndMs; _nowMs += StepMs)
        {
            if (_nowMs == TroubleMs)
                Heal();
            else if (_nowMs < TroubleMs && _random.Next(8) == 0)
                Trouble();
            Supply();
            Judge();
        }

        Demand(_running is not null && VersionOf(_running) == _version && _supply.State == SupplyState.Current, "no convergence");
    }

    private static int VersionOf(ProxyPlan plan) => int.Parse(plan.Problems[0].Text, CultureInfo.InvariantCulture);

    private static int AccessOf(ProxyPlan plan) => (int)plan.Listeners[0].MaxConnections;

    private void Trouble()
    {
        string upstream = _upstreams[_random.Next(_upstreams.Count)];
        _isWoken = true;
        switch (_random.Next(24))
        {
            case < 5:
                _access = _random.Next(3);
                Write();
                break;
            case < 8:
                AddUpstream();
                break;
            case < 10 when _upstreams.Count > 1:
                _upstreams.Remove(upstream);
                Write();
                break;
            case < 13:
                _sets[upstream] = new(SetState.Viewed, EndpointSet.Of(Plans.Healthy(_random.Next(1, 9))));
                break;
            case < 15:
                _sets[upstream] = _sets[upstream] with { State = SetState.WithoutView };
                break;
            case < 17:
                _answer = _random.Next(3) == 0 ? null : Whole;
                break;
            case < 19:
                _inputsAtMs = _nowMs + _random.Next(4_000);
                break;
            case < 23:
                Switch((Source)_random.Next(4));
                break;
            default:
                RestartAgent();
                break;
        }
    }

    private void Write()
    {
        _version++;
        _layout = null;
    }

    private void AddUpstream()
    {
        Write();
        _upstreams.Add($"u{_version}");
        _sets[$"u{_version}"] = new(SetState.Awaited);
    }

    /// <summary>The sets are followed anew after a time without the layout's view.</summary>
    private void Switch(Source source)
    {
        _seen = source == Source.View ? _seen : null;
        if (source != Source.View)
            _upstreams.ForEach(name => _sets[name] = new(SetState.Awaited));
        if (source == Source.Deregistered)
        {
            Write();
            _oldestAllowed = _version;
            _shown.Clear();
        }

        _source = source;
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
        _upstreams.ForEach(name => _sets[name] = new(SetState.Awaited));
        if (_running is not null && sabotage != SupplySabotage.RestartUntold)
            Step(new PlanEvent.Recalled(_isEnvoy ? null : _running));
    }

    private void Heal()
    {
        _source = Source.View;
        _isWoken = true;
        _upstreams.ForEach(name => _sets[name] = new(SetState.Viewed, EndpointSet.Of(Plans.Healthy(1))));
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
        bool isSameLayout = _source == Source.View && (_seen == Layout || isOverlooked);
        SetState[] states = [.. _upstreams.Select(name => _sets[name].State)];
        SetState worst = Array.Find([SetState.WithoutView, SetState.Awaited, SetState.Viewed], states.Contains);
        ShownOffer? before = Looks.Last;
        switch (Looks.Next(isSameLayout, worst))
        {
            case Look.Nothing:
                return false;
            case Look.Sets:
                foreach (string name in _upstreams.Where(each => _sets[each].Last is not null))
                    Step(new PlanEvent.Endpoints(name, _sets[name].Last!));
                return false;
        }

        ProxyPlan? offer = Offer();
        if (offer is not null && sabotage == SupplySabotage.LookCountsAsTaken)
            Step(new PlanEvent.Taken());
        // The model sends no endpoints alone while a set has no view.
        return Looks.Difference(before, ShownOf(offer)) is not [];
    }

    private ShownOffer ShownOf(ProxyPlan? offer) =>
        new(offer, _source is Source.Away or Source.Deregistered || _effects.LacksEndpoints ? $"{_source}" : null);

    private void Compose()
    {
        _turnMs = null;
        if (Offer() is not { } offer)
            return;
        if (AccessOf(offer) == _access && _source != Source.Away)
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
        ProxyPlan? offer = OfferOfSource();
        _seen = _source == Source.View ? Layout : null;
        Looks.Note(ShownOf(offer), _effects);
        return offer;
    }

    private ProxyPlan? OfferOfSource()
    {
        bool isGone = _source == Source.Deregistered && sabotage != SupplySabotage.RefusalAsOutage;
        if (_source is Source.Away or Source.Deregistered)
            return Step(new PlanEvent.NoPlan(isGone ? SupplyAnswer.Deregistered : SupplyAnswer.Away));
        ProxyPlan? offer = _source == Source.View ? OfferLayout()
            : sabotage == SupplySabotage.WholePlanUntold ? Whole
            : Step(new PlanEvent.WholePlan(Whole));
        NoteShown();
        return offer;
    }

    private ProxyPlan? OfferLayout()
    {
        ProxyPlan? answer = _effects.AsksForEndpoints ? _answer : null;
        if (answer is not null && sabotage == SupplySabotage.TwoSourcesOfIntentions)
            return Step(new PlanEvent.WholePlan(answer));
        ProxyPlan? offer = Step(new PlanEvent.Layout(Layout, [.. _upstreams.Select(name => _sets[name])], answer));
        if (offer is null || answer is not null || sabotage != SupplySabotage.EndpointsForgotten)
            return offer;
        PlanCluster Emptied(PlanCluster each) => _sets[each.Name].State == SetState.WithoutView ? each with { Endpoints = [] } : each;
        return offer with { Clusters = [.. offer.Clusters.Select(Emptied)] };
    }

    private void NoteShown()
    {
        _mayLackEndpoints |= _running is not null && AccessOf(_running) != _access;
        if (_running is not null && (_shown.Count == 0 || _shown[^1].Access != _access))
            _shown.Add((_nowMs, _access));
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
        ProxyPlan applied = Plans.Applied(offer, _isEnvoy ? _running : null);
        foreach (PlanCluster empty in applied.Clusters.Where(static each => each.Endpoints.Count == 0))
        {
            Demand(_running?.Clusters.Any(each => each.Name == empty.Name && each.Endpoints.Count > 0) != true, "endpoints removed");
            Demand(_mayLackEndpoints, "a layout has not waited for its endpoints");
        }

        bool isNewest = _source == Source.View && AccessOf(offer) == _access;
        _mayLackEndpoints &= !isNewest || offer.Clusters.Any(each => _sets[each.Name].Last is null);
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
