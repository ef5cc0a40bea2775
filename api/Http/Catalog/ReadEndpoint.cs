using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Core.Codec;

namespace Praetor.Api.Http.Catalog;

/// <summary>
/// Turns the target of a request (rest of the path, parameters other than those that all reads share) into a query. Returns null with
/// the refusal.
/// </summary>
internal delegate BlockingQuery? QueryMaker(ApiRequest request, out Refusal refusal);

/// <summary>
/// One read endpoint of catalog or health: common parameters, then the query of this target, then the answer. A query is a pure
/// function of the target, so those of recent targets are kept: polling the same thing again compiles no filter and builds no key.
/// Thread-safe.
/// </summary>
/// <param name="make">Makes the query of a target.</param>
/// <param name="meters">Kind of instances in metrics (<c>health.service</c>); empty for an endpoint that is not counted.</param>
internal sealed class ReadEndpoint(QueryMaker make, string meters = "")
{
    private const int SlotCount = 256;
    private const int LongestKeptTarget = 256;

    private HttpMeters.InstanceQueries? _queries;
    private readonly Kept?[] _recent = new Kept?[SlotCount];

    /// <summary>A regular expression holds 200 KB and more, so a query with one is only kept until the next garbage collection.</summary>
    private sealed class Kept(string target, bool isTranslated, BlockingQuery query, bool mayHaveRegex)
    {
        private readonly BlockingQuery? _strong = mayHaveRegex ? null : query;
        private readonly WeakReference<BlockingQuery>? _weak = mayHaveRegex ? new(query) : null;

        /// <summary>Null also after a reload has changed <c>translate_wan_addrs</c>, which decides the query, too.</summary>
        public BlockingQuery? QueryOf(ReadOnlySpan<char> wanted, bool translates) =>
            !wanted.SequenceEqual(target) || translates != isTranslated ? null
            : _strong ?? (_weak!.TryGetTarget(out BlockingQuery? alive) ? alive : null);
    }

    /// <summary>For <see cref="RouteRules.IsQuick"/>: compiling a filter can take long.</summary>
    public static bool HasNoFilter(ApiRequest request) => !request.Query.Has("filter");

    /// <summary>Answers a request.</summary>
    public ValueTask HandleAsync(ApiRequest request)
    {
        if (meters.Length > 0 && request.Services.Meters is { } counted)
            (_queries ??= counted.QueriesOf(meters)).Count(request);
        ReadOnlySpan<char> target = request.TargetChars;
        ref Kept? slot = ref _recent[(uint)QuickHash.Of(target) % SlotCount];
        bool translates = request.Options.TranslateWanAddresses;
        if (slot?.QueryOf(target, translates) is { } kept)
            return kept.AnswerAsync(request);
        if (make(request, out Refusal refusal) is not { } query)
            return request.RefuseAsync(refusal);
        query = ImportedQuery.IfWanted(request, query);
        if (MayBeKept(request))
            slot = new Kept(request.RawTarget, translates, query, FilterPace.Concerns(request));
        return query.AnswerAsync(request);
    }

    /// <summary>A target with an index is hardly ever sent again, one with a token must not stay in memory, and what is near depends on who was asked.</summary>
    private static bool MayBeKept(ApiRequest request) =>
        request.TargetChars.Length <= LongestKeptTarget && !request.Query.Has("index") && !request.Query.Has("token")
            && !request.Query.Has("near");
}
