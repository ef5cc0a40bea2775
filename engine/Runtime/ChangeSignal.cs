namespace Praetor.Runtime;

/// <summary>Signals waiting tasks that a condition may have changed. Costs nothing without them. Thread-safe.</summary>
public sealed class ChangeSignal
{
    private TaskCompletionSource? _next;

    /// <summary>Completes at the next <see cref="Raise"/>. Get this task first, then check the condition, then wait.</summary>
    public Task Next
    {
        get
        {
            if (Volatile.Read(ref _next) is { } waiting)
                return waiting.Task;
            var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return (Interlocked.CompareExchange(ref _next, created, null) ?? created).Task;
        }
    }

    /// <summary>Completes the current task.</summary>
    public void Raise() => Interlocked.Exchange(ref _next, null)?.TrySetResult();
}
