using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Praetor.Tests.Host.Explained;

/// <summary>What is broken in a <see cref="RandomMesh"/>, besides what its random rules do to its request.</summary>
internal enum Fault
{
    None,
    CallerAgentFails,
    CallerProxyIsMissing,
    RewriteIsDenied,
    BodyIsCut,
    StreamTimesOut,
    GatewayLacksRule,
    GrpcStatus,
    RateLimit,
    ServerError,
    ServiceIsDead,
    CalledAgentFails,
    CalledProxyIsMissing,
    NoHealthyInstance,
    NoIntention,
}

/// <summary>The services of all random meshes: one port for each fault and version of HTTP.</summary>
internal sealed class FaultyApps : IAsyncDisposable
{
    public const string Body = "whole";

    private readonly Dictionary<(Fault Fault, bool IsHttp2), ListenOptions> _ports = [];
    private readonly WebApplication _app;

    public FaultyApps()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(options =>
        {
            foreach (Fault fault in Enum.GetValues<Fault>())
            {
                options.Listen(IPAddress.Loopback, 0, port => (_ports[(fault, false)] = port).Protocols = HttpProtocols.Http1);
                options.Listen(IPAddress.Loopback, 0, port => (_ports[(fault, true)] = port).Protocols = HttpProtocols.Http2);
            }
        });
        _app = builder.Build();
        _app.Run(AnswerAsync);
    }

    public Task StartAsync() => _app.StartAsync();

    public int PortOf(Fault fault, bool isHttp2) => _ports[(fault, isHttp2)].IPEndPoint!.Port;

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task AnswerAsync(HttpContext context)
    {
        Fault fault = _ports.First(each => each.Value.IPEndPoint!.Port == context.Connection.LocalPort).Key.Fault;
        await context.Request.Body.CopyToAsync(Stream.Null);
        HttpResponse response = context.Response;
        (response.StatusCode, response.ContentType) = (fault == Fault.ServerError ? 500 : 200, context.Request.ContentType);
        // The server ends a response that is shorter than its length with a reset.
        response.ContentLength = fault == Fault.BodyIsCut ? Body.Length + 1 : null;
        await response.WriteAsync(Body);
        if (fault == Fault.StreamTimesOut)
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        if (context.Request.ContentType == "application/grpc")
            response.AppendTrailer("grpc-status", fault == Fault.GrpcStatus ? "14" : "0");
    }
}
