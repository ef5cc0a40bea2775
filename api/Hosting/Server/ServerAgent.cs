using Praetor.Api.Config;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Forwarding;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Hosting.Doctor;
using Praetor.Api.Hosting.Enrollment;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Hosting.GrpcPorts;
using Praetor.Api.Http;
using Praetor.Api.Http.Doctor;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Move;
using Praetor.Api.Move.Servers;
using Praetor.Core.Acl;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Changes;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Enrollment;
using Praetor.Runtime.Peering;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;
using Praetor.Runtime.Subscriptions;
using Praetor.Runtime.Telemetry;
using Praetor.Runtime.Views;
using Praetor.Transport.Rpc;

namespace Praetor.Api.Hosting.Server;

/// <summary>A server: it takes part in consensus and answers from its own state.</summary>
internal sealed class ServerAgent : IDatacenter
{
    private readonly AgentContext _context;
    private readonly ServerRuntime _server;
    private readonly ServerRpcHandler _callee;
    private readonly ServerDuties _duties;
    private readonly LeadershipWatch _leadership;
    private readonly CallCheck _callCheck;
    private readonly LeaderLoss _loss;
    private readonly ServerStandIns _standIns;
    private readonly ServerDeparture _departure;
    private readonly RequestLimits _limits;
    private readonly ServerTokens _tokens;
    private readonly ServerFederation _federation;
    private readonly DatacenterForwarder _forwarder;
    private readonly HttpMeters _meters;
    private readonly RecentChanges _changes;
    private readonly DiskTimes _disks;
    private readonly ServerDirectory _directory;
    private readonly MoveControl _move;
    private readonly DevBootstrap? _dev;
    private Action _bind = null!;
    private ForwardedHttp? _own;

    /// <summary>Serves the subscriptions of this server, which the request limits of its clients must not stop.</summary>
    private ForwardedHttp? _unlimited;
    private OwnAnswers? _answers;
    private Peerings? _peerings;
    private Func<ClientContacts> _clients = static () => ClientContacts.None;

    private ServerAgent(AgentContext context, ServerRuntime server, ServerTokens tokens, ServerDirectory directory, IRpcClient calls, ServerRpcHandler callee, GossipPools pools)
    {
        (_context, _server, _tokens, _directory, _callee, Pools) = (context, server, tokens, directory, callee, pools);
        Calls = calls;
        var watches = new ServerTopics(server, tokens.Callers, context.Planning, context.Time);
        Subscriptions = context.Keep(new SubscriptionHub(
            (request, cancellation) => AskAsync(request, _unlimited, cancellation), context.Time, watches, Random.Shared));
        _federation = new ServerFederation(context, server, tokens, calls, pools, callee);
        pools.OnWanMember = _federation.OnWanMember;
        _duties = new ServerDuties(context, server, directory, calls, pools, _federation, callee);
        _changes = new RecentChanges(server, context.Time);
        // The list's own first read is held with the first writes, and could come after them.
        _duties.SetUp.Completed += _changes.BeginWith;
        server.StateReleased += _changes.ForgetState;
        server.StateReleased += () => tokens.InState?.ForgetState();
        _leadership = new LeadershipWatch(context, server, directory, pools, _duties.Leader, _changes);
        _callCheck = new CallCheck(server, calls, context.Time, context.LogOf("agent.server"));
        callee.Probes = _callCheck.Probes;
        _loss = new LeaderLoss(server, context.Config.Raft.RpcHoldTimeout, context.Time) { Calls = _callCheck };
        callee.Serve(ServerMethod.Leader, _loss.AnswerAsync);
        _standIns = new ServerStandIns(context, server, pools, calls);
        tokens.StandIns = _standIns;
        Catalog = new StandInCatalogAccess(server.Freshness, new ServerCatalogAccess(server, tokens.Callers), _standIns.Catalog);
        _departure = new ServerDeparture(context, server);
        _disks = new DiskTimes(callee.Syncs, context.Config.NodeId, directory, calls, context.Time) { Commits = callee.Commits };
        _meters = new HttpMeters(context.Meter, context.Config.NodeName, isServer: true);
        _limits = new RequestLimits(() => server.IsReadyLeader, context.Time, context.LogOf("agent.server.rate-limit"))
        {
            // Counter [limit_type, op, mode]: Requests above `limits.request_limits`.
            Exceeded = context.Meter.CreateCounter<long>("rpc.rate_limit.exceeded"),
            // Counter: Requests above `limits.request_limits` that the log left out.
            Unlogged = context.Meter.CreateCounter<long>("rpc.rate_limit.log_dropped"),
        };
        _forwarder = _federation.Forwarder(_limits);
        _move = ServerMove.Open(context, server, tokens.Callers, calls, _federation.Datacenters, callee);
        _dev = DevStart.BootstrapOf(context, server, pools, calls);
        SetLimits(context.Config);
        context.OnReload(SetLimits);
        context.OnReload(config => server.TuneAsync(ServerStart.RaftOf(config), ServerStart.SnapshotsOf(config)));
    }

    public string Role => "server";

    public GossipPools Pools { get; }

    public ICatalogAccess Catalog { get; }

    public IRpcClient Calls { get; }

    public ICallerResolver? Callers => _tokens.Callers;

    public SubscriptionHub Subscriptions { get; }

    public ServerRuntime? Server => _server;

    /// <summary>Recovers the state and starts consensus.</summary>
    /// <exception cref="AgentStartException">The data is unusable, or the extra port of a move is in use.</exception>
    public static async Task<ServerAgent> OpenAsync(
        AgentContext context, AgentCertificates certificates, GrpcApi grpc, CancellationToken cancellation)
    {
        // State and gossip depend on each other. The state finds its peers through gossip, and gossip publishes the cluster id from the
        // state. The state starts first.
        GossipPools? pools = null;
        ServerRuntime? server = null;
        var directory = new ServerDirectory(() => pools?.LanServers() ?? []);
        NodeIdentity identity = NodeCalls.IdentityOf(context.Config, () => server?.ClusterId ?? "");
        RpcClient calls = NodeCalls.Open(context, identity, certificates);
        SyncTimes? syncs = AgentStores.DirectoryOf(context.Config) is null ? null : new SyncTimes(context.Time);
        var commits = new SyncTimes(context.Time);
        server = ServerStart.Run(context, calls, directory, syncs, commits);
        calls.Unreachable = server.OnPeerUnreachable;
        if (AgentCertificates.UnprovenServers(context.Config) is { } warning)
            HostLog.ConfigWarning(context.Log, warning);
        var tokens = new ServerTokens(context, server);
        var callee = new ServerRpcHandler(server, tokens.InState, tokens.Callers, context.Meter) { Syncs = syncs, Commits = commits, AskPrimary = context.Config.IsPrimary ? null : tokens.AskPrimaryAsync };
        if (context.Config.Enrollment is { AllowsAutoEncrypt: true } or { AllowsAutoConfig: true })
            certificates.Rpc.AgentAuthority = () => server.Authority;
        var refusals = new ClientRefusals(() => pools?.LanMembers ?? [], () => server.HasHadLeader, context.Time);
        var port = new ServerPort(context, identity, callee, certificates, refusals);
        List<ServerPort> ports = [port];
        pools = GossipPools.OfServer(context, server.ClusterId);
        pools.Verified = new VerifiedServers(server, context.Config.NodeName, () => pools.Lan.Loop.Servers,
            () => certificates.Rpc.Settings.IsOutgoing, calls, context.Time, context.LogOf("agent.server"), context.Stopping);
        callee.Serve(ServerMethod.Identify, (_, _) => new(pools.Verified.Identify()));
        KeyChangeCalls.SetUp(context, pools, certificates.Rpc, calls, callee);
        var agent = new ServerAgent(context, server, tokens, directory, calls, callee, pools);
        calls.CallsLost = agent._callCheck.OnCallsLost;
        agent._clients = () => new ClientContacts([.. ports.SelectMany(static each => each.Clients).Distinct()], refusals.Lasting());
        var signing = new AgentSigning(server, agent._duties.Authority.Issuer, context.Time);
        new ServerEnrollment(context, certificates.Rpc, agent, signing, refusals).Serve(callee);
        agent._bind = () =>
        {
            port.Listen(context.Config.Ports.Server);
            // The cluster of a move is formed after its pools are.
            pools.PublishCluster(server.ClusterId);
            pools.Bind();
            GatewayFederation.SetUp(context, server, calls, pools, callee);
            agent._peerings = ServerPeering.Start(context, server, agent._duties.Authority.Issuer, callee, grpc);
        };
        if (context.Setup.Move is { } move)
        {
            var extra = new ServerPort(context, identity, callee, certificates, refusals);
            ports.Add(extra);
            ServerMove.Listen(context, move, extra);
        }

        return agent;
    }

    public void Bind() => _bind();

    public void ServeCopy(RouteTable state, HttpOptions options)
    {
        StartReads();
        ServeState(new RouteTable(), state, options);
    }

    public Task<MoveAnswer> AskAsync(MoveRequest request, CancellationToken cancellation) => _move.AnswerAsync(request, cancellation);

    public void Start()
    {
        _duties.Start();
        _context.Duties.Loop("leadership", _leadership.RunAsync);
        _context.Duties.Loop("removed servers", _leadership.NoteRemovalsAsync);
        _context.Duties.Loop("changes", _changes.RunAsync);
        _context.Duties.Loop("disk times", _disks.RunAsync);
        _context.Duties.Loop("stand-ins", _standIns.RunAsync);
        _context.Duties.Loop("calls to the leader", _callCheck.RunAsync);
        _federation.Start();
        if (_callee.Views is null)
            StartReads();
    }

    public void OnJoining()
    {
        if (_dev is not null)
            _context.Duties.Loop("bootstrap", _dev.RunAsync);
    }

    private void StartReads()
    {
        _context.Duties.Loop("leader loss", _loss.RunAsync);
        AclSettings acl = _context.Config.Acl;
        var rights = new TokenRights(_tokens.InState, acl.DefaultPolicy == "allow", acl.EnableKeyListPolicy);
        var relays = new ViewRelays(
            _federation.Datacenters.ViewsOf, _tokens.IsLocal, _context.Config.ViewsMaxBytes, _context.Time, _context.Meter);
        _callee.Views = new ViewPublisher(_server, rights, _context.Planning, _context.Time, _context.Meter) { Relays = relays };
        _context.Duties.Loop("views of other datacenters", relays.RunAsync);
        _context.Duties.Loop("views", _callee.Views.RunAsync);
        ulong seed = (ulong)Random.Shared.NextInt64();
        _callee.Dns = new ForwardedDns(_context.Config.Datacenter, StateForDns(), seed, _context.Time, _context.LogOf("agent.dns")).AnswerAsync;
    }

    public bool OnMember(MemberChange change)
    {
        // A follower verifies at once, too, so that it has no new proofs to wait for when it leads.
        _ = Pools.LanServers();
        _duties.Leader.OnMember(change);
        _federation.OnMember(change);
        _standIns.OnMember(change);
        if (_dev is not null && DatacenterServer.Of(change.Member) is null)
            _dev.Hurry();
        return false;
    }

    public ApiServices ServeState(RouteTable routes, RouteTable state, HttpOptions options)
    {
        var limited = new RouteTable();
        limited.AddAll(state, _limits.Guard);
        // Other agents only reach the endpoints of the state, and events, which another datacenter can be asked to fire. No agent controls another.
        var reachable = new RouteTable();
        reachable.AddAll(limited, static route => route);
        reachable.AddAll(routes, static route => route.Rules.HasDatacenter ? route : null);
        routes.AddAll(limited, static route => route);
        // Client agents apply the rules of their own listeners before they forward a request. The rules of this server's listeners do not
        // apply.
        HttpOptions forwarded = options with
        {
            AllowWriteFrom = [],
            AllowedHosts = [],
            BlockEndpoints = [],
            ResponseHeaders = new Dictionary<string, string>(),
            AlwaysIndentJson = false,
        };
        var budgets = new HttpBudgets(options, _context.Memory);
        ApiServices forAgents = ServicesOf(forwarded, budgets, _tokens.Callers, static () => "", standIns: null);
        var ofAgents = new ForwardedHttp(new ApiApplication(forAgents, reachable));
        _answers = new OwnAnswers(_context, forAgents);
        _callee.Http = (request, cancelled) => ofAgents.AnswerAsync(request, _loss, cancelled);
        _callee.HttpStream = ofAgents.StreamAsync;
        _own = ofAgents;
        _unlimited = new ForwardedHttp(new ApiApplication(forAgents, state));
        _forwarder.All = new AllDatacenters(_federation.Datacenters.ByDistance, (request, datacenter, target, cancelled) => datacenter == options.Datacenter
            ? AskAsync(new DatacenterRequest("GET", target) { Token = request.Token }, cancelled)
            : _forwarder.AskAsync(request, datacenter, "GET", target, default, cancelled), _context.Time);
        AgentCallers? local = _tokens.Callers is { } callers ? new AgentCallers(callers, _context.Tokens, options.NodeName) : null;
        ApiServices services = ServicesOf(options, budgets, local, () => _context.Tokens[AgentTokens.Default], _standIns.Http);
        services.Asked = _dev is null ? null : _dev.Hurry;
        return services;
    }

    public ServerReporter ServeDoctor(Func<Authorizer, TimeSpan?, AgentFacts> own, Transport.Tls.TlsContext tls)
    {
        var reporter = new ServerReporter(_server, _tokens.Callers, _callee.Syncs, () => _duties.Backups.Status, own, _context.Time)
        {
            Comparison = _duties.Comparison,
            Clients = _clients,
            Symptoms = rights => new OwnSymptoms(_context, this) { HasCopiedTokens = _federation.HasCopiedTokens }
                .OfServerAsync(_server, _callCheck.Fault, tls, rights),
        };
        _callee.Serve(ServerMethod.Doctor, reporter.AnswerAsync);
        return reporter;
    }

    public IDnsListener ListenDns(DnsServerOptions options) =>
        DnsServer.Start(options, StateForDns(_standIns.Dns), _context.Time, _context.LogOf("agent.dns"));

    public ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation) =>
        AskAsync(request, _own, cancellation);

    public Task<bool> BeforeLeaveAsync(bool isSignal, CancellationToken cancellation) => _departure.BeginAsync(isSignal, cancellation);

    public Task AfterLeaveAsync(CancellationToken cancellation) => _departure.DrainAsync(cancellation);

    private ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, ForwardedHttp? routes, CancellationToken cancellation)
    {
        if (_server.Freshness.IsAside)
            return _standIns.Own.SendAsync(request, cancellation);
        bool isRemote = request.Datacenter.Length > 0 && request.Datacenter != _context.Config.Datacenter;
        return (request is TypedRequest || isRemote ? _answers?.AskAsync(request, cancellation) : routes?.AskAsync(request, cancellation))
            ?? throw new IOException("agent is starting");
    }

    private void SetLimits(AgentConfig config)
    {
        LimitSettings limits = config.Limits;
        RequestLimitMode mode = limits.RequestMode switch
        {
            "enforcing" => RequestLimitMode.Enforcing,
            "permissive" => RequestLimitMode.Permissive,
            _ => RequestLimitMode.Disabled,
        };
        _limits.Configure(mode, limits.ReadRate, limits.WriteRate);
    }

    private ApiServices ServicesOf(
        HttpOptions options, HttpBudgets budgets, ICallerResolver? callers, Func<string> defaultToken, StandInForwarder? standIns) =>
        new(_server, options, _context.Time, _context.Loggers, _meters)
        {
            Budgets = budgets,
            Stopping = _context.Stopping,
            Autopilot = _duties.Autopilot,
            Comparison = _duties.Comparison,
            Coordinates = _duties.Coordinates,
            Authority = _duties.Authority.Control,
            Issuer = _duties.Authority.Issuer,
            Peerings = _peerings,
            Changes = _changes,
            IsAliveInGossip = id => _directory.Find(id)?.Status == MemberStatus.Alive,
            DiskTimeOf = _disks.Of,
            CommitTimeOf = _disks.CommitOf,
            IsCandidate = _disks.IsCandidate,
            Tracer = _context.Tracer,
            Callers = callers,
            Fairness = _context.Fairness,
            Limits = _limits,
            Federation = _federation.Datacenters,
            KeyReplication = _federation.Keys,
            Failover = _federation.Failover,
            Replication = _federation.Replication,
            Datacenters = _forwarder,
            StandIns = standIns,
            DefaultToken = defaultToken,
        };

    /// <summary>True also for a leader that this question makes a -dev agent elect, so that the question waits for it.</summary>
    private bool HasLeaderForDns()
    {
        if (_dev is null || _server.HasHadLeader)
            return _server.LeaderId is not null;
        _dev.Hurry();
        return true;
    }

    private DnsState StateForDns(IDnsStandIn? standIn = null) => new(() => _server.Root, HasLeaderForDns)
    {
        Callers = _tokens.DnsCallers,
        Others = _federation.Names,
        Failover = _federation.Failover,
        SinceLeader = () => _server.Freshness.Age,
        StandIn = standIn,
        HasHadLeader = () => _server.HasHadLeader,
        HasNoState = () => _server.IsLoading || _server.Freshness.IsSetAside,
        IsFresh = () => _server.IsFresh,
        ReadFreshAsync = cancellation => _server.ReadAsync(ReadConsistency.Default, cancellation),
    };
}
