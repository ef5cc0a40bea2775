using System.Net.Sockets;
using Praetor.Api.Config;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Hosting.Proxies;
using Praetor.Api.Http;
using Praetor.Api.Http.Agent;
using Praetor.Api.Http.Agent.Connect;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Description;
using Praetor.Api.Http.Doctor;
using Praetor.Api.Http.Event;
using Praetor.Api.Http.Fairness;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Ui;
using Praetor.Api.MeshTopics;
using Praetor.Api.Move;
using Praetor.Api.ProxyConfig.Refusals;
using Praetor.Api.Ui;
using Praetor.Core.Background;
using Praetor.Runtime.Events;
using Praetor.Transport.Tls;

namespace Praetor.Api.Hosting;

/// <summary>The HTTP API with its listeners. It stops before the other parts, and keeps running after a leave.</summary>
internal sealed class HttpApi
{
    /// <summary>Maximum time for running requests to finish when the agent stops.</summary>
    private static readonly TimeSpan s_drainLimit = TimeSpan.FromMilliseconds(500);

    private readonly AgentContext _context;
    private readonly HttpServer _server;

    private HttpApi(AgentContext context, HttpServer server, ApiServices services, RouteTable routes) =>
        (_context, _server, Services, Routes) = (context, server, services, routes);

    /// <summary>Serves the connections.</summary>
    public HttpServer Server => _server;

    /// <summary>What the endpoints use.</summary>
    public ApiServices Services { get; }

    /// <summary>All routes.</summary>
    public RouteTable Routes { get; }

    /// <summary>The limits of the process.</summary>
    public HttpBudgets Budgets => Services.Budgets;

    /// <summary>Maps all routes, binds the addresses and starts to answer.</summary>
    /// <exception cref="AgentStartException">An address cannot be bound.</exception>
    public static HttpApi Start(AgentContext context, AgentCertificates certificates, IDatacenter datacenter, AgentDependencies agent,
        UserEvents events, DoctorEndpoint doctor, AgentProxies? proxies, AccessJudge judge, AgentListeners listeners)
    {
        AgentConfig config = context.Config;
        var routes = new RouteTable();
        AgentRoom.Map(routes, agent);
        if (config.Mesh.ConnectEnabled)
        {
            var facts = new NodeFactsEndpoint(agent.Agent, agent.Mesh, config.Dns.Domains);
            Func<string, int, Task>? free = proxies is null ? null : proxies.FreeMetricsPortAsync;
            // GET /v1/internal/mesh/node/: Tells a proxy the address, the DNS domains and the exposed checks of its agent.
            routes.Map("GET", NodeFacts.Path, facts.AnswerAsync, RouteRules.Agent);
            // PUT /v1/internal/mesh/node/: Makes this agent free the port at which an Envoy will serve its metrics.
            routes.Map("PUT", NodeFacts.Path, request => facts.ClaimPortAsync(request, free), RouteRules.Agent);
            new MarkEndpoints(judge, context.Keep(new RefusedAskers(judge, context.Time)), agent.Agent, datacenter.Callers).Map(routes);
        }

        MapUi(routes, context);
        doctor.Map(routes);
        new MoveEndpoints(datacenter.AskAsync).Map(routes);
        new EventEndpoints(events, datacenter.Pools.Lan.Loop.FireEvent, Guid.NewGuid).Map(routes);
        RouteTable state = StateEndpoints.Of(context, datacenter.Pools);
        context.Fairness = OpenFairness(context);
        new TopEndpoint(context.Fairness.Clients).Map(routes, state);
        ApiServices services = datacenter.ServeState(routes, state, OptionsOf(config) with { Reloaded = () => context.Current });
        services.Audit = OpenAudit(context);
        OpenApi.Map(routes);
        RouteTable served = AskerRoutes.Of(routes, context.Askers);
        var server = new HttpServer(services, served);
        Listen(context, server, listeners.Http, listeners.Https, certificates.Https);
        return new HttpApi(context, server, services, served);
    }

    /// <summary>Binds plain addresses and those with TLS, and starts to answer.</summary>
    /// <exception cref="AgentStartException">An address cannot be bound.</exception>
    public static void Listen(
        AgentContext context, HttpServer server, IReadOnlyList<ListenAddress> http, IReadOnlyList<ListenAddress> https, TlsContext? tls)
    {
        try
        {
            server.Start([.. http.Select(static each => each.ToEndPoint())], [.. https.Select(static each => each.ToEndPoint())], tls);
        }
        catch (Exception cause) when (cause is IOException or SocketException or UnauthorizedAccessException)
        {
            throw new AgentStartException(BindErrors.Explain(cause, [.. http.Concat(https).Skip(server.FailedAt).Take(1)]), cause);
        }

        foreach (ListenAddress listener in http)
            HostLog.StartingServer(context.Log, listener.ToString(), listener.Network, "http");
        foreach (ListenAddress listener in https)
            HostLog.StartingServer(context.Log, listener.ToString(), listener.Network, "https");
        context.OnReload(changed => server.Connections.MaxPerAddress = changed.Limits.HttpMaxConnsPerClient);
    }

    /// <summary>Returns the HTTP settings of a configuration.</summary>
    public static HttpOptions OptionsOf(AgentConfig config) => new(config) { PatchProblem = PatchRules.Problem };

    /// <summary>Stops listening, and waits briefly for running requests.</summary>
    public Task StopAsync() => StopAsync(_server, _context.Time);

    /// <inheritdoc cref="StopAsync()"/>
    public static async Task StopAsync(HttpServer server, TimeProvider time)
    {
        using (var limit = time.Deadline(s_drainLimit))
            await server.StopAsync(limit.Token).ConfigureAwait(false);
        await server.DisposeAsync().ConfigureAwait(false);
    }

    private static FairGate OpenFairness(AgentContext context)
    {
        ClientTable clients = context.Keep(new ClientTable(context.Time, new ThreadWaitProbe(), context.LogOf("agent.fairness")));
        clients.IsEnforcing = context.Current.Limits.Fairness;
        context.OnReload(changed => clients.IsEnforcing = changed.Limits.Fairness);
        // Counter: Requests refused because their client took more than its share.
        return new FairGate(clients, context.Meter.CreateCounter<long>("fairness.refused"));
    }

    private static AuditLog? OpenAudit(AgentContext context)
    {
        if (!context.Config.Audit.Enabled)
            return null;
        try
        {
            return context.Keep(new AuditLog(context.Config.Audit.Sinks, context.Time, context.LogOf("audit")));
        }
        catch (IOException cause)
        {
            throw new AgentStartException($"Failed to open the audit log: {cause.Message}", cause);
        }
    }

    private static void MapUi(RouteTable routes, AgentContext context)
    {
        HttpSettings http = context.Config.Http;
        MetricsProxy metrics = new(http.UiEnabled, () => MetricsProxyOf(context.Current.Http.MetricsProxy), context.LogOf("agent.ui_metrics_proxy"));
        context.Keep(metrics).Map(routes);
        if (http.UiDirectory.Length > 0 || http.UiEnabled)
        {
            IUiFiles files = http.UiDirectory.Length > 0 ? new UiDirectory(http.UiDirectory) : EmbeddedUi.Instance;
            new UiPages(files, FactsOf(context.Config), http.MetricsProviderFiles).Map(routes);
            MovePage.Map(routes);
        }
    }

    private static UiFacts FactsOf(AgentConfig config) => new()
    {
        ContentPath = config.Http.UiContentPath,
        Datacenter = config.Datacenter,
        PrimaryDatacenter = config.PrimaryDatacenter,
        Node = config.NodeName,
        IsServer = config.Server,
        Domain = config.Dns.Domain,
        AltDomain = config.Dns.AltDomain,
        HasAccessControl = config.Acl.Enabled,
        HasMesh = config.Mesh.ConnectEnabled,
        MetricsProvider = config.Http.MetricsProvider,
        MetricsOptionsJson = config.Http.MetricsOptionsJson,
        HasMetricsProxy = config.Http.MetricsProxy.BaseUrl.Length > 0,
        Dashboards = config.Http.Dashboards,
    };

    private static MetricsProxyOptions MetricsProxyOf(MetricsProxySettings proxy) => new(proxy.BaseUrl, proxy.AddHeaders, proxy.PathAllowlist);
}
