using System.Text.Json.Nodes;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Transport.Http1;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Translates changes of headers (dataplane 12.4). One that Envoy does not allow would make it refuse all routes.</summary>
internal static class HeaderOptions
{
    /// <summary>The most bytes that Envoy allows in the name or value of a header that it adds.</summary>
    public const int MaxLength = 16_384;

    private const int MaxAdded = 1000;

    /// <summary>Adds the changes to a virtual host, a route or a weighted cluster. The host is left to <see cref="HostOf"/>.</summary>
    /// <param name="to">Gets the changes.</param>
    /// <param name="work">Gets the problems.</param>
    /// <param name="request">Those of requests. Optional.</param>
    /// <param name="response">Those of responses. Optional.</param>
    /// <param name="removed">Further headers that are removed from requests first. Optional.</param>
    public static JsonObject WithHeaders(
        this JsonObject to, Translation work, HeaderChanges? request, HeaderChanges? response, string[]? removed = null) => to.With(
        ("requestHeadersToAdd", Added(work, request, isRequest: true)),
        ("requestHeadersToRemove", Removed(work, request, removed ?? [], "REQ")),
        ("responseHeadersToAdd", Added(work, response, isRequest: false)),
        ("responseHeadersToRemove", Removed(work, response, [], "RESP")));

    /// <summary>Returns the host that the changes give to a request; null if there is none that Envoy can set.</summary>
    public static string? HostOf(HeaderChanges? request) => (request?.Add?.AsEnumerable() ?? []).Concat(request?.Set?.AsEnumerable() ?? [])
        .Where(static each => IsHost(each.Key, each.Value)).Select(static each => each.Value).LastOrDefault();

    private static bool IsHost(string name, string value) => name.Equals("host", StringComparison.OrdinalIgnoreCase)
        && HttpSyntax.IsHost(value) && !value.Contains('%', StringComparison.Ordinal);

    private static JsonArray? Added(Translation work, HeaderChanges? changes, bool isRequest)
    {
        JsonObject[] all =
            [.. Options(work, changes?.Add, null, isRequest), .. Options(work, changes?.Set, "OVERWRITE_IF_EXISTS_OR_ADD", isRequest)];
        if (all.Length > MaxAdded)
            work.Report($"changes of headers are left out: Envoy adds or sets at most {MaxAdded} in one place");
        return Repeated(all.Take(MaxAdded));
    }

    /// <summary>
    /// Envoy sets no empty value, so the sender's own header would stay. It removes before it reads the values, so a header whose
    /// value reads that same header is not removed.
    /// </summary>
    private static JsonArray? Removed(Translation work, HeaderChanges? changes, IEnumerable<string> more, string reader)
    {
        bool MayStayUnset(string name)
        {
            string value = work.Formats.OfHeader(changes!.Set![name], out bool isWhole);
            return !isWhole || !IsValue(name, value) || changes.Set.Count + (changes.Add?.Count ?? 0) > MaxAdded
                || (value is "" or ['%', .., '%'] && !Reads(value, reader, name));
        }

        IEnumerable<string> unset = (changes?.Set?.Select(static set => set.Key) ?? []).Where(MayStayUnset).Order(StringComparer.Ordinal);
        return Strings(more.Concat(changes?.Remove ?? []).Concat(unset).Distinct().Where(name => IsAllowed(work, name, "")));
    }

    /// <summary>True for an operator such as <c>%REQ(name)%</c> or <c>%REQUEST_HEADER(other?name)%</c>.</summary>
    private static bool Reads(string value, string reader, string name) => value.Split('%').Any(part =>
        part.StartsWith(reader, StringComparison.Ordinal)
        && part.Split('(', '?', ')').Skip(1).Contains(name, StringComparer.OrdinalIgnoreCase));

    private static IEnumerable<JsonObject> Options(
        Translation work, IReadOnlyDictionary<string, string>? values, string? action, bool isRequest) =>
        from name in (values?.Keys ?? []).Order(StringComparer.Ordinal)
        let value = work.Formats.OfHeader(values![name])
        where !(isRequest && IsHost(name, values![name])) && IsAllowed(work, name, value)
        select Message(("header", Message(("key", name), ("value", value))), ("appendAction", action));

    private static bool IsValue(string name, string value) =>
        HttpSyntax.IsValue(value) && HttpSyntax.BytesOf(name + value).Length <= MaxLength;

    private static bool IsAllowed(Translation work, string name, string value)
    {
        bool isAllowed = HttpSyntax.IsToken(name) && !name.Equals("host", StringComparison.OrdinalIgnoreCase) && IsValue(name, value);
        if (!isAllowed)
            work.Report($"a change of the header {GoQuote.Quote(name)} is left out: Envoy does not allow this name or value");
        return isAllowed;
    }
}
