using System.Text.RegularExpressions;
using Praetor.Runtime.Consensus;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tidy;

/// <summary>READMEs lead the reader to types and files by name. A name that was changed in the code alone is found here.</summary>
public partial class ReadmeTests
{
    [Fact]
    public void Names_in_readmes_exist_in_the_code()
    {
        string[] sources = [.. Repository.Files("*.cs")];
        HashSet<string> known = [.. sources.SelectMany(path => Word().Matches(File.ReadAllText(path)).Select(word => word.Value)), .. sources.SelectMany(path => Path.GetFileName(path).Split('.'))];
        IEnumerable<string> unknown =
            from path in Repository.Files("README.md").Concat(Repository.Files("map.md"))
            where !path.Contains("/Reference/", StringComparison.Ordinal)
            from Match name in Name().Matches(File.ReadAllText(path))
            where !Word().Matches(name.Groups[1].Value).All(word => known.Contains(word.Value))
            select $"{Path.GetRelativePath(Repository.Top(), path)}: {name.Groups[1].Value}";
        Assert.Empty(unknown);
    }

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word();

    /// <summary>In backticks, and spelled like a type: `RaftLoop`, `LocalAgent.Start`.</summary>
    [GeneratedRegex(@"`([A-Z]\w*[a-z]\w*(?:\.\w+)*)`")]
    private static partial Regex Name();
}
