using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Changes of the headers of requests or responses (mesh 4.3).</summary>
public sealed partial class HeaderChanges : IDocument
{
    /// <summary>
    /// Headers to add, as a map from name to value. A header that the message already has keeps its values and gets one more.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Add { get; internal set; }

    /// <summary>
    /// Headers to set, as a map from name to value; each replaces all values of its name. Values here and in <c>Add</c> must be one line,
    /// and may contain variables such as <c>%DOWNSTREAM_REMOTE_ADDRESS%</c>. Write <c>%%</c> for a percent sign.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Set { get; internal set; }

    /// <summary>The names of headers to remove. They are removed before <c>Add</c> and <c>Set</c> apply.</summary>
    public IReadOnlyList<string>? Remove { get; internal set; }

    /// <summary>Number of headers that change.</summary>
    internal int Count => (Add?.Count ?? 0) + (Set?.Count ?? 0) + (Remove?.Count ?? 0);

    /// <summary>A line for each change that no message of HTTP can hold. It never quotes a value.</summary>
    internal IEnumerable<string> Unusable => (Add ?? Enumerable.Empty<KeyValuePair<string, string>>())
        .Concat(Set ?? Enumerable.Empty<KeyValuePair<string, string>>())
        .Concat((Remove ?? []).Select(static name => KeyValuePair.Create(name, "")))
        .Where(static header => header.Key.Length == 0 || !IsLine(header.Key + header.Value))
        .Select(static header => $"header {GoQuote.Quote(header.Key)}: a name is required, and name and value must be one line each");

    /// <summary>True if a text fits into one line of a header.</summary>
    public static bool IsLine(string text) => !text.AsSpan().ContainsAny('\0', '\r', '\n');

    /// <summary>True if a header is added, set or removed.</summary>
    internal bool Changes(string name) =>
        (Add?.Keys ?? []).Concat(Set?.Keys ?? []).Concat(Remove ?? []).Contains(name, StringComparer.OrdinalIgnoreCase);

    /// <summary>Both changes as one. The second decides where both name the same header.</summary>
    internal static HeaderChanges? Merge(HeaderChanges? first, HeaderChanges? second)
    {
        if (first is null || second is null)
            return first ?? second;
        return new HeaderChanges
        {
            Add = Merge(first.Add, second.Add),
            Set = Merge(first.Set, second.Set),
            Remove = first.Remove is null ? second.Remove : second.Remove is null ? first.Remove : [.. first.Remove, .. second.Remove],
        };
    }

    private static IReadOnlyDictionary<string, string>? Merge(IReadOnlyDictionary<string, string>? first, IReadOnlyDictionary<string, string>? second)
    {
        if (first is null || second is null)
            return first ?? second;
        var both = new SortedList<string, string>(StringComparer.Ordinal);
        foreach ((string name, string value) in first.Concat(second))
            both[name] = value;
        return both;
    }
}
