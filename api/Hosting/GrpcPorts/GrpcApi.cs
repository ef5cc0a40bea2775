using Praetor.Api.Config;
using Praetor.Api.Grpc.Serving;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Hosting.GrpcPorts;

/// <summary>The gRPC ports with their listeners.</summary>
internal static class GrpcApi
{
    /// <summary>Binds the configured addresses and starts to answer.</summary>
    public static void Start(GrpcParts parts)
    {
        (AgentContext context, AgentConfig config) = (parts.Context, parts.Context.Config);
        if (config.Addresses.Grpc.Count == 0)
            return;
        var server = new GrpcServer(OptionsOf(config), context.Time, context.LogOf("agent.grpc"));
        GrpcServiceList.Add(server, parts);
        context.Keep(server);
        server.Connections.MaxPerAddress = config.Limits.GrpcMaxConnsPerClient;
        context.OnReload(changed => server.Connections.MaxPerAddress = changed.Limits.GrpcMaxConnsPerClient);
        foreach (ListenAddress address in config.Addresses.Grpc)
        {
            try
            {
                server.Listen(HttpApi.EndPointOf(address));
                HostLog.StartingServer(context.Log, address.ToString(), address.Network, "grpc");
            }
            catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
            {
                HostLog.ConfigWarning(context.Log, $"this agent serves no gRPC at ports.grpc: {BindErrors.Explain(cause, [address])}");
            }
        }

        server.Start();
    }

    private static GrpcOptions OptionsOf(AgentConfig config) => new()
    {
        KeepAliveInterval = config.Raft.GrpcKeepaliveInterval,
        KeepAliveTimeout = config.Raft.GrpcKeepaliveTimeout,
        UseEventLoops = config.Http.UseEventLoops,
        UnixSockets = new UnixSocketFile(config.Addresses.SocketUser, config.Addresses.SocketGroup, config.Addresses.SocketMode),
    };
}
