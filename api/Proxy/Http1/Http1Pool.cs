using Praetor.Api.Proxy.Clusters;

namespace Praetor.Api.Proxy.Http1;

/// <summary>The unused HTTP/1.1 connections to an instance. The newest is used first, so that spare ones age and close. Thread-safe.</summary>
internal sealed class Http1Pool(Instance instance)
{
    private readonly List<Http1Call> _idle = [];

    /// <summary>Returns null if there is no usable connection.</summary>
    public Http1Call? Take()
    {
        while (true)
        {
            Http1Call call;
            lock (_idle)
            {
                if (_idle.Count == 0)
                    return null;
                call = _idle[^1];
                _idle.RemoveAt(_idle.Count - 1);
            }

            if (call.IsQuiet)
                return call;
            call.Dispose();
        }
    }

    /// <exception cref="UpstreamException">The instance cannot be reached.</exception>
    public async Task<Http1Call> OpenAsync(CancellationToken cancellation) => new(await instance.ConnectAsync(isHttp2: false, cancellation).ConfigureAwait(false), this);

    public void Return(Http1Call call)
    {
        call.IdleSince = instance.Cluster.Time.GetTimestamp();
        lock (_idle)
        {
            if (_idle.Count < instance.Cluster.MaxIdle)
            {
                _idle.Add(call);
                return;
            }
        }

        call.Dispose();
    }

    /// <summary>Closes the connections that are too old, or that the instance has closed.</summary>
    public void Sweep() => Close(all: false);

    public void Clear() => Close(all: true);

    private void Close(bool all)
    {
        lock (_idle)
        {
            for (int at = _idle.Count - 1; at >= 0; at--)
            {
                if (!all && instance.Cluster.Time.GetElapsedTime(_idle[at].IdleSince!.Value) < ProxyLimits.IdleConnection && _idle[at].IsQuiet)
                    continue;
                _idle[at].Dispose();
                _idle.RemoveAt(at);
            }
        }
    }
}
