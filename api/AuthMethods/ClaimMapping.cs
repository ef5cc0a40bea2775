using System.Globalization;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Jwt;

namespace Praetor.Api.AuthMethods;

/// <summary>Maps the claims of a token to the fields of a login (acl 5.5). Pure.</summary>
internal static class ClaimMapping
{
    /// <summary>Returns single values by field name. A claim that is missing or null has none.</summary>
    public static Dictionary<string, string> Values(JsonElement? claims, SortedList<string, string> names)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach ((string claim, string name) in names)
        {
            if (Find(claims, claim) is not { } found)
                continue;
            values[name] = Scalar(found)
                ?? throw new AuthRefusedException($"claim '{claim}' is neither a string nor a number nor a boolean");
        }

        return values;
    }

    /// <summary>Returns lists by field name. A single value gives a list with one item, and a missing claim gives no list.</summary>
    public static Dictionary<string, IReadOnlyList<string>> Lists(JsonElement? claims, SortedList<string, string> names)
    {
        var lists = new Dictionary<string, IReadOnlyList<string>>(StringComparer.Ordinal);
        foreach ((string claim, string name) in names)
        {
            if (Find(claims, claim) is not { } found)
                continue;
            IEnumerable<JsonElement> items = found.ValueKind == JsonValueKind.Array ? found.EnumerateArray() : [found];
            lists[name] = [.. items.Select(item => Scalar(item)
                ?? throw new AuthRefusedException($"list claim '{claim}' holds more than strings, numbers and booleans"))
                .Where(static item => item.Length > 0)];
        }

        return lists;
    }

    /// <summary>Finds a claim by name or by JSON pointer (RFC 6901).</summary>
    private static JsonElement? Find(JsonElement? claims, string claim)
    {
        if (!claim.StartsWith('/'))
            return claims.Member(claim);
        JsonElement? at = claims;
        foreach (string step in claim[1..].Split('/'))
        {
            string name = step.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal);
            at = at is { ValueKind: JsonValueKind.Array } list
                ? int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out int index) && index < list.GetArrayLength() ? list[index] : null
                : at.Member(name);
        }

        return at is { ValueKind: JsonValueKind.Null } ? null : at;
    }

    private static string? Scalar(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => ((JsonElement?)value).Text(),
        JsonValueKind.True => "true",
        JsonValueKind.False => "false",
        JsonValueKind.Number => (value.TryGetInt64(out long whole) ? whole : (long)value.GetDouble()).ToString(CultureInfo.InvariantCulture),
        _ => null,
    };
}
