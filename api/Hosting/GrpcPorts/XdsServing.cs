using Grpc.Core;
using Praetor.Api.Config;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Grpc.Protos.Discovery;
using Praetor.Api.Grpc.Proxyless;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Gossip;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.GrpcPorts;

/// <summary>Serves xDS on the gRPC ports (dataplane 2). Before the first connection, it only looks after its file.</summary>
internal sealed class XdsServing : IAsyncDisposable
{
    private readonly GrpcParts _parts;
    private readonly ConnectedEnvoys _connected = new();
    private readonly XdsPacing _pacing = new();
    private readonly KeptFarPlans _farPlans;
    private StreamSlots? _slots;
    private WakeQueue? _wakes;
    private KeptEnvoys? _kept;
    private (long Index, int Count) _proxies = (-1, 0);

    private XdsServing(GrpcParts parts)
    {
        _parts = parts;
        _farPlans = new KeptFarPlans(parts.Context.Config.DataDirectory, IsLocal, parts.Context.Time, parts.Context.LogOf("proxy"));
    }

    /// <summary>Call it during the start of the agent.</summary>
    public static XdsServing Start(GrpcParts parts)
    {
        XdsServing serving = parts.Context.Keep(new XdsServing(parts));
        serving.SetRate(parts.Context.Config);
        parts.Context.OnReload(serving.SetRate);
        var reports = new EnvoyReports(parts.Context.Config.NodeName, parts.Datacenter.AskAsync, parts.Context.Time);
        serving._connected.Added += reports.Add;
        parts.Context.Duties.Loop("envoy reports", reports.RunAsync);
        return serving;
    }

    /// <summary>Makes the service. Call it once.</summary>
    public void Bind(ServiceBinderBase binder)
    {
        (AgentContext context, AgentConfig config) = (_parts.Context, _parts.Context.Config);
        ServerRuntime? server = config.Server ? _parts.Http.Runtime : null;
        if (server is not null && config.Mesh.BalancesXds)
            _slots = new StreamSlots(() => Measure(server), context.Time, context.Meter);
        var envoys = new EnvoyParts
        {
            Agent = _parts.Agent.Agent,
            Tokens = context.Tokens,
            Callers = _parts.Datacenter.Callers,
            Server = server,
            Slots = _slots,
            OwnProxies = _parts.Proxies,
            Request = context.Planning with { IsForEnvoy = true },
            DeniesByDefault = config.ClosesOwnProxies,
            Domains = config.Dns.Domains,
            RootChangeSpread = config.Mesh.RootChangeSpread,
            // The default is Envoy's own. Naming it would change each listener, and so cut its sessions.
            TcpIdleTimeoutNs = config.Mesh.TcpIdleTimeout == MeshSettings.DefaultTcpIdleTimeout ? 0
                : config.Mesh.TcpIdleTimeout is { Ticks: > 0 } idle ? idle.Ticks * TimeSpan.NanosecondsPerTick : -1,
            Leaves = context.Leaves,
            Subscriptions = _parts.Datacenter.Subscriptions,
            Judge = _parts.Judge,
            Kept = _kept = new KeptEnvoys((node, id) => IsNeeded(server, node, id), _parts.Datacenter.Callers, context.Time, _farPlans),
            FarPlans = _farPlans,
            Pacing = _pacing,
            Wakes = _wakes = new WakeQueue(context.Time),
            Resources = new AdsResources(),
            Connected = _connected,
            Log = new AdsLog(context.LogOf("agent.envoy.xds"), context.Time),
            Time = context.Time,
            // Timer: From the start of an Envoy's stream to its first configuration.
            StreamStart = context.Meter.CreateHistogram<double>("xds.server.streamStart", "ms"),
        };
        var services = new ServiceSubscriptions(_parts.Datacenter.Subscriptions, context.LogOf("agent.grpc.xds"));
        AggregatedDiscoveryService.BindService(binder, new AdsService(_parts.Caller, envoys.Log, context.Time, context.Meter)
        {
            DeltaFeeds = client => new EnvoyFeed(client, envoys),
            Refused = client => new RefusedEnvoy(client, envoys),
            WorldFeeds = client => new ProxylessFeed(client, services),
            Note = (client, isEnvoy) =>
                context.Askers.Enter(isEnvoy ? Holder.Proxy : Holder.Grpc, client.NodeName, client.Node.Id, client.Token),
        });
    }

    public async ValueTask DisposeAsync()
    {
        _slots?.Dispose();
        _wakes?.Dispose();
        if (_kept is not null)
            await _kept.DisposeAsync().ConfigureAwait(false);
        await _farPlans.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// The Envoy of a local proxy can only come back to this agent. One of the catalog may have gone to another server. One that is still
    /// connected may be registered again while the servers are away.
    /// </summary>
    private bool IsNeeded(ServerRuntime? server, string node, string id) =>
        IsLocal(node, id) || server is { LeaderId: null } || _connected.Has(node, id);

    private bool IsLocal(string node, string id) =>
        node == _parts.Context.Config.NodeName && _parts.Agent.Agent.Snapshot.Services.ContainsKey(id);

    private void SetRate(AgentConfig config)
    {
        _pacing.SetRate(config.Mesh.XdsMaxPerSecond);
        // Envoys that wait for a turn at the old rate take a new one.
        Array.ForEach(_connected.All(), static envoy => envoy.Wake());
    }

    /// <summary>Only the leader has autopilot's view, so a server counts as healthy while it is alive in gossip.</summary>
    private XdsCapacity Measure(ServerRuntime server)
    {
        CatalogTables catalog = server.Root.Catalog;
        if (_proxies.Index != catalog.ServicesIndex)
            _proxies = (catalog.ServicesIndex, catalog.CountInstances(static service => service.Kind.Length > 0));
        return new XdsCapacity(_proxies.Count, _parts.Datacenter.Pools.Servers.All.Count(static each => each.Status == MemberStatus.Alive));
    }
}
