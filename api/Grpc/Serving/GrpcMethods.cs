using System.Globalization;
using System.Net;
using Grpc.AspNetCore.Server;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Primitives;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Grpc.Serving;

/// <summary>
/// Routes calls to the library's handlers. Paths are fixed, so a dictionary replaces the routing of ASP.NET. The library logs nothing: what
/// matters is logged by <see cref="GuardedMethods"/>. Thread-safe.
/// </summary>
internal sealed class GrpcMethods : IEndpointRouteBuilder
{
    private const string ContentType = "application/grpc";

    private readonly Dictionary<string, RouteEndpoint> _byPath = new(StringComparer.Ordinal);
    private readonly ArrivingMessages _arriving;
    private readonly AddressLimit _calls;

    /// <summary>Creates the services, and maps their methods.</summary>
    public GrpcMethods(List<Action<ServiceBinderBase>> services, GrpcOptions options, AddressLimit calls, GrpcLog log)
    {
        (_arriving, _calls) = (new ArrivingMessages(options), calls);
        var parts = new ServiceCollection();
        parts.AddSingleton<ILoggerFactory>(NullLoggerFactory.Instance);
        parts.AddGrpc(library =>
        {
            library.MaxReceiveMessageSize = options.Host.GrpcMessageBytes;
            library.IgnoreUnknownServices = true;
            // A short compressed message could expand beyond the bound on arriving ones.
            library.CompressionProviders.Clear();
        }).AddServiceOptions<GuardedMethods>(static library => library.SuppressCreatingService = true);
        parts.AddSingleton<IServiceMethodProvider<GuardedMethods>>(new GuardedMethods(services, log));
        ServiceProvider = parts.BuildServiceProvider();
        this.MapGrpcService<GuardedMethods>();
        foreach (RouteEndpoint method in DataSources.SelectMany(static source => source.Endpoints).Cast<RouteEndpoint>())
            _byPath.Add(method.RoutePattern.RawText!, method);
    }

    public IServiceProvider ServiceProvider { get; }

    public ICollection<EndpointDataSource> DataSources { get; } = [];

    /// <summary>True if a request is a call of gRPC.</summary>
    public static bool IsCall(IHttpRequestFeature request) =>
        request.Method == "POST" && request.Headers.ContentType.ToString().StartsWith(ContentType, StringComparison.OrdinalIgnoreCase);

    public IApplicationBuilder CreateApplicationBuilder() => throw new NotSupportedException("there is no middleware");

    /// <summary>Answers a call.</summary>
    public async Task AnswerAsync(IFeatureCollection stream, IPEndPoint? client)
    {
        var context = new DefaultHttpContext(stream) { RequestServices = ServiceProvider };
        if (!_byPath.TryGetValue(context.Request.Path.Value ?? "", out RouteEndpoint? method))
        {
            Refuse(context.Response, StatusCode.Unimplemented, $"unknown service or method {context.Request.Path.ToUriComponent()}");
            return;
        }

        if (client is not null && !_calls.TryEnter(client.Address))
        {
            Refuse(context.Response, StatusCode.ResourceExhausted, "too many open calls from this address for grpc_max_conns_per_client");
            return;
        }

        KeepFirstValues(context.Request.Headers);
        (context.Connection.RemoteIpAddress, context.Connection.RemotePort) = (client?.Address, client?.Port ?? 0);
        bool isSingle = method.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method.Type != MethodType.DuplexStreaming;
        ArrivingMessages.Body body = _arriving.Count(context.Request.BodyReader, isSingle, context.Abort);
        stream.Set<IRequestBodyPipeFeature>(body);
        try
        {
            await method.RequestDelegate!(context).ConfigureAwait(false);
        }
        finally
        {
            body.End();
            if (client is not null)
                _calls.Leave(client.Address);
        }
    }

    /// <summary>Of repeated metadata the first value counts, as in Consul. The library would join the values with commas.</summary>
    private static void KeepFirstValues(IHeaderDictionary headers)
    {
        List<string>? repeated = null;
        foreach ((string name, StringValues values) in headers)
        {
            if (values.Count > 1)
                (repeated ??= []).Add(name);
        }

        repeated?.ForEach(name => headers[name] = headers[name][0]);
    }

    private static void Refuse(HttpResponse response, StatusCode code, string text)
    {
        response.ContentType = ContentType;
        response.Headers.GrpcStatus = ((int)code).ToString(CultureInfo.InvariantCulture);
        response.Headers.GrpcMessage = text;
    }
}
