using Praetor.Api.Proxy.Clusters;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Http2;

/// <summary>The HTTP/2 connections to an instance. The runtime's client speaks the protocol over connections that the instance opens. Thread-safe.</summary>
internal sealed class Http2Pool(Instance instance)
{
    private const int MaxLanes = 16;

    private readonly Lock _gate = new();
    private readonly List<Lane> _lanes = [];

    /// <summary>Takes the first lane without a large upload, otherwise the least held up. The caller has entered the instance.</summary>
    public Http2Call NewCall(RequestHead request)
    {
        if (OddRequests.HasLargeField(request))
            return new Http2Call(new Lane(instance, new Greeting()), instance) { OwnsLane = true };
        lock (_gate)
        {
            Lane? best = null;
            foreach (Lane lane in _lanes)
            {
                if (lane.Large == 0)
                    return new Http2Call(lane, instance);
                if (best is null || lane.IsFreerThan(best))
                    best = lane;
            }

            if (_lanes.Count < MaxLanes)
                _lanes.Add(best = new Lane(instance, new Greeting()));
            return new Http2Call(best!, instance);
        }
    }

    /// <summary>Closes the connections, unless a request has entered the instance meanwhile.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            if (instance.Active > 0)
                return;
            _lanes.ForEach(static lane => lane.Client.Dispose());
            _lanes.Clear();
        }
    }
}
