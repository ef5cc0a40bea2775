using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>One Envoy and its server through a random history of configurations, delays, reconnects and restarts.</summary>
internal sealed class XdsScenario
{
    private const int Phases = 6;
    private const int StepsOfAPhase = 60;

    private readonly int _seed;
    private readonly XdsSabotage _sabotage;
    private readonly Dictionary<string, int> _counts;
    private readonly Random _random;
    private readonly RandomConfiguration _configuration;
    private ModelEnvoy _envoy;
    private SabotagedServer _server;

    public XdsScenario(int seed, XdsSabotage sabotage, Dictionary<string, int> counts)
    {
        (_seed, _sabotage, _counts) = (seed, sabotage, counts);
        _random = new(seed);
        _configuration = new(_random);
        _envoy = NewEnvoy();
        _server = Connect();
    }

    public void Run()
    {
        try
        {
            for (int phase = 0; phase < Phases; phase++)
            {
                _configuration.Badness = _random.GetItems([0, 0, 0.15, 0.4, 1], 1)[0];
                int deliveries = _random.GetItems([50, 70, 90], 1)[0];
                for (int step = 0; step < StepsOfAPhase; step++)
                {
                    if (_random.Next(100) < deliveries)
                        Deliver();
                    else
                        Disturb();
                }

                ComeToRest();
            }

            _configuration.Mend();
            _server.Configure(_configuration.All);
            ComeToRest();
        }
        catch (Exception failure)
        {
            throw new SimulationException($"seed {_seed}: {failure.Message}", failure);
        }
    }

    private ModelEnvoy NewEnvoy() => new(_random, pausesClusters: _random.Next(3) > 0);

    /// <summary>What was on its way is lost. A new stream may get requests before it has a configuration.</summary>
    private SabotagedServer Connect()
    {
        var server = new SabotagedServer(_sabotage);
        _envoy.Connect();
        if (_random.Next(2) == 0)
            server.Configure(_configuration.All);
        return server;
    }

    private void Disturb()
    {
        switch (_random.Next(40))
        {
            case 0:
                Count("restart");
                _envoy = NewEnvoy();
                _server = Connect();
                break;
            case < 6 when _envoy.KnowsItsVersions:
                Count(_envoy.Clusters.Warming.Count + _envoy.Listeners.Warming.Count > 0 ? "reconnect while warming" : "reconnect");
                _server = Connect();
                break;
            case < 16:
                if (_configuration.EditEndpoints() is { } endpoints)
                    _server.Change(endpoints);
                break;
            default:
                for (int edits = _random.Next(1, 4); edits > 0; edits--)
                    _configuration.Edit();
                _server.Configure(_configuration.All);
                break;
        }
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
        if (!_server.IsConfigured)
            _server.Configure(_configuration.All);
        for (int messages = 0; Deliver(); messages++)
            XdsInvariants.Require(messages < XdsInvariants.MostMessagesUntilRest, "no rest", messages);
        XdsInvariants.AtRest(_envoy, [.. _configuration.All], _server.Stream.Status());
        _server.Configure(_configuration.All);
        XdsInvariants.Require(_server.Outbox.Count == 0, "no rest", "an equal configuration has sent something");
        Count(_configuration.All.Any(resource => resource.IsBad) ? "rest with refusals" : "rest");
    }

    private void Count(string what) => _counts[what] = _counts.GetValueOrDefault(what) + 1;
}
