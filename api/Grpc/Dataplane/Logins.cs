using System.Text.Json;
using Grpc.Core;
using Praetor.Api.Client;
using Praetor.Api.Grpc.Protos;
using Praetor.Api.Grpc.Serving;
using Praetor.Api.Http.Acl;
using Praetor.Api.Http.Forwarding;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Server;
using Praetor.Transport.Http1;

namespace Praetor.Api.Grpc.Dataplane;

/// <summary>Login and logout (acl 5.7) with the statuses of gRPC (dataplane 1.1). Thread-safe.</summary>
internal sealed class Logins(ApiCalls api, ServerRuntime server) : ACLService.ACLServiceBase
{
    private const string LoginPath = "/v1/acl/login";
    private const string LogoutPath = "/v1/acl/logout";

    public override async Task<LoginResponse> Login(LoginRequest request, ServerCallContext context)
    {
        api.NeedFeatureOf(LoginPath);
        string target = TargetOf(LoginPath, request.Datacenter, ApiCalls.ScopeQuery(request.Namespace, request.Partition));
        var call = new OwnCall(RequestOf(target, request));
        (DatacenterAnswer answer, HeaderList headers) = await api.SendAsync(context, call).ConfigureAwait(false);
        if (answer is { Status: 403, Failure.Kind: FailureKind.UnknownToken })
            throw GrpcStatus.Of(StatusCode.InvalidArgument, $"auth method {GoQuote.Quote(request.AuthMethod)} not found");
        if (headers.First(LoginEndpoints.RefusalHeader) is not null)
            throw GrpcStatus.Of(StatusCode.Unauthenticated, answer.Text);
        if (answer.Status != 200)
            throw FailureOf(answer);
        // The client uses the token here at once, and a follower may not have applied it yet. A failure must not lose the token.
        Task applied = server.ReadAsync(ReadConsistency.Default, context.CancellationToken).AsTask();
        await applied.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (call.Token is { } own)
            return new LoginResponse { Token = new LoginToken { AccessorId = own.AccessorId, SecretId = own.SecretId } };
        using JsonDocument token = JsonDocument.Parse(answer.Body);
        return new LoginResponse
        {
            Token = new LoginToken { AccessorId = token.RootElement.Text("AccessorID"), SecretId = token.RootElement.Text("SecretID") },
        };
    }

    public override async Task<LogoutResponse> Logout(LogoutRequest request, ServerCallContext context)
    {
        api.NeedFeatureOf(LogoutPath);
        if (request.Token.Length == 0)
            throw GrpcStatus.Of(StatusCode.InvalidArgument, "token is required");
        var logout = new DatacenterRequest("POST", TargetOf(LogoutPath, request.Datacenter)) { Token = request.Token };
        (DatacenterAnswer answer, _) = await api.SendAsync(context, new(logout)).ConfigureAwait(false);
        bool isGone = answer is { Status: 200 or 404 } or { Status: 403, Failure.Kind: FailureKind.UnknownToken };
        return isGone ? new LogoutResponse() : throw FailureOf(answer);
    }

    private static string TargetOf(string path, string datacenter, string scope = "") =>
        datacenter.Length + scope.Length == 0 ? path : $"{path}?dc={Uri.EscapeDataString(datacenter)}{scope}";

    private static RpcException FailureOf(DatacenterAnswer answer) => answer.Failure?.Kind == FailureKind.NoLocalTokens
        ? GrpcStatus.Of(StatusCode.FailedPrecondition, AclEndpoints.NoLocalTokens.ToLowerInvariant())
        : GrpcStatus.Of(answer);

    private static LoginEndpoints.LoginCall RequestOf(string target, LoginRequest request)
    {
        var login = new LoginEndpoints.LoginBody(request.AuthMethod, request.BearerToken, new(StringComparer.Ordinal));
        foreach (LoginMeta pair in request.Meta)
            login.Meta[pair.Key] = pair.Value;
        object body = JsonValues.Object(("AuthMethod", login.AuthMethod), ("BearerToken", login.BearerToken),
            ("Meta", JsonValues.Map(request.Meta, static pair => pair.Key, static pair => pair.Value)));
        return new(target, login) { Body = CompactJson.BytesOf(json => json.Any(body)) };
    }
}
