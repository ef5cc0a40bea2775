using Grpc.Core;
using Microsoft.Extensions.Logging;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Grpc.Serving;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.Grpc.Proxyless;

/// <summary>The services that the gRPC clients of one agent call. The streams of a token share their subscriptions. Thread-safe.</summary>
/// <param name="hub">That of the agent.</param>
/// <param name="log">Gets the problems of services and clients.</param>
internal sealed class ServiceSubscriptions(SubscriptionHub hub, ILogger log)
{
    private readonly AdsResources _shared = new();

    /// <summary>How many services each token subscribes to. The lock of the hub guards it.</summary>
    private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);

    /// <summary>For each token, so that one caller cannot use up the limit of others.</summary>
    public int MaxForToken { get; init; } = 4096;

    public AdsLog Log { get; } = new(log, hub.Time);

    /// <summary>Returns the resources with which all calls fail. They reveal nothing about the service.</summary>
    public ServiceResources Closed(string service) => new EncodedService(service, null, _shared).With(static _ => TargetInstances.None);

    /// <summary>Subscribes to the resources of a service. They are unknown until all their inputs have arrived.</summary>
    /// <exception cref="RpcException">The token has too many subscriptions.</exception>
    public Subscriber<ServiceResources> Subscribe(string token, string service, Action changed)
    {
        var topic = new Topic<ServiceResources>(service, SubscriptionPolicy.Shared)
        {
            Compute = new ServiceComposer(service, hub, token, _shared, Log).RunAsync,
            Count = change => Count(token, change),
        };
        return hub.Subscribe(topic, token, changed);
    }

    private void Count(string token, int change)
    {
        int count = _counts.GetValueOrDefault(token) + change;
        if (count > MaxForToken)
            throw GrpcStatus.Of(StatusCode.ResourceExhausted, $"a token can follow {MaxForToken} services at most");
        if (count == 0)
            _counts.Remove(token);
        else
            _counts[token] = count;
    }
}
