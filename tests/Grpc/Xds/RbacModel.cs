using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Praetor.Tests.Grpc.Xds;

/// <summary>Decides one call as the documentation of Envoy's RBAC says.</summary>
/// <param name="identity">The URI in the certificate of the connection.</param>
/// <param name="path">The path of the request.</param>
/// <param name="headers">Its headers, with <c>:method</c>.</param>
/// <param name="tokens">What the filter for tokens has left in the metadata.</param>
internal sealed class RbacModel(string identity, string path = "/", Dictionary<string, string>? headers = null, JsonObject? tokens = null)
{
    private static readonly ConcurrentDictionary<string, Regex> s_patterns = new();

    public bool Passes(JsonNode rules) => (string?)rules["action"] == "DENY" != (rules["policies"]?.AsObject() ?? []).Any(policy =>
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
            "header" => headers?.GetValueOrDefault((string)inner!["name"]!) is { } value
                ? Fits(inner!["stringMatch"], value) != (inner["invertMatch"] is not null)
                : inner!["presentMatch"] is not null && inner["invertMatch"] is not null,
            "metadata" => inner!["path"].All("key").Texts().Aggregate((JsonNode?)tokens, static (at, key) => at?[key]) is JsonValue found
                && Fits(inner["value"]!["stringMatch"], found.ToString()),
            _ => throw new InvalidOperationException(kind),
        };
    }

    private static bool Fits(JsonNode? test, string text)
    {
        StringComparison comparison = test?["ignoreCase"] is null ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase;
        return test?.AsObject().First() switch
        {
            null => true,
            { Key: "exact", Value: var wanted } => text.Equals((string?)wanted, comparison),
            { Key: "prefix", Value: var wanted } => text.StartsWith((string)wanted!, comparison),
            { Key: "suffix", Value: var wanted } => text.EndsWith((string)wanted!, comparison),
            { Key: "contains", Value: var wanted } => text.Contains((string)wanted!, comparison),
            _ => s_patterns.GetOrAdd((string)test!["safeRegex"]!["regex"]!, static regex => new Regex($@"\A(?:{regex})\z")).IsMatch(text),
        };
    }
}
