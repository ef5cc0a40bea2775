using Praetor.Api.Proxy.Clusters;
using Praetor.Core;
using Praetor.Core.Mesh.Entries;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Routing;

/// <summary>When a route tries a request again (dataplane 12.4). Immutable.</summary>
internal sealed class RetryPolicy(RouteDestination? settings)
{
    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(25), TimeSpan.FromMilliseconds(250)) { Jitter = (0, 1) };

    private readonly string[] _conditions = ConditionsOf(settings);

    /// <summary>A number of retries without a condition retries nothing.</summary>
    public bool IsOn => _conditions.Length > 0;

    public static string[] ConditionsOf(RouteDestination? settings) =>
    [
        .. settings?.RetryOn ?? [],
        .. settings?.RetryOnConnectFailure == true ? ["connect-failure"] : Array.Empty<string>(),
        .. settings?.RetryOnStatusCodes is { Count: > 0 } ? ["retriable-status-codes"] : Array.Empty<string>(),
    ];

    public static TimeSpan PauseAfter(int retries) => s_backoff.After(retries + 1, Random.Shared.NextDouble());

    /// <summary>Judges a try by its failure or, without one, by its response.</summary>
    public bool Wants(int retriesSoFar, UpstreamException? failure, ResponseHead? response)
    {
        foreach (string condition in _conditions)
        {
            if (failure is null ? Holds(condition, response!) : Holds(condition, failure))
                return retriesSoFar < Math.Max(1, settings!.NumRetries);
        }

        return false;
    }

    private static bool Holds(string condition, UpstreamException failure) => condition switch
    {
        "5xx" or "gateway-error" or "reset" => true,
        "connect-failure" => failure.IsOfConnect,
        "refused-stream" => failure.Failure == Failure.RefusedStream,
        _ => false,
    };

    private bool Holds(string condition, ResponseHead response) => response.Headers.Find("x-envoy-overloaded") is null && condition switch
    {
        "5xx" => response.Status is >= 500 and < 600,
        "gateway-error" => response.Status is 502 or 503 or 504,
        "retriable-4xx" => response.Status == 409,
        "retriable-status-codes" => settings!.RetryOnStatusCodes?.Contains(response.Status) == true,
        "envoy-ratelimited" => response.Headers.Find("x-envoy-ratelimited") is not null,
        _ => (condition, response.Headers.Find("grpc-status")) is ("cancelled", "1") or ("deadline-exceeded", "4") or ("resource-exhausted", "8") or ("internal", "13") or ("unavailable", "14"),
    };
}
