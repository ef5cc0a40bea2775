namespace Praetor.Api.Proxy.Http2;

/// <summary>The uploads of a lane that the runtime's client has cancelled, until it has seen them end. Thread-safe.</summary>
internal sealed class CancelledUploads
{
    private readonly Lock _gate = new();
    private Task _ended = Task.CompletedTask;

    /// <summary>Completes when all that were added so far have ended.</summary>
    public Task Ended
    {
        get
        {
            lock (_gate)
                return _ended;
        }
    }

    /// <summary>Adds the task of an upload. The client began to await it earlier, and so deals with its end before this does.</summary>
    public void Add(Task upload)
    {
        Task seen = upload.ContinueWith(
            static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        lock (_gate)
            _ended = _ended.IsCompleted ? seen : Task.WhenAll(_ended, seen);
    }
}
