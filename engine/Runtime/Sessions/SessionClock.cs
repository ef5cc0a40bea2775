using Praetor.Core.Chunks;
using Praetor.Core.State;
using Praetor.Core.State.Sessions;

namespace Praetor.Runtime.Sessions;

/// <summary>
/// Measures when sessions expire (after twice their TTL without renewal) and when lock-delays end (http-core 7.2, 7.3). A new leader
/// restarts all times, so a session or delay may last longer than its time, but never shorter. Pure: times are passed in, from one clock
/// with any origin. Not thread-safe.
/// </summary>
internal sealed class SessionClock
{
    /// <summary>Pause before a failed attempt to end a session or delay is repeated.</summary>
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(10);

    /// <summary>Most sessions that end at once. With the leader's other duties, at most 512 of its writes are under way.</summary>
    internal const int MaxEnding = 192;

    /// <summary>Most delays that end at once. They share their commands.</summary>
    private const int MaxDelays = 1024;

    private const int MinGarbage = 1024;

    private readonly ChunkedMap<string, TimeSpan> _deadlines = new(StringComparer.OrdinalIgnoreCase);
    private readonly ChunkedMap<string, bool> _ending = new(StringComparer.OrdinalIgnoreCase);
    private readonly DeadlineQueue<string> _sessions = new();
    private readonly DeadlineQueue<(byte[] Key, long Since)> _delays = new();

    /// <summary>The term in which the times were started; null if this server did not lead.</summary>
    public long? Term { get; private set; }

    /// <summary>Number of sessions in the queue, including renewed and removed ones.</summary>
    public int Queued => _sessions.Count;

    /// <summary>The earliest time at which <see cref="TakeDue"/> has work; <see cref="TimeSpan.MaxValue"/> if nothing is queued.</summary>
    public TimeSpan NextDue => _sessions.NextDue < _delays.NextDue ? _sessions.NextDue : _delays.NextDue;

    /// <summary>
    /// Sets the term in which this server leads, or null. Each new term restarts all times, because another leader may have renewed
    /// sessions in between.
    /// </summary>
    public void Lead(long? term, StateRoot root, TimeSpan now)
    {
        if (term == Term)
            return;
        Term = term;
        Restart(root, now);
    }

    /// <summary>Updates the queue after sessions or delays have changed; <paramref name="root"/> is the new state.</summary>
    public void Applied(ChangeSet changes, StateRoot root, TimeSpan now)
    {
        if (Term is null)
            return;
        if (changes.Everything)
        {
            // A restored state restarts all times, as after an election.
            Restart(root, now);
            return;
        }

        foreach (SessionRecord session in changes.SessionsCreated)
            Begin(session, now);
        foreach (string id in changes.SessionsEnded)
        {
            _deadlines.Remove(id, out _);
            _ending.Remove(id, out _);
        }

        foreach ((byte[] key, LockDelay delay) in changes.LockDelays)
            Begin(key, delay, now);
        if (_sessions.Count > MinGarbage + (2 * _deadlines.Count))
            DropGarbage();
    }

    /// <summary>
    /// Restarts the time of a session. False if it has expired and is being ended, because it can no longer be kept. In a new term this
    /// always succeeds, as all times restart anyway.
    /// </summary>
    public bool Renew(SessionRecord session, long? term, TimeSpan now)
    {
        if (term is null || term != Term || !_deadlines.TryGetValue(session.Id, out _))
            return true;
        if (_ending.TryGetValue(session.Id, out _))
            return false;
        _deadlines.GetOrAdd(session.Id) = Deadline(session, now);
        return true;
    }

    /// <summary>
    /// Returns the next batch of expired sessions and delays. They are returned again after a pause while the state still contains them.
    /// </summary>
    public void TakeDue(TimeSpan now, List<string> ended, List<(byte[] Key, long Since)> over)
    {
        // A renewed session stays in the queue with its old time, and gets the new one when that is reached.
        while (_sessions.NextDue <= now && ended.Count < MaxEnding)
        {
            string id = _sessions.Take();
            if (!_deadlines.TryGetValue(id, out TimeSpan deadline))
                continue;
            if (deadline <= now)
            {
                ended.Add(id);
                _ending.GetOrAdd(id);
                _deadlines.GetOrAdd(id) = deadline = now + s_retryPause;
            }

            _sessions.Add(id, deadline);
        }

        while (_delays.NextDue <= now && over.Count < MaxDelays)
            over.Add(_delays.Take());
    }

    /// <summary>Schedules delays again after a pause, because their end did not enter the log.</summary>
    public void Failed(IReadOnlyList<(byte[] Key, long Since)> over, TimeSpan now)
    {
        foreach ((byte[] Key, long Since) delay in over)
            _delays.Add(delay, now + s_retryPause);
    }

    private void Restart(StateRoot root, TimeSpan now)
    {
        _deadlines.Clear();
        _ending.Clear();
        _sessions.Clear();
        _delays.Clear();
        if (Term is null)
            return;
        foreach (SessionRecord session in root.Sessions.All())
            Begin(session, now);
        foreach ((byte[] key, LockDelay delay) in root.Sessions.LockDelays())
            Begin(key, delay, now);
    }

    /// <summary>Removes ended sessions, which would otherwise stay in the queue until their time.</summary>
    private void DropGarbage()
    {
        _sessions.Clear();
        foreach ((string id, TimeSpan deadline) in _deadlines.Pairs)
            _sessions.Add(id, deadline);
    }

    private void Begin(SessionRecord session, TimeSpan now)
    {
        if (session.TtlNs <= 0)
            return;
        TimeSpan deadline = Deadline(session, now);
        _deadlines.GetOrAdd(session.Id) = deadline;
        _sessions.Add(session.Id, deadline);
    }

    private void Begin(byte[] key, LockDelay delay, TimeSpan now) =>
        _delays.Add((key, delay.Index), now + TimeSpan.FromTicks(delay.DelayNs / 100));

    private static TimeSpan Deadline(SessionRecord session, TimeSpan now) => now + (2 * TimeSpan.FromTicks(session.TtlNs / 100));
}
