using Grpc.Core;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>The statuses that end an Envoy's stream (dataplane 2.4).</summary>
internal static class EnvoyStatus
{
    /// <param name="cause">Only for the log: it may be about another token than the stream's.</param>
    public static RpcException Aborted(Exception cause) =>
        new(new Status(StatusCode.Aborted, "xDS stream terminated due to an irrecoverable error, please try again", cause));

    public static RpcException NotBuilt(string cause) =>
        new(new Status(StatusCode.Unavailable, $"failed to generate all xDS resources from the snapshot: {cause}"));

    public static RpcException NoProxy() =>
        new(new Status(StatusCode.Internal, "failed to watch proxy service: service must be a sidecar proxy or gateway"));

    /// <summary>Envoy reconnects, and then gets all that it lacks.</summary>
    public static RpcException TokenWorks() => new(new Status(StatusCode.Unavailable, "the token works again, please reconnect"));

    public static RpcException Exhausted() => new(new Status(StatusCode.ResourceExhausted, XdsCapacity.Exhausted));
}
