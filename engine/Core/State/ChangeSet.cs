using Praetor.Core.Chunks;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Sessions;
using Praetor.Core.State.Uploads;

namespace Praetor.Core.State;

/// <summary>
/// The changes of one apply batch: which watches to wake, and which heap versions to free after the history window. The apply loop reuses
/// it for each batch.
/// </summary>
public sealed class ChangeSet
{
    /// <summary>Maximum number of key changes kept per batch. A larger deletion is not recorded key by key.</summary>
    private const int MaxKvChanges = 4096;

    private readonly ChunkedList<byte[]> _kvKeys = [];
    private readonly ChunkedList<KvChange> _kvChanges = [];
    private readonly ChunkedMap<(WatchKind Kind, string Name), bool> _names = new();
    private readonly ChunkedList<long> _superseded = [];
    private readonly List<SessionRecord> _sessionsCreated = [];
    private readonly ChunkedList<string> _sessionsEnded = [];
    private readonly ChunkedList<(byte[] Key, LockDelay Delay)> _lockDelays = [];
    private readonly HashSet<WatchTable> _tables = [];
    private readonly ChunkedList<long>? _written;
    private readonly List<KvPurge> _kvPurges = [];

    /// <summary>Creates an empty set.</summary>
    public ChangeSet()
    {
    }

    /// <summary>Creates a set for changes that may be undone. It also records all values written to the heap.</summary>
    internal ChangeSet(bool onTrial) => _written = onTrial ? [] : null;

    /// <summary>Values written by a batch that may still be rolled back.</summary>
    internal IReadOnlyList<long> HeapVersions => _written ?? [];

    /// <summary>KV keys written or deleted, in order.</summary>
    public ChunkedList<byte[]> KvKeys => _kvKeys;

    /// <summary>The same keys with their new entries; null if there are more than the maximum.</summary>
    public ChunkedList<KvChange>? KvChanges => _kvKeys.Count == _kvChanges.Count ? _kvChanges : null;

    /// <summary>Keys whose past must not be read any more.</summary>
    public IReadOnlyList<KvPurge> KvPurges => _kvPurges;

    /// <summary>Lower-case names in the catalog that changed, each with the kind of watches to wake.</summary>
    public IEnumerable<(WatchKind Kind, string Name)> Names => _names.Keys;

    /// <summary>The number of <see cref="Names"/>.</summary>
    public int NameCount => _names.Count;

    /// <summary>Heap versions that the new root no longer uses.</summary>
    public ChunkedList<long> Superseded => _superseded;

    /// <summary>New sessions.</summary>
    public IReadOnlyList<SessionRecord> SessionsCreated => _sessionsCreated;

    /// <summary>Ids of ended sessions.</summary>
    public IReadOnlyList<string> SessionsEnded => _sessionsEnded;

    /// <summary>Keys with a new lock-delay.</summary>
    public IReadOnlyList<(byte[] Key, LockDelay Delay)> LockDelays => _lockDelays;

    /// <summary>True if a snapshot has replaced the whole state: wake all watches.</summary>
    public bool Everything { get; internal set; }

    /// <summary>True if the batch has a <see cref="SetFeatureLevel.Marker"/>.</summary>
    public bool HasMarker { get; internal set; }

    /// <summary>Changed tables.</summary>
    public IReadOnlySet<WatchTable> Tables => _tables;

    /// <summary>Number of changed keys and names.</summary>
    internal int Count => _kvKeys.Count + _names.Count;

    /// <summary>Removes all changes, for the next batch.</summary>
    public void Clear()
    {
        _kvKeys.Clear();
        _kvChanges.Clear();
        _names.Clear();
        _superseded.Clear();
        _sessionsCreated.Clear();
        _sessionsEnded.Clear();
        _lockDelays.Clear();
        _tables.Clear();
        Everything = false;
        HasMarker = false;
        _kvPurges.Clear();
    }

    /// <summary>Adds changes that were on trial and are now accepted.</summary>
    internal void Take(ChangeSet accepted)
    {
        _kvKeys.AddRange(accepted._kvKeys);
        _kvChanges.AddRange(accepted._kvChanges);
        if (accepted.NameCount > 0)
        {
            foreach ((WatchKind kind, string name) in accepted.Names)
                NameChanged(kind, name);
        }

        _superseded.AddRange(accepted._superseded);
        _sessionsCreated.AddRange(accepted._sessionsCreated);
        _sessionsEnded.AddRange(accepted._sessionsEnded);
        _lockDelays.AddRange(accepted._lockDelays);
        _tables.UnionWith(accepted._tables);
        _kvPurges.AddRange(accepted._kvPurges);
    }

    internal void Written(long version) => _written?.Add(version);

    internal void KvChanged(KvChange change, long superseded)
    {
        _kvKeys.Add(change.Key);
        if (_kvChanges.Count < MaxKvChanges)
            _kvChanges.Add(change);
        Dropped(superseded);
    }

    internal void KvPurged(KvPurge purge) => _kvPurges.Add(purge);

    /// <summary>Records a heap version that the new root no longer uses, although no key has changed; 0 means none.</summary>
    internal void Dropped(long version)
    {
        if (version != 0)
            _superseded.Add(version);
    }

    /// <summary>Records all values of a state that was replaced.</summary>
    internal void DroppedAll(StateRoot replaced)
    {
        foreach (Upload upload in replaced.Uploads)
            Dropped(upload.Version);
        foreach (KeyValuePair<ReadOnlyMemory<byte>, KvEntry> pair in replaced.Kv.Entries.Scan([]))
            Dropped(pair.Value.Version);
        foreach (KeyValuePair<ReadOnlyMemory<byte>, KeptVersions> pair in replaced.History.Versions.Scan([]))
        {
            foreach (PastValue value in pair.Value.All.OfType<PastValue>())
                Dropped(value.Entry.Version);
        }
    }

    internal void NameChanged(WatchKind kind, string lowerName) => _names.GetOrAdd((kind, lowerName));

    internal void SessionCreated(SessionRecord session) => _sessionsCreated.Add(session);

    internal void SessionEnded(string id) => _sessionsEnded.Add(id);

    internal void LockDelayed(byte[] key, LockDelay delay) => _lockDelays.Add((key, delay));

    internal void TableChanged(WatchTable table) => _tables.Add(table);
}
