namespace Praetor.Core.Mesh.Xds;

/// <summary>How far a proxy has come with the resources of one type that it has asked for. Names are sorted.</summary>
/// <param name="Type">The type.</param>
/// <param name="Accepted">It has these in their present version.</param>
/// <param name="Pending">Changes and removals that are on their way, or wait for their turn.</param>
/// <param name="Refused">It has refused the present version of these.</param>
/// <param name="Missing">It has asked for these, and they do not exist.</param>
public sealed record XdsStatus(
    XdsType Type,
    IReadOnlyList<string> Accepted,
    IReadOnlyList<string> Pending,
    IReadOnlyList<XdsRefusal> Refused,
    IReadOnlyList<string> Missing)
{
    /// <summary>The refused ones of which it has no older version either.</summary>
    public IReadOnlyList<string> Absent { get; init; } = [];

    /// <summary>True if a refusal may leave older intentions at work.</summary>
    public bool KeepsOldRules { get; init; }
}

/// <summary>A resource that a proxy has refused, and its own words for the cause.</summary>
public sealed record XdsRefusal(string Name, string Words)
{
    internal const int MaxLength = 1024;

    private const string KeyMark = "PRIVATE KEY-----";
    private const string LateCause = "\n: Proto constraint validation failed (";

    /// <summary>Makes a proxy's text one short line. A resource that it quotes is left out, and it ends before any private key.</summary>
    public static string Clean(string text)
    {
        text = WithoutQuotation(text);
        ReadOnlySpan<char> kept = text.AsSpan(0, Math.Min(text.Length, MaxLength));
        if (kept.IndexOf(KeyMark, StringComparison.Ordinal) is >= 0 and int key)
            kept = kept[..(key + KeyMark.Length)];
        if (kept.Length > 0 && char.IsHighSurrogate(kept[^1]))
            kept = kept[..^1];
        char[] line = kept.ToArray();
        for (int i = 0; i < line.Length; i++)
            line[i] = char.IsControl(line[i]) ? ' ' : line[i];
        return text.Length == 0 ? "no cause was given" : new string(line) + (line.Length < text.Length ? "..." : "");
    }

    /// <summary>A resource can hold secrets in any field. Some versions of Envoy name the broken rule before it, and some after.</summary>
    private static string WithoutQuotation(string text)
    {
        int start = text.Length;
        // The marks of protobuf's debug form, of its nested messages, and of JSON.
        foreach (string mark in (ReadOnlySpan<string>)["goo.gle/", "{\n", "{\""])
            start = text.AsSpan(0, start).IndexOf(mark, StringComparison.Ordinal) is >= 0 and int found ? found : start;
        if (text.AsSpan(0, start).IndexOf("\"\n", StringComparison.Ordinal) is >= 0 and int end
            && text.AsSpan(0, end).IndexOf(": \"", StringComparison.Ordinal) is >= 0 and int value)
        {
            start = value;
        }

        if (start == text.Length)
            return text;
        ReadOnlySpan<char> cause = text.IndexOf(LateCause, start, StringComparison.Ordinal) is >= 0 and int at ? text.AsSpan(at + 1) : "";
        return $"{text.AsSpan(0, start).TrimEnd()} [...]{(cause.IndexOf('\n') is >= 0 and int next ? cause[..next] : cause)}";
    }
}
