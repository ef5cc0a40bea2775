using System.Collections.Immutable;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.Views.Topics;

namespace Praetor.Core.Views.Following;

/// <summary>
/// The head and rows of a view at one index. The state for queries is built by the first reader, so changes that nobody reads cost only
/// their rows. Immutable.
/// </summary>
internal sealed class ViewRows
{
    /// <summary>Memory of a row besides its bytes: its objects, and its places in the indexes. Texts take twice their encoding.</summary>
    private const int RowBytes = 600;

    private const int EmptyBytes = 2048;

    /// <summary>An unread view forgets its earlier state after so many changed rows, or an eighth of all if that is more.</summary>
    private const int MaxUpdatedRows = 64;

    private static readonly ImmutableSortedDictionary<string, Row> s_noRows =
        ImmutableSortedDictionary.Create<string, Row>(StringComparer.Ordinal);

    private static readonly ImmutableSortedSet<string> s_noKeys = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    private readonly Lock _gate = new();
    private readonly TopicKind? _kind;
    private readonly string _name;
    private readonly ImmutableSortedDictionary<string, Row> _rows;
    private volatile StateRoot? _built;
    private volatile Earlier? _earlier;
    private volatile Tuple<TableIndexes, StateRoot>? _last;

    private ViewRows(TopicKind? kind, string name, ViewHead head, ImmutableSortedDictionary<string, Row> rows, long bytes) =>
        (_kind, _name, Head, _rows, Bytes) = (kind, name, head, rows, bytes);

    public ViewHead Head { get; }

    /// <summary>An estimate of the memory that it takes.</summary>
    public long Bytes { get; }

    public static ViewRows Empty(ViewTopic topic) => new(TopicKind.Of(topic.Kind)!, topic.Name, new ViewHead(0), s_noRows, EmptyBytes);

    /// <summary>Returns a view for a relay. Each row is its encoding, and there is no state for queries.</summary>
    /// <param name="rights">They count as part of the view, since a relay has many tokens.</param>
    public static ViewRows Encoded(ViewRights rights) => new(null, "", new ViewHead(0), s_noRows, EmptyBytes + rights.Encoded.Length);

    /// <summary>Finds a row by its key, or returns null.</summary>
    public object? Find(string key) => _rows.GetValueOrDefault(key)?.Value;

    public ulong[] ToDigest()
    {
        ulong[] sums = new ulong[Digest.BucketsFor(_rows.Count)];
        foreach (Row row in _rows.Values)
            sums[Digest.BucketOf(row.KeyHash, sums.Length)] += row.Hash;
        return sums;
    }

    /// <summary>Returns the view after the head and rows of a delivery.</summary>
    /// <param name="reader">Stands at the head.</param>
    /// <param name="replaced">The buckets of <see cref="ToDigest"/> whose rows are all replaced.</param>
    /// <param name="changedKeys">Receives the key of each row that is set or removed. Optional.</param>
    public ViewRows Apply(ref FieldReader reader, int[] replaced, List<string>? changedKeys)
    {
        ViewHead head = ViewHead.Read(ref reader).After(Head);
        int count = reader.Int32();
        if (head == Head && count == 0 && replaced.Length == 0)
            return this;
        ImmutableSortedDictionary<string, Row>.Builder rows = _rows.ToBuilder();
        long bytes = Bytes;
        int buckets = Digest.BucketsFor(_rows.Count);
        foreach ((string key, Row row) in replaced.Length > 0 ? _rows : s_noRows)
        {
            if (!replaced.Contains(Digest.BucketOf(row.KeyHash, buckets)) || !rows.Remove(key))
                continue;
            bytes -= row.Bytes;
            changedKeys?.Add(key);
        }

        Earlier? earlier = _built is not null ? new Earlier(this, s_noKeys) : _earlier;
        bool isUpdate = _kind is ServiceTopic or MeshTopic or PrefixTopic && replaced.Length == 0
            && (long)count + earlier?.Keys.Count <= Math.Max(MaxUpdatedRows, _rows.Count / 8);
        ImmutableSortedSet<string>.Builder? updated = isUpdate ? earlier!.Keys.ToBuilder() : null;
        while (count-- > 0)
        {
            string key = reader.Text();
            ReadOnlySpan<byte> value = reader.Bytes();
            changedKeys?.Add(key);
            updated?.Add(key);
            bytes -= rows.GetValueOrDefault(key)?.Bytes ?? 0;
            if (value.IsEmpty)
                rows.Remove(key);
            else
                bytes += (rows[key] = Decode(key, value)).Bytes;
        }

        earlier = updated is null ? null : earlier! with { Keys = updated.ToImmutable() };
        return new ViewRows(_kind, _name, head, rows.ToImmutable(), bytes) { _earlier = earlier };
    }

    /// <summary>Returns the state for queries. It stays the same object while it can, for what was derived from it.</summary>
    public StateRoot RootAt(TableIndexes tables)
    {
        if (_last is { } last && last.Item1 == tables)
            return last.Item2;
        lock (_gate)
        {
            _built ??= (Update() ?? _kind!.Build(_name, Head, Values())) with { LacksHiddenRows = Head.HasHidden };
            _earlier = null;
            StateRoot root = _kind!.WithTables(_built, Head, tables);
            if (tables.RestoredAt > 0)
                root = root with { RestoredAt = tables.RestoredAt };
            _last = Tuple.Create(tables, root);
            return root;
        }
    }

    /// <summary>Returns all rows, sorted by key.</summary>
    public IEnumerable<KeyValuePair<string, object>> Values()
    {
        foreach ((string key, Row row) in _rows)
            yield return KeyValuePair.Create(key, row.Value);
    }

    private StateRoot? Update() => _earlier is not { } earlier ? null
        : _kind is PrefixTopic ? KeyRows.Update(earlier.Rows._built!.Kv, _kind.Build(_name, Head, []), earlier.Keys, this)
        : _kind is MeshTopic ? MeshTopic.Update(earlier.Rows._built!, earlier.Keys, Find)
        : ServiceTopic.Update(earlier.Rows._built!, Head, earlier.Rows.ValuesOf(earlier.Keys), ValuesOf(earlier.Keys));

    private IEnumerable<KeyValuePair<string, object>> ValuesOf(ImmutableSortedSet<string> keys)
    {
        foreach (string key in keys)
        {
            if (Find(key) is { } row)
                yield return KeyValuePair.Create(key, row);
        }
    }

    private Row Decode(string key, ReadOnlySpan<byte> value)
    {
        var reader = new FieldReader(value);
        ulong keyHash = Digest.HashOf(key);
        object row = _kind is null ? value.ToArray() : _kind.Read(key, ref reader);
        return new Row(row, keyHash, Digest.HashOf(keyHash, value), RowBytes + (2 * (key.Length + value.Length)));
    }

    /// <summary>The last version whose state was built, and the keys of the rows that differ from it.</summary>
    private sealed record Earlier(ViewRows Rows, ImmutableSortedSet<string> Keys);

    private sealed record Row(object Value, ulong KeyHash, ulong Hash, int Bytes);
}
