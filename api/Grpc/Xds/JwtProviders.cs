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
    private const string FilterName = "envoy.filters.http.jwt_authn";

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

    /// <summary>Returns the filter for the named providers; null if there is none. It refuses no request: RBAC does.</summary>
    public JsonObject? Filter(IEnumerable<IntentionJwt?> required)
    {
        string[] names = [.. NamesOf(required).Where(_usable.ContainsKey)];
        if (names.Length == 0)
            return null;
        var providers = new JsonObject();
        foreach (string name in names)
            providers[name] = _usable[name].DeepClone();
        JsonObject[] each = [.. names.Select(static name =>
            Requires("requiresAny", [Message(("providerName", name)), Message(("allowMissingOrFailed", Message()))]))];
        JsonObject rule =
            Message(("match", Message(("prefix", "/"))), ("requires", each is [var only] ? only : Requires("requiresAll", each)));
        return Named(FilterName, Typed("filters.http.jwt_authn.v3.JwtAuthentication", ("providers", providers), ("rules", Repeated(rule))));
    }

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
        JwtHeaderLocation[] headers = [.. places.Select(static place => place.Header).OfType<JwtHeaderLocation>()];
        return Message(
            ("issuer", Text(provider.Issuer)),
            ("audiences", Strings(provider.Audiences)),
            ("payloadInMetadata", PayloadOf(provider.Name)),
            ("headerInMetadata", provider.Issuer.Length > 0 ? null : HeaderOf(provider.Name)),
            ("forwardPayloadHeader", Text(provider.Forwarding?.HeaderName)),
            ("padForwardPayloadHeader", Flag(provider.Forwarding?.PadForwardPayloadHeader == true)),
            ("fromHeaders", Repeated(headers.Select(static each => Message(("name", each.Name), ("valuePrefix", Text(each.ValuePrefix)))))),
            ("fromParams", Strings(places.Select(static place => place.QueryParam?.Name).OfType<string>())),
            ("fromCookies", Strings(places.Select(static place => place.Cookie?.Name).OfType<string>())),
            ("forward", Flag(headers.Any(static header => header.Forward))),
            ("clockSkewSeconds", Positive(provider.ClockSkewSeconds)),
            ("jwtCacheConfig", IfFilled(Message(("jwtCacheSize", Positive(provider.CacheConfig?.Size))))));
    }
}
