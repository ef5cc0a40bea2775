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
    IReadOnlyList<string> Missing);

/// <summary>A resource that a proxy has refused, and its own words for the cause.</summary>
public sealed record XdsRefusal(string Name, string Words)
{
    internal const int MaxLength = 1024;

    private const string KeyMark = "PRIVATE KEY-----";

    /// <summary>Makes a proxy's text one short line. It ends before any private key, since Envoy may quote the whole resource.</summary>
    internal static string Clean(string text)
    {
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
}
