namespace Praetor.Api.Manual.Generator;

/// <summary>What a contributor must mend before the manual can be made.</summary>
internal static class Mistakes
{
    /// <summary>Throws a <see cref="FormatException"/> with all of them, if there are any.</summary>
    public static void Refuse(IEnumerable<string> mistakes)
    {
        if (string.Join('\n', mistakes) is { Length: > 0 } lines)
            throw new FormatException(lines);
    }
}
