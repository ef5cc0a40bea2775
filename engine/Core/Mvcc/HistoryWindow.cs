using Praetor.Core.Chunks;

namespace Praetor.Core.Mvcc;

/// <summary>Limits for keeping old versions. A version is dropped when it exceeds any of them.</summary>
/// <param name="MaxIndexes">Maximum distance to the newest root, in log indexes.</param>
/// <param name="MaxAgeMs">Maximum time since the version was superseded, in milliseconds.</param>
/// <param name="MaxBytes">Maximum bytes of log entries since the version was superseded.</param>
public sealed record HistoryOptions(long MaxIndexes = 1024, long MaxAgeMs = 300_000, long MaxBytes = 16 << 20);

/// <summary>
/// Keeps the newest roots and reports which record versions are no longer reachable. Owned by the apply loop. Other threads may read the
/// roots and pin one, for example for a snapshot.
/// </summary>
/// <typeparam name="TRoot">The root type.</typeparam>
public sealed class HistoryWindow<TRoot>(HistoryOptions options) where TRoot : class
{
    private readonly Queue<Kept> _kept = new();
    private readonly Lock _gate = new();
    private readonly Lock _pinGate = new();
    private readonly List<long> _pins = [];
    private long _logBytes;

    private readonly record struct Kept(TRoot? Root, long Index, long SupersededAtMs, IReadOnlyList<long> Superseded, long LogBytes);

    /// <summary>Number of kept roots, including the newest.</summary>
    public int Count => _kept.Count;

    /// <summary>No version of a root from this index on has been reported.</summary>
    public long OldestIndex => _kept.Peek().Index;

    /// <summary>Adds the newest root, and the versions that it no longer uses but its predecessor did.</summary>
    public void Add(TRoot root, long index, ChunkedList<long> superseded, long nowMs, long logBytes = 0)
    {
        lock (_gate)
            _kept.Enqueue(new Kept(root, index, nowMs, superseded.Copy(), _logBytes += logBytes));
    }

    /// <summary>
    /// Lets go of all roots, and reports their versions at once unless they are pinned. <see cref="Roots"/> is empty until the next root.
    /// </summary>
    public void Release(long nextIndex, ChunkedList<long> superseded, long nowMs, ChunkedList<long> free)
    {
        lock (_gate)
            _kept.Enqueue(new Kept(null, nextIndex, nowMs, superseded.Copy(), _logBytes));
        ForgetOldRoots();
        Trim(long.MaxValue, nowMs, free);
    }

    /// <summary>The kept roots, oldest first. Any thread.</summary>
    public IReadOnlyList<TRoot> Roots
    {
        get
        {
            lock (_gate)
            {
                var roots = new List<TRoot>(_kept.Count);
                foreach (Kept kept in _kept)
                {
                    if (kept.Root is not null)
                        roots.Add(kept.Root);
                }

                return roots;
            }
        }
    }

    /// <summary>Lets go of all roots but the newest, to free memory. Their versions are reported no sooner than otherwise.</summary>
    public void ForgetOldRoots()
    {
        lock (_gate)
        {
            for (int left = _kept.Count; left > 0; left--)
                _kept.Enqueue(left > 1 ? _kept.Dequeue() with { Root = null } : _kept.Dequeue());
        }
    }

    /// <summary>Drops roots outside the window and reports the versions that only they used.</summary>
    public void Trim(long newestIndex, long nowMs, ChunkedList<long> free)
    {
        long pinned = LowestPin();
        lock (_gate)
            Trim(newestIndex, nowMs, pinned, free);
    }

    private void Trim(long newestIndex, long nowMs, long pinned, ChunkedList<long> free)
    {
        while (_kept.Count > 1 && _kept.Peek().Index < pinned)
        {
            // A root is superseded when its successor is published.
            using Queue<Kept>.Enumerator walk = _kept.GetEnumerator();
            walk.MoveNext();
            walk.MoveNext();
            Kept successor = walk.Current;
            bool tooOld = newestIndex - _kept.Peek().Index > options.MaxIndexes || nowMs - successor.SupersededAtMs > options.MaxAgeMs
                || _logBytes - successor.LogBytes > options.MaxBytes;
            if (!tooOld)
                return;
            _kept.Dequeue();
            for (int i = 0; i < successor.Superseded.Count; i++)
                free.Add(successor.Superseded[i]);
        }
    }

    /// <summary>
    /// Keeps all versions of the root with this index until the pin is disposed. Call it before the root can leave the window.
    /// </summary>
    public IDisposable Pin(long index)
    {
        lock (_pinGate)
            _pins.Add(index);
        return new Pinned(this, index);
    }

    private long LowestPin()
    {
        lock (_pinGate)
            return _pins.Count == 0 ? long.MaxValue : _pins.Min();
    }

    private sealed class Pinned(HistoryWindow<TRoot> window, long index) : IDisposable
    {
        private bool _released;

        public void Dispose()
        {
            lock (window._pinGate)
            {
                if (!_released)
                    window._pins.Remove(index);
                _released = true;
            }
        }
    }
}
