using System.Globalization;
using System.Text.RegularExpressions;

namespace Praetor.Tests.Executable.Guides;

/// <summary>A command of a page (a line with <c>$</c>, continued with <c>></c>) and the output that stands below it.</summary>
internal sealed partial record GuideStep(string Command, List<string> Output)
{
    /// <summary>Zero, unless the command has the comment <c># exit code N</c>.</summary>
    public int ExitCode =>
        ExitComment().Match(Command) is { Success: true } comment ? int.Parse(comment.Groups[1].Value, CultureInfo.InvariantCulture) : 0;

    /// <summary>Whether the command changes nothing, so that it may be repeated. Unknown commands count as writes.</summary>
    public bool IsRead => !Command.Contains('\n', StringComparison.Ordinal) && Command.Split("; ").All(Reader().IsMatch);

    /// <summary>An election may interrupt a step of a move at any time. The page then tells the reader to repeat it.</summary>
    public bool IsStepOfMove => Command.StartsWith("praetor move ", StringComparison.Ordinal);

    public bool StartsDevAgent => Command.StartsWith("praetor agent -dev", StringComparison.Ordinal);

    /// <summary>Blocks without a command are files or logs, and are left out.</summary>
    public static List<GuideStep> Parse(IEnumerable<string> page)
    {
        var steps = new List<GuideStep>();
        bool isOpen = false;
        foreach (string line in page.Where(line => line.Length > 0))
        {
            bool isCode = line.StartsWith("    ", StringComparison.Ordinal);
            bool isCommand = line.StartsWith("    $ ", StringComparison.Ordinal);
            isOpen = isCommand || (isOpen && isCode);
            if (isCommand)
                steps.Add(new GuideStep(line[6..], []));
            else if (isOpen && line.StartsWith("    > ", StringComparison.Ordinal))
                steps[^1] = new GuideStep(steps[^1].Command + "\n" + line[6..], []);
            else if (isOpen)
                steps[^1].Output.Add(line[4..]);
        }

        return steps;
    }

    /// <summary>
    /// Ids, addresses, indexes, the width of columns, and numbers of several digits may differ.
    /// A line <c>...</c> stands for any number of lines, and <c>...</c> in a line for any part of it.
    /// </summary>
    public bool Matches(List<string> printed, int exitCode) => exitCode == ExitCode && Regex.IsMatch(
        string.Concat(Comparable(printed).Select(line => line + "\n")), $@"\A{string.Concat(Comparable(Output).Select(Pattern))}\z");

    private static string Pattern(string line) =>
        line == "..." ? @"(?:.*\n)*" : string.Join(".*", line.Split("...", StringSplitOptions.TrimEntries).Select(Literal)) + @"\n";

    /// <summary>A number that has several digits on the page may be printed with one.</summary>
    private static string Literal(string part) => Regex.Escape(part).Replace("~", "[~1-9]", StringComparison.Ordinal);

    private static IEnumerable<string> Comparable(List<string> lines) =>
        lines.Select(line => Blanks().Replace(Varying().Replace(line, "~"), " ").Trim()).Where(line => line.Length > 0);

    /// <summary>Ids, addresses, indexes, numbers of several digits, digits in words (s1, 10s), and what agents register.</summary>
    [GeneratedRegex(@"\d+ catalog records?|\b[0-9a-f]{8}(?:-[0-9a-f]{4,12})*\b|\d+(?:\.\d+){3}|"
        + @"\d{2,}|(?<=[Ii]ndex\W+|\bid: )\d|(?<=[a-z])\d|\d(?=[a-z])")]
    private static partial Regex Varying();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blanks();

    [GeneratedRegex(@" # exit code (\d+)$")]
    private static partial Regex ExitComment();

    /// <summary>The pages define <c>visit</c>, calls that change nothing, and <c>east</c>, the command line of a second cluster.</summary>
    [GeneratedRegex("""
        ^( (dig|grep|visit)\b
         | cat\ [^>]*$
         | curl\ (?!.*\ -[XdT]\ )(?!.*&$)
         | (praetor|east)\ (members|top|doctor|health|catalog|kv\ get|config\ (list|read)|peering\ list|intention\ (check|match)
             |move\ status|connect\ explain|acl\ (explain|audit)|operator\ (raft\ list-peers|autopilot\ state))\b )
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Reader();
}
