using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>One client of gRPC and its server through a random history of configurations, delays and reconnects.</summary>
internal sealed class WorldScenario(Random random)
{
    private readonly RandomConfiguration _configuration = new(random);
    private readonly ModelGrpcClient _client = new(["l0", "l1", "l2"]);
    private readonly Queue<XdsResponse> _responses = [];
    private WorldStream _stream = new();

    public void Run()
    {
        _client.Connect();
        for (int phase = 0; phase < 6; phase++)
        {
            _configuration.Badness = random.GetItems([0, 0, 0.2, 1], 1)[0];
            RunPhase(reconnects: phase % 3 == 1);
            if (phase % 3 != 0)
                _configuration.Mend();
            ComeToRest();
            // A new stream does not know the clusters that an earlier one has served.
            XdsInvariants.Require(phase % 3 == 1 || _client.Gaps == 0, "missing cluster", phase);
            _client.Gaps = 0;
        }
    }

    private void RunPhase(bool reconnects)
    {
        for (int step = 0; step < 60; step++)
        {
            switch (random.Next(20))
            {
                case 0 when reconnects:
                    _responses.Clear();
                    _stream = new();
                    _client.Connect();
                    break;
                case < 3 when _configuration.EditEndpoints() is { } endpoints:
                    Write(_stream.Change(endpoints.Encode()));
                    break;
                case < 7:
                    _configuration.Edit();
                    Configure();
                    break;
                default:
                    Deliver();
                    break;
            }
        }
    }

    private void ComeToRest()
    {
        Configure();
        for (int messages = 0; Deliver(); messages++)
            XdsInvariants.Require(messages < XdsInvariants.MostMessagesUntilRest, "no rest", messages);
        foreach (ModelResource resource in _configuration.All.Where(resource => !resource.IsBad && _client.AsksFor(resource)))
            XdsInvariants.Require(_client.Cache.ContainsValue(resource), "no convergence", resource);
        if (_configuration.All.Any(resource => resource.IsBad))
            return;
        foreach (ModelResource resource in _client.Cache.Values)
            XdsInvariants.Require(_configuration.All.Contains(resource), "not removed", resource);
    }

    private void Configure() => Write(_stream.Configure([.. _configuration.All.Select(resource => resource.Encode())]));

    private bool Deliver()
    {
        if ((_responses.Count == 0 || random.Next(2) == 0) && _client.Outbox.TryDequeue(out WorldRequest? request))
            Write(_stream.Receive(request));
        else if (_responses.TryDequeue(out XdsResponse? response))
            _client.Receive(response);
        else
            return false;
        return true;
    }

    private void Write(XdsStep step)
    {
        foreach (XdsResponse response in step.Responses)
            _responses.Enqueue(response);
    }
}
