using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Subscriptions;
using Praetor.Tests.Simulation.Subscriptions;

namespace Praetor.Tests.Simulation.Supply;

/// <summary>One proxy whose token ends and returns, under changing intentions, outages and restarts. The README has the rules.</summary>
internal sealed class RefusalScenario(int seed, SupplySabotage sabotage)
{
    private const int Steps = 200, GraceSteps = 10, TurnsPerStep = 4, TurnMs = 10_000;
    private const string Id = "db-sidecar-proxy";

    private static readonly AccessSubject s_subject = new("db", IsGateway: false);
    private static readonly string[] s_sources = ["web", "cron", "*"];

    private readonly Random _random = new(seed);
    private readonly bool _isInside = seed % 2 == 0;
    private readonly Dictionary<string, string> _rules = new() { ["web"] = "+" };

    /// <summary>The intentions that the agent has marked since its start.</summary>
    private readonly List<ProxyAccess> _known = [];
    private AccessKey _key = new(new byte[] { 1 });
    private PlanSupply _supply = new();
    private ProxyRefusal _refusal = new();
    private SimulatedSubscription<ProxyPlan>? _config;
    private AccessComparison? _comparison;
    private AccessMark? _mark;
    private ProxyPlan? _planned;
    private ProxyPlan? _given;
    private ProxyPlan? _running;
    private ProxyAccess? _followed;
    private bool _allowsByDefault = seed % 4 < 2;
    private bool _tokenWorks = true;
    private bool _hasServers = true;
    private bool _hasViews;
    private bool _agentMayRead = true;
    private bool _isClosed;

    /// <summary>True while the agent knows the proxy's intentions, and these have only gained allows since.</summary>
    private bool _hasOnlyAdditions;
    private bool _hasServerRefused;
    private int _admitted;
    private int _step;

    private ProxyPlan Planned => _planned ??= Plans.Of([]) with
    {
        Listeners = [new PlanListener("public_listener", "", 1) { IsInbound = true, Entrances = [EntranceOf(Present)] }],
    };

    private PlanAccess Present => Accesses.Of(_allowsByDefault, _rules.Select(static each => $"{each.Key}={each.Value}")).Plan;

    private bool IsMarkKnown => _mark is not null && _key.HasSealed(_mark, Id);

    public void Run()
    {
        for (; _step < Steps; _step++)
        {
            if (_step > 0 && _random.Next(3) == 0)
                Trouble();
            _hasViews = _isInside && _random.Next(4) == 0 ? !_hasViews : _hasViews;
            Supply();
            if (_refusal.IsRefused && sabotage != SupplySabotage.RefusalIgnored)
                Guard();
            Judge();
        }
    }

    private static PlanEntrance EntranceOf(PlanAccess access) =>
        new() { Tls = new("leaf/db", RequiresClient: true, null), Access = access };

    private static PlanAccess AccessOf(ProxyPlan plan) => plan.Listeners[0].Entrances[0].Access!;

    private void Trouble()
    {
        switch (_random.Next(20))
        {
            case < 4:
                Add(_random.GetItems(s_sources, 1)[0]);
                break;
            case < 7:
                Change(_random.GetItems(s_sources, 1)[0]);
                break;
            case < 11:
                _tokenWorks = !_tokenWorks;
                break;
            case < 15:
                _hasServers = _random.Next(3) > 0;
                break;
            case < 17:
                _agentMayRead = _random.Next(4) > 0;
                break;
            default:
                RestartAgent();
                break;
        }
    }

    /// <summary>Allows a caller everything, or one more path.</summary>
    private void Add(string source)
    {
        bool hasPermissions = _rules.GetValueOrDefault(source)?.Length > 1 && _random.Next(3) > 0;
        _rules[source] = hasPermissions ? $"+{_random.GetItems(Accesses.Paths, 1)[0]},{_rules[source]}" : "+";
        _planned = null;
    }

    private void Change(string source)
    {
        string Permission() => $"{(_random.Next(2) == 0 ? '+' : '-')}{_random.GetItems(Accesses.Paths, 1)[0]}";
        int kind = _random.Next(8);
        if (kind == 0)
            _allowsByDefault = !_allowsByDefault;
        else if (kind == 1)
            _rules.Remove(source);
        else
            _rules[source] = kind < 4 ? "-" : string.Join(',', Enumerable.Range(0, kind - 3).Select(_ => Permission()));
        _planned = null;
        _hasOnlyAdditions = false;
    }

    /// <summary>It may also lose its key, or be upgraded under a proxy that has no mark. A proxy outside goes on as it is.</summary>
    private void RestartAgent()
    {
        _known.Clear();
        _comparison = null;
        _hasOnlyAdditions = false;
        if (_random.Next(6) == 0 || sabotage == SupplySabotage.KeyOfProcess)
            _key = new AccessKey(BitConverter.GetBytes(_step));
        else if (_random.Next(6) == 0)
            _mark = null;
        if (!_isInside)
            return;
        _config = null;
        _supply = new PlanSupply();
        _supply.Step(new PlanEvent.Recalled(_running), _step);
        _refusal = new ProxyRefusal();
        _given = null;
        _followed = null;
    }

    private void Supply()
    {
        _hasServerRefused = _hasServers ? !_tokenWorks : _hasServerRefused;
        if (_supply.Step(Answer(), _step).Offer is { } offer)
        {
            _supply.Step(new PlanEvent.Taken(), _step);
            Take(offer);
        }

        _refusal.Hear(_supply.Answer, DateTimeOffset.UnixEpoch.AddSeconds(_step));
        _isClosed = _refusal.IsClosed;
    }

    /// <summary>A step is long enough for the subscription to change its source.</summary>
    private PlanEvent Answer()
    {
        _config ??= new(SubscriptionPolicy.ProxyConfig, _random) { Open = Open, Respond = Respond };
        for (int turn = 0; turn < TurnsPerStep; turn++)
            _config.Step(((_step * TurnsPerStep) + turn) * TurnMs);
        if (!_hasServers && _given is not null && sabotage == SupplySabotage.StalePlanAsNew)
            return new PlanEvent.WholePlan(_given);
        return PlanEvent.WithoutLayout(_config.Value, _config.State.Refusal);
    }

    /// <summary>A view that is cut off from the servers learns of no change, nor of the token's end.</summary>
    private SimulatedWatch<ProxyPlan> Open()
    {
        ProxyPlan last = Planned;
        bool isOpen = _hasServers;
        bool? IsOpen() => isOpen &= _hasViews && (_tokenWorks || !_hasServers);
        return new(IsOpen, () => _hasServers, () => _hasServers ? last = Planned : last);
    }

    /// <summary>In an outage, a down policy may deny the request.</summary>
    private (ProxyPlan?, DatacenterFailure?, long) Respond()
    {
        if (_hasServers && _tokenWorks)
            return (Planned, null, _step + 1);
        if (_hasServers)
            return (null, new("ACL not found", Rejection.Forbidden, FailureKind.UnknownToken), 0);
        string accessor = sabotage == SupplySabotage.DownPolicyAsRefusal ? "another" : Caller.Unresolved;
        var denial = new DatacenterFailure($"Permission denied: {accessor}", Rejection.Forbidden, FailureKind.Denied);
        return (null, _random.Next(2) == 0 ? DatacenterFailure.NoLeader : denial, 0);
    }

    private void Take(ProxyPlan offer)
    {
        bool isNew = !ReferenceEquals(_given, offer) || !IsMarkKnown || _known.Count == 0;
        _running = _given = offer;
        _followed = null;
        _comparison = null;
        if (!_hasServers)
            return;
        _hasOnlyAdditions = true;
        if (!isNew)
            return;
        _known.Add(ProxyAccess.Of(offer));
        // Through its text, as a proxy keeps it.
        _mark = AccessMark.In(_key.MarkOf(Id, s_subject, _known[^1].Services).Text);
    }

    private void Guard()
    {
        ProxyAccess? read = _hasServers && _agentMayRead ? ProxyAccess.Of(Planned) : null;
        if (_isInside)
        {
            _followed = read ?? _followed;
            _running = _followed?.AppliedTo(_running!) ?? _running;
            return;
        }

        if (_comparison is null && IsMarkKnown)
        {
            _comparison = new AccessComparison(_key, _mark!);
            if (sabotage != SupplySabotage.OldIntentionsForgotten)
                _known.ForEach(_comparison.Learn);
        }

        bool isLate = sabotage == SupplySabotage.ClosedByTimer && _step - _refusal.Since!.Value.ToUnixTimeSeconds() > GraceSteps;
        AccessVerdict verdict = read is not null && _comparison is not null ? _comparison.Compare(read) : AccessVerdict.Unknown;
        _refusal.Judge(isLate ? AccessVerdict.MayDeny : verdict);
        if (_refusal.IsClosed && !_isClosed)
        {
            Demand(ProxyAccess.Of(_running!).Hashes[0] != ProxyAccess.Of(Planned).Hashes[0], "closed without a change");
            Demand(!_hasOnlyAdditions, "closed by an addition");
        }

        _isClosed = _refusal.IsClosed;
    }

    private void Judge()
    {
        int admitted = _isClosed ? 0 : Accesses.Admitted(AccessOf(_running!)), allowed = Accesses.Admitted(AccessOf(Planned));
        // A key that a restart has not really lost must still be known.
        bool canBeJudged = _isInside || IsMarkKnown || (sabotage == SupplySabotage.KeyOfProcess && _mark is not null);
        bool canLearn = _hasServers && (_tokenWorks || (_agentMayRead && canBeJudged));
        Demand(!canLearn || (admitted & ~allowed) == 0, "a denied call is admitted");
        Demand(!canLearn || !(_tokenWorks || _isInside) || admitted == allowed, "an allowed call is refused");
        Demand(_hasServers || (admitted & ~_admitted) == 0, "an outage has taken a deny back");
        Demand(_hasServerRefused || !_refusal.IsRefused, "refused without a server's answer");
        _admitted = admitted;
    }

    private void Demand(bool holds, string violation) => Assert.True(holds, $"seed {seed} at step {_step}: {violation}");
}
