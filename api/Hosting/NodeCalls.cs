using System.Net;
using Praetor.Api.Config;
using Praetor.Api.Http.Forwarding;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Outbound;
using Praetor.Runtime.Routing;
using Praetor.Transport.Rpc;

namespace Praetor.Api.Hosting;

/// <summary>Settings for calls from this agent to other nodes.</summary>
internal static class NodeCalls
{
    /// <summary>Creates a client for calls to servers. It connects on the first call.</summary>
    public static RpcClient Open(AgentContext context, NodeIdentity identity, AgentCertificates certificates) =>
        context.Keep(new RpcClient(identity, OptionsOf(context.Config), certificates.Rpc, context.Time, context.LogOf("agent.rpc")));

    /// <summary>Keeps a router away from servers that have lost their leader, until the agent stops.</summary>
    public static void WatchLeader(AgentContext context, ServerRouter router, IRpcClient calls)
    {
        var watch = new LeaderWatch(router, calls, context.Time, router.Log ?? context.Log);
        context.Duties.Loop("leader watch", watch.RunAsync);
    }

    /// <summary>Returns this agent's identity towards other nodes.</summary>
    public static NodeIdentity IdentityOf(AgentConfig config, Func<string> clusterId) =>
        new(config.NodeId, config.NodeName, config.Datacenter, config.Server) { ClusterId = clusterId };

    /// <summary>
    /// Returns the limits of connections between nodes. Calls use the bound address as their source, so that other nodes recognise the
    /// agent.
    /// </summary>
    public static RpcOptions OptionsOf(AgentConfig config) => new()
    {
        MaxConnectionsPerClient = config.Limits.RpcMaxConnsPerClient,
        LookUp = SystemResolver.ResolveAsync,
        UseEventLoops = config.Http.UseEventLoops,
        HandshakeTimeout = config.Limits.RpcHandshakeTimeout.OrLongest(),
        SourceAddress = config.Addresses.Bind.Equals(IPAddress.Any) || config.Addresses.Bind.Equals(IPAddress.IPv6Any) ? null : config.Addresses.Bind,
    };
}
