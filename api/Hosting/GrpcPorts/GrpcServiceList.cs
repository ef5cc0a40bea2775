using Praetor.Api.Grpc.Serving;
using Praetor.Api.Hosting.Proxies;

namespace Praetor.Api.Hosting.GrpcPorts;

/// <summary>The services on the gRPC ports (dataplane 1).</summary>
internal static class GrpcServiceList
{
    /// <summary>Adds them, one in each line.</summary>
    public static void Add(GrpcServer server, GrpcParts parts)
    {
        // Services of all agents.
        server.Add(EnvoyServing.Start(parts).Bind);
        DataplaneServices.AddDns(server, parts);

        if (!parts.Context.Config.Server)
            return;

        // Services of servers.
        DataplaneServices.AddOfServers(server, parts);
    }
}
