using System.Text;
using System.Text.RegularExpressions;

namespace Praetor.Api.Manual.Generator;

/// <summary>Writes a generated page of the manual.</summary>
internal sealed partial class Markdown
{
    private const int Width = 140;

    private readonly StringBuilder _text = new($"{GeneratedFiles.Notice}\n");

    /// <summary>Adds lines as they are, after an empty one.</summary>
    public void Block(string lines) => _text.Append('\n').Append(lines).Append('\n');

    public void Paragraph(string words) => Block(Wrap(words, ""));

    public void List(IEnumerable<string> items) => Block(string.Join('\n', items.Select(static item => Wrap($"- {item}", "  "))));

    public void Table(string head, IEnumerable<string> rows) => Block(string.Join('\n',
        [$"| {head} |", $"|{string.Concat(head.Split('|').Select(static _ => "---|"))}", .. rows.Select(static row => $"| {row} |")]));

    public override string ToString() => _text.ToString();

    /// <summary>Keeps what a terminal shows from being read as markup.</summary>
    public static string Escape(string plain) => Markup().Replace(plain, static found => found.Length > 1 ? found.Value : $"\\{found}");

    /// <summary>Expands <c>a.{b,c}</c> to <c>a.b</c> and <c>a.c</c>.</summary>
    public static IEnumerable<string> Expand(string name) => name.Split(['{', '}'], 3) is [var before, var choices, var after]
        ? choices.Split(',').SelectMany(choice => Expand(before + choice + after))
        : [name];

    public static string Wrap(string words, string indent)
    {
        List<string> lines = [];
        foreach (string word in words.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries))
        {
            if (lines.Count > 0 && lines[^1].Length + word.Length < Width)
                lines[^1] += $" {word}";
            else
                lines.Add(lines.Count == 0 ? word : indent + word);
        }

        return string.Join('\n', lines);
    }

    [GeneratedRegex(@"`[^`]+`|[<*\\]")]
    private static partial Regex Markup();
}
