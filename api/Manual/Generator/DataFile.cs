using System.Text.RegularExpressions;

namespace Praetor.Api.Manual.Generator;

/// <summary>The text files in this folder that describe the HTTP API. Each begins with its own syntax.</summary>
internal static class DataFile
{
    /// <summary>Returns the entries of a file without comments, each joined into one line.</summary>
    public static IEnumerable<string> Entries(string name) =>
        Regex.Replace(File.ReadAllText(Checkout.PathOf($"{Checkout.OwnFolder}/{name}")), @"\n +", " ")
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] != '#');

    /// <summary>Throws a <see cref="FormatException"/> with all mistakes, if there are any.</summary>
    public static void Refuse(IEnumerable<string> mistakes)
    {
        if (string.Join('\n', mistakes) is { Length: > 0 } lines)
            throw new FormatException(lines);
    }
}
