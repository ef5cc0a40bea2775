using System.Diagnostics;
using Praetor.Core;
using Praetor.Core.State;
using Praetor.Core.State.Sessions;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Telemetry;

namespace Praetor.Runtime.Sessions;

/// <summary>
/// Duty of the leader: ends sessions and lock-delays in the log when <see cref="SessionClock"/> reports them. Only the leader measures the
/// time; the log only contains the result. Thread-safe.
/// </summary>
internal sealed class SessionTimers : IDisposable
{
    /// <summary>Precision of the timers: an end comes at most this much late.</summary>
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(100);

    private readonly ILeadership _server;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly SessionClock _clock = new();
    private readonly ITimer _timer;

    public SessionTimers(ILeadership server, TimeProvider time)
    {
        _server = server;
        _time = time;
        _timer = time.CreateTimer(static timers => ((SessionTimers)timers!).Look(), this, s_step, s_step);
    }

    /// <summary>Number of sessions in the queue, including renewed and removed ones.</summary>
    internal int Queued
    {
        get
        {
            lock (_gate)
                return _clock.Queued;
        }
    }

    private TimeSpan Now => _time.GetElapsedTime(0);

    public void Dispose() => _timer.Dispose();

    /// <summary>
    /// Updates the timers after sessions or delays have changed. Called by the apply loop after it has published the root.
    /// </summary>
    public void OnApplied(ChangeSet changes)
    {
        if (changes.SessionsCreated.Count == 0 && changes.SessionsEnded.Count == 0 && changes.LockDelays.Count == 0 && !changes.Everything)
            return;
        lock (_gate)
            _clock.Applied(changes, _server.Root, Now);
    }

    /// <summary>Restarts the time of a session unless it has expired. Writes nothing to the log.</summary>
    public bool Renew(SessionRecord session)
    {
        lock (_gate)
            return _clock.Renew(session, _server.ReadyTerm, Now);
    }

    private void Look()
    {
        var ended = new List<string>();
        var over = new List<(byte[] Key, long Since)>();
        lock (_gate)
        {
            TimeSpan now = Now;
            long? term = _server.ReadyTerm;
            _clock.Lead(term, term is null ? StateRoot.Empty : _server.Root, now);
            _clock.TakeDue(now, ended, over);
        }

        foreach (string id in ended)
            InvalidateAsync(id).Detach("session expiry");
        foreach (EndLockDelays command in EndLockDelays.Of(over))
            EndDelaysAsync(command).Detach("lock delays");
    }

    private async Task EndDelaysAsync(EndLockDelays command)
    {
        bool isApplied = false;
        try
        {
            isApplied = await ProposeAsync(command.Encode()).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                if (!isApplied)
                    _clock.Failed(command.Ended, Now);
            }
        }
    }

    private async Task InvalidateAsync(string id)
    {
        long begun = Stopwatch.GetTimestamp();
        if (await ProposeAsync(new DestroySession(id).Encode()).ConfigureAwait(false))
            _server.Meters?.SessionInvalidate.Record(ServerMeters.Since(begun));
    }

    /// <summary>After a failure this leader will retry, and a new leader restarts all times.</summary>
    private async Task<bool> ProposeAsync(CommandBuffer command) =>
        await _server.TryProposeAsLeaderAsync(command).ConfigureAwait(false) is not null;
}
