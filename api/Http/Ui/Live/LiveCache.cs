using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>
/// Keeps the newest rows of each topic, so that all readers with equal rights share them, and some older ones, so that a reader who connects again gets only what it has not
/// seen. Old and new rows share what is equal. Thread-safe.
/// </summary>
internal sealed class LiveCache
{
    /// <summary>More kinds of readers than this render for themselves again and again.</summary>
    private const int MaxEntries = 256;

    private const int MaxOlder = 16;

    /// <summary>Time between sweeps. A sweep drops rows unread since the last one, because they keep a state root alive.</summary>
    private static readonly TimeSpan s_sweep = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Topic, Authorizer Rights), Entry> _entries = [];
    private long _uses;
    private bool _isSweeping;

    /// <summary>Returns the rows of a state.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="root">The complete state.</param>
    /// <param name="rights">Rights of the reader.</param>
    /// <param name="changes">Since when checks have their status.</param>
    /// <param name="time">The clock.</param>
    public LiveRows Get(LiveTopic topic, StateRoot root, Authorizer rights, RecentChanges changes, TimeProvider time)
    {
        LiveRows? before;
        // Elections and removals of servers are noted beside the state, so its index does not tell of them.
        long lastChange = topic is ChangesTopic ? changes.LastId : 0;
        lock (_gate)
        {
            Entry? known = _entries.GetValueOrDefault((topic.Name, rights));
            before = known?.Newest;
            known?.LastUse = ++_uses;
            if (before?.Root.Index >= root.Index && known!.LastChange >= lastChange)
                return before;
        }

        changes.Follow(root);
        StateRoot visible = root.VisibleTo(rights);
        // A restore replaces the tables: what they share with the old ones says nothing.
        var rows = new LiveRows(topic.IndexOf(root), visible, topic.Render(visible, before?.Root.LastRestore == root.LastRestore ? before : null, changes));
        lock (_gate)
        {
            if (!_entries.TryGetValue((topic.Name, rights), out Entry? entry))
            {
                if (_entries.Count >= MaxEntries)
                    _entries.Remove(_entries.MinBy(static each => each.Value.LastUse).Key);
                _entries[(topic.Name, rights)] = entry = new Entry();
            }

            entry.LastUse = ++_uses;
            entry.LastChange = lastChange;
            entry.Add(rows);
            if (!_isSweeping)
            {
                _isSweeping = true;
                SweepAsync(time).Detach("UI cache");
            }
        }

        return rows;
    }

    /// <summary>Returns the rows that a reader got with an index, or null if they are not kept.</summary>
    public LiveRows? Find(LiveTopic topic, Authorizer rights, long index)
    {
        lock (_gate)
            return _entries.GetValueOrDefault((topic.Name, rights))?.Find(index);
    }

    /// <summary>Runs until the cache is empty.</summary>
    private async Task SweepAsync(TimeProvider time)
    {
        for (long usesBefore = 0; ;)
        {
            await Task.Delay(s_sweep, time, CancellationToken.None).ConfigureAwait(false);
            lock (_gate)
            {
                foreach (KeyValuePair<(string Topic, Authorizer Rights), Entry> each in _entries)
                {
                    if (each.Value.LastUse <= usesBefore)
                        _entries.Remove(each.Key);
                }

                usesBefore = _uses;
                _isSweeping = _entries.Count > 0;
                if (!_isSweeping)
                    return;
            }
        }
    }

    private sealed class Entry
    {
        private readonly Queue<LiveRows> _rows = new();

        public long LastUse { get; set; }

        public long LastChange { get; set; }

        public LiveRows? Newest { get; private set; }

        public void Add(LiveRows rows)
        {
            if (Newest?.Index == rows.Index && ReferenceEquals(Newest.Rows, rows.Rows))
            {
                Newest = rows;
                return;
            }

            Newest = rows;
            // Only the newest rows are compared with a later state.
            _rows.Enqueue(rows with { Root = StateRoot.Empty });
            if (_rows.Count > MaxOlder)
                _rows.Dequeue();
        }

        public LiveRows? Find(long index) => _rows.LastOrDefault(rows => rows.Index == index);
    }
}
