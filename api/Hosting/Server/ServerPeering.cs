using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Hosting.GrpcPorts;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.Ports;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Outbound;
using Praetor.Runtime.Peering;
using Praetor.Runtime.Server;
using Praetor.Transport.Peering;

namespace Praetor.Api.Hosting.Server;

/// <summary>What connects a server with peered clusters.</summary>
internal static class ServerPeering
{
    /// <summary>The port at which this agent accepts peers; 0 if it does not.</summary>
    public static int PortOf(AgentConfig config) => config.Mesh is { PeeringEnabled: true, ConnectEnabled: true } ? Math.Max(0, config.Ports.GrpcTls) : 0;

    /// <summary>Binds the port and starts the leader's duty. Returns null if peering is off.</summary>
    /// <exception cref="AgentStartException">The configured port is in use.</exception>
    public static Peerings? Start(
        AgentContext context, ServerRuntime server, CertificateIssuer issuer, ServerRpcHandler callee, GrpcApi grpc)
    {
        AgentConfig config = context.Config;
        ILogger log = context.LogOf("agent.server.peering");
        var streams = new PeerStreams(server, context.Time, log);
        callee.Serve(ServerMethod.PeeringStreams, (_, _) => new(streams.Answer()));
        var certificate = new PeeringCertificate(server, issuer, context.Time);
        if (config.Mesh.ConnectEnabled)
            grpc.UseMeshCertificate(certificate.GetAsync);
        if (!config.Mesh.PeeringEnabled)
            return null;
        streams.Observe(context.Meter);
        var acceptor = new PeerAcceptor(server, streams, context.Meter);
        var listener = new PeeringListener(certificate.GetAsync, acceptor.ServeAsync, context.Time, log);
        string? cannotAccept = !config.Mesh.ConnectEnabled ? "connect.enabled must be set to true in the server's configuration when generating peering tokens"
            : PortOf(config) == 0 ? "TLS for gRPC must be enabled when generating peering tokens"
            : grpc.ListenForPeers(listener, () => PeerAddresses.IsThroughGateways(server.Root));
        var calls = new PeerCalls(() => server.Root, new PeeringDialer(context.Time, SystemResolver.ResolveAsync).DialAsync, context.Time);
        context.Duties.Loop("peering", new PeeringDuty(server, calls, streams, config.Mesh.PeerCriticalAfter, context.Time).RunAsync);
        return new Peerings(server, calls, streams, context.Time, context.Meter) { CannotAccept = cannotAccept };
    }
}
