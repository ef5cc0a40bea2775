using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Praetor.Api.Config;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Hosting.Handover;
using Praetor.Api.MeshTopics;
using Praetor.Api.Proxy;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.Hosting.Proxies;

/// <summary>Runs the sidecars and gateways that are registered with this agent, inside the agent (mesh 14).</summary>
internal sealed class AgentProxies : IOwnProxies, IAsyncDisposable
{
    private static readonly TimeSpan s_lookInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>For the last connections while new ones wait for the next process. The proxy of a caller waits for five seconds.</summary>
    private static readonly TimeSpan s_lastDrain = TimeSpan.FromSeconds(2);

    private readonly Duties _duties;
    private readonly AgentContext _context;
    private readonly ProxyOptions _options;
    private readonly SocketHandover? _available;
    private readonly KeptSetups _kept;
    private readonly ProxyFence _fence;
    private readonly MetricsClaims _claims;
    private readonly Dictionary<string, FedProxy> _proxies = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _tokens = new(StringComparer.Ordinal);
    private readonly Queue<Task> _ending = [];
    private readonly Lock _gate = new();
    private readonly Channel<string> _changes = Channel.CreateBounded<string>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <summary>For each proxy, the streams of Envoys that take its place.</summary>
    private readonly Dictionary<string, int> _envoys = new(StringComparer.Ordinal);

    /// <summary>Completes when the next match is over. Null while no caller waits for it.</summary>
    private TaskCompletionSource? _matched;

    /// <summary>Services that have changed since the last match; null if all must be matched.</summary>
    private SortedSet<string>? _changed;
    private LocalAgent? _agent;

    /// <summary>Null if the ports close at a stop.</summary>
    private SocketHandover? _handover;
    private Task? _draining;
    private long _drainBegan;

    private AgentProxies(AgentContext context, SocketHandover? handover, List<Socket> inherited)
    {
        _duties = new Duties(context.Time, context.Duties.Receiver);
        (_context, _available) = (context, context.Config.Mesh.HandoverTime > TimeSpan.Zero ? handover : null);
        _options = new(context.Config.Mesh.TcpIdleTimeout) { Inherited = inherited, UseEventLoops = context.Config.Http.UseEventLoops };
        _kept = new KeptSetups(context.Config.DataDirectory, context.LogOf("proxy"));
        _claims = new MetricsClaims(WakeForAll, context.Time);
        PortSettings ports = context.Config.Ports;
        int[] own = [ports.Dns, ports.Http, ports.Https, ports.Grpc, ports.GrpcTls, ports.Server, ports.SerfLan, ports.SerfWan];
        _fence = new ProxyFence(context.Config.Mesh.ProxyPaths, port => Array.IndexOf(own, port) >= 0) { IsForGateways = port => port == ports.Server || port == ports.GrpcTls };
    }

    /// <summary>Opens the proxies of the last run. That needs neither a server nor any other part of the agent. Null if the agent runs no proxies.</summary>
    public static async Task<AgentProxies?> OpenAsync(AgentContext context, SocketHandover? handover, List<Socket> inherited)
    {
        AgentProxies? proxies = context.Config.Mesh.RunsProxies ? context.Keep(new AgentProxies(context, handover, inherited)) : null;
        if (proxies is not null)
            await proxies._kept.LoadAsync(setup => proxies.ProxyOf(setup.Plan.Id).UseAsync(setup)).ConfigureAwait(false);
        // The last process has kept a setup for each of its sockets, so no listener will ask for the rest.
        lock (inherited)
        {
            inherited.ForEach(static socket => socket.Dispose());
            inherited.Clear();
        }

        return proxies;
    }

    /// <summary>Starts to follow the registrations.</summary>
    public void Start(LocalAgent agent, SubscriptionHub subscriptions)
    {
        // Kept a second time, to drain before the parts that have started since then stop.
        _context.Keep(this);
        _agent = agent;
        agent.ServiceChanged += Wake;
        _context.Tokens.Changed += WakeForAll;
        _duties.Loop("proxies", async _ =>
        {
            // Also after a failure, which has lost the ids of its match.
            WakeForAll();
            await foreach (var change in _changes.Reader.ReadAllAsync(CancellationToken.None).ConfigureAwait(false))
                await MatchAsync(agent, subscriptions).ConfigureAwait(false);
        });
    }

    public Task SuspendAsync(string id)
    {
        _claims.Confirm(id);
        lock (_gate)
        {
            _envoys[id] = _envoys.GetValueOrDefault(id) + 1;
            _changed?.Add(id);
            return NextMatch();
        }
    }

    /// <summary>Leaves a port to the Envoy of a proxy, and completes when it is free. With proxy-defaults, any proxy may hold it.</summary>
    public Task FreeMetricsPortAsync(string id, int port)
    {
        _claims.Add(id, port);
        lock (_gate)
        {
            _changed = null;
            return NextMatch();
        }
    }

    public void Resume(string id)
    {
        lock (_gate)
        {
            if (--_envoys[id] == 0)
                _envoys.Remove(id);
        }

        if (!_context.Stopping.IsCancellationRequested && RunsHere(_agent?.Snapshot.Services.GetValueOrDefault(id)))
            FeedLog.ReplacesEnvoy(_context.LogOf("proxy"), id);
        Wake(id);
    }

    /// <summary>Call it after the start. An agent that fails to start closes its ports, so that callers do not wait in vain.</summary>
    public void PassOnAtStop() => _handover = _available;

    /// <summary>From now on the next process may start.</summary>
    public void BeginStop() => _handover?.Offer();

    /// <summary>
    /// The first step of a stop with a hand-over: serves on until the present connections have ended, the drain time is over, or the
    /// next process waits.
    /// </summary>
    public Task DrainPresentAsync()
    {
        lock (_gate)
            return _handover is { } handover ? _draining ??= Task.Run(() => DrainPresentAsync(handover)) : Task.CompletedTask;
    }

    /// <summary>The last step, after all other parts have stopped: passes the sockets on, and ends the proxies.</summary>
    public async Task PassOnAsync()
    {
        if (Interlocked.Exchange(ref _handover, null) is not { } handover)
            return;
        List<Socket> sockets = [];
        foreach (FedProxy proxy in _proxies.Values)
            await proxy.Proxy.ReleaseAsync(sockets).ConfigureAwait(false);
        TimeSpan whole = _context.Config.Mesh.DrainTime, least = whole < s_lastDrain ? whole : s_lastDrain;
        bool isTaken = await handover.PassAsync(sockets).ConfigureAwait(false);
        TimeSpan left = whole - _context.Time.GetElapsedTime(_drainBegan);
        // Connections from before the stop have had their time, and must not keep new callers waiting.
        if (left <= TimeSpan.Zero)
        {
            foreach (FedProxy proxy in _proxies.Values)
                proxy.Proxy.AbortDraining();
        }

        await EndAsync(isTaken && left > least ? left : least).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        _claims.Dispose();
        if (_handover is not null)
        {
            await DrainPresentAsync().ConfigureAwait(false);
        }
        else if (_changes.Writer.TryComplete())
        {
            await _duties.DisposeAsync().ConfigureAwait(false);
            KeepResults();
            await EndAsync(_context.Config.Mesh.DrainTime).ConfigureAwait(false);
        }
    }

    private async Task DrainPresentAsync(SocketHandover handover)
    {
        handover.Offer();
        _drainBegan = _context.Time.GetTimestamp();
        _changes.Writer.TryComplete();
        await _duties.DisposeAsync().ConfigureAwait(false);
        foreach (FedProxy proxy in _proxies.Values)
            proxy.Proxy.DrainPresent();
        while (!handover.IsAwaited && _context.Time.GetElapsedTime(_drainBegan) < _context.Config.Mesh.DrainTime
            && (_proxies.Values.Any(static proxy => proxy.Proxy.HasDraining) || _ending.Any(static task => !task.IsCompleted)))
        {
            await _context.Time.Delay(s_lookInterval).ConfigureAwait(false);
        }

        // That also keeps the last setups, while the data directory is still locked.
        foreach (FedProxy proxy in _proxies.Values)
            await proxy.StopFollowingAsync().ConfigureAwait(false);
        KeepResults();
    }

    private Task EndAsync(TimeSpan drainTime) => Task.WhenAll(_ending.Concat(_proxies.Values.Select(proxy => proxy.EndAsync(drainTime))));

    private void KeepResults()
    {
        // Before the ports close and the checks notice it. Critical checks after a restart would keep callers away from open ports.
        if (_proxies.Count == 0)
            return;
        _agent?.FreezeResults(_agent.Snapshot.Services.Values.Where(RunsHere)
            .SelectMany(static proxy => new[] { proxy.Record.Id, proxy.Record.Proxy?.DestinationServiceId ?? "" }));
    }

    /// <summary>Call it under the lock.</summary>
    private Task NextMatch()
    {
        _matched ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _changes.Writer.TryWrite("");
        return _matched.Task;
    }

    private bool IsLeftToEnvoy(string metricsAddress) =>
        GoAddress.TryParseEndPoint(metricsAddress, out IPEndPoint? address) && _claims.Has(address.Port);

    private void Wake(string serviceId)
    {
        lock (_gate)
            _changed?.Add(serviceId);
        _changes.Writer.TryWrite("");
    }

    private void WakeForAll()
    {
        lock (_gate)
            _changed = null;
        _changes.Writer.TryWrite("");
    }

    private bool RunsHere(LocalService? service) =>
        service is not null && ProxySource.IsForAgent(service.Record) && !HasEnvoy(service.Record.Id);

    private bool HasEnvoy(string id)
    {
        lock (_gate)
            return _envoys.ContainsKey(id);
    }

    private async Task MatchAsync(LocalAgent agent, SubscriptionHub subscriptions)
    {
        SortedSet<string>? ids;
        TaskCompletionSource? matched;
        lock (_gate)
            (ids, matched, _changed, _matched) = (_changed, _matched, new SortedSet<string>(StringComparer.Ordinal), null);
        try
        {
            await MatchAsync(agent, subscriptions, ids).ConfigureAwait(false);
        }
        finally
        {
            matched?.SetResult();
        }
    }

    private async Task MatchAsync(LocalAgent agent, SubscriptionHub subscriptions, SortedSet<string>? ids)
    {
        LocalSnapshot local = agent.Snapshot;
        bool hasLapsed = _claims.Prune(id => agent.Snapshot.Services.ContainsKey(id));
        ids = hasLapsed ? null : ids;
        foreach ((string id, FedProxy proxy) in hasLapsed || (ids is null && !_claims.IsEmpty) ? _proxies : [])
        {
            // A proxy without a plan may be about to open the port, and one without an address may get it back now.
            // Without its token, it follows anew below.
            if (proxy.Plan is { } plan && !IsLeftToEnvoy(plan.PrometheusAddress) && !(hasLapsed && plan.PrometheusAddress.Length == 0))
                continue;
            await proxy.LeaveMetricsAsync().ConfigureAwait(false);
            _tokens.Remove(id);
        }

        ids ??= new SortedSet<string>(_proxies.Keys.Concat(local.Services.Keys), StringComparer.Ordinal);
        while (_ending.TryPeek(out Task? oldest) && oldest.IsCompleted)
            _ = _ending.Dequeue();
        foreach (string id in ids)
        {
            if (RunsHere(local.Services.GetValueOrDefault(id)) || !_proxies.Remove(id, out FedProxy? proxy))
                continue;
            _tokens.Remove(id);
            await proxy.StopFollowingAsync().ConfigureAwait(false);
            _kept.Set(id, null);
            TimeSpan drainTime = _context.Config.Mesh.DrainTime;
            // The ports close before EndAsync returns its task.
            _ending.Enqueue(HasEnvoy(id) ? proxy.EndAsync(drainTime) : proxy.RetireAsync(drainTime));
        }

        foreach (LocalService service in ids.Select(id => local.Services.GetValueOrDefault(id)).OfType<LocalService>().Where(RunsHere))
        {
            (string id, string token) = (service.Record.Id, _context.Tokens.OfRegistration(service.Token, service.Source));
            if (_tokens.GetValueOrDefault(id) == token)
                continue;
            _tokens[id] = token;
            if (!_proxies.ContainsKey(id))
                FeedLog.RunsHere(_context.LogOf("proxy"), id);
            Topic<NodeFacts> Facts() => NodeFacts.TopicOf(agent, _context.Config.Dns.Domains, id, _context.Time);
            var feeding = new FeedingAgent(subscriptions, token, _context.Config.NodeName, Facts)
            {
                OwnToken = () => _context.Tokens.OfAgent,
            };
            ProxySource source = ProxySource.In(feeding, id) with
            {
                RootChangeSpread = _context.Config.Mesh.RootChangeSpread,
                DeniesByDefault = _context.Config.ClosesOwnProxies,
                Leaves = _context.Leaves,
            };
            await ProxyOf(id).FollowAsync(source).ConfigureAwait(false);
        }
    }

    private FedProxy ProxyOf(string id) => _proxies.GetValueOrDefault(id)
        ?? (_proxies[id] = new FedProxy(_fence, _context.Time, _context.Loggers, _context.Meter, _options)
        {
            Keep = setup => _kept.Set(id, setup),
            IsLeftToEnvoy = IsLeftToEnvoy,
        });
}
