using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace Praetor.Core.Filtering;

/// <summary>
/// A regular expression of <see cref="GoRegex"/> that takes little memory: its compiled form is in a <see cref="RegexCache"/>, and is made
/// again when that has evicted it. Thread-safe.
/// </summary>
/// <param name="expression">It must compile.</param>
/// <param name="maxMatchTime">A longer match throws <see cref="RegexMatchTimeoutException"/>. The default is some seconds.</param>
/// <param name="cache">The default is that of the process.</param>
public sealed class CachedRegex(string expression, TimeSpan? maxMatchTime = null, RegexCache? cache = null)
{
    /// <summary>A match that allocates more has added states to the automaton. Less is its result.</summary>
    private const int ResultBytes = 1024;

    private readonly RegexKey _key = new(expression, maxMatchTime ?? GoRegex.MaxMatchTime);
    private CompiledRegex? _compiled;

    /// <summary>The expression, in Go's syntax.</summary>
    public string Expression => _key.Expression;

    private RegexCache Cache => cache ?? RegexCache.OfProcess;

    /// <summary>Returns an expression that compiles, or the error of <see cref="GoRegex.TryCompile"/>.</summary>
    public static bool TryCreate(
        string expression, [NotNullWhen(true)] out CachedRegex? regex, [NotNullWhen(false)] out string? error,
        TimeSpan? maxMatchTime = null)
    {
        regex = new CachedRegex(expression, maxMatchTime);
        error = null;
        try
        {
            regex.Load(out _);
            return true;
        }
        catch (FormatException wrong)
        {
            regex = null;
            error = wrong.Message;
            return false;
        }
    }

    /// <summary>True if it matches anywhere in a text.</summary>
    public bool IsMatch(ReadOnlySpan<char> text) => Run(text, static (regex, text) => regex.IsMatch(text));

    /// <summary>Returns the first match in a text.</summary>
    public Match Match(string text) => Run(text, static (regex, text) => regex.Match(text));

    private CompiledRegex Load(out Regex regex)
    {
        if (_compiled is not { Regex: { } found } known)
            return _compiled = Cache.Get(_key, out regex);
        regex = found;
        return known;
    }

    private TResult Run<TText, TResult>(TText text, Func<Regex, TText, TResult> match) where TText : allows ref struct
    {
        while (true)
        {
            CompiledRegex compiled = Load(out Regex regex);
            long before = GC.GetAllocatedBytesForCurrentThread();
            TResult result;
            try
            {
                result = match(regex, text);
            }
            catch (RegexMatchTimeoutException)
            {
                compiled.HasTimedOut = true;
                Cache.Evict(compiled);
                throw;
            }

            long bytes = GC.GetAllocatedBytesForCurrentThread() - before;
            if (bytes > ResultBytes)
                Cache.Count(compiled, bytes);
            // Otherwise another thread has spoiled the object during this match.
            if (!compiled.HasTimedOut)
                return result;
        }
    }
}
