using Praetor.Core.Background;
using Praetor.Core.State;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Limits;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Consensus;

namespace Praetor.Runtime.Leases;

/// <summary>
/// Duty of the leader: the one timer of all leases. It writes one batch of expiries at a time, so that other writes get in between. Thread-safe.
/// </summary>
internal sealed class LeaseTimer : IDisposable
{
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(100);

    private readonly Duties _duties;
    private readonly LeaseClock _clock = new();
    private readonly Lock _gate = new();
    private readonly ILeadership _server;
    private readonly WriteAdmission? _admission;
    private readonly TimeProvider _time;
    private readonly TickSwitch _ticks;
    private bool _isWriting;

    public LeaseTimer(ILeadership server, WriteAdmission? admission, TimeProvider time)
    {
        _duties = new Duties(time);
        (_server, _admission, _time) = (server, admission, time);
        _ticks = new TickSwitch(_duties.Timer("leases", Tick, isVital: true), s_step);
    }

    public void Dispose() => _duties.Dispose();

    /// <summary>Also waits for the writes under way.</summary>
    public Task StopAsync() => _duties.StopAsync();

    /// <summary>Starts the timer if this server leads and has leases. Called by the apply loop after it has published the root.</summary>
    public void OnApplied(StateRoot root)
    {
        if (root.Leases.Count == 0 || _server.ReadyTerm is null)
            return;
        lock (_gate)
            _ticks.Set(isOn: true);
    }

    private void Tick()
    {
        if (Look() is { } due && !Interlocked.Exchange(ref _isWriting, true))
            _duties.Track("lease expiry", ExpireAsync(due));
    }

    private ExpireLeases? Look()
    {
        lock (_gate)
        {
            long? term = _server.ReadyTerm;
            StateRoot root = term is null ? StateRoot.Empty : _server.Root;
            _ticks.Set(isOn: root.Leases.Count > 0);
            return _clock.Look(term, root, _time.GetElapsedTime(0));
        }
    }

    private async Task ExpireAsync(ExpireLeases first)
    {
        try
        {
            for (ExpireLeases? due = first; due is not null; due = Look())
            {
                CommandBuffer? step = null;
                if (_admission is { FitsTwice: false })
                    due = RemovalSteps.OfExpiry(_server.Root, due, out step);
                // After a failure the leases stay in the state, where the next tick or the next leader finds them.
                if (await _server.TryProposeAsLeaderAsync(step ?? due.Encode()).ConfigureAwait(false) is not { IsApplied: true } result)
                    return;
                if (step is null)
                    _server.Meters?.LeasesExpired.Add(ExpireLeases.CountOf(result));
            }
        }
        finally
        {
            Volatile.Write(ref _isWriting, false);
        }
    }
}
