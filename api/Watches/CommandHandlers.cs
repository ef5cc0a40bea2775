using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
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
    private readonly List<StuckHandler> _stuck = [];
    private readonly Duties _duties = new(time);

    /// <summary>Lists the handlers that are stuck now.</summary>
    public List<StuckHandler> Stuck()
    {
        lock (_gate)
            return [.. _stuck];
    }

    /// <summary>Runs a handler until it exits, and logs its failure. Cancelling kills it with all that it has started.</summary>
    /// <returns>Null, or why it has failed.</returns>
    public async Task<string?> RunAsync(ConfiguredWatch watch, WatchResult result, CancellationToken cancellation)
    {
        ChildProcess child;
        try
        {
            child = ChildProcess.Start(WatchHandlers.With(watch.Command!, result));
        }
        catch (ChildStartException failure)
        {
            WatchLog.HandlerFailed(log, watch.Handler, failure.Message);
            return failure.Message;
        }

        Task<int> exit = child.WaitForExitAsync(CancellationToken.None);
        // On the pool: reads of a command that prints without a pause may never yield.
        _duties.Track("watch output", Task.Run(() => ReadAndDisposeAsync(watch, child, exit), CancellationToken.None));

        using (cancellation.Register(child.KillGroup))
            await ReportWhileStuckAsync(watch, child.Id, exit).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        string? error = await exit.ConfigureAwait(false) is not 0 and int code ? WatchHandlers.Describe(code) : null;
        if (error is not null)
            WatchLog.HandlerFailed(log, watch.Handler, error);
        return error;
    }

    /// <summary>Stops reading. Call it after the last run has ended.</summary>
    public ValueTask DisposeAsync() => _duties.DisposeAsync();

    private async Task ReportWhileStuckAsync(ConfiguredWatch watch, int processId, Task exit)
    {
        await exit.WithinAsync(s_stuckTime, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
            for (int read; (read = await child.Output.ReadAsync(buffer, _duties.Stopping).ConfigureAwait(false)) > 0;)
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
