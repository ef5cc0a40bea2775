using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Transport.Http1;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Translates changes of headers (dataplane 12.4). One that Envoy does not allow would make it refuse all routes.</summary>
internal static partial class HeaderOptions
{
    private const int MaxLength = 16_384;

    /// <summary>Adds the changes to a virtual host, a route or a weighted cluster.</summary>
    public static JsonObject WithHeaders(this JsonObject to, Translation work, HeaderChanges? request, HeaderChanges? response) => to.With(
        ("requestHeadersToAdd", Added(work, request)),
        ("requestHeadersToRemove", Strings(request?.Remove?.Where(name => IsAllowed(work, name, "")))),
        ("responseHeadersToAdd", Added(work, response)),
        ("responseHeadersToRemove", Strings(response?.Remove?.Where(name => IsAllowed(work, name, "")))));

    /// <summary>Escapes each percent sign that begins no operator. Envoy would refuse the text, as a header and as a log format.</summary>
    public static string AsFormat(string text) => Percent().Replace(text, static found => found.Length == 1 ? "%%" : found.Value);

    private static JsonArray? Added(Translation work, HeaderChanges? changes) =>
        Repeated([.. Options(work, changes?.Add, null), .. Options(work, changes?.Set, "OVERWRITE_IF_EXISTS_OR_ADD")]);

    private static IEnumerable<JsonObject> Options(Translation work, IReadOnlyDictionary<string, string>? values, string? action) =>
        from name in (values?.Keys ?? []).Order(StringComparer.Ordinal)
        let value = AsFormat(values![name])
        where IsAllowed(work, name, value)
        select Message(("header", Message(("key", name), ("value", value))), ("appendAction", action));

    private static bool IsAllowed(Translation work, string name, string value)
    {
        bool isAllowed = HttpSyntax.IsToken(name) && !name.Equals("host", StringComparison.OrdinalIgnoreCase) && HttpSyntax.IsValue(value)
            && HttpSyntax.BytesOf(name + value).Length <= MaxLength;
        if (!isAllowed)
            work.Report($"a change of the header {GoQuote.Quote(name)} is left out: Envoy does not allow this name or value");
        return isAllowed;
    }

    /// <summary>An escaped percent sign, an operator, or a percent sign that is neither.</summary>
    [GeneratedRegex(@"%%|%[A-Z][A-Z_]{2}[A-Z0-9_]*(?:\(.*?\))?(?::[0-9]+)?%|%")]
    private static partial Regex Percent();
}
