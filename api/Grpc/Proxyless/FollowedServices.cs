using Grpc.Core;
using Microsoft.Extensions.Logging;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Grpc.Serving;
using Praetor.Api.ProxyFeed;

namespace Praetor.Api.Grpc.Proxyless;

/// <summary>The services that the gRPC clients of one agent call. The streams of a token share their followers. Thread-safe.</summary>
/// <param name="followers">Those of the agent.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Gets the problems of services and clients.</param>
internal sealed class FollowedServices(SharedFollowers followers, TimeProvider time, ILogger log)
{
    private readonly AdsResources _shared = new();

    /// <summary>How many services each token follows. The lock of the followers guards it.</summary>
    private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);

    /// <summary>For each token, so that one caller cannot use up the limit of others.</summary>
    public int MaxForToken { get; init; } = 4096;

    public AdsLog Log { get; } = new(log, time);

    /// <summary>Returns the resources with which all calls fail. They reveal nothing about the service.</summary>
    public ServiceResources Closed(string service) => new EncodedService(service, null, _shared).With(static _ => TargetInstances.None);

    /// <summary>Follows a service until the result is disposed. Its value is null until all is known.</summary>
    /// <exception cref="RpcException">The token follows too many.</exception>
    public SharedFollowers.Member<ServiceResources> Join(string token, string service, Action changed)
    {
        var input = new SharedInput<ServiceResources>($"{token.Length} {token} {service}", Start, Lingers: false, Ended: End);
        return followers.Join(input, token, _ => changed());

        Follower<ServiceResources> Start(Followers follow)
        {
            int count = _counts.GetValueOrDefault(token);
            if (count >= MaxForToken)
                throw GrpcStatus.Of(StatusCode.ResourceExhausted, $"a token can follow {MaxForToken} services at most");
            _counts[token] = count + 1;
            return new FollowedService(service, follow, _shared, time, Log).RunAsync;
        }

        void End()
        {
            if (--_counts[token] == 0)
                _counts.Remove(token);
        }
    }
}
