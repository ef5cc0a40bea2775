using Praetor.Core.Mesh.Supply;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Simulation;
using Praetor.Tests.Simulation.Xds;
using static Praetor.Tests.Simulation.Xds.XdsInvariants;

namespace Praetor.Tests.Grpc.Simulation;

/// <summary>The real resources and the real stream against the model of Envoy, through changes, delays and broken streams.</summary>
internal sealed class RightsScenario
{
    private const int Phases = 6;
    private const int StepsOfAPhase = 24;

    /// <summary>The interval of the bootstrap's keep-alive, and its time-out.</summary>
    private const int KeepAliveMs = 30_000 + 20_000;

    private static readonly string[] s_kinds = [ServiceKinds.ConnectProxy, ServiceKinds.TerminatingGateway, ServiceKinds.ApiGateway];

    private readonly int _seed;
    private readonly Dictionary<string, int> _counts;
    private readonly Random _random;
    private readonly Queue<XdsResponse> _responses = [];

    /// <summary>All that has happened, for the message of a failure.</summary>
    private readonly List<object> _events = [];
    private readonly Theme _theme;

    /// <summary>True if registrations and servers come and go.</summary>
    private readonly bool _hasOutages;
    private ModelEnvoy _envoy = new();
    private RightsJudge _judge;
    private ModelAgent _agent = new();
    private PromisedGuards _guards = new();
    private MeshSettings _settings;

    /// <summary>The settings of the last configuration. Later ones may not have reached a proxy that had no registration.</summary>
    private MeshSettings _supplied;
    private Faults _faults;

    /// <summary>True if this stream must have had a configuration since it began, or since the proxy was last forgotten.</summary>
    private bool _isConfigured;

    /// <summary>Null while the server has given the stream up, and Envoy has not noticed: rule 22.</summary>
    private ModelFeed? _stream;

    public RightsScenario(int seed, Faults faults, Dictionary<string, int> counts)
    {
        (_seed, _faults, _counts, _random) = (seed, faults, counts, new(seed));
        string kind = s_kinds[seed % s_kinds.Length];
        // A mesh gateway has no rules, so a few seeds are enough for it.
        if (kind == ServiceKinds.TerminatingGateway && _random.Next(4) == 0)
            kind = ServiceKinds.MeshGateway;
        _hasOutages = _random.Next(3) == 0 || kind == ServiceKinds.MeshGateway;
        _supplied = _settings = new(kind, kind != ServiceKinds.ApiGateway && _random.Next(2) == 0);
        _judge = new(_envoy.Proxy, kind, Count);
        Theme[] themes = kind switch
        {
            ServiceKinds.ConnectProxy => [Theme.None, Theme.Scripts, Theme.Logs, Theme.Overrides, Theme.Guards, Theme.Limits],
            ServiceKinds.ApiGateway => [Theme.None, Theme.Scripts, Theme.Logs, Theme.Routes, Theme.Routes],
            _ => [Theme.None, Theme.Logs, Theme.Limits],
        };
        _theme = themes[seed / s_kinds.Length % themes.Length];
    }

    /// <summary>The forms with which Envoy begins, before its agent is replaced. Optional.</summary>
    public Faults StartsWith { get; init; }

    public void Run()
    {
        try
        {
            Start();
            for (int phase = 0; phase < Phases; phase++)
            {
                int deliveries = _random.GetItems([50, 75, 90], 1)[0];
                for (int step = 0; step < StepsOfAPhase; step++)
                {
                    if (_random.Next(100) >= deliveries)
                        Disturb();
                    else
                        Deliver();
                }

                ComeToRest();
                if (_random.Next(12) == 0)
                    RestartEnvoy();
            }

            // With a valid configuration and no connection left, it must have just what a fresh Envoy gets.
            _settings = _settings.Mended();
            _agent = _agent with { IsRegistered = true, HasServers = true };
            Configure();
            ComeToRest();
            EndDrains();
            ComeToRest();
        }
        catch (Exception failure)
        {
            string events = TestRun.Setting("PRAETOR_SIM_EVENTS", 0) > 0 ? string.Join('\n', _events.Select(Described).Prepend("")) : "";
            throw new SimulationException($"seed {_seed}: {failure.Message}{events}", failure);
        }
    }

    private static string Described(object happened) => happened switch
    {
        XdsResponse sent => $"< {sent.Type} {sent.Nonce}: {string.Join(' ', sent.Resources.Select(static each => each.Name))}"
            + $", removed: {string.Join(' ', sent.Removed)}",
        DeltaRequest request => $"> {XdsTypes.Of(request.TypeUrl)} {request.Nonce} {request.Error}: {string.Join(' ', request.Subscribe)}"
            + $", held: {string.Join(' ', request.InitialVersions.Keys)}",
        _ => $"{happened}",
    };

    private void Start()
    {
        for (int edits = _random.Next(8); edits > 0; edits--)
            _settings = _settings.Edited(_random);
        Faults faults = _faults;
        _faults |= StartsWith;
        Connect();
        ComeToRest();
        if (StartsWith == Faults.None)
            return;
        _judge.NoteUpgrade();
        _faults = faults;
        _agent = new();
        Connect();
    }

    /// <summary>What was on its way is lost. A new stream may get requests before it has a configuration.</summary>
    private void Connect()
    {
        _stream = new(Write, _faults);
        _isConfigured = false;
        _guards = new();
        _events.Add("new stream");
        _judge.NoteNewStream();
        _responses.Clear();
        _envoy.Connect();
        if (_random.Next(2) == 0)
            Configure();
    }

    /// <summary>Lets the feed act on all that is new. What it owes the proxy is decided here, and not by the feed.</summary>
    private void Configure()
    {
        if (_agent.IsRegistered && (_agent.HasServers || (_agent.HasKept && !_isConfigured)))
        {
            Count(_agent.HasServers ? "configuration from the servers" : "configuration from kept inputs");
            _judge.Add(_guards.InForce(_settings, out bool mayClose), mayClose);
            _supplied = _settings;
            _isConfigured = true;
            _agent = _agent with { HasKept = true };
        }

        _events.Add((_envoy.Proxy.NowMs, _agent, _settings));
        _stream?.Update(_settings, _agent, _envoy.Proxy.NowMs);
    }

    private void RestartEnvoy()
    {
        Count("restart of Envoy");
        _envoy = new();
        _judge = new(_envoy.Proxy, _settings.Kind, Count);
        _settings = _settings with { Overrides = _settings.Mended().Overrides };
        _agent = _agent with { IsRegistered = true, HasServers = _agent.HasServers || !_agent.HasKept };
        Connect();
        ComeToRest();
    }

    private void DisturbAgent()
    {
        switch (_random.Next(6))
        {
            case < 2:
                _agent = _agent with { IsRegistered = !_agent.IsRegistered };
                break;
            case < 4:
                _agent = _agent with { HasServers = !_agent.HasServers };
                break;
            case 4 when _envoy.KnowsItsVersions:
                Count("restart of the agent");
                _agent = _agent with { IsRegistered = _random.Next(2) == 0, HasKept = false };
                Connect();
                return;
            default:
                PassGrace();
                return;
        }

        Configure();
    }

    /// <summary>No message takes that long, so all are delivered first.</summary>
    private void PassGrace()
    {
        if (_agent.IsRegistered || _stream is null)
            return;
        Configure();
        DeliverAll();
        _envoy.Proxy.NowMs += ProxyPresence.GraceMs;
        _judge.NoteForgotten();
        _isConfigured = false;
        Configure();
    }

    private void Write(XdsStep step)
    {
        bool delaysRoutes = _faults.HasFlag(Faults.ListenersFirst);
        foreach (XdsResponse response in step.Responses.OrderBy(each => delaysRoutes && each.Type == XdsType.Route))
            _responses.Enqueue(response);
    }

    private void Disturb()
    {
        switch (_random.Next(_hasOutages ? 32 : 24))
        {
            case >= 24:
                DisturbAgent();
                break;
            // Envoy would tell a new stream wrong versions of a response that it has applied in part, which the stream cannot find out.
            case < 4 when !_envoy.KnowsItsVersions:
                break;
            case < 2:
                Count(_envoy.Proxy.Warming.Count > 0 ? "reconnect while warming" : "reconnect");
                Connect();
                break;
            case < 4:
                BreakInSilence();
                break;
            case 4:
                EndDrains();
                break;
            case < 7:
                AnswerDns();
                break;
            case 7:
                EndFetches();
                break;
            default:
                Edit();
                break;
        }
    }

    private void Edit()
    {
        if (!_agent.HasServers)
            return;
        for (int edits = _random.Next(1, 3); edits > 0; edits--)
            _settings = _settings.Edited(_random, _theme);
        Configure();
    }

    private void BreakInSilence()
    {
        Count("silent break");
        _stream = null;
        _responses.Clear();
        if (_random.Next(2) == 0)
            Edit();
        _envoy.Proxy.NowMs += KeepAliveMs;
        Proceed();
        if (!_faults.HasFlag(Faults.NoKeepAlive))
            Connect();
    }

    private void EndDrains()
    {
        _envoy.Proxy.Draining.Clear();
        Proceed();
    }

    private bool AnswerDns()
    {
        bool hasWaited = _envoy.Proxy.AnswerDns();
        if (hasWaited)
            Proceed();
        return hasWaited;
    }

    private bool EndFetches()
    {
        bool hasWaited = _envoy.Proxy.EndFetches();
        if (hasWaited)
            Proceed();
        return hasWaited;
    }

    private void Proceed()
    {
        _envoy.Proceed();
        _judge.Judge();
    }

    /// <summary>Each direction keeps its order, but either may lag. Returns whether there was a message.</summary>
    private bool Deliver()
    {
        if (_stream is not null && (_responses.Count == 0 || _random.Next(2) == 0) && _envoy.Outbox.TryDequeue(out DeltaRequest? request))
        {
            _events.Add(request);
            _stream.Receive(request);
            return true;
        }

        if (!_responses.TryDequeue(out XdsResponse? response))
            return false;
        foreach (XdsResource resource in response.Resources)
            RealForms.Read(resource);
        _events.Add(response);
        _envoy.Receive(response);
        _judge.Judge();
        return true;
    }

    private void DeliverAll()
    {
        for (int messages = 0; Deliver(); messages++)
            Require(messages < MostMessagesUntilRest, "no rest", "too many messages");
    }

    private void ComeToRest()
    {
        if (!_isConfigured)
            Configure();
        PassGrace();
        if (!_isConfigured)
        {
            Count("rest without a configuration");
            DeliverAll();
            if (!_agent.IsRegistered && _stream is not null)
                _judge.JudgeClosed();
            return;
        }

        do
        {
            DeliverAll();
            Count(_envoy.Proxy.WarmingCount(XdsType.Cluster) > 0 ? "quiet while DNS is silent" : "quiet");
            Count(_envoy.Proxy.WarmingCount(XdsType.Listener) > 0 ? "quiet while a listener warms" : "quiet without a warming listener");
            _judge.Judge(isQuiet: true);
        }
        while (AnswerDns() || EndFetches());

        if (_stream is null)
            return;
        _events.Add("rest");
        _judge.NoteRest();
        // During a trial, or with the last listener, a running Envoy has more than a fresh one could get.
        bool isAsFresh = !_supplied.IsBroken && _supplied.Overrides < 3;
        IReadOnlyList<XdsResource> resources = isAsFresh ? RealForms.Of(_supplied, _faults).Resources : _stream.Resources ?? [];
        ModelResource[] wanted = [.. resources.Select(RealForms.Read)];
        bool isRefused = wanted.Any(static each => each.IsBad);
        Count(isRefused ? "rest with a refused listener" : "rest with a valid configuration");
        AtRest(_envoy, wanted, _stream.Status(), hasOlderListener: resources.Any(static each => each.KeepsClusters));
        Require(isRefused || _stream.Status().All(static status => status.Pending.Count == 0), "wrong status", "something is pending");
        // A file is missing, and then renamed into its place: rule 23.
        Require(
            !_envoy.Proxy.Children(XdsType.Secret)
                    .Any(static each => each.Value?.Content!["tlsCertificate"]?["watchedDirectory"] is not null),
            "abort", "a rename in a watched folder");
    }

    private void Count(string what) => _counts[what] = _counts.GetValueOrDefault(what) + 1;
}
