using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Dns.Forwarding;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Datacenters.Keys;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.Server;

/// <summary>What connects a server with other datacenters: requests and questions to them, prepared queries, and copies of what the primary owns.</summary>
internal sealed class ServerFederation
{
    private readonly ForeignPrimary _primaries = new();
    private readonly AgentContext _context;
    private readonly ServerTokens _tokens;
    private readonly WanFlooding? _flooding;
    private readonly IReadOnlyList<ReplicationDuty> _duties;
    private readonly GatewayReports _gateways;
    private readonly CopyBarrier _copies;

    public ServerFederation(AgentContext context, ServerRuntime server, ServerTokens tokens, IRpcClient calls, GossipPools pools, ServerRpcHandler callee)
    {
        (_context, _tokens) = (context, tokens);
        _flooding = pools.Wan is { } wan ? new WanFlooding(context, pools.Lan.Loop, wan.Loop) : null;
        AgentConfig config = context.Config;
        Datacenters = new Federation(
            config.Datacenter, new WanView(pools.WanServers, pools.WanRoundTrips), calls, config.Raft.RpcHoldTimeout,
            config.NodeId.GetHashCode(StringComparison.Ordinal), context.Time, context.LogOf("agent.server"), context.Meter)
        {
            MaxStreams = (int)(config.Limits.RpcMaxConnsPerClient * 0.9),
            OnRouter = router =>
            {
                router.ShortenWait = RequestForwarder.ShortenWait;
                NodeCalls.WatchLeader(context, router, calls);
            },
            Probing = pools.Wan?.Loop is { } pool
                ? new WanProbing(pool.Profile, () => pool.Servers, pool.ReachAsync, () => !server.Freshness.Contact.IsLost, context.Duties)
                : null,
        };
        pools.Wan?.Loop.Suspected = Datacenters.OnSuspect;
        tokens.Federation = Datacenters;
        Failover = new QueryFailover(server, Datacenters, tokens.Callers, tokens.IsLocal, Random.Shared, context.Time);
        Names = new OtherDatacenters(Datacenters, tokens.IsLocal, () => server.Root);
        callee.Serve(ServerMethod.RunQuery, Failover.AnswerAsync);
        var host = new ReplicaHost(server);
        var tables = new ReplicaServer(host, tokens.Callers, context.Time);
        server.StateReleased += tables.ForgetState;
        server.StateReplaced += tables.ForgetState;
        callee.Serve(ServerMethod.Replicate, tables.AnswerAsync);
        var keys = new KeySource(server, tokens.Callers, config.Acl.EnableKeyListPolicy);
        callee.Serve(ServerMethod.CopyKeys, keys.AnswerAsync);
        callee.KeyStream = (request, _, reply, cancelled) => keys.StreamAsync(request, reply, cancelled);
        ILogger log = context.LogOf("agent.server.replication");
        var rounds = new ReplicationRounds(host, Datacenters, context.Time, log);
        Keys = new KeyReplication(() => context.Current.KeyRules, server, Datacenters, rounds, ReplicationToken, context.Time, log);
        Keys.Observe(context.Meter);
        context.OnReload(_ => Keys.OnReload());
        _gateways = new GatewayReports(server, Datacenters, rounds, config.PrimaryDatacenter, tokens.Callers, ReplicationToken, context.Time);
        callee.Serve(ServerMethod.ReportGateways, _gateways.AnswerAsync);
        ReplicatedTable[] copied = config.IsPrimary ? [] : config.Acl switch
        {
            { Enabled: false } => [ReplicatedTable.ConfigEntries, ReplicatedTable.FederationStates],
            { EnableTokenReplication: false } => [ReplicatedTable.Policies, ReplicatedTable.Roles, ReplicatedTable.ConfigEntries, ReplicatedTable.FederationStates],
            _ => [.. ReplicatedTable.All],
        };
        _duties = [.. copied.Select(table => new ReplicationDuty(
            table, host, Datacenters, config.PrimaryDatacenter, ReplicationToken, context.Time, log).Observe(context.Meter))];
        _copies = new CopyBarrier(server, _duties, context.Time);
        callee.Serve(ServerMethod.CatchUpCopy, _copies.AnswerAsync);
    }

    /// <summary>The other datacenters.</summary>
    public Federation Datacenters { get; }

    /// <summary>Runs prepared queries in them.</summary>
    public QueryFailover Failover { get; }

    /// <summary>Answers DNS questions about them.</summary>
    public OtherDatacenters Names { get; }

    /// <summary>How well access control and config entries are copied; empty in the primary.</summary>
    public IReadOnlyList<ReplicationStatus> Replication => [.. _duties.Select(static duty => duty.Status).Where(static status => status.Table != ReplicatedTable.FederationStates.Name)];

    /// <summary>True if this server copies the tokens of the primary datacenter, and its last round has worked.</summary>
    public bool HasCopiedTokens => Replication.Any(static status => status.Table == ReplicatedTable.Tokens.Name && status.HasWorked);

    /// <summary>Copies keys from them.</summary>
    public KeyReplication Keys { get; }

    /// <summary>Resolves tokens; null while access control is off.</summary>
    public ICallerResolver? Callers => _tokens.Callers;

    /// <summary>False while a table keeps the records of a cluster that the primary datacenter was before (datacenters 4.7).</summary>
    public bool FollowsPrimary(Core.State.StateRoot root) =>
        _duties.All(duty => !root.ReplicaSources.TryGetValue(duty.Status.Table, out string? source) || Datacenters.IsCluster(_context.Config.PrimaryDatacenter, source));

    /// <summary>Asks the certificate authority of the primary datacenter.</summary>
    public ValueTask<ReadOnlyMemory<byte>> AskPrimaryAuthorityAsync(ReadOnlyMemory<byte> request, TimeSpan wait, CancellationToken cancellation) =>
        Datacenters.AskAsync(_context.Config.PrimaryDatacenter, ServerMethod.Authority, request, isRead: true, wait, _context.CallTimeout, cancellation);

    /// <summary>Starts the duties.</summary>
    public void Start()
    {
        // Any program that can join the WAN pool can claim to be a server of another datacenter.
        if (Replication.Count + _context.Config.KeyRules.Count > 0 && ReplicationToken().Length > 0 && !_context.Config.Tls.VerifyServerHostname)
            HostLog.ConfigWarning(_context.Log, "tls.internal_rpc.verify_server_hostname is not set: the replication token is sent to every program that joins the WAN pool as a server of the primary datacenter");
        if (_flooding is not null)
            _context.Duties.Loop("flood", _flooding.RunAsync);
        _context.Duties.Loop("replication of keys", Keys.RunAsync);
        _context.Duties.Loop("federation state", _gateways.RunAsync);
        foreach (ReplicationDuty duty in _duties)
            _context.Duties.Loop($"replication of {duty.Status.Table}", duty.RunAsync);
    }

    /// <summary>Handles a change of a member of the LAN pool.</summary>
    public void OnMember(MemberChange change)
    {
        if (change.Kind is MemberChangeKind.Joined or MemberChangeKind.Updated)
            _flooding?.Join(change.Member);
    }

    /// <summary>Handles a change of a member of the WAN pool.</summary>
    public void OnWanMember(MemberChange change)
    {
        Datacenters.OnMember(change);
        _primaries.Check(change, _context.Config.PrimaryDatacenter, _context.Log);
    }

    /// <summary>Passes HTTP requests on.</summary>
    /// <param name="limits">Limits of this server.</param>
    public DatacenterForwarder Forwarder(RequestLimits limits) => new(
        Datacenters.Knows,
        datacenter => (request, isRead, wait, cancelled) => Datacenters.AskAsync(datacenter, ServerMethod.Http, request, isRead, wait, _context.CallTimeout, cancelled),
        datacenter => (request, body, reply, cancelled) => Datacenters.StreamAsync(datacenter, ServerMethod.HttpStream, request, body, reply, cancelled),
        _tokens.IsLocal)
    {
        IsAlive = Datacenters.IsHeard,
        Limits = limits,
        AwaitCopy = AwaitCopyAsync,
    };

    private Task AwaitCopyAsync(ReplicatedTable table)
    {
        if (table.IsOfAcl)
            _tokens.OutdateCached();
        return _copies.WaitAsync(table);
    }

    private string ReplicationToken() => _context.Tokens[AgentTokens.Replication];
}
