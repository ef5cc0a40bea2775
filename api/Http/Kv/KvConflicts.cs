namespace Praetor.Api.Http.Kv;

/// <summary>Parameters that exclude each other (http-core 5.2, 5.3). No state.</summary>
internal static class KvConflicts
{
    /// <summary>True if two of the flags are given; the refusal shows the whole query, sorted by name and encoded anew.</summary>
    public static bool Has(QueryParameters query, ReadOnlySpan<string> flags, out Refusal refusal)
    {
        int given = 0;
        foreach (string flag in flags)
            given += query.Has(flag) ? 1 : 0;
        refusal = given > 1 ? new Refusal(400, $"Conflicting flags: {Encode(query)}\n") : default;
        return given > 1;
    }

    private static string Encode(QueryParameters query)
    {
        var pairs = new KeyValuePair<string, string>[query.Count];
        for (int i = 0; i < pairs.Length; i++)
            pairs[i] = query.At(i);
        return string.Join('&', pairs.OrderBy(static pair => pair.Key, StringComparer.Ordinal)
            .Select(static pair => $"{Escape(pair.Key)}={Escape(pair.Value)}"));
    }

    private static string Escape(string text) => Uri.EscapeDataString(text).Replace("%20", "+", StringComparison.Ordinal);
}
