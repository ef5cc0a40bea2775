using Praetor.Core.State.Catalog;

namespace Praetor.Api.Dns.Lookups;

/// <summary>
/// Caches prepared answers by name, so that a lookup allocates no string. Existing names are remembered and checked again when the tables
/// have changed. Keeps only one version of the tables. One per answering loop; not thread-safe.
/// </summary>
/// <param name="load">Returns the answers of a name, or null. Also receives the previous answers, to reuse unchanged parts.</param>
/// <param name="bytesOf">Estimates the memory that answers keep alive.</param>
public sealed class CatalogCache<T>(Func<CatalogTables, string, T?, T?> load, Func<T, long> bytesOf) where T : class
{
    /// <summary>Maximum number of names. If a loop uses more, the cache is cleared.</summary>
    public const int Capacity = 8192;

    /// <summary>After so many bytes of new answers, those of older tables are dropped. The rest is in proportion to the catalog.</summary>
    public const int MaxBytes = 16 * 1024 * 1024;

    private sealed class Entry
    {
        public T? Answers;
        public int Version;
    }

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private CatalogTables? _tables;
    private int _version;
    private long _newBytes;

    /// <summary>Returns the answers of a name, or null. A missing name costs a string allocation and is not cached.</summary>
    public T? Find(CatalogTables tables, ReadOnlySpan<char> name)
    {
        if (!ReferenceEquals(tables, _tables))
        {
            _tables = tables;
            _version++;
        }

        Dictionary<string, Entry>.AlternateLookup<ReadOnlySpan<char>> byName = _entries.GetAlternateLookup<ReadOnlySpan<char>>();
        if (!byName.TryGetValue(name, out string? text, out Entry? entry))
            return Remember(tables, name.ToString());
        if (entry.Version != _version)
        {
            T? previous = entry.Answers;
            entry.Answers = load(tables, text, previous);
            entry.Version = _version;
            if (entry.Answers is null)
                _entries.Remove(text);
            else if (!ReferenceEquals(previous, entry.Answers))
                Count(entry.Answers);
        }
        return entry.Answers;
    }

    private T? Remember(CatalogTables tables, string name)
    {
        if (load(tables, name, null) is not { } answers)
            return null;
        if (_entries.Count >= Capacity)
            _entries.Clear();
        _entries.Add(name, new Entry { Answers = answers, Version = _version });
        Count(answers);
        return answers;
    }

    private void Count(T answers)
    {
        _newBytes += bytesOf(answers);
        if (_newBytes <= MaxBytes)
            return;
        _newBytes = 0;
        foreach (KeyValuePair<string, Entry> each in _entries)
        {
            if (each.Value.Version != _version)
                _entries.Remove(each.Key);
        }
    }
}
