using System.Net;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Config;
using Praetor.Api.Grpc.Serving;

namespace Praetor.Tests.Grpc.Serving;

/// <summary>A gRPC server with one service and no agent, on a free port.</summary>
internal sealed class GrpcRig(GrpcServer server, IPEndPoint endPoint) : IAsyncDisposable
{
    public static GrpcOptions Defaults => new(ConfigLoader.Empty());

    public GrpcServer Server => server;

    public IPEndPoint EndPoint => endPoint;

    public string Address => $"http://{endPoint}";

    public static GrpcRig Start(
        ServerServiceDefinition service, GrpcOptions? options = null, TimeProvider? time = null, ILogger? log = null) =>
        Start(() => service, options, time, log);

    public static GrpcRig Start(
        Func<ServerServiceDefinition> service, GrpcOptions? options = null, TimeProvider? time = null, ILogger? log = null)
    {
        var server = new GrpcServer(options ?? Defaults, time ?? TimeProvider.System, log ?? NullLogger.Instance);
        server.Add(binder => service().BindService(binder));
        var bound = (IPEndPoint)server.Listen(new IPEndPoint(IPAddress.Loopback, 0));
        server.Start();
        return new GrpcRig(server, bound);
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();
}
