using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Runtime;

namespace Praetor.Api.Cli.Agent;

/// <summary>Takes the failures that no part of an agent handles to its log and metrics. Thread-safe.</summary>
internal sealed class AgentFailures(ILogger log, TimeProvider time)
{
    private readonly TaskCompletionSource<Exception> _fatal = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>A fault that clients can trigger must not flood the log.</summary>
    private readonly LogPace _pace = new(1);

    /// <summary>Counts the failures; null until the agent has started.</summary>
    public Meter? Meter { get; set; }

    /// <summary>Completes with the first failure that must end the agent.</summary>
    public Task<Exception> Fatal => _fatal.Task;

    /// <summary>Takes the failures of the whole process.</summary>
    /// <param name="output">Writes the queued log lines when it is disposed.</param>
    public void TakeOverProcess(IDisposable output)
    {
        BackgroundTasks.Report = Report;
        // The runtime aborts the process next. It writes only to standard error, which log_file and syslog do not get.
        AppDomain.CurrentDomain.UnhandledException += (_, unhandled) =>
        {
            if (unhandled.ExceptionObject is Exception cause)
                ProcessLog.Died(log, cause.Message, cause);
            output.Dispose();
        };
    }

    /// <summary>Logs and counts a failure.</summary>
    public void Report(BackgroundFailure failure)
    {
        BackgroundLoop.CountFailure(Meter, failure.Name);
        long leftOut = 0;
        if (failure.IsFatal || _pace.MayWrite(0, (long)time.GetElapsedTime(0).TotalMilliseconds, out leftOut))
        {
            LogLevel level = FailedWrite.LevelOf(failure.Cause);
            string duty = failure.Name + LogPace.More(leftOut);
            ProcessLog.TaskFailed(log, level, failure.Cause, duty);
        }

        if (failure.IsFatal)
            _fatal.TrySetResult(failure.Cause);
    }
}
