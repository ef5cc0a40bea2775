using Praetor.Core.Background;

namespace Praetor.Api.Proxy.Requests;

/// <summary>
/// A client that waits for status 100 before it sends its body. The service decides, so that it can refuse a body before it is sent. If it
/// says nothing, the proxy asks for the body: some clients would wait forever. Thread-safe.
/// </summary>
internal sealed class Expectation(Exchange exchange)
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task? _answer;

    public bool IsGranted => _wanted.Task.IsCompleted;

    /// <summary>The service has asked for the body.</summary>
    public void Grant() => _wanted.TrySetResult();

    /// <summary>Waits for the service, and asks the client for the body.</summary>
    public async Task MeetAsync(CancellationToken cancellation)
    {
        await _wanted.Task.WithinAsync(ProxyLimits.Continue, exchange.Connection.Services.Time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        Grant();
        Task answer;
        lock (_gate)
            answer = _answer ??= exchange.ContinueAsync().AsTask();
        await answer.ConfigureAwait(false);
    }

    /// <summary>Comes before the final response. After it no status 100 is written.</summary>
    public Task EndAsync()
    {
        lock (_gate)
            return _answer ??= Task.CompletedTask;
    }
}
