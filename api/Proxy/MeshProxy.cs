using System.Diagnostics.Metrics;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Listeners;
using Praetor.Api.Proxy.Observing;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;

namespace Praetor.Api.Proxy;

/// <summary>The built-in data plane for one sidecar or gateway: it does what its latest <see cref="ProxySetup"/> says. Thread-safe.</summary>
internal sealed class MeshProxy : IAsyncDisposable
{
    private const string DrainSetting = "connect.drain_time (or -drain-time)";

    private readonly Lock _gate = new();
    private readonly ProxyServices _services;
    private readonly Meter _meter;
    private readonly PlanParts _parts;
    private readonly Kept<Listener> _listeners;
    private readonly List<Listener> _closed = [];
    private bool _isStopping;

    public MeshProxy(TimeProvider time, ILoggerFactory loggers, Meter meter, ProxyOptions? options = null)
    {
        _services = new ProxyServices(time, loggers.CreateLogger("proxy"), options);
        _meter = meter;
        _parts = new PlanParts(_services);
        _listeners = new Kept<Listener>(listener =>
        {
            listener.Close();
            _closed.Add(listener);
        });
        _services.Duties.Timer("proxy upkeep", Tick).Every(ProxyLimits.Tick);
    }

    public ProxyStatus Status
    {
        get
        {
            lock (_gate)
                return new([.. _listeners.All.Select(static listener => listener.Status)], [.. _parts.Clusters.Select(static cluster => cluster.Status)], [.. _parts.Certificates]);
        }
    }

    public IReadOnlyList<StatGroup> Stats => _parts.Stats;

    /// <inheritdoc cref="PlanParts.Problems"/>
    public IReadOnlyList<ProxyProblem> Problems
    {
        get
        {
            lock (_gate)
                return _parts.Problems;
        }
    }

    /// <summary>True while a connection that drains is open.</summary>
    public bool HasDraining => Array.Exists(Listeners(), static listener => listener.HasDraining);

    /// <summary>
    /// Puts a setup into force for the next connection and the next request (dataplane 11.4). A listener that cannot be opened does not fail the rest: see <see cref="Status"/>.
    /// Port 0 stands for any free port. After a drain, setups are ignored.
    /// </summary>
    public Task ApplyAsync(ProxySetup setup)
    {
        lock (_gate)
        {
            if (_isStopping)
                return Task.CompletedTask;
            var places = new HashSet<string>();
            // A second listener for one place gets a socket of its own, and so reports that the address is in use.
            foreach (ListenerRules rules in _parts.Compile(setup))
                _listeners.Get(places.Add(rules.Place) ? rules.Place : rules.Plan.Name, () => new Listener(rules, _services)).Update(rules);
            // Old listeners close first, because a new one may need their port.
            _listeners.Complete();
            _parts.Complete();
            foreach (Listener listener in _listeners.All)
                listener.Open();
            return Task.CompletedTask;
        }
    }

    /// <summary>Gives clusters of the setup in force other endpoints. All their settings must be the same.</summary>
    public void ApplyEndpoints(IReadOnlyList<PlanCluster> changed)
    {
        lock (_gate)
        {
            foreach (PlanCluster plan in _isStopping ? [] : changed)
                _parts.UpdateEndpoints(plan);
        }
    }

    /// <summary>Drains the present connections, and goes on serving new ones.</summary>
    public void DrainPresent() => Array.ForEach(Listeners(), static listener => listener.DrainPresent());

    /// <summary>Resets the connections that drain, and leaves the others.</summary>
    public void AbortDraining() => Array.ForEach(Listeners(), static listener => listener.AbortDraining(DrainSetting));

    /// <summary>Stops accepting, and adds the listening sockets to a list. Only <see cref="DrainAsync"/> may follow.</summary>
    public async Task ReleaseAsync(List<Socket> sockets)
    {
        Listener[] listeners;
        lock (_gate)
            (_isStopping, listeners) = (true, [.. _listeners.All]);
        foreach (Listener listener in listeners)
        {
            if (await listener.ReleaseAsync().ConfigureAwait(false) is { } socket)
                sockets.Add(socket);
        }
    }

    /// <summary>Stops listening, lets running requests and TCP sessions finish within <paramref name="limit"/>, and then resets what is left.</summary>
    public async Task DrainAsync(TimeSpan limit)
    {
        lock (_gate)
        {
            _isStopping = true;
            _listeners.Complete();
        }

        Task ended = Task.WhenAll(Listeners().Select(static listener => listener.Ended));
        await ended.WithinAsync(limit, _services.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        AbortDraining();
        await ended.ConfigureAwait(false);
    }

    /// <summary>Stops at once.</summary>
    public async ValueTask DisposeAsync()
    {
        await DrainAsync(TimeSpan.Zero).ConfigureAwait(false);
        await _services.Duties.DisposeAsync().ConfigureAwait(false);
        await _services.Http2.StopAsync().ConfigureAwait(false);
        lock (_gate)
            _parts.Complete();
    }

    /// <summary>With the closed ones that still have connections.</summary>
    private Listener[] Listeners()
    {
        lock (_gate)
            return [.. _listeners.All, .. _closed];
    }

    private void Tick()
    {
        lock (_gate)
        {
            foreach (Listener listener in _isStopping ? [] : _listeners.All)
                listener.Open();
            foreach (Listener listener in _listeners.All)
                listener.Refusals.Tick(listener.Name);
            _services.DeadPeers.Tick();
            foreach (Cluster cluster in _parts.Clusters)
                cluster.Tick();
            foreach (StatGroup group in _parts.Stats)
                group.Publish(_meter);
            _closed.RemoveAll(static listener => listener.Ended.IsCompleted);
            foreach (Listener listener in _closed)
            {
                if (!_isStopping && _services.Time.GetElapsedTime(listener.ClosedAt) >= ProxyLimits.RemovedListener)
                    listener.AbortDraining($"{ProxyLimits.RemovedListener.TotalMinutes} minutes for a removed listener");
            }
        }
    }
}
