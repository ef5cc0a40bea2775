using Praetor.Core.State.Catalog;

namespace Praetor.Api.Dns.Lookups;

/// <summary>
/// Caches prepared answers by name, so that a lookup allocates no string. Existing names are remembered and checked again when the tables
/// have changed. Keeps only one version of a name's tables. One per answering loop; not thread-safe.
/// </summary>
/// <param name="load">Returns the answers of a name, or null. Also receives the previous answers, to reuse unchanged parts.</param>
/// <param name="bytesOf">Estimates the memory that answers keep alive.</param>
public sealed class CatalogCache<T>(Func<CatalogTables, string, T?, T?> load, Func<T, long> bytesOf) where T : class
{
    /// <summary>Maximum number of names. If a loop uses more, the cache is cleared.</summary>
    public const int Capacity = 8192;

    /// <summary>The same for the memory of all answers. One name counts for at most half, or each use would clear the cache.</summary>
    public const int MaxBytes = 128 * 1024 * 1024;

    /// <summary>After so many bytes of new answers, those of older tables are dropped.</summary>
    public const int BytesBetweenSweeps = 16 * 1024 * 1024;

    private sealed class Entry(T answers, long bytes)
    {
        public readonly T Answers = answers;
        public readonly long Bytes = bytes;
        public int Version;
        public CatalogTables? OfView;
    }

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private CatalogTables? _tables;
    private int _version;
    private long _bytes;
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
        {
            text = name.ToString();
            return Keep(text, load(tables, text, null));
        }

        if (entry.Version == _version)
            return entry.Answers;
        T? answers = load(tables, text, entry.Answers);
        entry.Version = _version;
        if (ReferenceEquals(answers, entry.Answers))
            return answers;
        Remove(text, entry);
        return Keep(text, answers);
    }

    /// <summary>The same for a query. On a client agent each name has tables of its own, so its entry remembers them.</summary>
    public T? Find(LookupScope scope, ReadOnlySpan<char> name)
    {
        if (!scope.IsOfView)
            return Find(scope.Tables, name);
        Dictionary<string, Entry>.AlternateLookup<ReadOnlySpan<char>> byName = _entries.GetAlternateLookup<ReadOnlySpan<char>>();
        if (byName.TryGetValue(name, out Entry? entry) && ReferenceEquals(entry.OfView, scope.Tables))
            return entry.Answers;
        T? answers = Find(scope.Tables, name);
        if (byName.TryGetValue(name, out entry))
            entry.OfView = scope.Tables;
        return answers;
    }

    private T? Keep(string name, T? answers)
    {
        if (answers is null)
            return null;
        long bytes = Math.Min(bytesOf(answers), MaxBytes / 2);
        _newBytes += bytes;
        if (_newBytes > BytesBetweenSweeps)
            Sweep();
        if (_entries.Count >= Capacity || _bytes + bytes > MaxBytes)
        {
            _entries.Clear();
            _bytes = 0;
        }

        _entries.Add(name, new Entry(answers, bytes) { Version = _version });
        _bytes += bytes;
        return answers;
    }

    private void Sweep()
    {
        _newBytes = 0;
        foreach (KeyValuePair<string, Entry> each in _entries)
        {
            if (each.Value.Version != _version)
                Remove(each.Key, each.Value);
        }
    }

    private void Remove(string name, Entry entry)
    {
        _entries.Remove(name);
        _bytes -= entry.Bytes;
    }
}
