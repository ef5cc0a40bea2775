using System.Net;
using Praetor.Api.Config;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.CloudJoin;
using Praetor.Core.Ports;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Datacenters.Gateways;
using Praetor.Runtime.Server;
using Praetor.Transport.Gateways;
using Praetor.Transport.Rpc;

namespace Praetor.Api.Hosting.Server;

/// <summary>Leads the calls and the gossip for other datacenters through mesh gateways, if that is configured (datacenters 5).</summary>
internal static class GatewayFederation
{
    /// <summary>Call it before the pools start.</summary>
    public static void SetUp(AgentContext context, ServerRuntime server, RpcClient calls, GossipPools pools, ServerRpcHandler callee)
    {
        AgentConfig config = context.Config;
        if (!config.Cluster.FederatesThroughGateways || pools.Wan is not { } wan)
            return;
        var log = context.LogOf("agent.server.gateway_locator");
        var locator = new GatewayLocator(config.Datacenter, config.PrimaryDatacenter, config.Dns.Domain.Trim('.'), () => server.Root, () => pools.WanMembers, Random.Shared, log);
        calls.UseGateways(locator);
        var packets = new GatewayPackets(wan.Port, new IPEndPoint(config.Addresses.AdvertiseWan, config.Ports.SerfWan), wan.Loop, calls, locator.ServerAt);
        var joining = new GatewayJoining(locator, datacenter => wan.Loop.JoinAsync(GatewayPackets.AnyServerOf(datacenter)), context.Time, log);
        wan.SendThrough(packets, started: () =>
        {
            callee.Serve(ServerMethod.WanPacket, packets.TakePacketAsync);
            callee.Serve(ServerMethod.WanExchange, packets.AnswerAsync);
            CloudSeeds[] clouds = [.. config.Cluster.PrimaryGatewaysCloud.Select(line => new CloudSeeds(line, new CloudClient(context.Time)))];
            context.Duties.Loop("primary gateways", cancellation =>
                joining.FindPrimaryAsync(config.Cluster.PrimaryGateways, clouds, config.Cluster.PrimaryGatewaysInterval, cancellation));
            context.Duties.Loop("join wan", joining.RunAsync);
        });
    }
}
