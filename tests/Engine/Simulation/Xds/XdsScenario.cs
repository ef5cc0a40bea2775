using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>One Envoy and its server through a random history of changes, delays, reconnects and restarts. No fetch times out.</summary>
internal sealed class XdsScenario
{
    private const int Phases = 6;
    private const int StepsOfAPhase = 60;

    private readonly int _seed;
    private readonly XdsSabotage _sabotage;
    private readonly Dictionary<string, int> _counts;
    private readonly Random _random;
    private readonly bool _drainsAtOnce;
    private readonly RandomMesh _mesh;
    private readonly BuildSchedule _schedule = new(new XdsPacing());
    private long _nowUs;
    private ModelEnvoy _envoy;
    private SabotagedServer _server;

    public XdsScenario(int seed, XdsSabotage sabotage, Dictionary<string, int> counts)
    {
        (_seed, _sabotage, _counts) = (seed, sabotage, counts);
        _random = new(seed);
        _drainsAtOnce = seed % 3 > 0;
        _mesh = new(_random, sabotage, keepsChains: !_drainsAtOnce);
        _envoy = NewEnvoy();
        _server = new(sabotage);
    }

    /// <summary>Envoy begins with the resources of release da08e1a8, and then its agent is upgraded.</summary>
    public bool StartsOld { get; init; }

    public void Run()
    {
        try
        {
            Start();
            for (int phase = 0; phase < Phases; phase++)
            {
                _mesh.Badness = _random.GetItems([0, 0, 0, 0.15, 0.4, 1], 1)[0];
                int deliveries = _random.GetItems([50, 70, 90], 1)[0];
                if (_mesh.Badness == 0 && phase > 0)
                {
                    _mesh.Mend();
                    _server.Configure(_mesh.Build());
                }

                for (int step = 0; step < StepsOfAPhase; step++)
                {
                    if (_random.Next(100) < deliveries)
                        Deliver();
                    else
                        Disturb();
                    PassTime(_random.NextInt64(XdsPacing.CollectUs));
                }

                ComeToRest();
            }

            _mesh.Mend();
            _server.Configure(_mesh.Build());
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
        for (int edits = _random.Next(20); edits > 0; edits--)
            _mesh.Edit();
        _mesh.HasOldForms = StartsOld;
        Connect();
        if (!StartsOld)
            return;
        ComeToRest();
        _mesh.HasOldForms = false;
        Connect();
        // With gradual draining, connections from before the upgrade keep their inline routes. No server can mend that.
        if (_drainsAtOnce)
            return;
        ComeToRest();
        EndDrains();
    }

    private ModelEnvoy NewEnvoy() => new() { Calls = { DrainsAtOnce = _drainsAtOnce, HasIdleConnections = true } };

    /// <summary>What was on its way is lost. A new stream may get requests before it has a configuration.</summary>
    private void Connect()
    {
        _server = new(_sabotage);
        _envoy.Connect();
        _mesh.Build();
        if (_random.Next(2) == 0)
            _server.Configure(_mesh.All);
    }

    private void Disturb()
    {
        switch (_random.Next(50))
        {
            case 0:
                Count("restart");
                _envoy = NewEnvoy();
                Connect();
                break;
            case < 6 when _envoy.KnowsItsVersions:
                Count(_envoy.Proxy.Warming.Count > 0 ? "reconnect while warming" : "reconnect");
                Connect();
                break;
            case < 8:
                EndDrains();
                break;
            case < 14:
                AnswerDns();
                break;
            case < 22:
                if (_mesh.EditEndpoints() is { } endpoints)
                    _server.Change(endpoints);
                break;
            default:
                for (int edits = _random.Next(1, 4); edits > 0; edits--)
                    _mesh.Edit();
                _schedule.Invalidate();
                break;
        }
    }

    /// <summary>Edits wait for their turn, and changed endpoints overtake them.</summary>
    private void PassTime(long us)
    {
        _nowUs += us;
        if (_schedule.State != BuildState.Resting && _schedule.TakeTurn(_nowUs, isFirst: !_server.IsConfigured))
            _server.Configure(_mesh.Build());
    }

    private void EndDrains()
    {
        _envoy.Proxy.Draining.Clear();
        _envoy.Proceed();
    }

    private bool AnswerDns()
    {
        if (!_envoy.Proxy.AnswerDns())
            return false;
        Count("answer of DNS");
        _envoy.Proceed();
        XdsInvariants.Always(_envoy);
        return true;
    }

    /// <summary>Each direction keeps its order, but either may lag. Returns whether there was a message.</summary>
    private bool Deliver()
    {
        if ((_server.Outbox.Count == 0 || _random.Next(2) == 0) && _envoy.Outbox.TryDequeue(out DeltaRequest? request))
        {
            Count(request.Error is null ? "request" : "refusal");
            _server.Receive(request);
            return true;
        }

        if (!_server.Outbox.TryDequeue(out XdsResponse? response))
            return false;
        Count(response.Removed.Count > 0 ? $"removed {response.Type}" : "response");
        _envoy.Receive(response);
        XdsInvariants.Always(_envoy);
        return true;
    }

    private void ComeToRest()
    {
        PassTime(2 * XdsPacing.CollectUs);
        if (!_server.IsConfigured)
            _server.Configure(_mesh.Build());
        int messages = 0;
        do
        {
            while (Deliver())
                XdsInvariants.Require(messages++ < XdsInvariants.MostMessagesUntilRest, "no rest", "too many messages");
            XdsInvariants.WhileDnsIsSilent(_envoy, _mesh.All);
        }
        while (AnswerDns());

        XdsInvariants.AtRest(_envoy, [.. _mesh.All], _server.Stream.Status());
        _server.Configure(_mesh.Build());
        XdsInvariants.Require(_server.Outbox.Count == 0, "no rest", "an equal configuration has sent something");
        Count(_mesh.All.Any(resource => resource.IsBad) ? "rest with refusals" : "rest");
    }

    private void Count(string what) => _counts[what] = _counts.GetValueOrDefault(what) + 1;
}
