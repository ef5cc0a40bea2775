using Grpc.Core;
using Praetor.Api.Http;
using Praetor.Core.Acl;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;

namespace Praetor.Api.Grpc.Serving;

/// <summary>Resolves the token of a call. A call without one is anonymous, and never gets the agent's default token. Thread-safe.</summary>
/// <param name="callers">Resolves tokens; null while access control is off.</param>
/// <param name="services">Lets calls wait while a server recovers its state. Optional.</param>
internal sealed class GrpcCaller(ICallerResolver? callers, ApiServices? services = null)
{
    /// <summary>The key of the token in the metadata of a call.</summary>
    public const string TokenKey = "x-consul-token";

    private const string TokenNeeded = "An ACL token must be provided (via the `x-consul-token` metadata field) to call this endpoint";

    /// <summary>Returns the token of a call; empty without one. Secret.</summary>
    public static string TokenOf(ServerCallContext call) => call.RequestHeaders.GetValue(TokenKey) ?? "";

    /// <summary>Returns the rights of a call.</summary>
    /// <exception cref="UnknownTokenException">Its token does not exist.</exception>
    public ValueTask<Caller> RightsAsync(ServerCallContext call) => RightsAsync(TokenOf(call), call.CancellationToken);

    /// <summary>Returns the present rights of a token.</summary>
    /// <exception cref="UnknownTokenException">It does not exist.</exception>
    public async ValueTask<Caller> RightsAsync(string token, CancellationToken cancellation)
    {
        // A server that has not applied its log may lack a token, or have its old rights.
        if (callers is not null && services is { IsRecovering: true })
            await services.Runtime.ReadAsync(ReadConsistency.Stale, cancellation).ConfigureAwait(false);
        return await callers.CallerAsync(token, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the rights of a call that needs any valid token but the anonymous one (dataplane 1.1).</summary>
    /// <exception cref="RpcException">It has none.</exception>
    /// <exception cref="UnknownTokenException">Its token does not exist.</exception>
    public async ValueTask<Caller> AnyValidAsync(ServerCallContext call)
    {
        Caller caller = await RightsAsync(call).ConfigureAwait(false);
        return caller.AccessorId == AclBuiltIn.AnonymousAccessor ? throw GrpcStatus.Of(StatusCode.Unauthenticated, TokenNeeded) : caller;
    }
}
