using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using Grpc.Core;
using Praetor.Api.Grpc.Serving;
using Praetor.Api.Http;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Runtime.Datacenters;
using Praetor.Transport.Http1;

namespace Praetor.Api.Grpc.Dataplane;

/// <summary>
/// Passes gRPC calls through a server's HTTP pipeline, with their token and client address. So tokens, rates, fairness,
/// forwarding and the audit log are the same for both. Thread-safe.
/// </summary>
/// <param name="services">What the server's endpoints use.</param>
/// <param name="routes">Its routes.</param>
internal sealed class ApiCalls(ApiServices services, RouteTable routes)
{
    /// <summary>The operator's restrictions of the HTTP listeners do not apply to other ports.</summary>
    private readonly HttpOptions _listener = services.Options with { AllowWriteFrom = [], AllowedHosts = [], BlockEndpoints = [] };

    /// <summary>Requests are counted by the identity of a route's name, so each method has one.</summary>
    private readonly ConcurrentDictionary<string, RouteTable> _methods = new(StringComparer.Ordinal);

    /// <summary>Returns the address of a call's client; null if it has none.</summary>
    public static IPAddress? ClientOf(ServerCallContext call) =>
        GoAddress.TryParseEndPoint(call.Peer.AsSpan(call.Peer.IndexOf(':', StringComparison.Ordinal) + 1), out IPEndPoint? peer)
            ? peer.Address : null;

    /// <summary>Returns the query for a scope, which routes refuse unless it is the default one. Empty for that.</summary>
    public static string ScopeQuery(string @namespace, string partition) =>
        (@namespace is "" or "default" ? "" : "&ns=other") + (partition is "" or "default" ? "" : "&partition=other");

    /// <summary>Refuses a call if the feature of an endpoint is off.</summary>
    /// <exception cref="RpcException">It is off.</exception>
    public void NeedFeatureOf(string path)
    {
        if (MissingFeatures.Find(path, services.Options) is { } missing)
            throw GrpcStatus.Of(StatusCode.FailedPrecondition, missing.Text);
    }

    /// <summary>Asks an endpoint, and returns its answer with any status.</summary>
    public Task<(DatacenterAnswer Answer, HeaderList Headers)> SendAsync(ServerCallContext call, OwnCall own) =>
        SendAsync(call, own, routes);

    /// <summary>Runs a read that no endpoint offers, as a GET of the method's name.</summary>
    /// <param name="call">The call.</param>
    /// <param name="read">Gets the request with its caller. It refuses by an <see cref="RpcException"/>, or as an endpoint does.</param>
    /// <param name="query">Of <see cref="ScopeQuery"/>.</param>
    /// <exception cref="RpcException">The call was refused.</exception>
    public async Task<T> ReadAsync<T>(ServerCallContext call, Func<ApiRequest, Task<T>> read, string query = "")
        where T : class
    {
        T? result = null;
        RpcException? refusal = null;
        async ValueTask AnswerAsync(ApiRequest request)
        {
            try
            {
                result = await read(request).ConfigureAwait(false);
                await request.RespondEmptyAsync().ConfigureAwait(false);
            }
            catch (RpcException refused)
            {
                refusal = refused;
                int status = refused.StatusCode switch { StatusCode.Unauthenticated => 403, StatusCode.NotFound => 404, _ => 400 };
                await request.RespondErrorAsync(status, refused.Status.Detail).ConfigureAwait(false);
            }
        }

        var own = new RouteTable();
        own.AddAll(_methods.GetOrAdd(call.Method, RouteOf), route => services.Limits!.Guard(route with { Handler = AnswerAsync }));
        string target = query.Length == 0 ? call.Method : $"{call.Method}?{query[1..]}";
        (DatacenterAnswer answer, _) = await SendAsync(call, new(new("GET", target) { Token = GrpcCaller.TokenOf(call) }), own)
            .ConfigureAwait(false);
        return result ?? throw refusal ?? GrpcStatus.Of(answer);
    }

    private static RouteTable RouteOf(string method)
    {
        var table = new RouteTable();
        table.Map("GET", method, static request => request.RespondEmptyAsync(), RouteRules.State);
        return table;
    }

    private async Task<(DatacenterAnswer, HeaderList)> SendAsync(ServerCallContext call, OwnCall own, RouteTable table)
    {
        DatacenterRequest request = own.Request;
        if (request.Target.Length + request.Token.Length > _listener.MaxHeaderBytes)
            throw GrpcStatus.Of(StatusCode.InvalidArgument, "token or datacenter is too long");
        // Without a token, HTTP would take the agent's default token.
        HeaderList sent = ForwardedCodec.HeadersOf(request.Token.Length > 0 ? request.Token : AclBuiltIn.AnonymousSecret);
        var encoded = new ArrayBufferWriter<byte>();
        ForwardedCodec.Write(encoded, _listener.NodeName, ClientOf(call), request.Method, request.Target, sent, request.Body.Span);
        ReadOnlyMemory<byte> answer = await new ForwardedHttp(new ApiApplication(services, table, _listener))
            .AnswerAsync(encoded.WrittenMemory, null, call.CancellationToken, own);
        (int status, HeaderList headers, int body) = ForwardedCodec.ReadAnswer(answer.Span);
        return (new DatacenterAnswer(status, 0, answer[body..], own.Failure), headers);
    }
}
