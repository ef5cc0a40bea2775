using Praetor.Core.Chunks;

namespace Praetor.Runtime.Uploads;

/// <summary>
/// Keeps large values in the heap while clients read them, even if they are replaced. A pinned root would keep all replaced values, for as
/// long as a slow client likes. Thread-safe.
/// </summary>
internal sealed class HeldValues
{
    /// <summary>Most replaced values that are kept. Beyond it the oldest is freed, and its readers fail.</summary>
    public const int MaxReplaced = 8;

    private readonly Lock _gate = new();
    private readonly Dictionary<long, int> _readers = [];
    private List<long> _replaced = [];

    /// <summary>Keeps a version until the result is disposed, once.</summary>
    public IDisposable Hold(long version)
    {
        Count(version, 1);
        return new Release(this, version);
    }

    /// <summary>Removes the held versions from those to free, and adds those that are no longer held.</summary>
    public void Filter(ChunkedList<long> toFree)
    {
        lock (_gate)
        {
            if (_readers.Count == 0 && _replaced.Count == 0)
                return;
            toFree.RemoveAll(version =>
            {
                bool isRead = _readers.ContainsKey(version);
                if (isRead)
                    _replaced.Add(version);
                return isRead;
            });
            List<long> kept = [.. _replaced.Where(_readers.ContainsKey).TakeLast(MaxReplaced)];
            foreach (long version in _replaced.Except(kept))
                toFree.Add(version);
            _replaced = kept;
        }
    }

    private void Count(long version, int change)
    {
        lock (_gate)
        {
            _readers.Remove(version, out int readers);
            if (readers + change > 0)
                _readers[version] = readers + change;
        }
    }

    private sealed class Release(HeldValues values, long version) : IDisposable
    {
        public void Dispose() => values.Count(version, -1);
    }
}
