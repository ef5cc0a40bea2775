using Praetor.Core;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Subscriptions;
using Praetor.Tests.Simulation.Subscriptions;

namespace Praetor.Tests.Simulation.Supply;

/// <summary>One proxy with a failover and a lone far target, while datacenters and peers go and come. The README has the rules.</summary>
internal sealed class FarScenario
{
    private const long StepMs = 1_000, TroubleMs = 900_000, EndMs = TroubleMs + 400_000, WallAtStartMs = 1_800_000_000_000;
    private const string Far = "far", Peer = "peer", Local = "local", Lone = "lone";

    private static readonly string[] s_modes = ["none", "local", "remote"];

    private readonly int _seed;
    private readonly SupplySabotage _sabotage;
    private readonly Random _random;
    private readonly bool _isEnvoy;
    private readonly string _mode;
    private readonly string[] _members = [Far, Peer];
    private readonly Dictionary<string, Place> _places = new() { [Far] = new(), [Peer] = new() };
    private FarSupply _supply = new();

    /// <summary>The last result of the supply, and what the data plane has.</summary>
    private ProxyPlan? _inUse, _running;
    private bool _isLocalHealthy = true;
    private readonly Random _sources;
    private SimulatedSubscription<PlanEndpoint[]>? _instances;
    private long _turns;
    private bool _hasViews;
    private bool _mayLackLone;

    /// <summary>True while an Envoy is at an agent that has never had its instances, as after a move to another server.</summary>
    private bool _lacksCopy;
    private bool _isWoken = true;
    private long _serversBackMs;
    private long _startedMs;
    private long _nowMs;

    public FarScenario(int seed, SupplySabotage sabotage)
    {
        _seed = seed;
        _sabotage = sabotage;
        _random = new Random(seed);
        _sources = new Random(~seed);
        _isEnvoy = seed % 2 == 0;
        _mode = s_modes[seed % s_modes.Length];
        _random.Shuffle(_members);
        _members = [.. _members, Local];
    }

    private enum Connection
    {
        None,
        Open,

        /// <summary>It was open during a loss, and calls could go elsewhere.</summary>
        Old,
    }

    private bool HasServers => _nowMs >= _serversBackMs;

    public void Run()
    {
        for (; _nowMs < EndMs; _nowMs += StepMs)
        {
            if (_nowMs is > 0 and < TroubleMs && _random.Next(20) == 0)
                Trouble();
            foreach (Place place in _places.Values)
                _isWoken |= place.Advance(_nowMs, HasServers);
            if (_isWoken || _nowMs >= _supply.WakeAtMs)
                Supply();
            Judge();
        }

        Demand(Serving() == _members[0], "no return");
    }

    private bool HasInstances => _instances?.Value is not null;

    private void Trouble()
    {
        bool isPeer = _random.Next(2) == 0;
        Place place = _places[isPeer ? Peer : Far];
        switch (_random.Next(9))
        {
            case 0:
                // An election. The stream of a peer breaks at it.
                place.Suffer(isPeer ? Contact.Absent : Contact.Silent, _nowMs, _random.Next(1, 10));
                break;
            case 1:
                place.Suffer(Contact.Absent, _nowMs, _random.Next(1, 25));
                break;
            case 2 or 3:
                // Short losses in a row are a flapping link. Servers that have restarted no longer list a dead datacenter.
                place.Suffer(isPeer || _random.Next(3) == 0 ? Contact.Absent : Contact.Failed, _nowMs, _random.Next(1, 75));
                break;
            case 4:
                _serversBackMs = _nowMs + (_random.Next(1, 70) * StepMs);
                break;
            case 5 or 6:
                _isLocalHealthy = _random.Next(4) > 0;
                _isWoken = true;
                break;
            case 7 or 8 when HasServers:
                Restart(ofAgent: _random.Next(2) == 0);
                break;
        }
    }

    /// <summary>The agent has the far clusters of both kinds of proxy on disk. But an Envoy may come to an agent without them.</summary>
    private void Restart(bool ofAgent)
    {
        _supply = new FarSupply();
        _instances = null;
        _isWoken = true;
        _startedMs = _nowMs;
        bool hasMoved = _isEnvoy && ofAgent && _random.Next(2) == 0;
        _lacksCopy |= hasMoved;
        bool isUnstored = _isEnvoy && ofAgent && _sabotage == SupplySabotage.FarClustersUnstored;
        if (hasMoved || isUnstored || _sabotage == SupplySabotage.PredecessorUntold)
            _inUse = null;
        foreach (Place place in _places.Values.Where(place => hasMoved || !_isEnvoy || !ofAgent))
            place.Connection = Connection.None;
        if (_isEnvoy && !ofAgent)
        {
            _mayLackLone |= _inUse is not null && _inUse.Clusters[^1].IsUnknown;
            _running = null;
        }
    }

    private void Supply()
    {
        _isWoken = false;
        PlanEndpoint[]? instances = ReadInstances();
        Contact contact = FarReport.ContactOf(_instances!.State);
        contact = (_sabotage, contact) switch
        {
            (SupplySabotage.LossUntold, Contact.Failed) => Contact.Silent,
            (SupplySabotage.SilenceAsLoss, Contact.Silent) => Contact.Failed,
            _ => contact,
        };
        var report = new FarReport(contact, instances) { Gateways = instances };
        PlanCluster failover = new("api") { Members = [.. _members.Select(NameOf)] };
        ProxyPlan plan = Plans.Of([failover, .. _members.Select(ClusterOf), ClusterOf(Lone) with { Name = Lone }]);
        var seen = new FarEvent(plan, [.. plan.Clusters.Select(each => each.IsFar ? report : null)], _inUse)
        {
            IsPlanCurrent = HasServers,
            WallMs = WallAtStartMs + _nowMs,
        };
        _inUse = plan with { Clusters = _supply.Step(seen, _nowMs) };
        _running = Plans.Applied(Given(_inUse), _isEnvoy && _sabotage != SupplySabotage.UnknownAsNone ? _running : null);
    }

    /// <summary>Lets the subscription settle, on a clock of its own. A view ends with its datacenter, and at random.</summary>
    private PlanEndpoint[]? ReadInstances()
    {
        bool IsReached() => _places[Far].Seen == Contact.Answers;
        _hasViews = _sources.Next(2) == 0;
        _instances ??= new(SubscriptionPolicy.Instances, _sources)
        {
            Open = () => new(() => _hasViews && IsReached(), static () => true, static () => Plans.Healthy(1)),
            Respond = () => _places[Far].Seen switch
            {
                Contact.Answers => (Plans.Healthy(1), null, _turns),
                Contact.Failed => (null, new("failed", Kind: FailureKind.DatacenterFailed), 0),
                Contact.Absent => (null, new("absent", Kind: FailureKind.UnknownDatacenter), 0),
                _ => (null, new("silent"), 0),
            },
        };
        for (int turn = 0; turn < 4; turn++)
            _instances.Step(++_turns * 10_000);
        return _instances.Value;
    }

    private ProxyPlan Given(ProxyPlan plan)
    {
        PlanCluster Told(PlanCluster cluster) => _sabotage switch
        {
            SupplySabotage.ReturnUntold => cluster with { IsReturning = false },
            SupplySabotage.UnknownAsHealthy when cluster.Endpoints.Count > 0 => cluster with { IsUnknown = false },
            _ => cluster,
        };
        PlanCluster Listed(PlanCluster given, PlanCluster whole) =>
            _sabotage == SupplySabotage.PassedOverAsUnhealthy && given is { IsLost: true, Endpoints.Count: 0 }
                ? given with { Endpoints = [.. whole.Endpoints.Select(static each => each with { IsHealthy = false })] }
                : given;

        ProxyPlan passed = Failovers.PassOverLost(plan with { Clusters = [.. plan.Clusters.Select(Told)] });
        return passed with { Clusters = [.. passed.Clusters.Zip(plan.Clusters, Listed)] };
    }

    private static string NameOf(string member) => PlanCluster.MemberPrefix + member;

    private PlanCluster ClusterOf(string member)
    {
        var cluster = new PlanCluster(NameOf(member)) { Tls = new PlanClientTls(member, "leaf/web", []), Endpoints = Plans.Healthy(2) };
        return member switch
        {
            Local => cluster with { Endpoints = [cluster.Endpoints[0] with { IsHealthy = _isLocalHealthy }] },
            Peer => cluster with
            {
                Tls = cluster.Tls with { Peer = "east" },
                PeerLostAtMs = _places[Peer].MarkedMs is { } marked ? WallAtStartMs + marked : 0,
            },
            _ => cluster with { Remote = new("dc2", member, null, _mode), Endpoints = _mode == "local" ? cluster.Endpoints : [] },
        };
    }

    private IReadOnlyList<PlanEndpoint> EndpointsOf(string name) => _running!.Clusters.Single(each => each.Name == name).Endpoints;

    private bool IsHealthy(string name) => EndpointsOf(name).Any(static each => each.IsHealthy);

    private bool IsLost(string member) => _inUse!.Clusters.Single(each => each.Name == NameOf(member)).IsLost;

    private string? Serving() => Array.Find(_members, member => IsHealthy(NameOf(member)));

    private void Judge()
    {
        // An Envoy that moves and restarts within an outage has nothing left.
        _mayLackLone &= !HasInstances;
        _lacksCopy &= !HasInstances;
        Demand(IsHealthy(Lone) || _mayLackLone, "a lone target has lost its endpoints");
        Demand(Serving() is not null, "no member serves");
        bool hasOther = _isLocalHealthy || !IsLost(Peer);
        Demand(IsHealthy(NameOf(Far)) || _lacksCopy || (IsLost(Far) && hasOther), "the last known instances are gone");
        foreach ((string name, Place place) in _places)
        {
            long limitMs = place.Seen == Contact.Failed ? 5_000 : FarPlace.AbsentGraceMs + StepMs;
            bool isLongLost = _nowMs - Math.Max(place.BadSinceMs ?? _nowMs, _startedMs) > limitMs;
            Demand(!(isLongLost && _isLocalHealthy && Serving() == name), "no failover");
            bool isLost = IsLost(name);
            bool isNews = place.WasLost != isLost;
            Demand(!(isNews && isLost) || place.IsLossReal(_nowMs), "traffic has moved without a loss");
            Demand(!(isNews && !isLost) || _nowMs == _startedMs || _nowMs - place.GoodSinceMs >= FarPlace.SettleMs, "traffic swings");
            place.WasLost = isLost;
            JudgeAbsence(name, place);
            JudgeConnection(name, place);
        }
    }

    private void JudgeAbsence(string name, Place place)
    {
        place.IsLeft &= _isLocalHealthy && place.Seen != Contact.Answers;
        Demand(!(place.IsLeft && Serving() == name), "calls go back to a lost place");
        place.IsLeft |= _isLocalHealthy && IsLost(name) && place.IsLossReal(_nowMs);
    }

    /// <summary>A data plane keeps its connection to an endpoint as long as that is listed, healthy or not.</summary>
    private void JudgeConnection(string name, Place place)
    {
        bool hasChoice = _isLocalHealthy || (!_lacksCopy && _places.Keys.Any(other => !IsLost(other)));
        if (EndpointsOf(NameOf(name)).Count == 0)
            place.Connection = Connection.None;
        else if (IsLost(name) && place.Connection != Connection.None)
            place.Connection = hasChoice ? Connection.Old : Connection.Open;
        if (Serving() != name)
            return;
        Demand(place.Connection != Connection.Old, "calls return to an old connection");
        place.Connection = Connection.Open;
    }

    private void Demand(bool holds, string violation) => Assert.True(holds, $"seed {_seed} at {_nowMs} ms: {violation}");

    /// <summary>A datacenter or a peer, and what the caller's servers see of it.</summary>
    private sealed class Place
    {
        private Contact _trouble = Contact.Answers;
        private long _untilMs;

        public Contact Seen { get; private set; } = Contact.Answers;

        /// <summary>Since when it is seen as failed or absent without a break, and the same for answering.</summary>
        public long? BadSinceMs { get; private set; }

        public long? GoodSinceMs { get; private set; } = 0;

        /// <summary>The time in the stored mark of a lost stream. Without servers, the plan keeps it.</summary>
        public long? MarkedMs { get; private set; }

        public bool WasLost { get; set; }

        /// <summary>True if calls have left it for a loss, and have had no reason to return.</summary>
        public bool IsLeft { get; set; }

        public Connection Connection { get; set; }

        public void Suffer(Contact trouble, long nowMs, int seconds)
        {
            _trouble = trouble;
            _untilMs = nowMs + (seconds * StepMs);
        }

        public bool IsLossReal(long nowMs) => Seen == Contact.Failed || nowMs - MarkedMs >= FarPlace.AbsentGraceMs;

        /// <summary>Returns true if the servers see something else than before.</summary>
        public bool Advance(long nowMs, bool hasServers)
        {
            Contact before = Seen;
            Seen = !hasServers ? Contact.Silent : nowMs < _untilMs ? _trouble : Contact.Answers;
            bool isBad = Seen is Contact.Absent or Contact.Failed;
            BadSinceMs = !isBad ? null : Seen == before ? BadSinceMs : nowMs;
            GoodSinceMs = Seen == Contact.Answers ? GoodSinceMs ?? nowMs : null;
            if (hasServers)
                MarkedMs = isBad ? MarkedMs ?? nowMs : null;
            return Seen != before;
        }
    }
}
