using System.Diagnostics.Metrics;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Doctor;
using Praetor.Runtime;

namespace Praetor.Api.Hosting;

/// <summary>Takes the failures of an agent's duties to its log, its metrics and the doctor. Thread-safe.</summary>
internal sealed partial class AgentFailures(ILogger log, TimeProvider time)
{
    /// <summary>Each cause of a duty is a finding of its own.</summary>
    private const int MaxCauses = 5;

    private const int MaxCauseLength = 500;

    private readonly TaskCompletionSource<Exception> _fatal = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Also the lock for itself and for <see cref="_states"/>.</summary>
    private readonly Dictionary<string, History> _byDuty = [];
    private readonly Dictionary<DutyState, FailingState> _states = [];
    private readonly ChangeSignal _failed = new();
    private volatile Counter<long>? _counter;

    /// <summary>The log for failures. That of a front is replaced when its agent takes over.</summary>
    public ILogger Log { get; set; } = log;

    /// <summary>Completes with the first failure that must end the agent.</summary>
    public Task<Exception> Fatal => _fatal.Task;

    /// <summary>Completes at the next failure.</summary>
    public Task Next => _failed.Next;

    /// <summary>True while a failure may become lasting by time alone, without <see cref="Next"/>.</summary>
    public bool HasFailingStates
    {
        get
        {
            lock (_byDuty)
                return _states.Count > 0;
        }
    }

    private long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>Takes the failures of the whole process.</summary>
    /// <param name="output">Writes the queued log lines when it is disposed.</param>
    public void TakeOverProcess(IDisposable output)
    {
        Duties.ProcessReceiver = Report;
        ILogger ofOutput = Log;
        // The runtime aborts the process next. It writes only to standard error, which log_file and syslog do not get.
        AppDomain.CurrentDomain.UnhandledException += (_, unhandled) =>
        {
            if (unhandled.ExceptionObject is Exception cause)
                Died(ofOutput, cause.Message, cause);
            output.Dispose();
        };
    }

    /// <summary>Counts failures from now on. The count begins with 0, so that an alert has a series before the first one.</summary>
    public void Observe(Meter meter)
    {
        // Counter [duty]: Failures of background tasks, which then restart.
        _counter = meter.CreateCounter<long>("background.failed");
        _counter.Add(0);
        // Gauge: Kinds of background tasks that keep failing, such as the reload or replication. The doctor names them.
        meter.CreateObservableGauge("background.failing", () => (long)Lasting().Count);
    }

    /// <summary>Returns the names of the duties that keep failing, in order, but the reload first: gossip has room for few.</summary>
    public List<string> Lasting()
    {
        List<string> names = [];
        lock (_byDuty)
        {
            foreach ((string name, History history) in _byDuty)
            {
                if (history.Faults.KeepsFailing(NowMs))
                    names.Add(name);
            }

            names.AddRange(LastingStates().Select(static each => each.Name));
        }

        return [.. names.Distinct().OrderBy(static name => name != DutyChecks.Reload).ThenBy(static name => name, StringComparer.Ordinal)];
    }

    /// <summary>Returns the first causes of a duty that keeps failing, each as one line. Only a <see cref="DutyState"/> has one.</summary>
    public List<string> CausesOf(string duty)
    {
        lock (_byDuty)
        {
            IEnumerable<string> causes = LastingStates().Where(each => each.Name == duty).Select(static each => each.Cause);
            return [.. causes.Distinct().Order(StringComparer.Ordinal).Take(MaxCauses).Select(AsLine)];
        }
    }

    /// <summary>Logs and counts a failure.</summary>
    public void Report(DutyFailure failure) => Report(failure, Log);

    /// <summary>The same with another log, such as the quiet one of an agent that waits for its switch.</summary>
    public void Report(DutyFailure failure, ILogger target)
    {
        try
        {
            if (failure.State is { } state)
                NoteState(state, failure);
            else
                Note(failure, target);
        }
        catch (OutOfMemoryException)
        {
            // The report is lost. An exception from here would end the duty's retries, or the process.
        }

        if (failure.Outcome == DutyOutcome.Fatal)
            _fatal.TrySetResult(failure.Cause);
    }

    /// <summary>True for an outage or a refused token. Those have findings of their own, which end as soon as their cause does.</summary>
    private static bool HasOtherFinding(Exception cause) =>
        cause is not (ObjectDisposedException or SocketException)
        && (FailureLevel.IsExpected(cause) || FailedWrite.CanRetry(cause) || cause.ToFailure().IsOfToken);

    private static string AsLine(string cause)
    {
        string line = string.Join(' ', cause.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries));
        return GoQuote.Printable(line[..Math.Min(line.Length, MaxCauseLength)]);
    }

    /// <summary>Also forgets those that have lapsed. Call it under the lock.</summary>
    private List<FailingState> LastingStates()
    {
        long nowMs = NowMs;
        List<FailingState> lasting = [];
        foreach ((DutyState state, FailingState failing) in _states)
        {
            if (failing.HasLapsed(nowMs))
                _states.Remove(state);
            else if (failing.Lasts(nowMs))
                lasting.Add(failing);
        }

        return lasting;
    }

    private void NoteState(DutyState state, DutyFailure failure)
    {
        lock (_byDuty)
        {
            long nowMs = NowMs;
            long firstMs = _states.Remove(state, out FailingState? before) && !before.HasLapsed(nowMs) ? before.FirstMs : nowMs;
            if (failure.Outcome == DutyOutcome.Lasts)
                _states[state] = new FailingState(state, failure.Name, failure.Cause.Message, firstMs, nowMs);
        }

        _failed.Raise();
    }

    private void Note(DutyFailure failure, ILogger target)
    {
        History? history;
        lock (_byDuty)
        {
            if (!_byDuty.TryGetValue(failure.Name, out history))
                _byDuty[failure.Name] = history = new History();
            if (failure.Outcome != DutyOutcome.Handled || !HasOtherFinding(failure.Cause))
                history.AddUnlessElection(failure.Cause, NowMs);
        }

        _counter?.Add(1, KeyValuePair.Create<string, object?>("duty", failure.Name));
        _failed.Raise();
        if (failure.Outcome != DutyOutcome.Handled)
            Write(failure, history.Lines, target);
    }

    private void Write(DutyFailure failure, LogPace pace, ILogger target)
    {
        if (!pace.MayWrite(0, NowMs, out long leftOut) && failure.Outcome != DutyOutcome.Fatal)
            return;
        LogLevel level = FailedWrite.LevelOf(failure.Cause);
        string duty = failure.Name + LogPace.More(leftOut);
        if (failure.Outcome == DutyOutcome.Restarted)
            LoopFailed(target, level, failure.Cause, duty);
        else
            TaskFailed(target, level, failure.Cause, duty);
    }

    [LoggerMessage(14, LogLevel.Critical, "A part of the agent died; shutting down: error={Error}")]
    public static partial void Died(ILogger logger, string error, Exception fault);

    [LoggerMessage(EventId = 40, Message = "background task failed: duty={Duty}")]
    private static partial void TaskFailed(ILogger logger, LogLevel level, Exception cause, string duty);

    [LoggerMessage(EventId = 308, Message = "background duty failed, beginning again: duty={Duty}")]
    private static partial void LoopFailed(ILogger logger, LogLevel level, Exception cause, string duty);

    private sealed record FailingState(DutyState State, string Name, string Cause, long FirstMs, long LastMs)
    {
        public bool HasLapsed(long nowMs) => State.Lapse is { } lapse && nowMs - LastMs > lapse.TotalMilliseconds;

        /// <summary>Work that cannot tell its success is only known to have failed until its last report.</summary>
        public bool Lasts(long nowMs) => (State.Lapse is null ? nowMs : LastMs) - FirstMs >= State.Patience.TotalMilliseconds;
    }

    private sealed class History
    {
        public FailureTimes Faults { get; } = new();

        /// <summary>Limits the log lines, because clients may be able to trigger the fault.</summary>
        public LogPace Lines { get; } = new(1);

        public void AddUnlessElection(Exception cause, long nowMs)
        {
            if (FailedWrite.LevelOf(cause) == LogLevel.Error)
                Faults.Add(nowMs);
        }
    }
}
