using Praetor.Core.Consensus;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// Reads that wait for a confirmation that this server still leads. Reads that arrive during a heartbeat round share the next one, so the
/// cost does not depend on their number. Thread-safe.
/// </summary>
internal sealed class ReadIndexQueue(Action wakeLoop)
{
    private readonly Lock _gate = new();
    private readonly Queue<(long Token, TaskCompletionSource<long> Readers)> _asked = new();
    private TaskCompletionSource<long>? _waiting;
    private long _lastToken;

    /// <summary>Completes with the index that must be applied before reading.</summary>
    /// <exception cref="NotLeaderException">This server does not lead, or no longer.</exception>
    public Task<long> ConfirmAsync()
    {
        Task<long> confirmed;
        bool isFirst;
        lock (_gate)
        {
            isFirst = _waiting is null;
            _waiting ??= new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
            confirmed = _waiting.Task;
        }

        if (isFirst)
            wakeLoop();
        return confirmed;
    }

    /// <summary>True if a read waits for which no round was requested yet.</summary>
    public bool AnyWaiting => Volatile.Read(ref _waiting) is not null;

    /// <summary>
    /// Starts a confirmation round for all waiting reads and returns its token, or null without waiting reads. Call only during a turn of
    /// the Raft loop.
    /// </summary>
    public long? TakeWaiting()
    {
        lock (_gate)
        {
            if (_waiting is not { } readers)
                return null;
            _waiting = null;
            _asked.Enqueue((++_lastToken, readers));
            return _lastToken;
        }
    }

    /// <summary>Completes the reads that a turn has confirmed; fails all reads if leadership is lost. Called by the Raft loop.</summary>
    public void Answer(RaftEffects effects)
    {
        foreach (ReadyRead read in effects.Reads)
            Complete(read.Token, read.Index);
        if (effects.ReadsLost)
            FailAll();
    }

    /// <summary>Completes the reads of all rounds up to a token.</summary>
    private void Complete(long token, long index)
    {
        lock (_gate)
        {
            while (_asked.TryPeek(out (long Token, TaskCompletionSource<long> Readers) asked) && asked.Token <= token)
                _asked.Dequeue().Readers.TrySetResult(index);
        }
    }

    /// <summary>Fails all reads that wait for a requested round.</summary>
    public void FailAll()
    {
        lock (_gate)
        {
            while (_asked.TryDequeue(out (long Token, TaskCompletionSource<long> Readers) asked))
                asked.Readers.TrySetException(new NotLeaderException());
        }
    }
}
