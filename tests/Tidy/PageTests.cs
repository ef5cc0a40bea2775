using System.Diagnostics;
using System.Text.RegularExpressions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tidy;

/// <summary>What the Markdown files of the repository point to, and the figures that they show.</summary>
public partial class PageTests
{
    [Fact]
    public void No_link_is_dead()
    {
        Dictionary<string, string> pages = Repository.Files("*.md").Concat(Repository.Files("*.md", [".github", ".ci"]))
            .ToDictionary(path => path, path => FencedCode().Replace(File.ReadAllText(path), ""));
        Dictionary<string, HashSet<string>> anchors = pages.ToDictionary(page => page.Key, page => Anchors(page.Value));
        IEnumerable<string> dead =
            from page in pages
            from Match link in Link().Matches(InlineCode().Replace(page.Value, ""))
            let file = link.Groups["file"].Value
            let anchor = link.Groups["anchor"].Value
            let target = file == "" ? page.Key : Path.GetFullPath(file, Path.GetDirectoryName(page.Key)!)
            where !Path.Exists(target) || (anchor != "" && anchors.GetValueOrDefault(target)?.Contains(anchor) != true)
            select $"{Path.GetRelativePath(Repository.Top(), page.Key)}: {link.Value}";
        Assert.Empty(dead);
    }

    [Fact]
    public async Task Tables_of_figures_agree_with_their_data_file()
    {
        string[] folders = Environment.GetEnvironmentVariable("PATH")?.Split(Path.PathSeparator) ?? [];
        Assert.SkipUnless(folders.Any(folder => File.Exists(Path.Combine(folder, "python3"))), "needs python3");
        var start = new ProcessStartInfo("python3", [Repository.PathOf("load/harness/pages.py"), "--check"]);
        start.RedirectStandardError = true;

        using Process script = Process.Start(start)!;
        string complaint = await script.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await script.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.True(script.ExitCode == 0, complaint);
    }

    /// <summary>As GitHub makes them from headings: lower case, without punctuation, and with a number for each repetition.</summary>
    private static HashSet<string> Anchors(string page) =>
    [
        .. from Match heading in Heading().Matches(page)
           group heading by Punctuation().Replace(heading.Groups[1].Value, "").Replace(' ', '-').ToLowerInvariant() into same
           from number in Enumerable.Range(0, same.Count())
           select number == 0 ? same.Key : $"{same.Key}-{number}",
    ];

    /// <summary>The target of a link, a picture or a definition, unless it has a scheme.</summary>
    [GeneratedRegex(@"(?:\]\(|^\[[^\]\n]+\]: )(?<file>[^\s:#)]*)(?:#(?<anchor>[^\s)]*))?(?:\)|$)", RegexOptions.Multiline)]
    private static partial Regex Link();

    [GeneratedRegex(@"^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"\]\([^)]*\)|[^\w -]")]
    private static partial Regex Punctuation();

    [GeneratedRegex(@"^ *```.*?^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex FencedCode();

    [GeneratedRegex(@"`[^`\n]*`")]
    private static partial Regex InlineCode();
}
