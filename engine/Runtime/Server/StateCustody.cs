using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Consensus;

namespace Praetor.Runtime.Server;

/// <summary>A root whose values are kept until this is disposed, with what a snapshot of it would say.</summary>
internal sealed record PinnedState(StateRoot Root, SnapshotMeta Meta, IDisposable Pin) : IDisposable
{
    /// <inheritdoc/>
    public void Dispose() => Pin.Dispose();
}

/// <summary>Hands out a server's state at exact indexes, and replaces it, for comparing and healing. Thread-safe.</summary>
/// <param name="apply">The apply loop.</param>
/// <param name="snapshots">Takes the server's own snapshots.</param>
/// <param name="recoveredIndex">The end of the log at the start. No other server still has the digests of markers up to there.</param>
internal sealed class StateCustody(ApplyLoop apply, SnapshotTaker snapshots, long recoveredIndex)
{
    /// <summary>Also the lock for itself.</summary>
    private readonly List<Waiter> _waiters = [];
    private volatile bool _hasWaiters;
    private volatile bool _isHeld;
    private long _reportedIndex;

    /// <summary>Gets the state at each marker, and must dispose it. Runs on the apply loop; must not block. Optional.</summary>
    public Action<PinnedState>? Marked { get; set; }

    /// <summary>Raised on the apply loop before a snapshot is loaded. Listeners let go of their states.</summary>
    public event Action? Loading;

    /// <summary>Raised when that snapshot is loaded.</summary>
    public ChangeSignal Loaded { get; } = new();

    /// <summary>Each marker up to this index has been passed to <see cref="Marked"/>, or never will be.</summary>
    public long ReportedIndex => Volatile.Read(ref _reportedIndex);

    /// <summary>Returns the first state that has reached an index. While entries are held back there, it has exactly that index.</summary>
    public async Task<PinnedState> PinAsync(long index, CancellationToken cancellation)
    {
        var waiter = new Waiter(index, new TaskCompletionSource<PinnedState>(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_waiters)
        {
            _waiters.Add(waiter);
            _hasWaiters = true;
        }

        apply.Report();
        using (cancellation.Register(() => waiter.Result.TrySetCanceled(cancellation)))
            return await waiter.Result.Task.ConfigureAwait(false);
    }

    /// <summary>Applies no entry beyond an index, and takes no snapshot, until <see cref="Resume"/>. Returns where it stops.</summary>
    public long HoldAt(long index)
    {
        _isHeld = true;
        return apply.HoldAt(index);
    }

    /// <summary>Loads the newest snapshot, which may have the index of the state.</summary>
    public void Reload() => apply.Reload();

    /// <summary>Ends a hold.</summary>
    public void Resume()
    {
        _isHeld = false;
        apply.HoldAt(long.MaxValue);
    }

    /// <summary>Called by the apply loop before it loads a snapshot.</summary>
    public void OnLoading()
    {
        snapshots.Abandon();
        Loading?.Invoke();
    }

    /// <summary>Called by the apply loop after that.</summary>
    public void OnLoaded(StateRoot root, long bytes)
    {
        snapshots.OnLoaded(root, bytes);
        Loaded.Raise();
    }

    /// <summary>Called by the apply loop after each batch.</summary>
    public void OnApplied(in AppliedBatch applied)
    {
        // A snapshot of the held state could take the name of the one that replaces it.
        if (_isHeld)
            snapshots.Abandon();
        else
            snapshots.OnApplied(applied, apply.Servers);
        if (applied.EndsWithMarker && applied.Root.Index > recoveredIndex)
            Marked?.Invoke(Pin(applied));
        Volatile.Write(ref _reportedIndex, applied.Root.Index);
        if (_hasWaiters)
            AnswerWaiters(applied);
    }

    private PinnedState Pin(in AppliedBatch applied) =>
        new(applied.Root, new SnapshotMeta(applied.Root.Index, applied.LastTerm, apply.Servers.Encode()), apply.Pin(applied.Root));

    private void AnswerWaiters(AppliedBatch applied)
    {
        lock (_waiters)
        {
            foreach (Waiter waiter in _waiters.Where(each => each.Index <= applied.Root.Index))
            {
                PinnedState state = Pin(applied);
                if (!waiter.Result.TrySetResult(state))
                    state.Dispose();
            }

            _waiters.RemoveAll(static waiter => waiter.Result.Task.IsCompleted);
            _hasWaiters = _waiters.Count > 0;
        }
    }

    private sealed record Waiter(long Index, TaskCompletionSource<PinnedState> Result);
}
