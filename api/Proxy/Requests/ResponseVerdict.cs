using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Observing;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Requests;

/// <summary>Whether a response says that its call has failed (mesh 14). A reason beyond the status becomes the last error.</summary>
internal static class ResponseVerdict
{
    public const string RateLimited = "the rate limit is reached, as set by RateLimits of the service-defaults";

    public static Outcome OfHead(Instance instance, ResponseHead response, bool isGrpc)
    {
        if (response.Status == 403 || (isGrpc && response.Headers.First("grpc-status") == "7"))
            return Outcome.Forbidden;
        // A local service can only pass that header on, from a call of its own.
        if ((isGrpc || response.Status == 429) && !instance.Cluster.IsLocal && response.Headers.First(Answer.RateLimitHeader) is not null)
        {
            instance.Cluster.NoteError($"{instance.Address}: {RateLimited}", TroubleCause.RateLimit);
            return Outcome.Failed;
        }

        return response.Status >= 500 || (isGrpc && FailsByGrpcStatus(instance, response.Headers)) ? Outcome.Failed : Outcome.Good;
    }

    /// <summary>The message of the status may hold the caller's data, and is left out.</summary>
    public static bool FailsByGrpcStatus(Instance instance, HeaderList? headers)
    {
        if (GrpcFailure(headers?.First("grpc-status")) is not { } name)
            return false;
        instance.Cluster.KeepError($"{instance.Address}: the call ended with the gRPC status {name}", TroubleCause.Errors);
        return true;
    }

    /// <summary>Returns the name of a code that stands for a status from 500 on; null for any other.</summary>
    public static string? GrpcFailure(string? code) => code switch
    {
        "2" => "UNKNOWN",
        "4" => "DEADLINE_EXCEEDED",
        "12" => "UNIMPLEMENTED",
        "13" => "INTERNAL",
        "14" => "UNAVAILABLE",
        "15" => "DATA_LOSS",
        _ => null,
    };
}
