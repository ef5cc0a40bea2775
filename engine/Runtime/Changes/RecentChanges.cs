using System.Runtime.InteropServices;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.History;
using Praetor.Core.State.Sessions;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Changes;

/// <summary>A change with its time.</summary>
/// <param name="Id">Grows with each change; a repeated one gets a new id. Negative for a change from before the start of this server.</param>
/// <param name="Time">When this server saw it.</param>
/// <param name="Change">The change.</param>
/// <param name="Times">How often it repeated: a flapping check is one entry.</param>
public sealed record RecentChange(long Id, DateTimeOffset Time, StateChange Change, int Times = 1)
{
    /// <summary><see cref="Time"/> on the monotonic clock.</summary>
    internal TimeSpan Monotonic { get; init; }
}

/// <summary>
/// Remembers what changed in the state since this server started (ui 2.3), and since when checks fail. It compares published states in the background, so that writes
/// cost nothing. Thread-safe.
/// </summary>
/// <param name="server">The server.</param>
/// <param name="time">Clock.</param>
public sealed class RecentChanges(ServerRuntime server, TimeProvider time)
{
    /// <summary>Maximum number of changes.</summary>
    public const int MaxCount = 10_000;

    /// <summary>Maximum number of changes from before the start.</summary>
    private const int MaxPast = 1000;

    /// <summary>Maximum memory for all changes.</summary>
    private const int MaxBytes = 4 * 1024 * 1024;

    /// <summary>What a change takes beside the characters of its texts.</summary>
    private const int BytesPerChange = 320;

    /// <summary>Repetitions within this time are one change.</summary>
    private static readonly TimeSpan s_foldTime = TimeSpan.FromMinutes(10);

    /// <summary>Several writes in this time cause one comparison.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _comparing = new();
    private readonly Lock _gate = new();
    private readonly LinkedList<RecentChange> _changes = new();
    private readonly Dictionary<(ChangedThing, string, string), LinkedListNode<RecentChange>> _last = [];
    // Milliseconds by a hash of node and check id: the names of a million checks would take more memory than their rows.
    private readonly Dictionary<long, long> _since = [];
    private readonly Dictionary<string, long> _sessions = [];
    private long _startedMs = time.GetUtcNow().ToUnixTimeMilliseconds();
    private StateRoot? _seen;
    private bool _hasBegun;
    private volatile Lazy<RecentChange[]> _past = PastOf(server, time, long.MaxValue, DateTime.MaxValue);
    private long _lastId;
    private long _bytes;
    private (string? Id, long Since) _leader;
    private readonly ChangeSignal _added = new();

    /// <summary>Id of the newest change; 0 if there is none.</summary>
    public long LastId => Volatile.Read(ref _lastId);

    /// <summary>Node id of the last leader that this server knew; null if there was none since its start.</summary>
    public string? LastLeaderId
    {
        get
        {
            lock (_gate)
                return _leader.Id;
        }
    }

    /// <summary>Completes with the next change.</summary>
    public Task Next => _added.Next;

    /// <summary>
    /// Returns since when a check has its status, in milliseconds since 1970. Negative for "at least since": the status is older than this server's memory.
    /// </summary>
    public long SinceOf(CheckRecord check)
    {
        lock (_gate)
        {
            if (_since.TryGetValue(KeyOf(check), out long since))
                return since;
        }

        // The replicated history goes back further than this server.
        return server.Root.History.OfCheck(check.Node, check.CheckId).LastOrDefault() is { Writer.IsKnown: true } last && last.Status == check.Status
            ? new DateTimeOffset(last.Writer.Time).ToUnixTimeMilliseconds()
            : -Volatile.Read(ref _startedMs);
    }

    /// <summary>Returns since when this server knows a session, in the form of <see cref="SinceOf"/>. The state has no time for it.</summary>
    public long SessionSince(string id)
    {
        lock (_gate)
            return _sessions.TryGetValue(id, out long since) ? since : -Volatile.Read(ref _startedMs);
    }

    /// <summary>Returns since when a server leads, in the form of <see cref="SinceOf"/>; 0 if it is not known to lead.</summary>
    public long LeaderSince(string id)
    {
        lock (_gate)
            return _leader.Id == id ? _leader.Since : 0;
    }

    /// <summary>Notes a new leader. The first one that a follower hears of may have led for a long time, so that is no change.</summary>
    public void OnLeader(string id, string name, bool isThisServer)
    {
        long now = time.GetUtcNow().ToUnixTimeMilliseconds();
        bool isElected;
        lock (_gate)
        {
            isElected = isThisServer || _leader.Id is not null;
            _leader = (id, isElected ? now : -now);
        }

        if (isElected)
            Take([new StateChange(ChangedThing.Node, name, "election", "", "became the leader", server.AppliedIndex)]);
    }

    /// <summary>Notes that a server has left the cluster configuration: by autopilot, by an operator or by itself.</summary>
    public void OnServerRemoved(string name) =>
        Take([new StateChange(ChangedThing.Node, name, "raft", "", "removed from the servers", server.AppliedIndex)]);

    /// <summary>Returns the changes after an id, the newest first.</summary>
    public IReadOnlyList<RecentChange> After(long id)
    {
        lock (_gate)
        {
            var found = new List<RecentChange>();
            for (LinkedListNode<RecentChange>? node = _changes.Last; node is not null && node.Value.Id > id; node = node.Previous)
                found.Add(node.Value);
            return found;
        }
    }

    /// <summary>Returns all changes, the newest first. Those from before the start are collected from the state when a reader first gets that far.</summary>
    public IEnumerable<RecentChange> All()
    {
        foreach (RecentChange change in After(0))
            yield return change;
        foreach (RecentChange change in _past.Value)
            yield return change;
    }

    /// <summary>Compares states until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            // Every batch counts, also one without a listed change, so that no old state stays in memory.
            Task applied = server.NextApplied;
            await CatchUpAsync(cancellation).ConfigureAwait(false);
            if (server.LoadedRoot is { } root)
                Follow(root);
            await applied.WaitAsync(cancellation).ConfigureAwait(false);
            await time.Delay(s_pause, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Begins to compare with a current state, unless it has begun. Every write after that state will be listed.</summary>
    public void BeginWith(StateRoot current)
    {
        lock (_comparing)
        {
            if (_seen is not null)
                return;
            Volatile.Write(ref _startedMs, time.GetUtcNow().ToUnixTimeMilliseconds());
            if (!_hasBegun)
                _past = PastOf(server, time, current.ClientIndex, DateTime.MaxValue);
            _hasBegun = true;
            _seen = current;
        }
    }

    /// <summary>Lets go of the state that it compares with. It begins again with the next current one, as after a start.</summary>
    public void ForgetState()
    {
        lock (_comparing)
        {
            _seen = null;
            lock (_gate)
            {
                _since.Clear();
                _sessions.Clear();
            }
        }
    }

    /// <summary>Takes what has changed up to a state. For readers that are quicker than the comparisons in the background.</summary>
    public void Follow(StateRoot now)
    {
        lock (_comparing)
        {
            if (_seen is not { } seen || now.Index <= seen.Index)
                return;
            // A restore replaces everything: that is one event for people, not a million.
            if (now.LastRestore == seen.LastRestore)
            {
                long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
                Take(StateChange.Between(seen, now, (before, after) => NoteSince(before, after, nowMs)));
            }
            else
            {
                lock (_gate)
                    _since.Clear();
                // The indexes of an archive do not tell what was before the start.
                _past = PastOf(server, time, now.ClientIndex, DateTimeOffset.FromUnixTimeMilliseconds(_startedMs).UtcDateTime);
            }

            Take(StateChange.SessionsBetween(seen, now), now.Sessions);
            _seen = now;
        }
    }

    /// <summary>
    /// Begins with the first current state. Until then the server replays old writes, which belong to the past. The index divides old from new, because clocks differ.
    /// </summary>
    internal async Task CatchUpAsync(CancellationToken cancellation)
    {
        while (_seen is null)
        {
            try
            {
                BeginWith(await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false));
            }
            catch (NoLeaderException)
            {
                await time.Delay(s_pause, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The scan of all keys runs once for all readers, and comparisons do not wait for it.</summary>
    private static Lazy<RecentChange[]> PastOf(ServerRuntime server, TimeProvider time, long lastIndex, DateTime end) => new(() =>
    {
        // A list of its own folds and bounds them like the others.
        var past = new RecentChanges(server, time);
        foreach (StateChange change in PastChanges.Before(server.Root, lastIndex, end, MaxCount))
            past.Add(change, new Moment(new DateTimeOffset(change.Time!.Value), TimeSpan.FromTicks(change.Time.Value.Ticks)));
        return [.. past.After(0).Take(MaxPast).Select(static (change, i) => change with { Id = -1 - i })];
    });

    private static long KeyOf(CheckRecord check) => (long)Fnv64.Of(MemoryMarshal.AsBytes($"{check.Node}\0{check.CheckId}".AsSpan()));

    private void Take(IEnumerable<SessionRecord> changed, SessionTable sessions)
    {
        long now = time.GetUtcNow().ToUnixTimeMilliseconds();
        lock (_gate)
        {
            foreach (SessionRecord session in changed)
            {
                if (sessions.Find(session.Id) is null)
                    _sessions.Remove(session.Id);
                else
                    _sessions[session.Id] = now;
            }
        }
    }

    /// <summary>Called under the gate.</summary>
    private void NoteSince(CheckRecord? before, CheckRecord? after, long nowMs)
    {
        if (after is null)
            _since.Remove(KeyOf(before!));
        else if (before?.Status != after.Status)
            _since[KeyOf(after)] = nowMs;
    }

    /// <summary>Adds changes.</summary>
    internal void Take(IEnumerable<StateChange> changes)
    {
        bool any = false;
        var now = Moment.Of(time);
        lock (_gate)
        {
            foreach (StateChange change in changes)
            {
                any = true;
                Add(change, now);
            }
        }

        if (any)
            _added.Raise();
    }

    private void Add(StateChange change, Moment now)
    {
        int times = 1;
        (ChangedThing, string, string) key = (change.Thing, change.Name, change.Place);
        if (_last.TryGetValue(key, out LinkedListNode<RecentChange>? before) && now.Monotonic - before.Value.Monotonic < s_foldTime)
        {
            times = before.Value.Times + 1;
            Remove(before);
        }

        _last[key] = _changes.AddLast(new RecentChange(++_lastId, now.Wall, change, times) { Monotonic = now.Monotonic });
        _bytes += SizeOf(change);
        while (_changes.Count > MaxCount || _bytes > MaxBytes)
            Remove(_changes.First!);
    }

    private void Remove(LinkedListNode<RecentChange> node)
    {
        StateChange change = node.Value.Change;
        _changes.Remove(node);
        _bytes -= SizeOf(change);
        if (_last.GetValueOrDefault((change.Thing, change.Name, change.Place)) == node)
            _last.Remove((change.Thing, change.Name, change.Place));
    }

    private static long SizeOf(StateChange change) => BytesPerChange + (sizeof(char) * ((long)change.Name.Length + change.Place.Length + change.From.Length + change.To.Length + change.By.Length));
}
