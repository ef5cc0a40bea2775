using System.Globalization;
using Praetor.Core.Codec;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Pipeline;

/// <summary>Reads the parameters that many endpoints have in common (http-core 1.4, 3). Stateless.</summary>
internal static class CommonParameters
{
    private const string StaleConflict = "Cannot specify ?stale with ?consistent, conflicting semantics.";
    private const string CachedConflict = "Cannot specify ?cached with ?consistent, conflicting semantics.";

    /// <summary>Reads consistency, Cache-Control, wait and index, in this order.</summary>
    public static bool TryRead(ApiRequest request, out QueryOptions options, out Refusal refusal)
    {
        options = default;
        refusal = default;
        bool hasParameters = request.Query.Count > 0;
        return (!(hasParameters || request.Options.DiscoveryMaxStale > TimeSpan.Zero) || TryReadConsistency(request, ref options, out refusal))
            && (request.RequestHeaders.First("Cache-Control") is not { } header || TryReadCacheControl(header, ref options, out refusal))
            && (!hasParameters || TryReadWait(request, ref options, out refusal));
    }

    /// <summary>True if the query has a parameter of a fence (leases 2).</summary>
    public static bool HasFence(QueryParameters query) => query.Has("fence") || query.Has("fence-key");

    /// <summary>Refuses the enterprise parameters.</summary>
    public static bool TryReadScopes(ApiRequest request, ScopeRefusals scopes, out Refusal refusal)
    {
        refusal = default;
        if (scopes == ScopeRefusals.NamespaceAndPartition && HasScope(request, "ns", HeaderNames.Namespace))
            return RefuseScope(request, "ns", HeaderNames.Namespace, "Namespaces", out refusal);
        return scopes == ScopeRefusals.None || !HasScope(request, "partition", HeaderNames.Partition)
            || RefuseScope(request, "partition", HeaderNames.Partition, "Partitions", out refusal);
    }

    /// <summary>Returns the requested datacenter: <c>datacenter</c>, otherwise <c>dc</c>; empty for that of the agent.</summary>
    public static string DatacenterOf(QueryParameters query)
    {
        string datacenter = query.Get("datacenter");
        return datacenter.Length > 0 ? datacenter : query.Get("dc");
    }

    /// <summary>Returns the requested datacenter if it is not that of the agent; otherwise empty.</summary>
    public static string OtherDatacenterOf(ApiRequest request) =>
        request.Query.Count > 0 && DatacenterOf(request.Query) is var named && named != request.Options.Datacenter ? named : "";

    private static bool TryReadConsistency(ApiRequest request, ref QueryOptions options, out Refusal refusal)
    {
        refusal = default;
        bool stale = request.Query.Has("stale");
        bool consistent = request.Query.Has("consistent");
        bool cached = request.Options.UseCache && request.Query.Has("cached");
        bool plain = !stale && !consistent && !cached && !request.Query.Has("leader");
        TimeSpan maxStale = default;
        string maxStaleText = request.Query.Get("max_stale");
        if (maxStaleText.Length > 0)
        {
            if (!GoDuration.TryParse(maxStaleText, out long maxStaleNs, out _))
                return Refuse($"Invalid max_stale value {GoQuote.Quote(maxStaleText)}", out refusal);
            // The smallest unit here is 100 ns.
            maxStale = maxStaleNs > 0 ? TimeSpan.FromTicks(Math.Max(1, maxStaleNs / TimeSpan.NanosecondsPerTick)) : TimeSpan.Zero;
            stale |= maxStaleNs > 0;
            plain &= maxStaleNs <= 0;
        }
        if (plain && request.Options.DiscoveryMaxStale > TimeSpan.Zero && IsDiscovery(request.Path))
        {
            stale = true;
            maxStale = request.Options.DiscoveryMaxStale;
        }
        if (stale && consistent)
            return Refuse(StaleConflict, out refusal);
        if (cached && consistent)
            return Refuse(CachedConflict, out refusal);
        options = options with
        {
            Consistency = stale ? ReadConsistency.Stale : consistent ? ReadConsistency.Consistent : ReadConsistency.Default,
            Cached = cached,
            MaxStale = maxStale,
        };
        return true;
    }

    /// <summary>A scrape is none: the old counts of a server that is cut off would hide an outage.</summary>
    private static bool IsDiscovery(string path) => path.StartsWith("/v1/catalog", StringComparison.Ordinal)
        || (path.StartsWith("/v1/health", StringComparison.Ordinal) && path != "/v1/health/metrics");

    private static bool TryReadCacheControl(string header, ref QueryOptions options, out Refusal refusal)
    {
        refusal = default;
        (long? maxAge, long? ifError, bool mustRevalidate) = (null, null, false);
        foreach (Range part in header.AsSpan().Split(','))
        {
            ReadOnlySpan<char> directive = header.AsSpan(part).Trim();
            if (!TryReadSeconds(directive, "max-age=", ref maxAge) || !TryReadSeconds(directive, "stale-if-error=", ref ifError))
                return Refuse("Invalid Cache-Control header.", out refusal);
            mustRevalidate |= directive.Equals("must-revalidate", StringComparison.OrdinalIgnoreCase);
        }

        // Only an answer that no server confirms has an age, so stale-if-error always applies.
        if (mustRevalidate || maxAge is not null)
            options = options with { MaxCacheSeconds = !mustRevalidate && maxAge > 0 ? Math.Max(maxAge.Value, ifError ?? 0) : -1 };
        return true;
    }

    /// <summary>Returns false if the directive has the name, but no number.</summary>
    private static bool TryReadSeconds(ReadOnlySpan<char> directive, string name, ref long? seconds)
    {
        if (!directive.StartsWith(name, StringComparison.OrdinalIgnoreCase))
            return true;
        bool isNumber = long.TryParse(directive[name.Length..], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long read);
        seconds = read;
        return isNumber;
    }

    private static bool TryReadWait(ApiRequest request, ref QueryOptions options, out Refusal refusal)
    {
        refusal = default;
        TimeSpan wait = default;
        string waitText = request.Query.Get("wait");
        if (waitText.Length > 0)
        {
            if (!GoDuration.TryParse(waitText, out long waitNs, out _))
                return Refuse("Invalid wait time", out refusal);
            wait = GoDuration.ToTimeSpan(waitNs);
        }
        string indexText = request.Query.Get("index");
        if (indexText.Length == 0)
            return true;
        if (!GoStrconv.TryParseUint(indexText, out ulong index, out _))
            return Refuse("Invalid index", out refusal);
        if (index == 0)
            return true;
        wait = wait <= TimeSpan.Zero ? request.Options.Config.DefaultQueryTime : wait;
        options = options with
        {
            Index = (long)Math.Min(index, long.MaxValue),
            Wait = wait > request.Options.Config.MaxQueryTime ? request.Options.Config.MaxQueryTime : wait,
        };
        return true;
    }

    private static bool HasScope(ApiRequest request, string parameter, string header) =>
        request.Header(header).Length > 0 || (request.Query.Count > 0 && request.Query.HasValue(parameter));

    private static bool RefuseScope(ApiRequest request, string parameter, string header, string feature, out Refusal refusal)
    {
        (string kind, string name) = request.Header(header).Length > 0 ? ("header", header) : ("query parameter", parameter);
        return Refuse($"Invalid {kind}: \"{name}\" - {feature} are a Consul Enterprise feature", out refusal);
    }

    private static bool Refuse(string text, out Refusal refusal)
    {
        refusal = new Refusal(400, text);
        return false;
    }
}
