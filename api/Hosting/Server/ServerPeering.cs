using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Core.Ports;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Mesh;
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
    public static async Task<Peerings?> StartAsync(AgentContext context, ServerRuntime server, ICertificateIssuer issuer, ServerRpcHandler callee, CancellationToken cancellation)
    {
        AgentConfig config = context.Config;
        ILogger log = context.LogOf("agent.server.peering");
        var streams = new PeerStreams(server, context.Time, log);
        callee.Serve(ServerMethod.PeeringStreams, (_, _) => new(streams.Answer()));
        if (!config.Mesh.PeeringEnabled)
            return null;
        streams.Observe(context.Meter);
        var certificate = new PeeringCertificate(server, issuer, context.Time);
        string? cannotAccept = !config.Mesh.ConnectEnabled ? "connect.enabled must be set to true in the server's configuration when generating peering tokens"
            : PortOf(config) == 0 ? "TLS for gRPC must be enabled when generating peering tokens"
            : await ListenAsync(context, () => new PeeringListener(certificate.GetAsync, new PeerAcceptor(server, streams, context.Meter).ServeAsync, context.Time, log), cancellation).ConfigureAwait(false);
        var calls = new PeerCalls(() => server.Root, new PeeringDialer(context.Time).DialAsync, context.Time);
        context.RunInBackground("peering", new PeeringDuty(server, calls, streams, config.Mesh.PeerCriticalAfter, context.Time).RunAsync);
        return new Peerings(server, calls, streams, context.Time, context.Meter) { CannotAccept = cannotAccept };
    }

    /// <summary>Returns why the default port cannot be used, or null. Earlier releases did not bind it, and an upgrade must not stop at it.</summary>
    private static async Task<string?> ListenAsync(AgentContext context, Func<PeeringListener> create, CancellationToken cancellation)
    {
        IReadOnlyList<ListenAddress> addresses = context.Config.Addresses.GrpcTls;
        try
        {
            foreach (ListenAddress address in addresses.Where(static address => address.EndPoint is not null))
                await context.Keep(create()).StartAsync(address.EndPoint!, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (IOException cause)
        {
            string reason = $"this server cannot accept peers at ports.grpc_tls: {BindErrors.Explain(cause, addresses)}";
            if (context.Config.Keys.IsSet("ports.grpc_tls"))
                throw new AgentStartException(reason, cause);
            HostLog.ConfigWarning(context.Log, reason);
            return reason;
        }
    }
}
