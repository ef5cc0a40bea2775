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
    private readonly ModelEnvoy _envoy = new();
    private readonly RightsJudge _judge;
    private readonly Queue<XdsResponse> _responses = [];
    private readonly Theme _theme;
    private MeshSettings _settings;

    /// <summary>The last settings of this stream that the agent could apply.</summary>
    private MeshSettings? _working;
    private Faults _faults;
    private bool _isConfigured;

    /// <summary>Null while the server has given the stream up, and Envoy has not noticed: rule 22.</summary>
    private ModelFeed? _stream;

    public RightsScenario(int seed, Faults faults, Dictionary<string, int> counts)
    {
        (_seed, _faults, _counts, _random) = (seed, faults, counts, new(seed));
        string kind = s_kinds[seed % s_kinds.Length];
        _settings = new(kind, kind != ServiceKinds.ApiGateway && _random.Next(2) == 0);
        _judge = new(_envoy.Proxy, kind, Count);
        Theme[] themes = kind switch
        {
            ServiceKinds.ConnectProxy => [Theme.None, Theme.Scripts, Theme.Logs, Theme.Overrides],
            ServiceKinds.ApiGateway => [Theme.None, Theme.Scripts, Theme.Logs],
            _ => [Theme.None, Theme.Logs],
        };
        _theme = themes[seed / s_kinds.Length % themes.Length];
    }

    /// <summary>The forms of an earlier release, with which Envoy begins before its agent is upgraded. Optional.</summary>
    public Faults StartsWith { get; init; }

    /// <summary>The last script that has worked stands in for a broken one, until the rules change.</summary>
    private MeshSettings InForce
    {
        get
        {
            if (_settings.Script != Script.Broken || _working is null)
                return _settings;
            IEnumerable<int> RulesOf(MeshSettings each) =>
                RealForms.Of(each, _faults).Resources.Select(static resource => resource.Rules).Where(static rules => rules != 0);
            MeshSettings earlier = _settings with { Script = _working.Script };
            return RulesOf(earlier).SequenceEqual(RulesOf(_working)) ? earlier : _settings;
        }
    }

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
            }

            // With a valid configuration and no connection left, it must have just what a fresh Envoy gets.
            _settings = _settings with { Script = _settings.Script > Script.Required ? Script.None : _settings.Script, HasBadLog = false };
            Configure();
            ComeToRest();
            EndDrains();
            ComeToRest();
        }
        catch (Exception failure)
        {
            throw new SimulationException($"seed {_seed}: {failure.Message}", failure);
        }
    }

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
        if (StartsWith == Faults.Release030)
            _judge.NoteUpgradeFrom030();
        _faults = faults;
        Connect();
    }

    /// <summary>What was on its way is lost. A new stream may get requests before it has a configuration.</summary>
    private void Connect()
    {
        (_stream, _isConfigured) = (new(Write), false);
        _working = null;
        _judge.NoteNewStream();
        _responses.Clear();
        _envoy.Connect();
        if (_random.Next(2) == 0)
            Configure();
    }

    private void Configure()
    {
        if (_settings.Script != Script.Broken)
            _working = _settings;
        _judge.Add(InForce);
        _isConfigured = true;
        _stream?.Configure(_settings, _faults);
    }

    private void Write(XdsStep step)
    {
        bool delaysRoutes = _faults.HasFlag(Faults.ListenersFirst);
        foreach (XdsResponse response in step.Responses.OrderBy(each => delaysRoutes && each.Type == XdsType.Route))
            _responses.Enqueue(response);
    }

    private void Disturb()
    {
        switch (_random.Next(24))
        {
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
            _stream.Receive(request);
            return true;
        }

        if (!_responses.TryDequeue(out XdsResponse? response))
            return false;
        foreach (XdsResource resource in response.Resources)
            RealForms.Read(resource);
        _envoy.Receive(response);
        _judge.Judge();
        return true;
    }

    private void ComeToRest()
    {
        if (!_isConfigured)
            Configure();
        int messages = 0;
        do
        {
            while (Deliver())
                Require(messages++ < MostMessagesUntilRest, "no rest", "too many messages");
            Count(_envoy.Proxy.WarmingCount(XdsType.Cluster) > 0 ? "quiet while DNS is silent" : "quiet");
            Count(_envoy.Proxy.WarmingCount(XdsType.Listener) > 0 ? "quiet while a listener warms" : "quiet without a warming listener");
            _judge.Judge(isQuiet: true);
        }
        while (AnswerDns() || EndFetches());

        if (_stream is null)
            return;
        _judge.NoteRest();
        ModelResource[] wanted = [.. RealForms.Of(InForce, _faults).Resources.Select(RealForms.Read)];
        bool isRefused = wanted.Any(static each => each.IsBad);
        Count(isRefused ? "rest with a refused listener" : "rest with a valid configuration");
        AtRest(_envoy, wanted, _stream.Status());
        Require(isRefused || _stream.Status().All(static status => status.Pending.Count == 0), "wrong status", "something is pending");
        // A file is missing, and then renamed into its place: rule 23.
        Require(
            _faults.HasFlag(Faults.Release030)
                || !_envoy.Proxy.Children(XdsType.Secret)
                    .Any(static each => each.Value?.Content!["tlsCertificate"]?["watchedDirectory"] is not null),
            "abort", "a rename in a watched folder");
    }

    private void Count(string what) => _counts[what] = _counts.GetValueOrDefault(what) + 1;
}
