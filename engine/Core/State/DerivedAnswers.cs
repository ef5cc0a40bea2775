using Praetor.Core.Caching;

namespace Praetor.Core.State;

/// <summary>
/// A few answers that were derived from one object. It is part of that object, so entries never need invalidation. When it is full, new
/// answers are not stored. An answer that may be large is a <see cref="ReadCache"/>. Thread-safe, without a lock.
/// </summary>
public sealed class DerivedAnswers
{
    /// <summary>Maximum number of entries. More distinct queries are hostile or generated, and gain nothing from sharing.</summary>
    public const int Capacity = 32;

    /// <summary>An answer with a longer key is not stored. Keys contain what clients have sent.</summary>
    public const int MaxKeyLength = 4096;

    private volatile Entry[] _entries = [];

    /// <summary>Number of answers.</summary>
    public int Count => _entries.Length;

    /// <summary>Returns the answer stored under <paramref name="key"/>, or null.</summary>
    public T? Find<T>(string key) where T : class => Find(_entries, key) as T;

    /// <summary>Stores an answer. If another thread was faster, returns that thread's answer, so that all share one copy.</summary>
    public T Keep<T>(string key, T answer) where T : class
    {
        while (true)
        {
            Entry[] entries = _entries;
            if (Find(entries, key) is { } known)
                return known as T ?? answer;
            if (key.Length > MaxKeyLength || entries.Length >= Capacity || TryReplace(entries, [.. entries, new(key, answer)]))
                return answer;
        }
    }

    /// <summary>Returns an answer that <see cref="KeepCounted"/> has stored, or null.</summary>
    public T? FindCounted<T>(string key) where T : class
    {
        Counted? counted = Find<Counted>(key);
        counted?.NoteUse();
        return counted?.Answer as T;
    }

    /// <summary>The same as <see cref="Keep"/> for a large answer of a fixed size. The budget may drop it.</summary>
    public T KeepCounted<T>(string key, T answer, ReadBudget budget, long bytes) where T : class
    {
        Counted counted = Keep(key, new Counted(this, key, answer));
        if (Find<Counted>(key) == counted)
            budget.TryKeep(counted, bytes);
        return (T)counted.Answer;
    }

    /// <summary>Drops an answer, to free its memory.</summary>
    public void Remove(string key)
    {
        Entry[] entries;
        do
            entries = _entries;
        while (!TryReplace(entries, Array.FindAll(entries, entry => entry.Key != key)));
    }

    /// <summary>Stops counting the answers of an object that only its present readers hold.</summary>
    internal void Release()
    {
        foreach (Entry entry in _entries)
            (entry.Answer as ReadCache)?.Outdate();
    }

    /// <summary>Drops all answers.</summary>
    internal void Evict()
    {
        foreach (Entry entry in Interlocked.Exchange(ref _entries, []))
            (entry.Answer as ReadCache)?.Evict();
    }

    private static object? Find(Entry[] entries, string key)
    {
        foreach (Entry entry in entries)
        {
            if (entry.Key == key)
                return entry.Answer;
        }

        return null;
    }

    private bool TryReplace(Entry[] before, Entry[] after) => Interlocked.CompareExchange(ref _entries, after, before) == before;

    private sealed record Entry(string Key, object Answer);

    private sealed class Counted(DerivedAnswers owner, string key, object answer) : ReadCache
    {
        public object Answer => answer;

        protected override void Drop() => owner.Remove(key);
    }
}
