using Praetor.Runtime.Processes;

namespace Praetor.Api.Hosting.Move;

/// <summary>The Consul agent of this host, which the move kills and starts again. Thread-safe.</summary>
/// <param name="start">Starts the process with further arguments.</param>
internal sealed class ConsulChild(Func<string[], TiedProcess> start) : IAsyncDisposable
{
    private const int SigKill = 9;

    private readonly Lock _gate = new();
    private readonly TaskCompletionSource<int> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TiedProcess? _running;
    private Task _exit = Task.CompletedTask;
    private bool _isStopping;
    private volatile bool _isOnTrial;

    /// <summary>Completes with the exit code, -1 for a signal, when Consul has ended by itself or was told to.</summary>
    public Task<int> Ended => _ended.Task;

    public bool IsRunning => Volatile.Read(ref _running) is not null;

    /// <summary>Starts Consul unless it runs.</summary>
    /// <exception cref="ChildStartException">The program is missing, or may not be run.</exception>
    public void Run(params string[] arguments)
    {
        lock (_gate)
        {
            if (_running is null && !_isStopping)
                _exit = WatchAsync(_running = start(arguments));
        }
    }

    /// <summary>Starts Consul, and waits until it answers. False if it ends or is too late, which does not end this host.</summary>
    public async Task<bool> TryRunAsync(string[] arguments, Func<Task<bool>> answers, CancellationToken limit)
    {
        _isOnTrial = true;
        Run(arguments);
        for (bool hasAnswered = false; IsRunning && !hasAnswered;)
        {
            Task<bool> asked = answers();
            hasAnswered = await Task.WhenAny(asked, _exit).ConfigureAwait(false) == asked && await asked.ConfigureAwait(false);
            if (!hasAnswered && limit.IsCancellationRequested)
                await KillAsync().ConfigureAwait(false);
        }

        lock (_gate)
            _isOnTrial = false;
        return IsRunning;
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
            (_running, _isStopping) = (null, _isStopping || !_isOnTrial);
            if (_isStopping)
                _ended.TrySetResult(code);
        }
    }
}
