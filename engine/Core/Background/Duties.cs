namespace Praetor.Core.Background;

/// <summary>
/// Owns the loops, timers and tasks of one part. It reports their failures, keeps those from ending the process, and stops and awaits
/// them all when it is disposed. Thread-safe.
/// </summary>
/// <param name="time">Clock of timers and pauses.</param>
/// <param name="receiver">Takes the failures in place of <see cref="ProcessReceiver"/>.</param>
public sealed class Duties(TimeProvider time, Action<DutyFailure>? receiver = null) : IDisposable, IAsyncDisposable
{
    private const TaskContinuationOptions AtOnce = TaskContinuationOptions.ExecuteSynchronously;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);
    private static readonly Backoff s_backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    /// <summary>Also the lock for itself and for <see cref="_isStopped"/>.</summary>
    private readonly HashSet<DutyTimer> _timers = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The loops, tasks and actions of timers under way, and one more until the stop.</summary>
    private int _running = 1;
    private volatile bool _isStopped;

    /// <summary>Takes the failures of the process. While it is null, as in tests, a timer lets its exception pass.</summary>
    public static Action<DutyFailure>? ProcessReceiver { get; set; }

    /// <summary>Owns the tasks that end with their connection or call, and that no stop waits for. It is never disposed.</summary>
#pragma warning disable RS0030 // It has no timers or loops, so it never reads this clock.
    public static Duties OfProcess { get; } = new(TimeProvider.System);
#pragma warning restore RS0030

    /// <summary>Cancelled by the stop.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>Takes the failures of this owner. Null only in tests.</summary>
    public Action<DutyFailure>? Receiver => receiver ?? ProcessReceiver;

    /// <summary>
    /// Runs a duty until it returns or the part stops. After an exception it begins again, with growing pauses. The task never faults.
    /// </summary>
    /// <param name="name">See <see cref="DutyFailure.Name"/>.</param>
    /// <param name="duty">Gets <see cref="Stopping"/>. If events wake it, it takes its rounds from a <see cref="LoopPace"/>.</param>
    /// <param name="beginsHere">Runs it on this thread up to its first wait, and not on the thread pool.</param>
    public Task Loop(string name, Func<CancellationToken, Task> duty, bool beginsHere = false)
    {
        if (!TryEnter())
            return Task.CompletedTask;
        return beginsHere ? SuperviseAsync(name, duty) : Task.Run(() => SuperviseAsync(name, duty));
    }

    /// <summary>Returns a timer that is not yet set.</summary>
    /// <param name="name">See <see cref="DutyFailure.Name"/>.</param>
    /// <param name="action">Runs when the timer is due.</param>
    /// <param name="isVital">An exception aborts the process, because a half-done step would be worse.</param>
    public DutyTimer Timer(string name, Action action, bool isVital = false)
    {
        var timer = new DutyTimer(time, name, action) { Owner = this, IsVital = isVital };
        lock (_timers)
        {
            if (!_isStopped && _timers.Add(timer))
                return timer;
        }

        timer.Dispose();
        return timer;
    }

    /// <summary>Takes over a running task that no caller awaits. Its exception is reported, but its cancellation is not.</summary>
    /// <param name="name">See <see cref="DutyFailure.Name"/>.</param>
    /// <param name="task">Work that its next connection, request or timer starts again.</param>
    /// <param name="isVital">Nothing repeats the work: an exception or a cancellation before the stop ends the process.</param>
    public void Track(string name, Task? task, bool isVital = false)
    {
        if (task is { IsCompletedSuccessfully: false })
            Watch(new TrackedTask(this, name, isVital), task);
    }

    /// <summary>Reports a failure that a duty has caught itself.</summary>
    public void Report(string name, Exception cause, DutyOutcome outcome) => Receiver?.Invoke(new DutyFailure(name, cause, outcome));

    /// <summary>Returns the state of work that knows its failures and its successes. A failure ends with the stop.</summary>
    /// <param name="name">See <see cref="DutyFailure.Name"/>.</param>
    /// <param name="patience">See <see cref="DutyState.Patience"/>.</param>
    public DutyState State(string name, TimeSpan? patience = null) =>
        new(name, Stopping) { Receiver = receiver, Patience = patience ?? DutyState.UsualPatience };

    /// <summary>Ends the timers and cancels <see cref="Stopping"/>, without waiting. A duty may call it.</summary>
    public void Dispose()
    {
        if (!BeginStop())
            return;
        _stopping.Cancel();
        Exit();
    }

    /// <summary>Stops, and waits until nothing runs. A duty of this owner would wait for itself.</summary>
    public async ValueTask DisposeAsync()
    {
        if (BeginStop())
        {
            Track("stop", _stopping.CancelAsync());
            Exit();
        }

        await _ended.Task.ConfigureAwait(false);
    }

    /// <summary>
    /// Stops, and waits for two seconds at most. It is for work that may end only with a part that stops later, such as a write without a
    /// leader. The limit is real time, so that it also passes if the part's clock stands still.
    /// </summary>
#pragma warning disable RS0030
    public async Task StopAsync() =>
        await DisposeAsync().AsTask().WithinAsync(s_patience, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
#pragma warning restore RS0030

    /// <summary>Counts work that the stop must wait for. Returns false after the stop.</summary>
    internal bool TryEnter()
    {
        Interlocked.Increment(ref _running);
        if (!_isStopped)
            return true;
        Exit();
        return false;
    }

    internal void Exit()
    {
        if (Interlocked.Decrement(ref _running) == 0)
            _ended.TrySetResult();
    }

    internal void Forget(DutyTimer timer)
    {
        lock (_timers)
            _timers.Remove(timer);
    }

    /// <summary>Ends the timers. Returns false if the stop has begun before.</summary>
    private bool BeginStop()
    {
        DutyTimer[] timers;
        lock (_timers)
        {
            if (_isStopped)
                return false;
            _isStopped = true;
            timers = [.. _timers];
        }

        foreach (DutyTimer timer in timers)
            timer.Dispose();
        return true;
    }

    private void Watch(TrackedTask tracked, Task task)
    {
        Interlocked.Increment(ref _running);
        task.ContinueWith(static (ended, state) => ((TrackedTask)state!).OnEnded(ended), tracked, default, AtOnce, TaskScheduler.Default);
    }

    private async Task SuperviseAsync(string name, Func<CancellationToken, Task> duty)
    {
        try
        {
            int failures = 0;
            do
            {
                long begun = time.GetTimestamp();
                try
                {
                    await duty(Stopping).ConfigureAwait(false);
                    return;
                }
                catch (Exception cause)
                {
                    if (_isStopped)
                        return;
                    Report(name, cause, DutyOutcome.Restarted);
                }

                failures = time.GetElapsedTime(begun) > s_backoff.Longest ? 1 : failures + 1;
                await time.Delay(s_backoff.After(failures), Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            while (!_isStopped);
        }
        finally
        {
            Exit();
        }
    }

    private sealed class TrackedTask(Duties owner, string name, bool isVital)
    {
        public void OnEnded(Task task)
        {
            Exception? cause = task.Exception?.InnerException;
            if (!isVital && cause is not null)
                owner.Report(name, cause, DutyOutcome.Dropped);
            else if (isVital && !task.IsCompletedSuccessfully && !owner._isStopped)
                owner.Report(name, cause ?? new TaskCanceledException(task), DutyOutcome.Fatal);
            owner.Exit();
        }
    }
}
