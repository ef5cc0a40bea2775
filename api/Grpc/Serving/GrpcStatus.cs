using Grpc.Core;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Ports;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Watches;

namespace Praetor.Api.Grpc.Serving;

/// <summary>Failures as statuses of gRPC (dataplane 1.1, 2.4). Pure.</summary>
internal static class GrpcStatus
{
    /// <summary>Returns the exception that ends a call with a status.</summary>
    public static RpcException Of(StatusCode code, string text) => new(new Status(code, text));

    /// <summary>Returns the status for a failed answer of the HTTP API.</summary>
    public static RpcException Of(DatacenterAnswer failed) => Of(failed.Status switch
    {
        400 => StatusCode.InvalidArgument,
        401 => StatusCode.FailedPrecondition,
        403 when failed.Failure?.Kind == FailureKind.UnknownToken => StatusCode.Unauthenticated,
        403 => StatusCode.PermissionDenied,
        404 => StatusCode.NotFound,
        413 or 429 => StatusCode.ResourceExhausted,
        _ => StatusCode.Unavailable,
    }, failed.Text.TrimEnd());

    /// <summary>Returns the code for what a handler has thrown; null for a fault of ours.</summary>
    public static StatusCode? CodeOf(Exception failure) => failure switch
    {
        UnknownTokenException => StatusCode.Unauthenticated,
        PermissionDeniedException => StatusCode.PermissionDenied,
        OverloadedException or TooManyWaitersException or CallRateException => StatusCode.ResourceExhausted,
        NoLeaderException or NotLeaderException or LeadershipLostException or ServerStoppedException => StatusCode.Unavailable,
        ServerCallException or ServerErrorException or IOException or TimeoutException => StatusCode.Unavailable,
        _ => null,
    };
}
