namespace Praetor.Core;

/// <summary>The failure of work that no caller awaits.</summary>
/// <param name="Name">Name of the work in log and metrics.</param>
/// <param name="Cause">The exception.</param>
/// <param name="IsFatal">True if nothing repeats the work, so that the process must end.</param>
public sealed record BackgroundFailure(string Name, Exception Cause, bool IsFatal);

/// <summary>
/// Reports the failures of tasks that no caller awaits, which the runtime would drop. Loops that can begin again use
/// <c>BackgroundLoop</c>. Timers and threads need neither, because an exception there ends the process. Thread-safe.
/// </summary>
public static class BackgroundTasks
{
    private const TaskContinuationOptions AtOnce = TaskContinuationOptions.ExecuteSynchronously;

    /// <summary>Receives each failure. The process sets it: it logs the failure, and ends if that is fatal.</summary>
    public static Action<BackgroundFailure> Report { get; set; } = static _ => { };

    /// <summary>For work that its next connection, request or timer starts again. An exception is logged, but a cancellation not.</summary>
    public static void Detach(this Task task, string name)
    {
        if (!task.IsCompletedSuccessfully)
            task.ContinueWith(ReportFault, name, CancellationToken.None, AtOnce, TaskScheduler.Default);
    }

    /// <summary>For work that nothing repeats. An exception or a cancellation before the stop ends the process. Returns the task.</summary>
    public static Task Vital(this Task task, string name, CancellationToken stopping)
    {
        task.ContinueWith(ended =>
        {
            if (!ended.IsCompletedSuccessfully && !stopping.IsCancellationRequested)
                Report(new BackgroundFailure(name, ended.Exception?.InnerException ?? new TaskCanceledException(ended), IsFatal: true));
        }, CancellationToken.None, AtOnce, TaskScheduler.Default);
        return task;
    }

    private static void ReportFault(Task ended, object? name)
    {
        if (ended.Exception?.InnerException is { } cause)
            Report(new BackgroundFailure((string)name!, cause, IsFatal: false));
    }
}
