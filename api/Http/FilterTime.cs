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
    public static RegexUse Regexes { get; } = new(s_quick, Bind) { IsBounded = true };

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

    private static Predicate<string> Bind(CachedRegex quick)
    {
        CachedRegex? patient = null;
        return text =>
        {
            TimeSpan longest = s_allowance.Longest;
            ThrowIfOver(longest == TimeSpan.Zero ? s_quick : longest);
            return longest == TimeSpan.Zero
                ? quick.IsMatch(text)
                : (patient ??= new CachedRegex(quick.Expression, longest)).IsMatch(text);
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

/// <summary>A filter took too long. Answered with 500.</summary>
internal sealed class FilterTimeException(TimeSpan longest)
    : Exception($"The filter took longer than {longest.TotalSeconds:0.###} seconds: use simpler regular expressions, or other parameters that leave fewer rows");
