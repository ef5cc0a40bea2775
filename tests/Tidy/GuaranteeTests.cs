using System.Text.RegularExpressions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tidy;

/// <summary>The manual's page of guarantees names tests. One that was renamed or removed is found here.</summary>
public partial class GuaranteeTests
{
    [Fact]
    public void Every_guarantee_names_a_test_that_exists()
    {
        string page = File.ReadAllText(Repository.PathOf("api/Manual/guarantees.md"));
        string[] guarantees = [.. Item().Matches(page.Split("\n## What is not guaranteed")[0]).Select(item => item.Value)];
        HashSet<string> declared = [.. Repository.Files("*.cs", ["tests"]).SelectMany(TestsIn)];

        Assert.NotEmpty(guarantees);
        Assert.All(guarantees, guarantee => Assert.Matches(TestName(), guarantee));
        Assert.Empty(TestName().Matches(page).Select(name => name.Groups[1].Value).Except(declared));
    }

    /// <summary>Returns <c>Class.Method</c> for the public methods of a file's top-level classes.</summary>
    private static IEnumerable<string> TestsIn(string path) =>
        from Match type in TopLevelClass().Matches(File.ReadAllText(path))
        from Match method in PublicMethod().Matches(type.Value)
        select $"{type.Groups[1].Value}.{method.Groups[1].Value}";

    /// <summary>An item of a list, with its indented lines.</summary>
    [GeneratedRegex(@"^- .*(?:\n  .*)*", RegexOptions.Multiline)]
    private static partial Regex Item();

    [GeneratedRegex(@"`([A-Z]\w*\.[A-Z]\w*)`")]
    private static partial Regex TestName();

    [GeneratedRegex(@"^public (?:\w+ )*class (\w+).*?^\}", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex TopLevelClass();

    [GeneratedRegex(@"^    public (?:async )?(?:void|Task) (\w+)\(", RegexOptions.Multiline)]
    private static partial Regex PublicMethod();
}
