using Microsoft.Extensions.Logging;
using Praetor.Runtime.Processes;

namespace Praetor.Api.Watches;

/// <summary>A handler that has run for more than a minute. Its watch reports no change meanwhile.</summary>
/// <param name="Type">The type of the watch.</param>
/// <param name="ProcessId">The handler's process.</param>
public sealed record StuckHandler(string Type, int ProcessId);

/// <summary>
/// Runs the commands of configured watches. A run ends when its command exits. Programs that it has started live on, and their output is
/// still read, because a closed pipe would end them. Thread-safe.
/// </summary>
internal sealed class CommandHandlers(ILogger log, TimeProvider time) : IAsyncDisposable
{
    private const int OutputBytes = 4096;

    private static readonly TimeSpan s_stuckTime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly List<Task> _readers = [];
    private readonly List<StuckHandler> _stuck = [];
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Lists the handlers that are stuck now.</summary>
    public List<StuckHandler> Stuck()
    {
        lock (_gate)
            return [.. _stuck];
    }

    /// <summary>Runs a handler until it exits, and logs its failure. Cancelling kills it with all that it has started.</summary>
    public async Task RunAsync(ConfiguredWatch watch, WatchResult result, CancellationToken cancellation)
    {
        ChildProcess child;
        try
        {
            child = ChildProcess.Start(WatchHandlers.With(watch.Command!, result));
        }
        catch (ChildStartException failure)
        {
            WatchLog.HandlerFailed(log, watch.Handler, failure.Message);
            return;
        }

        Task<int> exit = child.WaitForExitAsync(CancellationToken.None);
        // On the pool: reads of a command that prints without a pause may never yield.
        Task reader = Task.Run(() => ReadAndDisposeAsync(watch, child, exit), CancellationToken.None);
        lock (_gate)
        {
            _readers.RemoveAll(static each => each.IsCompleted);
            _readers.Add(reader);
        }

        using (cancellation.Register(child.KillGroup))
            await ReportWhileStuckAsync(watch, child.Id, exit).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        if (await exit.ConfigureAwait(false) is not 0 and int code)
            WatchLog.HandlerFailed(log, watch.Handler, WatchHandlers.Describe(code));
    }

    /// <summary>Stops reading. Call it after the last run has ended.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_readers).ConfigureAwait(false);
        _stopping.Dispose();
    }

    private async Task ReportWhileStuckAsync(ConfiguredWatch watch, int processId, Task exit)
    {
        await exit.WaitAsync(s_stuckTime, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (exit.IsCompleted)
            return;
        WatchLog.HandlerStuck(log, watch.Handler, processId);
        var stuck = new StuckHandler(watch.Parameters.Type, processId);
        lock (_gate)
            _stuck.Add(stuck);
        await exit.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
            _stuck.Remove(stuck);
    }

    private async Task ReadAndDisposeAsync(ConfiguredWatch watch, ChildProcess child, Task exit)
    {
        var output = new TailBuffer(OutputBytes);
        var buffer = new byte[OutputBytes];
        try
        {
            for (int read; (read = await child.Output.ReadAsync(buffer, _stopping.Token).ConfigureAwait(false)) > 0;)
                output.Write(buffer.AsSpan(0, read));
        }
        catch (Exception end) when (end is OperationCanceledException or IOException)
        {
            // The agent stops, or the pipe is broken. Both end the output.
        }

        // A command may close its output early, and disposing would kill it.
        await exit.ConfigureAwait(false);
        await child.DisposeAsync().ConfigureAwait(false);
        WatchLog.HandlerOutput(log, watch.Handler, output.ToCapturedText());
    }
}
