using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Grpc.Xds;

/// <summary>Decides one call as the documentation of Envoy's RBAC says.</summary>
/// <param name="identity">The URI in the certificate of the connection.</param>
/// <param name="path">The path of the request.</param>
/// <param name="headers">Its headers, with <c>:method</c>. A line break separates the lines of a repeated one.</param>
/// <param name="tokens">What the filter for tokens has left in the metadata.</param>
internal sealed class RbacModel(string identity, string path = "/", Dictionary<string, string>? headers = null, JsonObject? tokens = null)
{
    private static readonly ConcurrentDictionary<string, Regex> s_patterns = new();

    /// <summary>Envoy 1.40 matches bytes, and each line of a header. 1.36 matches characters, and joins the lines.</summary>
    public bool Is140 { get; init; }

    /// <summary>The HTTP filters of the connection, for rules that stand in routes. By default those around the rules.</summary>
    public JsonArray? Filters { get; init; }

    /// <summary>Returns the route that takes the request.</summary>
    public JsonNode RouteIn(JsonNode host) => FindRouteIn(host) ?? throw new InvalidOperationException($"no route takes {path}");

    /// <summary>The same; null if Envoy answers 404.</summary>
    public JsonNode? FindRouteIn(JsonNode host) => host["routes"]?.AsArray().FirstOrDefault(route => route!["match"] is { } match
        && Fits(match["path"] is { } exact ? new JsonObject { ["exact"] = (string?)exact } : match, path)
        && (match["headers"]?.AsArray() ?? []).All(header => HasHeader(header!))
        && (match["queryParameters"]?.AsArray() ?? []).All(parameter => HasParameter(parameter!)));

    public bool Passes(JsonNode rules) => ($"{rules["action"]}" is "DENY" or "1") != (rules["policies"]?.AsObject() ?? []).Any(policy =>
        policy.Value!["principals"]!.AsArray().Any(Holds) && policy.Value["permissions"]!.AsArray().Any(Holds));

    private bool Holds(JsonNode? condition)
    {
        (string kind, JsonNode? inner) = Assert.Single(condition!.AsObject());
        return kind switch
        {
            "any" => true,
            "andIds" or "andRules" => (inner!["ids"] ?? inner["rules"])!.AsArray().All(Holds),
            "orIds" or "orRules" => (inner!["ids"] ?? inner["rules"])!.AsArray().Any(Holds),
            "notId" or "notRule" => !Holds(inner),
            "authenticated" => Fits(inner!["principalName"], identity),
            "urlPath" => Fits(inner!["path"], path),
            "header" => HasHeader(inner!),
            "sourcedMetadata" => inner!["metadataMatcher"] is { } test && MetadataOf(test) is { } found
                && Fits(test["value"]!["stringMatch"], found),
            _ => throw new InvalidOperationException(kind),
        };
    }

    /// <summary>The first value counts, and nothing is decoded.</summary>
    private bool HasParameter(JsonNode test) =>
        headers![":path"].Split('?', 2).ElementAtOrDefault(1)?.Split('&').Select(static pair => pair.Split('=', 2))
            .FirstOrDefault(pair => pair[0] == (string?)test["name"]) is { } first
        && Fits(test["stringMatch"], first.ElementAtOrDefault(1) ?? "");

    private bool HasHeader(JsonNode test)
    {
        bool inverts = test["invertMatch"] is not null;
        if (headers?.GetValueOrDefault(((string)test["name"]!).ToLowerInvariant()) is not { } value)
            return test["presentMatch"] is not null && inverts;
        return inverts != (Is140 ? value.Split('\n') : [value.Replace('\n', ',')]).Any(line => Fits(test["stringMatch"], line));
    }

    /// <summary>A header is in the metadata if an earlier filter copies it, unless it is empty or too long.</summary>
    private string? MetadataOf(JsonNode test)
    {
        string[] keys = test["path"].All("key").Texts();
        if ((string?)test["filter"] == "envoy.filters.http.jwt_authn")
            return (keys.Aggregate((JsonNode?)tokens, static (at, key) => at?[key]) as JsonValue)?.ToString();
        JsonNode filter = Filters?.First(static each => (string?)each!["name"] == "envoy.filters.http.rbac")!["name"] ?? test;
        while (filter.Parent!.Parent?.GetValueKind() != JsonValueKind.Object || filter.Parent.Parent["httpFilters"] != filter.Parent)
            filter = filter.Parent;
        JsonNode? copy = filter.Parent.AsArray().Take(filter.GetElementIndex()).SelectMany(static each => each.All("onHeaderPresent"))
            .SingleOrDefault(each => (string?)each["metadataNamespace"] == (string?)test["filter"] && (string?)each["key"] == keys[0]);
        return copy is not null && headers?.GetValueOrDefault((string)copy.Parent!["header"]!) is { Length: > 0 and < 8192 } value
            ? value.Replace('\n', ',')
            : null;
    }

    private bool Fits(JsonNode? test, string text)
    {
        string AsRead(string utf8) => Is140 ? HttpSyntax.BytesOf(utf8) : utf8;

        StringComparison comparison = test?["ignoreCase"] is null ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase;
        return test?.AsObject().First() switch
        {
            null => true,
            { Key: "exact", Value: var wanted } => text.Equals((string?)wanted, comparison),
            { Key: "prefix", Value: var wanted } => text.StartsWith((string)wanted!, comparison),
            { Key: "suffix", Value: var wanted } => text.EndsWith((string)wanted!, comparison),
            { Key: "contains", Value: var wanted } => text.Contains((string)wanted!, comparison),
            _ => s_patterns.GetOrAdd(AsRead((string)test!["safeRegex"]!["regex"]!), static regex =>
                new Regex($@"\A(?:{regex.Replace(@"\C", "(?s:.)", StringComparison.Ordinal)})\z")).IsMatch(AsRead(text)),
        };
    }
}
