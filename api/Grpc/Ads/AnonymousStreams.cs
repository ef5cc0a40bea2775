using Grpc.Core;
using Praetor.Api.Grpc.Serving;
using Praetor.Core.Acl;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Bounds the memory of all streams that have neither a valid token nor the right to a proxy. Any client can open them, and subscribe
/// to names in each. The silent streams of refused Envoys are among them. Thread-safe.
/// </summary>
internal sealed class AnonymousStreams(long maxBytes = 128 << 20)
{
    /// <summary>The call with its feed, before any subscription.</summary>
    public const int BytesOfAStream = 16 * 1024;

    private long _heldBytes;

    /// <summary>Returns what a stream counts for now. Without access control, none counts.</summary>
    public static long BytesOf(AdsClient client) =>
        client is { IsAdmitted: false, Caller.AccessorId: AclBuiltIn.AnonymousAccessor or Caller.Unresolved }
            ? BytesOfAStream + client.SubscriptionBytes
            : 0;

    /// <summary>Changes what one stream counts for. Only growth can fail, so streams at rest stay. End with a size of 0.</summary>
    /// <exception cref="RpcException">There is no room.</exception>
    public void Resize(ref long countedBytes, long bytes)
    {
        long growth = bytes - countedBytes;
        countedBytes = bytes;
        if (growth != 0 && Interlocked.Add(ref _heldBytes, growth) > maxBytes && growth > 0)
            throw GrpcStatus.Of(StatusCode.ResourceExhausted, "too many xDS streams without a token; send an ACL token");
    }
}
