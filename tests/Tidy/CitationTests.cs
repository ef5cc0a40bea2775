using System.Text.RegularExpressions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tidy;

/// <summary>Comments and Markdown files cite the documents of api/Reference in one form: name and section in parentheses. api/Reference/README.md describes it.</summary>
public partial class CitationTests
{
    private static readonly Dictionary<string, HashSet<string>> s_sections =
        Directory.EnumerateFiles(Path.Combine(Repository.Top(), "api", "Reference"), "*.md")
            .ToDictionary(path => Path.GetFileNameWithoutExtension(path), Sections);

    [Fact]
    public void Every_citation_names_a_section_that_exists()
    {
        var unknown = new List<string>();
        foreach ((string place, string text) in Prose())
        {
            foreach (Match citation in Citation().Matches(text))
            {
                string document = "";
                foreach (Capture item in citation.Groups["item"].Captures)
                {
                    string[] words = item.Value.Split(' ');
                    document = words.Length == 2 ? words[0] : document;
                    // Markdown puts other words and numbers in parentheses, too; in a comment, an unknown name is a citation that lost its document.
                    if (s_sections.TryGetValue(document, out HashSet<string>? sections) ? !sections.Contains(words[^1]) : place.Contains(".cs:", StringComparison.Ordinal))
                        unknown.Add($"{place}: ({document} {words[^1]})");
                }
            }
        }

        Assert.Empty(unknown);
    }

    [Fact]
    public void Citations_have_one_form()
    {
        var mention = new Regex($@"\b(?:{string.Join('|', s_sections.Keys)}) \d");
        Assert.DoesNotContain(Prose(), line => mention.IsMatch(Citation().Replace(line.Text, "")));
    }

    /// <summary>Numbers of all headings, and below them those of numbered lists and tables: row 7 of section 12 is 12.7.</summary>
    private static HashSet<string> Sections(string path)
    {
        var sections = new HashSet<string>();
        string heading = "";
        foreach (string line in File.ReadLines(path))
        {
            if (Heading().Match(line) is { Success: true } found)
                sections.Add(heading = found.Groups[1].Value);
            else if (Row().Match(line) is { Success: true } row)
                sections.Add($"{heading}.{row.Groups[1].Value}");
        }

        return sections;
    }

    /// <summary>Each line of every Markdown file, and each comment of every source file, with its place.</summary>
    private static IEnumerable<(string Place, string Text)> Prose() =>
        from path in Repository.Files("*.cs").Concat(Repository.Files("*.md"))
        from line in File.ReadLines(path).Index()
        let begin = path.EndsWith(".md", StringComparison.Ordinal) ? 0 : line.Item.IndexOf("//", StringComparison.Ordinal)
        where begin >= 0
        select ($"{Path.GetRelativePath(Repository.Top(), path)}:{line.Index + 1}", line.Item[begin..]);

    /// <summary>(http-core 5.2), (http-core 2.3, 5.1, dns 7), (gossip-raft 2; words).</summary>
    [GeneratedRegex(@"\((?<item>[a-z]+(?:-[a-z]+)* \d+(?:\.\d+)*)(?:, (?<item>(?:[a-z]+(?:-[a-z]+)* )?\d+(?:\.\d+)*))*(?=[);])")]
    private static partial Regex Citation();

    [GeneratedRegex(@"^#+ (\d+(?:\.\d+)*)\.? ")]
    private static partial Regex Heading();

    [GeneratedRegex(@"^(?:\| )?(\d+)(?:\.| \|) ")]
    private static partial Regex Row();
}
