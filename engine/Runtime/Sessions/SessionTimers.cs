using System.Diagnostics;
using Praetor.Core.Background;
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

    private static readonly TimeSpan s_longestSleep = TimeSpan.FromHours(1);

    private readonly Duties _duties;
    private readonly ILeadership _server;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly SessionClock _clock = new();
    private readonly ITimer _timer;

    /// <summary>When the timer fires next. Until the first look, this is earlier than any deadline.</summary>
    private TimeSpan _lookAt = TimeSpan.MinValue;

    /// <summary>The term of leadership at the last applied batch. Only the apply loop uses it.</summary>
    private long? _appliedTerm;

    /// <summary>True while due sessions and delays are being ended. The timer is set again afterwards.</summary>
    private bool _isEnding;

    public SessionTimers(ILeadership server, TimeProvider time)
    {
        _duties = new Duties(time);
        _server = server;
        _time = time;
        // The first look must find the timer.
        lock (_gate)
            _timer = _duties.Timer("sessions", Look, isVital: true).After(s_step);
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

    public void Dispose() => _duties.Dispose();

    /// <summary>Also waits for the writes under way.</summary>
    public Task StopAsync() => _duties.StopAsync();

    /// <summary>
    /// Updates the timers after a change of sessions, delays or leadership. Called by the apply loop after it has published the root.
    /// </summary>
    public void OnApplied(ChangeSet changes)
    {
        long? term = _server.ReadyTerm;
        if (term != _appliedTerm)
        {
            _appliedTerm = term;
            lock (_gate)
                LookBy(Now);
        }

        if (changes.SessionsCreated.Count == 0 && changes.SessionsEnded.Count == 0 && changes.LockDelays.Count == 0 && !changes.Everything)
            return;
        lock (_gate)
        {
            _clock.Applied(changes, _server.Root, Now);
            LookBy(_clock.NextDue);
        }
    }

    /// <summary>Restarts the time of a session unless it has expired. Writes nothing to the log.</summary>
    public bool Renew(SessionRecord session)
    {
        lock (_gate)
            return _clock.Renew(session, _server.ReadyTerm, Now);
    }

    /// <summary>Sets the timer, unless it fires sooner. Waiting at least a step batches close deadlines. Requires the gate.</summary>
    private void LookBy(TimeSpan due)
    {
        if (due >= _lookAt)
            return;
        TimeSpan now = Now;
        var sleep = TimeSpan.FromTicks(Math.Clamp((due - now).Ticks, s_step.Ticks, s_longestSleep.Ticks));
        if (now + sleep >= _lookAt)
            return;
        _lookAt = now + sleep;
        _timer.Change(sleep, Timeout.InfiniteTimeSpan);
    }

    private void Look()
    {
        lock (_gate)
        {
            if (_isEnding)
                return;
            _isEnding = true;
        }

        _duties.Track("session expiry", EndAllDueAsync());
    }

    /// <summary>
    /// One batch at a time: after an election all sessions can expire together, and a write for each would fill the heap.
    /// </summary>
    private async Task EndAllDueAsync()
    {
        try
        {
            while (TakeDue(out List<string> ended, out List<(byte[] Key, long Since)> over))
            {
                IEnumerable<Task> delays = EndLockDelays.Of(over).Select(EndDelaysAsync);
                await Task.WhenAll(ended.Select(InvalidateAsync).Concat(delays)).ConfigureAwait(false);
            }
        }
        finally
        {
            lock (_gate)
            {
                _isEnding = false;
                _lookAt = TimeSpan.MaxValue;
                // The term may have changed after the last batch was taken.
                LookBy(_clock.Term == _server.ReadyTerm ? _clock.NextDue : Now);
            }
        }
    }

    private bool TakeDue(out List<string> ended, out List<(byte[] Key, long Since)> over)
    {
        ended = [];
        over = [];
        lock (_gate)
        {
            TimeSpan now = Now;
            long? term = _server.ReadyTerm;
            _clock.Lead(term, term is null ? StateRoot.Empty : _server.Root, now);
            _clock.TakeDue(now, ended, over);
        }

        return ended.Count + over.Count > 0 && !_duties.Stopping.IsCancellationRequested;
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
