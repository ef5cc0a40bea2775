namespace Praetor.Api.Proxy.Http2;

/// <summary>The uploads of a lane, from before the runtime's client gets them until their calls end. Thread-safe.</summary>
internal sealed class OpenUploads
{
    private readonly Lock _gate = new();
    private readonly HashSet<Upload> _open = [];

    public void Add(Upload upload)
    {
        lock (_gate)
            _open.Add(upload);
    }

    public void Remove(Upload upload)
    {
        lock (_gate)
            _open.Remove(upload);
    }

    /// <summary>Completes when those that are open now have settled (<see cref="Upload.SettleAsync"/>).</summary>
    public Task SettleAsync(TimeProvider time)
    {
        Upload[] open;
        lock (_gate)
            open = [.. _open];
        return Task.WhenAll(open.Select(upload => upload.SettleAsync(time)));
    }
}
