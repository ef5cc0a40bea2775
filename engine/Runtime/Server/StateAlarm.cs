namespace Praetor.Runtime.Server;

/// <summary>
/// Stops a server whose state cannot be read. The read that fails raises it, so it does not matter what its caller catches. Thread-safe.
/// </summary>
public sealed class StateAlarm
{
    private readonly TaskCompletionSource<Exception> _raised = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Reports a cause. Only the first counts.</summary>
    public void Raise(Exception cause) => _raised.TrySetResult(cause);

    /// <summary>Passes on the cause, also an earlier one. It uses the thread pool, because the failed reader may hold locks.</summary>
    internal void OnRaised(Action<Exception> stop)
    {
        var raised = _raised.Task.ConfigureAwait(false).GetAwaiter();
        raised.UnsafeOnCompleted(() => stop(raised.GetResult()));
    }
}
