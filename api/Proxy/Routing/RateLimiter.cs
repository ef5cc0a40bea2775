using Praetor.Core.Mesh.Entries;
using Praetor.Runtime;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Routing;

/// <summary>The token buckets of one instance of a service (dataplane 12.10). Thread-safe.</summary>
internal sealed class RateLimiter(InstanceRate rates, Func<string, TextTest?> compile, TimeProvider time)
{
    private readonly TokenBucket _others = BucketOf(rates, time);

    /// <summary>The most specific first: whole paths, expressions, then prefixes by their length.</summary>
    private readonly PathLimit[] _paths = [.. (rates.Routes ?? [])
        .OrderBy(static route => route.PathExact.Length > 0 ? int.MinValue : route.PathRegex.Length > 0 ? int.MinValue + 1 : -route.PathPrefix.Length)
        .Select(route => new PathLimit(RequestMatch.Of(route.Match, compile), BucketOf(route, time)))];

    /// <summary>Counts a request. Returns false if it exceeds its limit.</summary>
    public bool TryTake(RequestHead request)
    {
        foreach (PathLimit path in _paths)
        {
            if (path.Match.Matches(request))
                return path.Bucket.TryTake();
        }

        return _others.TryTake();
    }

    private static TokenBucket BucketOf(RequestRate rate, TimeProvider time) =>
        new(rate.RequestsPerSecond > 0 ? rate.RequestsPerSecond : double.PositiveInfinity, rate.RequestsMaxBurst > 0 ? rate.RequestsMaxBurst : rate.RequestsPerSecond, time);

    private sealed record PathLimit(RequestMatch Match, TokenBucket Bucket);
}
