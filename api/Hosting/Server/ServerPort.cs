using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Praetor.Api.Hosting.Doctor;
using Praetor.Core.Doctor;
using Praetor.Core.Ports;
using Praetor.Transport.Rpc;

namespace Praetor.Api.Hosting.Server;

/// <summary>A port at which a server answers other nodes. Its place among the parts is where it is created.</summary>
internal sealed class ServerPort
{
    private readonly AgentContext _context;
    private readonly RpcServer _rpc;

    public ServerPort(
        AgentContext context, NodeIdentity identity, IRpcHandler callee, AgentCertificates certificates, ClientRefusals refusals)
    {
        Counter<long> accepted = context.Meter.CreateCounter<long>("rpc.accept_conn"); // Counter: RPC connections that a server accepted.
        RpcOptions options = NodeCalls.OptionsOf(context.Config);
        _context = context;
        _rpc = context.Keep(new RpcServer(identity, callee, options, certificates.Rpc, context.Time, context.LogOf("agent.rpc"))
        {
            OnAccepted = () => accepted.Add(1),
            OnRefused = refusals.Note,
        });
        context.OnReload(config => _rpc.Limit.MaxPerAddress = config.Limits.RpcMaxConnsPerClient);
    }

    /// <summary>The marks of the client agents that are connected now.</summary>
    public IEnumerable<long> Clients => _rpc.Clients.Select(static hello => ClientContacts.MarkOf(hello.NodeId, hello.NodeName));

    /// <exception cref="AgentStartException">The port is in use.</exception>
    public void Listen(int port)
    {
        var endPoint = new IPEndPoint(_context.Config.Addresses.Bind, port);
        try
        {
            _rpc.Start(endPoint);
        }
        catch (Exception cause) when (cause is IOException or SocketException)
        {
            throw new AgentStartException(
                $"Failed to start Consul server: Failed to start RPC layer: listen tcp {endPoint}: {cause.Message}", cause);
        }
    }

    public ValueTask CloseAsync() => _rpc.DisposeAsync();
}
