namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>Those who wait for a round of replication that begins after their request. They share the next one. Thread-safe.</summary>
#pragma warning disable CA1001 // The source has no timer and no handle.
internal sealed class RoundRequests
#pragma warning restore CA1001
{
    private readonly Lock _gate = new();
    private volatile CancellationTokenSource _made = new();
    private TaskCompletionSource? _waiting;

    /// <summary>Cancelled while a request waits for its round to begin. It ends pauses, and the wait for a change in the primary.</summary>
    public CancellationToken Made => _made.Token;

    /// <summary>Completes when a whole further round has ended, whatever its result.</summary>
    public async Task WaitAsync(CancellationToken cancellation)
    {
        Task ended;
        CancellationTokenSource made;
        lock (_gate)
        {
            ended = (_waiting ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            made = _made;
        }

        await made.CancelAsync().ConfigureAwait(false);
        await ended.WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Takes the requests for a round that begins now. Complete the result at its end. Null if there are none.</summary>
    public TaskCompletionSource? Take()
    {
        lock (_gate)
        {
            if (_waiting is not { } taken)
                return null;
            _waiting = null;
            _made = new();
            return taken;
        }
    }
}
