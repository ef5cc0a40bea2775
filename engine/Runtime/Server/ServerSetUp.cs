using Praetor.Core.Background;
using Praetor.Core.State;

namespace Praetor.Runtime.Server;

/// <summary>
/// Holds the first reads and writes of a server until its state has what the leader creates from its configuration, such as the management
/// token. A leader waits for its own duties. Any other server waits for one read index, which the leader holds back until then. The hold
/// ends for good when one request has waited for the hold time. Thread-safe.
/// </summary>
public sealed class ServerSetUp(ServerRuntime server, TimeProvider time)
{
    private readonly AsyncLocal<bool> _isDuty = new();
    private readonly List<Task> _steps = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Raised at most once, with the state that is set up. Held requests go on afterwards, unless the hold timed out.</summary>
    public event Action<StateRoot>? Completed;

    /// <summary>False for the duties, whose reads and writes do the set-up.</summary>
    internal bool HoldsCaller => !_isDuty.Value;

    /// <summary>Begins to hold requests. Call it before the server has a leader.</summary>
    public void Hold() => server.Consensus.SetUp = this;

    /// <summary>Adds something that a leader must have done, and returns the action that reports it. Call it before the run.</summary>
    public Action AddStep()
    {
        var step = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _steps.Add(step.Task);
        return () => step.TrySetResult();
    }

    /// <summary>Starts the duties. Nothing that they read or write is held, however deep in their calls.</summary>
    public void Exempt(Action start)
    {
        _isDuty.Value = true;
        try
        {
            start();
        }
        finally
        {
            _isDuty.Value = false;
        }
    }

    /// <summary>Ends the hold when the set-up is done. It must run as one of the duties.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        Task steps = Task.WhenAll(_steps);
        try
        {
            for (Task changed = server.NextLeadershipChange; server.LeaderId is null; changed = server.NextLeadershipChange)
                await changed.WaitAsync(cancellation).ConfigureAwait(false);
            while (!_ended.Task.IsCompleted)
            {
                Task changed = server.NextLeadershipChange;
                await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
                if (server.IsReadyLeader)
                    await Task.WhenAny(steps, changed).WaitAsync(cancellation).ConfigureAwait(false);
                if (changed.IsCompleted)
                    continue;
                if (server.LoadedRoot is { } root)
                    Completed?.Invoke(root);
                return;
            }
        }
        catch (Exception lost) when (lost is NoLeaderException or ServerStoppedException)
        {
            // Stale reads must go on without a leader.
        }
        finally
        {
            End();
        }
    }

    /// <summary>Waits for the set-up, at most for the hold time. Call it only once a leader is known.</summary>
    internal async Task WaitAsync(CancellationToken cancellation)
    {
        TimeSpan left = server.Consensus.Hold().Left;
        await _ended.Task.WithinAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        End();
    }

    private void End()
    {
        server.Consensus.SetUp = null;
        _ended.TrySetResult();
    }
}
