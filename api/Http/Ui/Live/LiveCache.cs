using System.Runtime.CompilerServices;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Caching;
using Praetor.Core.Memory;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>
/// Keeps the newest rows of each topic, so that all readers with equal rights share them, and some older ones, so that a reader who connects again gets only what it has not
/// seen. Old and new rows share what is equal. Thread-safe.
/// </summary>
internal sealed class LiveCache : ReadCache
{
    /// <summary>More kinds of readers than this render for themselves again and again.</summary>
    private const int MaxEntries = 256;

    private const int MaxOlder = 16;

    /// <summary>Time between sweeps. A sweep drops rows unread since the last one, because they keep a state root alive.</summary>
    private static readonly TimeSpan s_sweep = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Lock[] _renderingWhole = [.. Enumerable.Range(0, MaxEntries).Select(static _ => new Lock())];
    private volatile Dictionary<(string Topic, Authorizer Rights), Entry> _entries = [];
    private long _uses;
    private bool _isSweeping;

    /// <summary>Memory for all rows. Above it the least recently read are dropped, but never those that were just rendered.</summary>
    public long MaxBytes { get; init; } = MemoryLedger.OfProcess.Reads.MaxBytes / 2;

    /// <summary>Memory for the rows of one topic.</summary>
    public long MaxTopicBytes { get; init; } = HostShape.Current.LiveTopicBytes;

    /// <summary>Returns the rows of a state.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="root">The complete state.</param>
    /// <param name="rights">Rights of the reader.</param>
    /// <param name="changes">Since when checks have their status.</param>
    /// <param name="time">The clock.</param>
    /// <exception cref="TooManyRowsException">They exceed <see cref="MaxTopicBytes"/>.</exception>
    public LiveRows Get(LiveTopic topic, StateRoot root, Authorizer rights, RecentChanges changes, TimeProvider time)
    {
        if (!topic.IsRenderedWhole)
            return FindOrRender(topic, root, rights, changes, time);
        // A reader of the same rows who comes during the work takes its result.
        lock (_renderingWhole[(uint)HashCode.Combine(topic.Name, rights) % MaxEntries])
            return FindOrRender(topic, root, rights, changes, time);
    }

    private LiveRows FindOrRender(LiveTopic topic, StateRoot root, Authorizer rights, RecentChanges changes, TimeProvider time)
    {
        LiveRows? before;
        NoteUse();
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
        topic.RoomBytes = MaxTopicBytes;
        // A restore replaces the tables: what they share with the old ones says nothing.
        LiveRows? comparable = before?.Root.LastRestore == root.LastRestore ? before : null;
        bool isCurrent = topic.IsRenderedWhole && comparable?.Index == topic.IndexOf(root);
        var rows = new LiveRows(topic.IndexOf(root), visible, isCurrent ? comparable!.Rows : topic.Render(visible, comparable, changes));
        long added = 0, removed = 0;
        foreach (IndexDifference<LiveRow> row in OrderedIndexDifference.Between(before?.Rows ?? OrderedIndex<LiveRow>.Empty, rows.Rows))
            (added, removed) = (added + BytesOf(row.After), removed + BytesOf(row.Before));
        rows = rows with { Bytes = (before?.Bytes ?? 0) + added - removed };
        if (rows.Bytes > MaxTopicBytes)
            throw new TooManyRowsException();
        lock (_gate)
        {
            if (!_entries.TryGetValue((topic.Name, rights), out Entry? entry))
                _entries[(topic.Name, rights)] = entry = new Entry();
            entry.LastUse = ++_uses;
            entry.LastChange = lastChange;
            entry.Add(rows, added, MaxBytes / 2);
            Trim();
            if (!_isSweeping)
            {
                _isSweeping = true;
                Duties.OfProcess.Track("UI cache", SweepAsync(time));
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

    /// <summary>Keeps what a reader has got, for as long as its topic is cached. A waiting reader thus holds no evicted rows.</summary>
    public void KeepFor(object reader, LiveTopic topic, Authorizer rights, LiveRows sent)
    {
        lock (_gate)
            _entries.GetValueOrDefault((topic.Name, rights))?.Sent.AddOrUpdate(reader, sent);
    }

    /// <summary>Drops all rows, and with them their states.</summary>
    protected override void Drop() => _entries = [];

    private static long BytesOf(LiveRow? row) => row?.Bytes ?? 0;

    /// <summary>Drops what exceeds the limits, and tells the budget of the rest. Requires the lock.</summary>
    private void Trim()
    {
        Dictionary<(string Topic, Authorizer Rights), Entry> entries = _entries;
        long bytes = entries.Values.Sum(static entry => entry.Bytes);
        while (entries.Count > MaxEntries || (bytes > MaxBytes && entries.Count > 1))
        {
            entries.Remove(entries.MinBy(static each => each.Value.LastUse).Key, out Entry? oldest);
            bytes -= oldest!.Bytes;
        }

        MemoryLedger.OfProcess.Reads.Keep(this, bytes);
    }

    /// <summary>Runs until the cache is empty.</summary>
    private async Task SweepAsync(TimeProvider time)
    {
        for (long usesBefore = 0; ;)
        {
            await time.Delay(s_sweep, CancellationToken.None).ConfigureAwait(false);
            lock (_gate)
            {
                foreach (KeyValuePair<(string Topic, Authorizer Rights), Entry> each in _entries)
                {
                    if (each.Value.LastUse <= usesBefore)
                        _entries.Remove(each.Key);
                }

                Trim();
                usesBefore = _uses;
                _isSweeping = _entries.Count > 0;
                if (!_isSweeping)
                    return;
            }
        }
    }

    /// <summary>Rows with the bytes that they do not share with the rows before them.</summary>
    private sealed record SizedRows(LiveRows Rows, long Added);

    private sealed class Entry
    {
        private readonly Queue<SizedRows> _rows = new();
        private long _added;

        public long Bytes => _rows.TryPeek(out SizedRows? oldest) ? oldest.Rows.Bytes - oldest.Added + _added : 0;

        public ConditionalWeakTable<object, LiveRows> Sent { get; } = [];

        public long LastUse { get; set; }

        public long LastChange { get; set; }

        public LiveRows? Newest { get; private set; }

        public void Add(LiveRows rows, long added, long maxBytes)
        {
            if (Newest?.Index == rows.Index && ReferenceEquals(Newest.Rows, rows.Rows))
            {
                Newest = rows;
                return;
            }

            Newest = rows;
            _added += added;
            // Only the newest rows are compared with a later state.
            _rows.Enqueue(new SizedRows(rows with { Root = StateRoot.Empty }, added));
            while (_rows.Count > MaxOlder || (Bytes > maxBytes && _rows.Count > 1))
                _added -= _rows.Dequeue().Added;
        }

        public LiveRows? Find(long index) => _rows.LastOrDefault(each => each.Rows.Index == index)?.Rows;
    }
}
