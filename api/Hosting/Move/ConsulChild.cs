using Praetor.Runtime.Processes;

namespace Praetor.Api.Hosting.Move;

/// <summary>The Consul agent of this host, which the move kills and starts again. Thread-safe.</summary>
/// <param name="start">Starts the process.</param>
internal sealed class ConsulChild(Func<TiedProcess> start) : IAsyncDisposable
{
    private const int SigKill = 9;

    private readonly Lock _gate = new();
    private readonly TaskCompletionSource<int> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TiedProcess? _running;
    private Task _exit = Task.CompletedTask;
    private bool _isStopping;

    /// <summary>Completes with the exit code, -1 for a signal, when Consul has ended by itself or was told to.</summary>
    public Task<int> Ended => _ended.Task;

    /// <summary>Starts Consul unless it runs, and tells whether it did.</summary>
    /// <exception cref="ChildStartException">The program is missing, or may not be run.</exception>
    public bool Run()
    {
        lock (_gate)
        {
            if (_running is not null || _isStopping)
                return false;
            _exit = WatchAsync(_running = start());
            return true;
        }
    }

    /// <summary>Kills Consul, and waits until it is gone. It does not leave its cluster, so the host keeps its sessions.</summary>
    public Task KillAsync()
    {
        lock (_gate)
        {
            _running?.Signal(SigKill);
            _running = null;
            return _exit;
        }
    }

    /// <summary>Passes a signal on. One that stops an agent ends this host also while Consul does not run.</summary>
    public void Signal(int number, bool stops)
    {
        lock (_gate)
        {
            _isStopping |= stops;
            _running?.Signal(number);
            if (_running is null && stops)
                _ended.TrySetResult(0);
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
            _isStopping = true;
        await KillAsync().ConfigureAwait(false);
    }

    private async Task WatchAsync(TiedProcess process)
    {
        int code;
        await using (process.ConfigureAwait(false))
            code = await process.WaitForExitAsync().ConfigureAwait(false);
        lock (_gate)
        {
            if (_running != process && !_isStopping)
                return;
            (_running, _isStopping) = (null, true);
            _ended.TrySetResult(code);
        }
    }
}
