using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace Praetor.Core.Filtering;

/// <summary>
/// Regular expressions with the syntax and semantics of RE2 (Go's regexp package), for filters, events and query templates. Matching time
/// is linear in the length of the text. Known differences: <c>\b</c> uses Unicode words, and <c>\p{...}</c> takes only the exact
/// names of scripts and the short names of general categories.
/// </summary>
public static class GoRegex
{
    /// <summary>Maximum length of an expression, in UTF-16 units.</summary>
    internal const int MaxLength = 8192;

    /// <summary>Maximum size of the automaton, in characters and classes after repetitions are expanded.</summary>
    internal const int MaxSize = 10_000;

    /// <summary>
    /// Maximum number of character classes, including dots and escapes such as <c>\d</c>. The automaton's alphabet grows with them.
    /// </summary>
    internal const int MaxClasses = 256;

    /// <summary>Default maximum duration of one match. Even linear time is slow for a large automaton.</summary>
    internal static readonly TimeSpan MaxMatchTime = TimeSpan.FromSeconds(5);

    /// <summary>Maximum nesting of groups.</summary>
    internal const int MaxNesting = 200;

    /// <summary>
    /// Compiles an expression for unanchored matches. Groups are numbered in their order, including named ones. Errors have Go's texts,
    /// such as <c>error parsing regexp: missing closing ]: `[`</c>. A match that exceeds <paramref name="maxMatchTime"/> (default: some
    /// seconds) throws <see cref="RegexMatchTimeoutException"/>.
    /// </summary>
    /// <remarks>Code that applies the log must not allow scripts: stored entries were applied without, and a replay must agree.</remarks>
    public static bool TryCompile(string expression, [NotNullWhen(true)] out Regex? regex, [NotNullWhen(false)] out string? error,
        TimeSpan? maxMatchTime = null, bool allowsScripts = true)
    {
        regex = null;
        if (!GoRegexTranslator.TryTranslate(expression, allowsScripts, out var pattern, out error))
            return false;
        try
        {
            regex = new Regex(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, maxMatchTime ?? MaxMatchTime);
            return true;
        }
        catch (NotSupportedException)
        {
            // The automaton would exceed the limit of the runtime.
            error = GoRegexTranslator.Refusal("expression too large", expression);
            return false;
        }
    }

    /// <summary>
    /// Returns an equal expression that can stand inside a group, and that older ports of RE2 accept: an open <c>\Q</c> is closed, and
    /// groups have no names. A wrong expression is returned as it is.
    /// </summary>
    /// <param name="expression">The expression.</param>
    /// <param name="isForAscii">
    /// It will see only ASCII. Categories and scripts are cut down to that: a port may not know a script, or find a category too large.
    /// </param>
    public static string Portable(string expression, bool isForAscii = false) => GoRegexTranslator.Portable(expression, isForAscii);
}
