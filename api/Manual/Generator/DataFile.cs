using System.Text.RegularExpressions;

namespace Praetor.Api.Manual.Generator;

/// <summary>The text files in this folder that describe the HTTP API. Each begins with its own syntax.</summary>
internal static class DataFile
{
    /// <summary>Returns the entries of a file without comments, each joined into one line.</summary>
    public static IEnumerable<string> Entries(string name) =>
        Regex.Replace(File.ReadAllText(Checkout.PathOf($"{Checkout.OwnFolder}/{name}")), @"\n +", " ")
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] != '#');

    /// <summary>Returns the entries of a file, each cut in two at the first separator.</summary>
    public static IEnumerable<(string Left, string Right)> Pairs(string name, string separator) => Entries(name).Select(entry =>
        entry.Split(separator, 2) is [var left, var right]
            ? (left, right)
            : throw new FormatException($"{name} has an entry without \"{separator}\": {entry}"));
}
