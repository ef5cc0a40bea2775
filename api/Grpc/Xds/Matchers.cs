using System.Text;
using System.Text.Json.Nodes;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>The tests of texts and headers that routes and permissions share (dataplane 12.3).</summary>
internal static class Matchers
{
    /// <summary>Returns a regular expression that matches just this text.</summary>
    public static string Quote(string text)
    {
        var quoted = new StringBuilder();
        foreach (char each in text)
            quoted.Append(@"\.+*?()|[]{}^$".Contains(each, StringComparison.Ordinal) ? "\\" : "").Append(each);
        return quoted.ToString();
    }

    /// <summary>Envoy's flags for the case of letters have no effect on regular expressions.</summary>
    public static JsonObject Expression(string regex, bool ignoresCase = false) => Message(("regex", ignoresCase ? $"(?i){regex}" : regex));

    /// <summary>At most one of the texts is given. Returns null for none.</summary>
    public static JsonObject? Test(
        string exact, string regex, string prefix = "", string suffix = "", string part = "", bool ignoresCase = false)
    {
        if (regex.Length > 0)
            return Message(("safeRegex", Expression(regex, ignoresCase)));
        JsonObject? test = exact.Length > 0 ? Message(("exact", exact))
            : prefix.Length > 0 ? Message(("prefix", prefix))
            : suffix.Length > 0 ? Message(("suffix", suffix))
            : part.Length > 0 ? Message(("contains", part))
            : null;
        return test?.With(("ignoreCase", Flag(ignoresCase)));
    }

    /// <summary>Matches a header or a query parameter. Without a test, it must be present.</summary>
    public static JsonObject Value(string name, JsonObject? test, bool inverts = false) =>
        Message(("name", name), ("stringMatch", test), ("presentMatch", Flag(test is null)), ("invertMatch", Flag(inverts)));

    public static JsonObject? Methods(IReadOnlyList<string>? methods) =>
        methods is { Count: > 0 } ? Value(":method", Test("", string.Join('|', methods.Select(Quote)))) : null;
}
