using Praetor.Api.Dns.Forwarding;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Http.Forwarding;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.Server;

/// <summary>The ways from a server to the others of its cluster, for the time in which it stands aside.</summary>
internal sealed class ServerStandIns
{
    private readonly AgentContext _context;
    private readonly ServerRouter _others;
    private readonly StandIns _duty;

    public ServerStandIns(AgentContext context, ServerRuntime server, GossipPools pools, IRpcClient calls)
    {
        _context = context;
        var directory = new ServerDirectory(pools.LanServers)
        {
            Includes = other => other.Id != context.Config.NodeId && !other.IsForeignTo(server.ClusterId),
        };
        _others = new ServerRouter(directory, calls, context.Config.Raft.RpcHoldTimeout, Random.Shared.Next(), context.Time)
        {
            ShortenWait = RequestForwarder.ShortenWait,
        };
        _duty = new StandIns(server, _others, calls, context.Time, context.LogOf("agent.server"));
        Http = new StandInForwarder(server.Freshness, AskAsync, StreamAsync);
        Own = new OwnRequests(AskAsync, context.Config.NodeName);
        Dns = new DnsStandIn(server.Freshness, _others);
        Catalog = new RemoteCatalogAccess(_others, () => context.CallTimeout, context.Config.Acl.Enabled);
    }

    /// <summary>For the requests of its clients.</summary>
    public StandInForwarder Http { get; }

    /// <summary>For the requests of its own parts, such as proxies.</summary>
    public OwnRequests Own { get; }

    /// <summary>For the questions at its DNS port.</summary>
    public DnsStandIn Dns { get; }

    /// <summary>For its own services and checks.</summary>
    public ICatalogAccess Catalog { get; }

    public Task RunAsync(CancellationToken cancellation) => _duty.RunAsync(cancellation);

    public void OnMember(MemberChange change) => _others.OnMember(change);

    /// <summary>Asks another server for a token.</summary>
    /// <exception cref="IOException">None answers.</exception>
    public async Task<TokenAnswer> AskForTokenAsync(string secret)
    {
        ReadOnlyMemory<byte> answer = await _others.AskAsync(ServerMethod.ResolveToken, new TokenQuestion(secret).Encode(), isRead: true,
            wait: TimeSpan.Zero, _context.CallTimeout, CancellationToken.None).ConfigureAwait(false);
        return TokenAnswer.Decode(answer.Span);
    }

    private ValueTask<ReadOnlyMemory<byte>> AskAsync(ReadOnlyMemory<byte> request, bool isRead, TimeSpan wait, CancellationToken ended) =>
        _others.AskAsync(ServerMethod.Http, request, isRead, wait, _context.CallTimeout, ended);

    private Task StreamAsync(ReadOnlyMemory<byte> request, Stream body, Stream reply, CancellationToken ended) =>
        _others.StreamAsync(ServerMethod.HttpStream, request, body, reply, ended);
}
