using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core;

namespace Praetor.Runtime;

/// <summary>
/// Runs a background duty. A failure is logged and counted, and the duty restarts. It never ends the agent, because DNS, API and checks
/// matter more than any duty. Only an error in a server's log, vote or state ends the process (<c>ServerRuntime.Stopped</c>).
/// </summary>
public static class BackgroundLoop
{
    private const string Failures = "background.failed"; // Counter [duty]: Failures of background tasks, which then restart.

    private static readonly Backoff s_backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    /// <summary>
    /// Runs a duty on the thread pool until it returns or <paramref name="stopping"/> is cancelled. The task never faults.
    /// </summary>
    /// <param name="name">Name of the duty in log and metrics.</param>
    /// <param name="loop">The duty; called again after it has thrown.</param>
    /// <param name="time">Clock for the pauses, which grow with each failure.</param>
    /// <param name="logger">Log. Without one, failures go to <see cref="BackgroundTasks.Report"/>.</param>
    /// <param name="meter">Counts failures. Optional.</param>
    /// <param name="stopping">Ends the duty.</param>
    public static Task Run(
        string name, Func<Task> loop, TimeProvider time, ILogger? logger, Meter? meter, CancellationToken stopping) => Task.Run(async () =>
    {
        int failures = 0;
        while (true)
        {
            long begun = time.GetTimestamp();
            try
            {
                await loop().ConfigureAwait(false);
                return;
            }
#pragma warning disable CA1031 // Catch everything: an exception missing from a list would end the agent.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                if (stopping.IsCancellationRequested)
                    return;
                if (logger is null)
                    BackgroundTasks.Report(new BackgroundFailure(name, failure, IsFatal: false));
                else
                    RuntimeLog.DutyFailed(logger, FailedWrite.LevelOf(failure), failure, name);
                CountFailure(meter, name);
            }

            failures = time.GetElapsedTime(begun) > s_backoff.Longest ? 1 : failures + 1;
            await Task.Delay(s_backoff.After(failures), time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }, CancellationToken.None);

    /// <summary>Reports the count of failures as 0, so that an alert has a series before the first one.</summary>
    public static void Observe(Meter meter) => meter.CreateCounter<long>(Failures).Add(0);

    /// <summary>Counts a failure that a duty has logged and will retry itself.</summary>
    public static void CountFailure(Meter? meter, string name) =>
        meter?.CreateCounter<long>(Failures).Add(1, KeyValuePair.Create<string, object?>("duty", name));
}
