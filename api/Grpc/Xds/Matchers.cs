using System.Text.Json.Nodes;
using Praetor.Api.Proxy.Routing;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>The tests of texts and headers that routes and permissions share (dataplane 12.3).</summary>
internal static class Matchers
{
    /// <summary>Envoy's flags for the case of letters have no effect on regular expressions.</summary>
    public static JsonObject Expression(string regex, bool ignoresCase = false) => Message(("regex", ignoresCase ? $"(?i){regex}" : regex));

    public static JsonObject Pattern(string regex, bool ignoresCase = false) => Message(("safeRegex", Expression(regex, ignoresCase)));

    /// <summary>Returns null for a rule without a text.</summary>
    public static JsonObject? Test(TextRule rule)
    {
        if (rule.Regex.Length > 0)
            return Pattern(rule.Regex, rule.IgnoresCase);
        JsonObject? test = rule.Exact.Length > 0 ? Message(("exact", rule.Exact))
            : rule.Prefix.Length > 0 ? Message(("prefix", rule.Prefix))
            : rule.Suffix.Length > 0 ? Message(("suffix", rule.Suffix))
            : rule.Part.Length > 0 ? Message(("contains", rule.Part))
            : null;
        return test?.With(("ignoreCase", Flag(rule.IgnoresCase)));
    }

    /// <summary>Returns the condition on a text that a filter has left in the metadata. Without a test, it must be present.</summary>
    public static JsonObject Metadata(string filter, string[] path, JsonObject? test) =>
        Message(("sourcedMetadata", Message(("metadataMatcher", Message(
            ("filter", filter),
            ("path", Repeated(path.Select(static key => Message(("key", key))))),
            ("value", Message(("stringMatch", test), ("presentMatch", Flag(test is null)))))))));

    /// <summary>Matches a header or a query parameter. Without a test, it must be present.</summary>
    public static JsonObject Value(string name, JsonObject? test, bool inverts = false) =>
        Message(("name", name), ("stringMatch", test), ("presentMatch", Flag(test is null)), ("invertMatch", Flag(inverts)));

    /// <summary>Over HTTP/2 Envoy passes on a method in any case, and some servers take "delete" for "DELETE".</summary>
    public static JsonObject? Methods(IReadOnlyList<string>? methods, bool ignoresCase) =>
        methods is { Count: > 0 } ? Value(":method", Pattern(string.Join('|', methods.Select(Spellings.Quote)), ignoresCase)) : null;
}
