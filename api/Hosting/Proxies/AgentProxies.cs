using System.Threading.Channels;
using Praetor.Api.Config;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Runtime;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Hosting.Proxies;

/// <summary>Runs the sidecars and gateways that are registered with this agent, inside the agent (mesh 14).</summary>
internal sealed class AgentProxies : IOwnProxies, IAsyncDisposable
{
    private readonly AgentContext _context;
    private readonly KeptSetups _kept;
    private readonly ProxyFence _fence;
    private readonly SharedSets _sets = new();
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
    private Task _running = Task.CompletedTask;
    private LocalAgent? _agent;

    private AgentProxies(AgentContext context)
    {
        _context = context;
        _kept = new KeptSetups(context.Config.DataDirectory, context.LogOf("proxy"));
        PortSettings ports = context.Config.Ports;
        int[] own = [ports.Dns, ports.Http, ports.Https, ports.Grpc, ports.GrpcTls, ports.Server, ports.SerfLan, ports.SerfWan];
        _fence = new ProxyFence(context.Config.Mesh.ProxyPaths, port => Array.IndexOf(own, port) >= 0) { IsForGateways = port => port == ports.Server || port == ports.GrpcTls };
    }

    /// <summary>Opens the proxies of the last run. That needs neither a server nor any other part of the agent. Null if the agent runs no proxies.</summary>
    public static async Task<AgentProxies?> OpenAsync(AgentContext context)
    {
        if (!context.Config.Mesh.RunsProxies)
            return null;
        AgentProxies proxies = context.Keep(new AgentProxies(context));
        await proxies._kept.LoadAsync(setup => proxies.ProxyOf(setup.Plan.Id).UseAsync(setup)).ConfigureAwait(false);
        return proxies;
    }

    /// <summary>Starts to follow the registrations.</summary>
    public void Start(LocalAgent agent, DatacenterCall ask)
    {
        // Kept a second time, to drain before the parts that have started since then stop.
        _context.Keep(this);
        _agent = agent;
        agent.ServiceChanged += Wake;
        _context.Tokens.Changed += WakeForAll;
        _running = BackgroundLoop.Run("proxies", async () =>
        {
            // Also after a failure, which has lost the ids of its match.
            WakeForAll();
            while (await _changes.Reader.WaitToReadAsync().ConfigureAwait(false) && _changes.Reader.TryRead(out _))
                await MatchAsync(agent, ask).ConfigureAwait(false);
        }, _context.Time, _context.Log, _context.Meter, CancellationToken.None);
    }

    public Task SuspendAsync(string id)
    {
        Task matched;
        lock (_gate)
        {
            _envoys[id] = _envoys.GetValueOrDefault(id) + 1;
            _changed?.Add(id);
            matched = (_matched ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }

        _changes.Writer.TryWrite("");
        return matched;
    }

    public void Resume(string id)
    {
        lock (_gate)
        {
            if (--_envoys[id] == 0)
                _envoys.Remove(id);
        }

        Wake(id);
    }

    public async ValueTask DisposeAsync()
    {
        if (!_changes.Writer.TryComplete())
            return;
        await _running.ConfigureAwait(false);
        // Before the ports close and the checks notice it. Critical checks after a restart would keep callers away from open ports.
        if (_proxies.Count > 0)
            _agent?.KeepResults(_agent.Snapshot.Services.Values.Where(RunsHere).SelectMany(static proxy => new[] { proxy.Record.Id, proxy.Record.Proxy?.DestinationServiceId ?? "" }).ToHashSet());
        await Task.WhenAll(_ending.Concat(_proxies.Values.Select(proxy => proxy.EndAsync(_context.Config.Mesh.DrainTime)))).ConfigureAwait(false);
    }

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

    private async Task MatchAsync(LocalAgent agent, DatacenterCall ask)
    {
        SortedSet<string>? ids;
        TaskCompletionSource? matched;
        lock (_gate)
            (ids, matched, _changed, _matched) = (_changed, _matched, new SortedSet<string>(StringComparer.Ordinal), null);
        try
        {
            await MatchAsync(agent, ask, ids).ConfigureAwait(false);
        }
        finally
        {
            matched?.SetResult();
        }
    }

    private async Task MatchAsync(LocalAgent agent, DatacenterCall ask, SortedSet<string>? ids)
    {
        LocalSnapshot local = agent.Snapshot;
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
            DatacenterCall own = NodeFacts.InAgent(ask, token, agent, _context.Config.Dns.Domains, id);
            var source = new ProxySource(id, own) { RootChangeSpread = _context.Config.Mesh.RootChangeSpread, Sets = _sets };
            await ProxyOf(id).FollowAsync(source).ConfigureAwait(false);
        }
    }

    private FedProxy ProxyOf(string id) => _proxies.GetValueOrDefault(id)
        ?? (_proxies[id] = new FedProxy(_fence, _context.Time, _context.Loggers, _context.Meter) { Keep = setup => _kept.Set(id, setup) });
}
