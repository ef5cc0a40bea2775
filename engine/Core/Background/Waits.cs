namespace Praetor.Core.Background;

#pragma warning disable RS0030 // These replace the banned calls.

/// <summary>
/// Waits that take any duration. Those of the runtime throw for a negative one, and above 49.7 days. Here a negative duration has already
/// passed, except for <see cref="Timeout.InfiniteTimeSpan"/>. A delay takes its whole time, and a time limit ends after 49 days at most.
/// </summary>
public static class Waits
{
    /// <summary>The longest time for which a timer of the runtime is set.</summary>
    internal static TimeSpan LongestStep => TimeSpan.FromDays(49);

    /// <summary>Completes after the duration.</summary>
    public static Task Delay(this TimeProvider time, TimeSpan duration, CancellationToken cancellation = default) =>
        duration > LongestStep ? DelayInStepsAsync(time, duration, cancellation) : Task.Delay(Clamp(duration), time, cancellation);

    /// <summary>Returns a source that is cancelled after the limit.</summary>
    public static CancellationTokenSource Deadline(this TimeProvider time, TimeSpan limit) => new(Clamp(limit), time);

    /// <summary>Cancels the source after the limit, in place of an earlier deadline.</summary>
    public static void SetDeadline(this CancellationTokenSource source, TimeSpan limit) => source.CancelAfter(Clamp(limit));

    /// <summary>Waits for a task.</summary>
    /// <exception cref="TimeoutException">The limit has passed.</exception>
    public static Task WithinAsync(this Task task, TimeSpan limit, TimeProvider time, CancellationToken cancellation = default) =>
        task.WaitAsync(Clamp(limit), time, cancellation);

    /// <inheritdoc cref="WithinAsync(Task, TimeSpan, TimeProvider, CancellationToken)"/>
    public static Task<T> WithinAsync<T>(this Task<T> task, TimeSpan limit, TimeProvider time, CancellationToken cancellation = default) =>
        task.WaitAsync(Clamp(limit), time, cancellation);

    /// <summary>Returns regular ticks for a loop to await.</summary>
    public static PeriodicTimer Ticker(this TimeProvider time, TimeSpan period) => new(Clamp(AsPeriod(period)), time);

    /// <summary>Reads a setting that is off unless it is positive: returns the longest limit in its place.</summary>
    public static TimeSpan OrLongest(this TimeSpan limit) => limit > TimeSpan.Zero ? Clamp(limit) : LongestStep;

    /// <summary>Starts several waits, and ends the others when the first has ended. Ignores their failures.</summary>
    public static async Task FirstOfAsync(Func<CancellationToken, Task[]> start, CancellationToken cancellation)
    {
        using var others = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task[] waits = start(others.Token);
        await Task.WhenAny(waits).ConfigureAwait(false);
        await others.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Returns the nearest duration that a timer of the runtime takes.</summary>
    internal static TimeSpan Clamp(TimeSpan span) =>
        span == Timeout.InfiniteTimeSpan ? span : TimeSpan.FromTicks(Math.Clamp(span.Ticks, 0, LongestStep.Ticks));

    /// <summary>Raises a period to a millisecond. The runtime would refuse a shorter one, or never repeat it.</summary>
    internal static TimeSpan AsPeriod(TimeSpan period) => TimeSpan.FromTicks(Math.Max(period.Ticks, TimeSpan.TicksPerMillisecond));

    private static async Task DelayInStepsAsync(TimeProvider time, TimeSpan duration, CancellationToken cancellation)
    {
        long begun = time.GetTimestamp();
        for (TimeSpan left = duration; left >= TimeSpan.FromMilliseconds(1); left = duration - time.GetElapsedTime(begun))
            await Task.Delay(Clamp(left), time, cancellation).ConfigureAwait(false);
    }
}
