using System.Text.RegularExpressions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tidy;

/// <summary>What the pages for users may say, and where they say it.</summary>
public partial class UserPageTests
{
    private static IEnumerable<string> Pages() =>
        Repository.Files("*.md", ["api/Guides", "api/Manual"]).Append(Repository.PathOf("README.md"))
            .Where(static path => !path.Contains("/Manual/Generator/", StringComparison.Ordinal));

    private static string Read(string page) => File.ReadAllText(Repository.PathOf(page));

    /// <summary>Users do not know the goals of the project. They get the figure, and what it is compared with.</summary>
    [Fact]
    public void No_page_speaks_of_a_goal_that_a_figure_meets_or_misses() => Assert.Empty(
        from path in Pages()
        from Match goal in Goal().Matches(File.ReadAllText(path))
        select $"{Path.GetRelativePath(Repository.Top(), path)}: {goal.Value}");

    [Theory]
    [InlineData("A leader misses the goal of 100.", true)]
    [InlineData("It falls short of\nour target.", true)]
    [InlineData("That missed its aim by a third.", true)]
    [InlineData("A handler may miss states in between.", false)]
    [InlineData("A failover target is skipped.", false)]
    public void A_goal_is_told_from_other_misses_and_targets(string text, bool isGoal) => Assert.Equal(isGoal, Goal().IsMatch(text));

    /// <summary>Two lists drift apart, and the reader of the shorter one misses an action.</summary>
    [Fact]
    public void Only_the_changelog_lists_the_actions_of_an_upgrade()
    {
        IEnumerable<string> marking =
            Pages().Where(static path => File.ReadAllText(path).Contains("**Action:**", StringComparison.Ordinal));
        Assert.Equal(["changelog.md"], marking.Select(static path => Path.GetFileName(path)));
    }

    /// <summary>So the guide has no section for a release, and no repair that a reader of the list would not find.</summary>
    [Fact]
    public void An_action_leads_to_each_special_section_of_the_upgrade_guide()
    {
        string actions = string.Concat(ActionLine().Matches(Read("api/Manual/changelog.md")).Select(static action => action.Value));
        IEnumerable<string> sections = Section().Matches(Read("api/Guides/upgrades.md")).Select(static heading => heading.Groups[1].Value);
        Assert.Empty(
            from section in sections.Except(["Steps", "Go back"])
            let anchor = section.Replace(' ', '-').ToLowerInvariant()
            where !actions.Contains($"upgrades.md#{anchor})", StringComparison.Ordinal)
            select section);
    }

    /// <summary>Many have the file name of a guide or of a page of the manual.</summary>
    [Fact]
    public void The_title_of_each_specification_says_that_it_is_one() => Assert.Empty(
        from path in Repository.Files("*.md", ["api/Reference"])
        where !File.ReadLines(path).First().Contains("specification", StringComparison.OrdinalIgnoreCase)
        select path);

    [Fact]
    public void Each_result_of_a_real_Envoy_names_its_release()
    {
        string table = EnvoyResults().Match(Read("api/Manual/tested.md")).Groups["rows"].Value;
        string[] rows = table.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.NotEmpty(rows);
        Assert.All(rows, static row => Assert.Matches(@"^ \d+\.\d+\.\d+ $", row.Split('|')[2]));
    }

    [GeneratedRegex(@"\bgoals?\b|\b(miss(es|ed)?|short\s+of)\s+(the|its|our|their)\s+(target|aim)\b", RegexOptions.IgnoreCase)]
    private static partial Regex Goal();

    /// <summary>An item of a list, with its indented further lines.</summary>
    [GeneratedRegex(@"^- \*\*Action:\*\*.*(\n  .*)*", RegexOptions.Multiline)]
    private static partial Regex ActionLine();

    [GeneratedRegex(@"^##+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Section();

    /// <summary>The rows of the first table below the heading.</summary>
    [GeneratedRegex(@"^## Envoy\n(?:.*\n)*?\|---.*\n(?<rows>(?:\|.*\n)+)", RegexOptions.Multiline)]
    private static partial Regex EnvoyResults();
}
