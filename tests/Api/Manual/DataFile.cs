using System.Text.RegularExpressions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Manual;

/// <summary>The text files in this folder that describe the HTTP API. Each begins with its own syntax.</summary>
internal static class DataFile
{
    /// <summary>Returns the entries of a file without comments, each joined into one line.</summary>
    public static IEnumerable<string> Entries(string name) =>
        Regex.Replace(File.ReadAllText(Repository.PathOf($"tests/Api/Manual/{name}")), @"\n +", " ")
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] != '#');
}
