using System.Globalization;
using Praetor.Core.Codec;

namespace Praetor.Core.Filtering;

/// <summary>
/// Collects parsing errors. Errors of rules are kept in order, even if another alternative succeeds. If there are none, the refusal lists
/// the tokens expected at the farthest position (http-core 4.3).
/// </summary>
internal sealed class FilterFailures(string text, bool listsExpected)
{
    private const string EndOfText = "EOF";

    /// <summary>Maximum number of listed errors; an expression may contain thousands.</summary>
    private const int MaxErrors = 32;

    private readonly List<(int Position, string Rule, string Cause)> _errors = [];
    private readonly List<(string Symbol, bool IsLiteral)> _expected = [];
    private int _farthest;
    private bool _endExpected;

    /// <summary>True if there is an error. The expression is then invalid, even if another alternative fits.</summary>
    internal bool HasErrors => _errors.Count > 0;

    /// <summary>Records that a literal was expected at a position.</summary>
    internal void ExpectedLiteral(int position, string literal) => Expected(position, (literal, true));

    /// <summary>Records that a character of a class was expected at a position.</summary>
    internal void ExpectedClass(int position, string characterClass) => Expected(position, (characterClass, false));

    /// <summary>Records that the end was expected at a position.</summary>
    internal void ExpectedEnd(int position)
    {
        if (Reach(position))
            _endExpected = true;
    }

    /// <summary>Records an error of a rule at a position; duplicates are ignored.</summary>
    internal void Error(int position, string rule, string cause)
    {
        if (_errors.Count < MaxErrors && !_errors.Contains((position, rule, cause)))
            _errors.Add((position, rule, cause));
    }

    /// <summary>Describes all errors by line, or the tokens expected at the farthest position.</summary>
    internal string Describe()
    {
        if (HasErrors)
            return string.Join('\n', _errors.ConvertAll(e => $"{Place(e.Position)}: rule \"{e.Rule}\": {e.Cause}"));
        var names = _expected.ConvertAll(static e => e.IsLiteral ? GoQuote.Quote(e.Symbol) : e.Symbol);
        names.Sort(StringComparer.Ordinal);
        if (_endExpected)
            names.Add(EndOfText);
        var list = names.Count == 1 ? names[0] : string.Join(", ", names[..^1]) + " or " + names[^1];
        return $"{Place(_farthest)}: no match found, expected: {list}";
    }

    private void Expected(int position, (string Symbol, bool IsLiteral) terminal)
    {
        if (listsExpected && Reach(position) && !_expected.Contains(terminal))
            _expected.Add(terminal);
    }

    private bool Reach(int position)
    {
        if (position > _farthest)
        {
            _farthest = position;
            _expected.Clear();
            _endExpected = false;
        }
        return position == _farthest;
    }

    /// <summary>Formats a position as line:column (byte offset). A line break is column 0 of the next line.</summary>
    private string Place(int position)
    {
        var (line, column, offset) = (1, 0, 0);
        foreach (var rune in text.AsSpan(0, position).EnumerateRunes())
        {
            (line, column) = rune.Value == '\n' ? (line + 1, 0) : (line, column + 1);
            offset += rune.Utf8SequenceLength;
        }
        (line, column) = position < text.Length && text[position] == '\n' ? (line + 1, 0) : (line, column + 1);
        return string.Create(CultureInfo.InvariantCulture, $"{line}:{column} ({offset})");
    }
}
