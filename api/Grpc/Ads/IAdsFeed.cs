using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Supplies one stream with resources, through its <see cref="AdsClient"/>. Calls never overlap. An exception ends the stream.
/// </summary>
internal interface IAdsFeed : IAsyncDisposable
{
    /// <summary>Called before the stream processes a request. For the first one only if it is of an Envoy that is too old.</summary>
    void Expect(XdsRequest request)
    {
    }

    /// <summary>Called after the stream has processed a request. True if <see cref="UpdateAsync"/> must run before sending.</summary>
    bool Receive(XdsRequest request);

    /// <summary>Runs after the first request, after each wake, and once a minute. The caller's rights are current.</summary>
    ValueTask UpdateAsync(CancellationToken ending);

    /// <summary>Throws if the caller may not have what the stream holds. Runs before each round of sending, and once a minute.</summary>
    void Authorize();
}
