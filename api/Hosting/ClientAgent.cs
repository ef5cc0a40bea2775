using System.Text;
using Praetor.Api.Config;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Forwarding;
using Praetor.Api.Hosting.Doctor;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Http;
using Praetor.Api.Http.Doctor;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Views;
using Praetor.Api.Http.Watch;
using Praetor.Api.MeshTopics;
using Praetor.Api.Move;
using Praetor.Core.Acl;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;
using Praetor.Runtime.Subscriptions;
using Praetor.Runtime.Views;

namespace Praetor.Api.Hosting;

/// <summary>A client agent: it answers from its views what it can, and forwards other requests for the state to a server.</summary>
internal sealed class ClientAgent : IDatacenter
{
    private readonly AgentContext _context;
    private readonly ServerRouter _servers;
    private readonly RemoteCallers? _tokens;
    private readonly AgentCallers? _callers;
    private readonly OwnRequests _own;
    private readonly ViewFollower? _views;
    private readonly KnownCluster _cluster;

    public ClientAgent(AgentContext context, AgentCertificates certificates)
    {
        _context = context;
        GossipPools pools = Pools = GossipPools.OfClient(context);
        Calls = NodeCalls.Open(context, NodeCalls.IdentityOf(context.Config, static () => ""), certificates);
        KeyChangeCalls.SetUp(context, pools, certificates.Rpc, Calls, callee: null);
        int seed = context.Config.NodeId.GetHashCode(StringComparison.Ordinal);
        _servers = new ServerRouter(pools.Servers, Calls, context.Config.Raft.RpcHoldTimeout, seed, context.Time, context.Meter)
        {
            Log = context.LogOf("agent.client"),
            ShortenWait = RequestForwarder.ShortenWait,
        };
        if (context.Config.ViewsMaxBytes > 0)
            _views = context.Keep(new ViewFollower(_servers, context.Config.ViewsMaxBytes, context.Time, context.Meter));
        ViewTopics? watches = _views is null ? null : new ViewTopics(_views, context.Time, context.LogOf("agent.client"));
        Subscriptions = context.Keep(new SubscriptionHub(AskAsync, context.Time, watches, Random.Shared));
        Catalog = new RemoteCatalogAccess(_servers, () => context.CallTimeout, context.Config.Acl.Enabled)
        {
            OnWritten = () => _views?.NoteWrite(isLocal: true),
        };
        _own = new OwnRequests(AskAsync, context.Config.NodeName);
        _tokens = context.Config.Acl.Enabled ? RemoteTokens.Of(context, ResolveAsync, HasServers) : null;
        _callers = _tokens is not null ? new AgentCallers(_tokens, context.Tokens, context.Config.NodeName) : null;
        string data = context.Config.DataDirectory;
        _cluster = new KnownCluster(data.Length > 0 ? Path.Join(data, "serf", "cluster") : null, context.Time, context.Log);
        SetRate(context.Config);
        context.OnReload(SetRate);
        Telemetry.Observe(context, static () => null);
    }

    public string Role => "client";

    public GossipPools Pools { get; }

    public ICatalogAccess Catalog { get; }

    public IRpcClient Calls { get; }

    public ICallerResolver? Callers => _callers;

    public SubscriptionHub Subscriptions { get; }

    public ServerRuntime? Server => null;

    public void Bind() => Pools.Bind();

    public void ServeCopy(RouteTable state, HttpOptions options)
    {
        // The servers have the copy.
    }

    public async Task<MoveAnswer> AskAsync(MoveRequest request, CancellationToken cancellation) => MoveAnswer.Decode(await _servers
        .AskAsync(ServerMethod.MoveControl, request.Encode(), request.IsRead, TimeSpan.Zero, request.Limit, cancellation)
        .ConfigureAwait(false));

    public void Start()
    {
        // In a move, the views so far are of an earlier copy. No held request may be answered from them, or end with them.
        _views?.StartOver();
        NodeCalls.WatchLeader(_context, _servers, Calls);
    }

    public bool OnMember(MemberChange change)
    {
        _servers.OnMember(change);
        if (change.Member.Tags.GetValueOrDefault("role") != "consul")
            return false;
        Pools.PublishFinding(KnownCluster.Tag, _cluster.Observe(Pools.Servers.All));
        return change.Kind == MemberChangeKind.Joined;
    }

    public ApiServices ServeState(RouteTable routes, RouteTable state, HttpOptions options)
    {
        var requests = new RequestForwarder(AskAsync, RequestToken.AddDefault) { Large = StreamAsync };
        var streams = new StreamForwarder(StreamAsync, RequestToken.AddDefault);
        AclSettings acl = _context.Config.Acl;
        TimeSpan maxBlindTime = acl is { Enabled: true, DownPolicy: "deny" } ? acl.TokenTtl : TimeSpan.MaxValue;
        ViewAnswers? views = _views is null ? null : new ViewAnswers(_views, maxBlindTime);
        ViewWatches? watches = views is null ? null : new ViewWatches(_views!, views, state, streams, new KeyWrites(AskAsync));
        routes.AddAll(state, route =>
        {
            ApiHandler forward = route.IsStream ? streams.ForwardAsync : requests.ForwardAsync;
            ApiHandler? viewed = route.Path switch
            {
                WatchEndpoints.Path => watches?.HandlerOf(route),
                WantedPlan.Path when _views is not null => new ViewPlans(_views, Subscriptions).HandlerOf(route, forward),
                _ => views?.HandlerOf(route, forward),
            };
            return route with { Handler = viewed ?? forward, Rules = route.Rules.Forwarded() };
        });
        var meters = new HttpMeters(_context.Meter, _context.Config.NodeName);
        return new ApiServices(null, options, _context.Time, _context.Loggers, meters)
        {
            Budgets = new HttpBudgets(options, _context.Memory),
            StalledReaders = _context.Memory.Readers,
            Callers = _callers,
            Views = _views,
            Tracer = _context.Tracer,
            Stopping = _context.Stopping,
            Fairness = _context.Fairness,
            Datacenters = new DatacenterForwarder(static _ => true, _ => AskAsync, _ => StreamAsync, static _ => false, isForeign: false),
            DefaultToken = () => _context.Tokens[AgentTokens.Default],
        };
    }

    public ServerReporter? ServeDoctor(Func<Authorizer, TimeSpan?, AgentFacts> own, Transport.Tls.TlsContext tls) => null;

    public IDnsListener ListenDns(DnsServerOptions options) =>
        DnsForwarder.Start(options, _servers, _views, LastKnownCaller, _context.Time, _context.LogOf("agent.dns"));

    public ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation) =>
        _own.SendAsync(request, cancellation);

    public Task<bool> BeforeLeaveAsync(bool isSignal, CancellationToken cancellation) => Task.FromResult(true);

    public Task AfterLeaveAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>The rights of the DNS token for the time in which no server answers (dns 10.1).</summary>
    private Core.Acl.Caller? LastKnownCaller(string token) => _tokens is null ? Core.Acl.Caller.Unrestricted : _context.Config.Acl.DownPolicy == "deny" ? null : _tokens.FindCached(token);

    private bool HasServers() => Pools.Servers.All.Any(static server => server.Status != MemberStatus.Failed);

    private async Task<TokenAnswer> ResolveAsync(string secret)
    {
        byte[] request = Encoding.UTF8.GetBytes(secret);
        ReadOnlyMemory<byte> answer = await _servers.AskAsync(ServerMethod.ResolveToken, request, isRead: true, TimeSpan.Zero, _context.CallTimeout, CancellationToken.None).ConfigureAwait(false);
        return TokenAnswer.Decode(answer.Span);
    }

    private void SetRate(AgentConfig config) => _servers.ConfigureRate(config.Limits.RpcRate, config.Limits.RpcMaxBurst);

    private Task StreamAsync(ReadOnlyMemory<byte> request, Stream body, Stream reply, CancellationToken cancellation) =>
        _servers.StreamAsync(ServerMethod.HttpStream, request, body, reply, cancellation);

    private async ValueTask<ReadOnlyMemory<byte>> AskAsync(
        ReadOnlyMemory<byte> request, bool isRead, TimeSpan wait, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> answer =
            await _servers.AskAsync(ServerMethod.Http, request, isRead, wait, _context.CallTimeout, cancellation).ConfigureAwait(false);
        if (!isRead)
            _views?.NoteWrite();
        return answer;
    }
}
