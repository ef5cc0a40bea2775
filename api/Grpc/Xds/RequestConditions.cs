using System.Text.Json.Nodes;
using Praetor.Api.Proxy.Routing;
using Praetor.Core.Mesh.Entries;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>
/// Translates the tests of a permission so that a deny holds in every spelling (dataplane 11.3). Envoy 1.36 tests the joined lines of a
/// header; 1.40 tests each, and one match is enough. Both put the joined lines into metadata, so rules ask that, too. One for each filter.
/// </summary>
internal sealed class RequestConditions
{
    /// <summary>The name of the filter that joins headers, and of its metadata.</summary>
    public const string JoinedHeaders = "praetor.joined_headers";

    private static readonly Rule s_rule = Rule.Permissions;

    private readonly SortedSet<string> _joined = new(StringComparer.Ordinal);

    /// <summary>Returns the filter that must precede the conditions made so far; null if they need none.</summary>
    public JsonObject? Filter() => _joined.Count == 0 ? null : Named(JoinedHeaders, Typed(
        "filters.http.header_to_metadata.v3.Config",
        ("requestRules", Repeated(_joined.Select(static name =>
            Message(("header", name), ("onHeaderPresent", Message(("metadataNamespace", JoinedHeaders), ("key", name)))))))));

    /// <summary>Returns conditions that must all hold.</summary>
    public IEnumerable<JsonObject?> Of(IntentionHttpMatch http, bool denies) =>
    [
        Path(new TextRule(http.PathExact, http.PathRegex, http.PathPrefix), denies),
        .. (http.Header ?? []).Select(header => Header(header, denies)),
        IfFilled(Message(("header", Matchers.Methods(http.Methods, denies)))),
    ];

    private static JsonObject? Path(TextRule rule, bool denies)
    {
        static JsonObject Is(JsonObject test) => Message(("urlPath", Message(("path", test))));

        if (Matchers.Test(rule) is not { } written)
            return null;
        if (!rule.SelectsPaths)
            return Is(written);
        JsonObject ambiguous = Is(Matchers.Pattern(Spellings.Envoy.Ambiguous));
        return denies ? s_rule.Any([Is(Matchers.Pattern(Spellings.Envoy.OfDenied(rule))), ambiguous])
            : s_rule.All([Is(Spellings.Envoy.OfAllowed(rule) is { } wide ? Matchers.Pattern(wide) : written), s_rule.Not(ambiguous)]);
    }

    private static JsonObject Has(string name, JsonObject? test, bool inverts = false) =>
        Message(("header", Matchers.Value(name, test, inverts)));

    private JsonObject Header(IntentionHeaderMatch header, bool denies)
    {
        var rule = new TextRule(header.Exact, header.Regex, header.Prefix, header.Suffix, header.Contains, header.IgnoreCase);
        if (rule.Text.Length == 0)
            return Has(header.Name, null, header.Invert);
        JsonObject test = denies == header.Invert ? AsAWhole(header.Name, rule) : InAnySpelling(header.Name, rule);
        // Envoy cannot test each line, so only a single line escapes an inverted deny.
        if (denies && header.Invert && rule.Exact.Length == 0 && Spellings.CanRepeat(header.Name) && !Spellings.ExpectsList(rule))
            test = s_rule.All([test, Joined(header.Name, Matchers.Pattern(Spellings.OneLine))]);
        return header.Invert ? s_rule.All([Has(header.Name, null), s_rule.Not(test)]) : test;
    }

    private JsonObject InAnySpelling(string name, TextRule rule)
    {
        bool spansLines = Spellings.CanRepeat(name) && (rule.Regex.Length > 0 || rule.Text.Contains(',', StringComparison.Ordinal));
        JsonObject? test = Spellings.Envoy.OfDenied(name, rule) is { } wide ? Matchers.Pattern(wide) : Matchers.Test(rule);
        return s_rule.Any([Has(name, test), spansLines ? Joined(name, (JsonObject)test!.DeepClone()) : null]);
    }

    private JsonObject AsAWhole(string name, TextRule rule)
    {
        if (!Spellings.CanRepeat(name) || rule.Part.Length > 0)
            return Has(name, Matchers.Test(rule));
        // A value of 8 KiB or more gets no metadata. Tokens can be that long, and a test of one end says nothing about the rest anyway.
        JsonObject? isLong = rule.IsOpenAtStart || rule.IsOpenAtEnd ? s_rule.Not(Joined(name, null)) : null;
        return s_rule.All([Has(name, Matchers.Test(rule)), s_rule.Any([Joined(name, Matchers.Test(rule)), isLong])]);
    }

    private JsonObject Joined(string name, JsonObject? test)
    {
        _joined.Add(name = name.ToLowerInvariant());
        return Matchers.Metadata(JoinedHeaders, [name], test);
    }
}
