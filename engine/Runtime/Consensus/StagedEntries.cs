using Praetor.Core.Ports;

namespace Praetor.Runtime.Consensus;

/// <summary>An entry that is in the log but not applied yet, with the owner that waits for its result.</summary>
internal readonly record struct StagedEntry<TOwner>(LogEntry Entry, TOwner? Owner)
    where TOwner : class;

/// <summary>Entries that are in the log but not applied yet, in index order. Not thread-safe.</summary>
internal sealed class StagedEntries<TOwner>
    where TOwner : class
{
    private StagedEntry<TOwner>[] _ring = new StagedEntry<TOwner>[256];
    private int _head;

    /// <summary>Number of entries.</summary>
    public int Count { get; private set; }

    /// <summary>Their payloads together.</summary>
    public long PayloadBytes { get; private set; }

    /// <summary>The oldest entry.</summary>
    public ref StagedEntry<TOwner> First => ref _ring[_head];

    /// <summary>Adds the newest entry.</summary>
    public void Add(in StagedEntry<TOwner> entry)
    {
        if (Count == _ring.Length)
            Grow();
        _ring[(_head + Count++) % _ring.Length] = entry;
        PayloadBytes += entry.Entry.Payload.Length;
    }

    /// <summary>Removes and returns the oldest entry.</summary>
    public StagedEntry<TOwner> TakeFirst()
    {
        StagedEntry<TOwner> first = First;
        First = default;
        PayloadBytes -= first.Entry.Payload.Length;
        _head = (_head + 1) % _ring.Length;
        Count--;
        return first;
    }

    /// <summary>Removes the entries from an index on and adds their owners to <paramref name="owners"/>.</summary>
    public void TruncateFrom(long index, Dictionary<(long Index, long Term), TOwner> owners)
    {
        while (Count > 0)
        {
            ref StagedEntry<TOwner> last = ref _ring[(_head + Count - 1) % _ring.Length];
            if (last.Entry.Index < index)
                return;
            if (last.Owner is not null)
                owners.Add((last.Entry.Index, last.Entry.Term), last.Owner);
            PayloadBytes -= last.Entry.Payload.Length;
            last = default;
            Count--;
        }
    }

    /// <summary>Keeps the entries, and removes their owners.</summary>
    public void TakeOwners(List<TOwner> owners)
    {
        for (int i = 0; i < Count; i++)
        {
            ref StagedEntry<TOwner> staged = ref _ring[(_head + i) % _ring.Length];
            if (staged.Owner is null)
                continue;
            owners.Add(staged.Owner);
            staged = staged with { Owner = null };
        }
    }

    private void Grow()
    {
        var larger = new StagedEntry<TOwner>[_ring.Length * 2];
        for (int i = 0; i < Count; i++)
            larger[i] = _ring[(_head + i) % _ring.Length];
        _ring = larger;
        _head = 0;
    }
}
