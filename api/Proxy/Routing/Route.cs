using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Messages;
using Praetor.Api.Proxy.Observing;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Routing;

/// <summary>A part of a route's requests. <paramref name="Cluster"/> is null if the plan lacks it.</summary>
internal sealed record Share(Cluster? Cluster, int Weight, HeaderRules RequestRules, HeaderRules ResponseRules);

/// <summary>A route, ready for use (dataplane 12.4, 12.5). Immutable.</summary>
internal sealed class Route
{
    private readonly int _totalWeight;
    private readonly string _newPrefix;
    private readonly int? _prefixLength;
    private readonly string _kind;
    private readonly long _idleOfProxyNs;

    public Route(PlanRoute plan, PlanHost host, PlanParts parts)
    {
        RouteDestination? settings = plan.Settings;
        Shares = [.. plan.Shares.Select(share => new Share(
            parts.Cluster(share.Cluster),
            share.Weight,
            new HeaderRules(share.RequestHeaders, settings?.RequestHeaders, host.RequestHeaders),
            new HeaderRules(share.ResponseHeaders, settings?.ResponseHeaders, host.ResponseHeaders)))];
        _totalWeight = Shares.Sum(static share => share.Weight);
        _newPrefix = HttpSyntax.AsAscii(HttpSyntax.BytesOf(settings?.PrefixRewrite ?? ""), " #");
        // Without a condition on the path, the prefix is the first slash.
        _prefixLength = plan.Match is { PathExact.Length: > 0 } or { PathRegex.Length: > 0 } ? null : Math.Max(1, HttpSyntax.BytesOf(plan.Match?.PathPrefix ?? "").Length);
        Match = RequestMatch.Of(plan.Match, parts.Pattern);
        (Plan, _kind, _idleOfProxyNs) = (plan, parts.Plan.Kind, parts.Plan.IdleTimeoutNs);
        RouteTimeout timeout = RequestLimit;
        (Timeout, TimeoutEndsWithHead) = (ProxyLimits.Of(timeout.Nanoseconds, default), timeout.IsDefault);
        IdleTimeout = ProxyLimits.Of(IdleLimit.Nanoseconds, default);
        Retries = new RetryPolicy(settings);
        HashPolicies = [.. (plan.HashBalancer ?? Shares.FirstOrDefault()?.Cluster?.Plan.LoadBalancer)?.HashPolicies ?? []];
    }

    public PlanRoute Plan { get; }

    public Share[] Shares { get; }

    public RequestMatch Match { get; }

    /// <summary>Matches the other spellings of its requests, which must not reach a later route without a token. Optional.</summary>
    public RequestMatch? Guard { get; init; }

    /// <summary>True for a request that repeats one of <see cref="PlanHost.SingleParameters"/>. Optional.</summary>
    public Func<RequestHead, bool>? RepeatsParameter { get; init; }

    /// <summary>True if a route of its host requires a token.</summary>
    public bool IsHostGuarded { get; init; }

    public bool RewritesPath => _newPrefix.Length > 0;

    /// <summary>From the end of the request to the end of the response, or of its head.</summary>
    public TimeSpan Timeout { get; }

    public bool TimeoutEndsWithHead { get; }

    public TimeSpan IdleTimeout { get; }

    /// <summary><see cref="Timeout"/> with its setting. Made on each call, as is <see cref="IdleLimit"/>.</summary>
    public RouteTimeout RequestLimit => Plan.RequestLimit(_kind);

    public RouteTimeout IdleLimit => Plan.IdleLimit(_kind, _idleOfProxyNs);

    public RetryPolicy Retries { get; }

    public IReadOnlyList<IntentionJwt> Tokens => Plan.Tokens;

    public HashPolicy[] HashPolicies { get; }

    /// <summary>Draws the share of a request; null if the route has none.</summary>
    public Share? Draw()
    {
        int drawn = Random.Shared.Next(_totalWeight);
        foreach (Share share in Shares)
        {
            if ((drawn -= share.Weight) < 0)
                return share;
        }

        return null;
    }

    /// <summary>Replaces the part of the path that matched, if the route says so. Returns false if the result would lead out of the new prefix.</summary>
    public bool TryRewrite(RequestHead request, out string? originalPath)
    {
        originalPath = null;
        if (_newPrefix.Length == 0)
            return true;
        ReadOnlySpan<char> rest = request.Target.AsSpan(_prefixLength ?? request.Path.Length);
        // "/img../key" is a normal path, until "/img" becomes "/public/".
        if (_newPrefix.EndsWith('/') && rest is ['.', '.'] or ['.', '.', '/' or '\\' or '?' or ';' or '%', ..])
            return false;
        request.Headers.Set(CallRecord.OriginalPathHeader, originalPath = request.Target);
        request.Target = string.Concat(_newPrefix.StartsWith('/') ? "" : "/", _newPrefix, rest);
        return true;
    }
}
