using System.Text.Json.Nodes;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Transport.Http1;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>
/// The filter that verifies tokens, and the conditions that ask for them (dataplane 5.5). An unusable provider verifies none.
/// </summary>
internal sealed class JwtProviders
{
    public const string FilterName = "envoy.filters.http.jwt_authn";

    private const string RemoverName = "praetor.remove_tokens";

    /// <summary>The fields of a provider that decide whether a token is valid.</summary>
    private static readonly string[] s_verifying = ["issuer", "audiences", "clockSkewSeconds", "jwtCacheConfig", "localJwks", "remoteJwks"];

    private readonly Dictionary<string, JwtProvider> _all = [];
    private readonly Dictionary<string, JsonObject> _usable = [];

    public JwtProviders(Translation work)
    {
        foreach (JwtProvider provider in work.Plan.TokenProviders)
        {
            _all[provider.Name] = provider;
            JsonObject made = Provider(provider);
            string? fault = HasValidHeaders(provider) ? JwtKeys.Add(provider, made, work.Resources)
                : "a header has an invalid name or prefix";
            if (fault is null)
                _usable[provider.Name] = made;
            else
                work.Report($"JWT provider {GoQuote.Quote(provider.Name)} verifies no token: {fault}");
        }
    }

    /// <summary>
    /// Returns the filter for the named providers; null if there is none. It refuses no request: RBAC does. It removes no token either,
    /// which would hide it from the next provider, and decode the rest of the query.
    /// </summary>
    public JsonObject? Filter(IEnumerable<IntentionJwt?> required) =>
        FilterOf(FilterName, [.. NamesOf(required).Where(_usable.ContainsKey)], name => _usable[name].DeepClone().AsObject());

    /// <summary>
    /// Returns a second filter, which only removes the headers with valid tokens. A route would also remove those that are meant for the
    /// service, from callers whose intention asks for no token.
    /// </summary>
    public JsonObject? Remover(IEnumerable<IntentionJwt?> required) => FilterOf(
        RemoverName,
        [.. NamesOf(required).Where(name => _usable.ContainsKey(name) && RemovedAt(_all[name]).Any())],
        name => Message([.. s_verifying.Select(field => (field, _usable[name][field]?.DeepClone()))])
            .With(("fromHeaders", Headers(RemovedAt(_all[name])))));

    /// <summary>Returns the headers of tokens that a route which requires these does not pass on.</summary>
    public IEnumerable<string> TokenHeaders(IEnumerable<IntentionJwt?> required) => NamesOf(required).Where(_usable.ContainsKey)
        .SelectMany(name => RemovedAt(_all[name])).Select(static place => place.Name).Where(HttpSyntax.IsSettable);

    /// <summary>Returns the headers in which a service expects verified claims, but which the filter does not take from callers.</summary>
    public IEnumerable<string> UnguardedHeaders(IEnumerable<IntentionJwt?> required) => NamesOf(required)
        .Where(name => !_usable.ContainsKey(name))
        .Select(name => _all.GetValueOrDefault(name)?.Forwarding?.HeaderName ?? "")
        .Where(HttpSyntax.IsSettable);

    /// <summary>Returns the condition that one of the providers has verified a token with its claims; null if none is asked for.</summary>
    public JsonObject? Condition(IntentionJwt? required, Rule rule) => required?.Providers is not { Count: > 0 } providers ? null
        : rule.Any(providers.Where(wanted => _usable.ContainsKey(wanted.Name)).Select(wanted => rule.All([
            Verified(_all[wanted.Name]),
            .. (wanted.VerifyClaims ?? []).Select(claim => claim.Path is { Count: > 0 } path && !path.Contains("")
                ? Matchers.Metadata(FilterName, [PayloadOf(wanted.Name), .. path], Exactly(claim.Value))
                : rule.Not(Rule.Always()))])));

    /// <summary>Returns the permission's condition that none of the named providers has verified a token.</summary>
    public JsonObject NoneVerified(IEnumerable<IntentionJwt?> named) =>
        Rule.Permissions.Not(Rule.Permissions.Any(NamesOf(named).Where(_usable.ContainsKey).Select(name => Verified(_all[name]))));

    private static IEnumerable<string> NamesOf(IEnumerable<IntentionJwt?> required) => required
        .SelectMany(static jwt => jwt?.Providers ?? []).Select(static provider => provider.Name).Distinct().Order(StringComparer.Ordinal);

    private static JsonObject? FilterOf(string filter, string[] names, Func<string, JsonObject> provider)
    {
        if (names.Length == 0)
            return null;
        JsonObject providers = Message([.. names.Select(name => (name, (JsonNode?)provider(name)))]);
        JsonObject[] each = [.. names.Select(static name =>
            Requires("requiresAny", [Message(("providerName", name)), Message(("allowMissingOrFailed", Message()))]))];
        JsonObject rule =
            Message(("match", Message(("prefix", "/"))), ("requires", each is [var only] ? only : Requires("requiresAll", each)));
        return Named(filter, Typed("filters.http.jwt_authn.v3.JwtAuthentication", ("providers", providers), ("rules", Repeated(rule))));
    }

    /// <summary>The headers in which a token is looked for, and not forwarded.</summary>
    private static IEnumerable<Place> RemovedAt(JwtProvider provider) => provider.Locations is { Count: > 0 }
        ? HeadersOf(provider).Where(static place => !place.IsForwarded)
        : [new Place("Authorization", "Bearer ", IsForwarded: false)];

    private static IEnumerable<Place> HeadersOf(JwtProvider provider) => (provider.Locations ?? []).Select(static place => place.Header)
        .OfType<JwtHeaderLocation>().Select(static header => new Place(header.Name, header.ValuePrefix, header.Forward));

    private static JsonArray? Headers(IEnumerable<Place> places) =>
        Repeated(places.Select(static each => Message(("name", each.Name), ("valuePrefix", Text(each.Prefix)))));

    private static JsonObject Requires(string kind, JsonObject[] parts) => Message((kind, Message(("requirements", Repeated(parts)))));

    private static string PayloadOf(string provider) => $"jwt_payload_{provider}";

    private static string HeaderOf(string provider) => $"jwt_header_{provider}";

    /// <summary>Without an issuer no claim is certain to be there, but the algorithm in the header of the token is.</summary>
    private static JsonObject Verified(JwtProvider provider) => provider.Issuer.Length > 0
        ? Matchers.Metadata(FilterName, [PayloadOf(provider.Name), "iss"], Exactly(provider.Issuer))
        : Matchers.Metadata(FilterName, [HeaderOf(provider.Name), "alg"], null);

    private static JsonObject Exactly(string value) => Message(("exact", value));

    private static bool HasValidHeaders(JwtProvider provider) =>
        (provider.Forwarding is not { HeaderName: { Length: > 0 } name } || HttpSyntax.IsToken(name))
        && (provider.Locations ?? []).All(static place =>
            place.Header is not { } header || (HttpSyntax.IsToken(header.Name) && HttpSyntax.IsValue(header.ValuePrefix)));

    private static JsonObject Provider(JwtProvider provider)
    {
        IReadOnlyList<JwtLocation> places = provider.Locations ?? [];
        return Message(
            ("issuer", Text(provider.Issuer)),
            ("audiences", Strings(provider.Audiences)),
            ("payloadInMetadata", PayloadOf(provider.Name)),
            ("headerInMetadata", provider.Issuer.Length > 0 ? null : HeaderOf(provider.Name)),
            ("forwardPayloadHeader", Text(provider.Forwarding?.HeaderName)),
            ("padForwardPayloadHeader", Flag(provider.Forwarding?.PadForwardPayloadHeader == true)),
            ("fromHeaders", Headers(HeadersOf(provider))),
            ("fromParams", Strings(places.Select(static place => place.QueryParam?.Name).OfType<string>())),
            ("fromCookies", Strings(places.Select(static place => place.Cookie?.Name).OfType<string>())),
            ("forward", true),
            ("clockSkewSeconds", Positive(provider.ClockSkewSeconds)),
            ("jwtCacheConfig", IfFilled(Message(("jwtCacheSize", Positive(provider.CacheConfig?.Size))))));
    }

    private sealed record Place(string Name, string Prefix, bool IsForwarded);
}
