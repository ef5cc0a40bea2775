using System.Globalization;
using System.Text.RegularExpressions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Ui;

/// <summary>Colours of the web UI can be told apart by everybody (ui 3.3). Computed from the style sheet that browsers get.</summary>
public sealed partial class ColourTests
{
    private const double ForText = 4.5;
    private const double ForControls = 3;

    public static TheoryData<string, string, string, double> Pairs()
    {
        var pairs = new TheoryData<string, string, string, double>();
        foreach (string theme in new[] { "light", "dark" })
        {
            foreach (string text in new[] { "text", "dim", "accent", "ok", "warn", "bad", "info" })
            {
                foreach (string behind in new[] { "bg", "soft", "sel" })
                    pairs.Add(theme, text, behind, ForText);
            }

            foreach (string behind in new[] { "ok-bg", "warn-bg", "bad-bg", "add", "remove" })
                pairs.Add(theme, "text", behind, ForText);
            pairs.Add(theme, "edge", "bg", ForControls);
            pairs.Add(theme, "edge", "sel", ForControls);
        }

        return pairs;
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public void Colours_differ_enough(string theme, string front, string behind, double least)
    {
        Dictionary<string, string> colours = ColoursOf(theme);
        (double a, double b) = (Luminance(colours[front]), Luminance(colours[behind]));
        Assert.InRange((Math.Max(a, b) + 0.05) / (Math.Min(a, b) + 0.05), least, 21);
    }

    [Fact]
    public void Dark_by_choice_is_dark_by_the_system()
    {
        string[] dark = [.. Blocks().Where(static block => block.Contains("--bg: #111418", StringComparison.Ordinal)).Select(static block => string.Join(';', Colour().Matches(block).Select(static match => match.Value)))];
        Assert.Equal(2, dark.Length);
        Assert.Equal(dark[0], dark[1]);
    }

    private static Dictionary<string, string> ColoursOf(string theme) =>
        Colour().Matches(Blocks().First(block => block.Contains(theme == "light" ? "--bg: #fff" : "--bg: #111418", StringComparison.Ordinal))).ToDictionary(static match => match.Groups[1].Value, static match => match.Groups[2].Value);

    private static string[] Blocks() => File.ReadAllText(Path.Combine(Repository.Top(), "api", "Ui", "Assets", "style.css")).Split('}');

    /// <summary>Relative luminance as WCAG defines it.</summary>
    private static double Luminance(string colour)
    {
        string digits = colour.Length == 3 ? string.Concat(colour.Select(static digit => new string(digit, 2))) : colour;
        double[] parts = [.. Enumerable.Range(0, 3).Select(i => int.Parse(digits.AsSpan(i * 2, 2), NumberStyles.HexNumber, CultureInfo.InvariantCulture) / 255.0).Select(static part => part <= 0.04045 ? part / 12.92 : Math.Pow((part + 0.055) / 1.055, 2.4))];
        return (0.2126 * parts[0]) + (0.7152 * parts[1]) + (0.0722 * parts[2]);
    }

    [GeneratedRegex("--([a-z-]+): #([0-9a-f]{3,6})")]
    private static partial Regex Colour();
}
