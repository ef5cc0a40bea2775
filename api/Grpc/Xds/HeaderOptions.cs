using System.Text.Json.Nodes;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Transport.Http1;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Translates changes of headers (dataplane 12.4). One that Envoy does not allow would make it refuse all routes.</summary>
internal static class HeaderOptions
{
    private const int MaxLength = 16_384;

    /// <summary>Adds the changes to a virtual host, a route or a weighted cluster.</summary>
    public static JsonObject WithHeaders(this JsonObject to, Translation work, HeaderChanges? request, HeaderChanges? response) => to.With(
        ("requestHeadersToAdd", Added(work, request)),
        ("requestHeadersToRemove", Removed(work, request)),
        ("responseHeadersToAdd", Added(work, response)),
        ("responseHeadersToRemove", Removed(work, response)));

    private static JsonArray? Added(Translation work, HeaderChanges? changes) =>
        Repeated([.. Options(work, changes?.Add, null), .. Options(work, changes?.Set, "OVERWRITE_IF_EXISTS_OR_ADD")]);

    /// <summary>Envoy sets no empty value. Where an operator is left out, the client's own header would take its place.</summary>
    private static JsonArray? Removed(Translation work, HeaderChanges? changes)
    {
        bool IsCut(string name)
        {
            work.Formats.OfHeader(changes!.Set![name], out bool isWhole);
            return !isWhole;
        }

        IEnumerable<string> cut = (changes?.Set?.Select(static set => set.Key) ?? []).Where(IsCut).Order(StringComparer.Ordinal);
        return Strings((changes?.Remove ?? []).Concat(cut).Where(name => IsAllowed(work, name, "")));
    }

    private static IEnumerable<JsonObject> Options(Translation work, IReadOnlyDictionary<string, string>? values, string? action) =>
        from name in (values?.Keys ?? []).Order(StringComparer.Ordinal)
        let value = work.Formats.OfHeader(values![name])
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
}
