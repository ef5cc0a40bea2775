using System.Runtime.ExceptionServices;
using Praetor.Core.Ports;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// Decides which thread runs the next turn of the Raft core. Normally this is the Raft thread. On a server without followers, the thread
/// that adds a proposal or completes a disk write may run the turn itself, which saves waking the Raft thread. With followers this gains
/// nothing (bench/README.md), and the turn may have to read old entries from disk. An event loop never runs a turn.
/// </summary>
internal sealed partial class RaftLoop
{
    // All guarded by the gate.
    private bool _isTurning;
    private bool _isAlone;
    private Exception? _failure;

    /// <summary>True if no turn runs or is about to begin. On a server without followers, the next caller then runs its own turn.</summary>
    public bool IsIdle
    {
        get
        {
            lock (Gate)
                return !_isTurning && !HasWork && IsAsleep;
        }
    }

    private bool HasWork => _incoming.Count > 0 || _posted.Count > 0 || _looks.Count > 0 || Reads.AnyWaiting;

    private bool IsTickDue => _nextTickMs is { } due && NowMs >= due;

    /// <inheritdoc/>
    protected override void Loop()
    {
        while (WaitForTurn())
        {
            Turn();
            EndTurn();
        }
    }

    private bool WaitForTurn()
    {
        lock (Gate)
        {
            // The time of the next tick is known only between two turns. The thread that ends a turn wakes this one if a tick is needed.
            while (_failure is null && (_isTurning || !(HasWork || Stopping || IsTickDue)))
                Sleep(_isTurning || _nextTickMs is not { } due ? Timeout.Infinite : (int)Math.Clamp(due - NowMs, 0, int.MaxValue));
            if (_failure is not null)
                ExceptionDispatchInfo.Throw(_failure);
            return TryBeginTurn();
        }
    }

    /// <summary>
    /// Called after an item was added to the inbox. Runs a turn on this thread if the server is alone and no turn is running; otherwise
    /// wakes the Raft thread if necessary.
    /// </summary>
    private void TakeTurn()
    {
        bool isMine;
        lock (Gate)
        {
            // A running turn checks the inbox when it ends. Without work, another turn has already taken the item.
            if (_isTurning || !HasWork)
                return;
            isMine = _isAlone && EventLoop.Current is null && TryBeginTurn();
        }

        if (!isMine || TurnHere())
            Wake();
    }

    /// <summary>Runs a turn that has begun; true if the Raft thread must continue.</summary>
    private bool TurnHere()
    {
        try
        {
            Turn();
            return EndTurn();
        }
#pragma warning disable CA1031 // The exception ends the Raft thread, which reports it to the owner of this loop.
        catch (Exception cause)
#pragma warning restore CA1031
        {
            // No further turn may begin.
            lock (Gate)
                _failure = cause;
            return true;
        }
    }

    /// <summary>Takes the content of the inbox; false if the loop must end. Requires the gate.</summary>
    private bool TryBeginTurn()
    {
        if (Stopping)
            return false;
        Meters?.MainThread.Works();
        _isTurning = true;
        (_incoming, _proposals) = (_proposals, _incoming);
        (_posted, _events) = (_events, _posted);
        return true;
    }

    /// <summary>Ends a turn; true if the Raft thread must continue because of new items or a tick.</summary>
    private bool EndTurn()
    {
        lock (Gate)
        {
            Meters?.MainThread.Waits();
            _isTurning = false;
            _isAlone = _raft.IsAlone;
            return !_isAlone || HasWork || Stopping;
        }
    }
}
