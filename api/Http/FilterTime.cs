using System.Diagnostics;
using System.Text.RegularExpressions;
using Praetor.Core;
using Praetor.Core.Filtering;

namespace Praetor.Api.Http;

/// <summary>
/// Limits the time for the filter of one answer. Clients choose both regular expressions and texts, so a match may take seconds. An answer is first rendered with a short
/// limit, so that it does not delay other requests. If that is not enough, it is rendered again with a much longer limit, but only a few of these run at a time.
/// Thread-safe.
/// </summary>
/// <param name="longest">Filters that take longer are refused.</param>
#pragma warning disable CA1001 // SemaphoreSlim holds no handle unless AvailableWaitHandle is used.
internal sealed class FilterTime(TimeSpan longest)
#pragma warning restore CA1001
{
    /// <summary>Enough for nearly every filter.</summary>
    private static readonly TimeSpan s_quick = TimeSpan.FromMilliseconds(50);

    [ThreadStatic]
    private static Allowance s_allowance;

    private readonly SemaphoreSlim _turns = new(HostShape.Current.FilterTurns);

    /// <summary>Time limit of the answer that the current thread renders.</summary>
    private struct Allowance
    {
        public long Started;
        public TimeSpan Longest;
        public CancellationToken Aborted;
    }

    /// <summary>
    /// Creates regular expressions with the time limit of the answer. They throw <see cref="RegexMatchTimeoutException"/> when it has passed, and
    /// <see cref="OperationCanceledException"/> when the client disconnects.
    /// </summary>
    public static RegexUse Regexes { get; } = new(s_quick, Bind);

    /// <summary>True if the maximum number of slow filters is running.</summary>
    public bool IsBusy => _turns.CurrentCount == 0;

    /// <summary>Sets the short limit for the next answer of this thread. It starts with the first regular expression.</summary>
    public static void Begin() => s_allowance.Started = 0;

    /// <summary>Waits for a turn, and renders with the long limit.</summary>
    /// <exception cref="FilterTimeException">The filter took too long.</exception>
    /// <exception cref="OperationCanceledException">The client has disconnected.</exception>
    public async ValueTask<T> TakeTurnAsync<T>(Func<T> render, CancellationToken aborted)
    {
        await _turns.WaitAsync(aborted).ConfigureAwait(false);
        try
        {
            s_allowance = new Allowance { Longest = longest, Aborted = aborted };
            return render();
        }
        catch (RegexMatchTimeoutException)
        {
            throw new FilterTimeException(longest);
        }
        finally
        {
            s_allowance = default;
            _turns.Release();
        }
    }

    /// <summary>The limit of a compiled expression cannot change, so a longer limit needs another object.</summary>
    private static Predicate<string> Bind(Regex regex)
    {
        var quick = new LimitedRegex(regex.ToString(), regex.Options, s_quick, regex);
        LimitedRegex? patient = null;
        return text =>
        {
            TimeSpan longest = s_allowance.Longest;
            ThrowIfOver(longest == TimeSpan.Zero ? s_quick : longest);
            return longest == TimeSpan.Zero
                ? quick.IsMatch(text)
                : (patient ??= new LimitedRegex(regex.ToString(), regex.Options, longest, null)).IsMatch(text);
        };
    }

    private static void ThrowIfOver(TimeSpan limit)
    {
        s_allowance.Aborted.ThrowIfCancellationRequested();
        if (s_allowance.Started == 0)
            s_allowance.Started = Stopwatch.GetTimestamp();
        else if (Stopwatch.GetElapsedTime(s_allowance.Started) > limit)
            throw new RegexMatchTimeoutException();
    }
}

/// <summary>
/// A regular expression with a time limit. After a time-out, .NET's object can return wrong results (seen in .NET 10). Therefore it is replaced, and concurrent matches on it
/// count as timed out. Thread-safe.
/// </summary>
internal sealed class LimitedRegex(string pattern, RegexOptions options, TimeSpan limit, Regex? first)
{
    private Regex? _regex = first;

    /// <exception cref="RegexMatchTimeoutException">The match took too long.</exception>
    public bool IsMatch(string text)
    {
        Regex regex = Volatile.Read(ref _regex) ?? (_regex = new Regex(pattern, options, limit));
        try
        {
            bool isMatch = regex.IsMatch(text);
            return ReferenceEquals(regex, Volatile.Read(ref _regex)) ? isMatch : throw new RegexMatchTimeoutException();
        }
        catch (RegexMatchTimeoutException)
        {
            Interlocked.CompareExchange(ref _regex, null, regex);
            throw;
        }
    }
}

/// <summary>A filter took too long. Answered with 500.</summary>
internal sealed class FilterTimeException(TimeSpan longest)
    : Exception($"The filter took longer than {longest.TotalSeconds:0.###} seconds: use simpler regular expressions, or other parameters that leave fewer rows");
