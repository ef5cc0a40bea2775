using System.Buffers;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.Views.Topics;

namespace Praetor.Core.Views.Publishing;

/// <summary>
/// One topic as one set of rights may read it, for all agents that follow it. It holds no rows but the newest encoding of those that have
/// changed while an agent has not fetched them. Not thread-safe.
/// </summary>
internal sealed class Feed(TopicKind kind, ViewTopic topic, Authorizer rights, IRecordHeap values)
{
    /// <summary>Agents that lack more bytes than this resume with a digest.</summary>
    private const int MaxChangedBytes = 2 * 1024 * 1024;

    /// <summary>What a row counts besides its bytes.</summary>
    private const int RowBytes = 16;

    private static readonly Snapshot s_nothing = new(0, 0, []);

    private LinkedList<(long Version, EncodedRow Row)>? _changed;
    private Dictionary<string, LinkedListNode<(long Version, EncodedRow Row)>>? _changedByKey;
    private long _changedBytes;
    private ulong[]? _digest;
    private ViewHead _head = new(0);
    private int _hidden;

    public ViewTopic Topic => topic;

    public Authorizer Rights => rights;

    public HashSet<Subscription> Subscriptions { get; } = [];

    /// <summary>Counts the changes.</summary>
    public long Version { get; private set; }

    /// <summary>The oldest version from which <see cref="WriteChanges"/> can continue.</summary>
    public long OldestVersion { get; private set; }

    /// <summary>Number of subscriptions that lack a change.</summary>
    public int Behind { get; set; }

    /// <summary>Takes the step from one state to the next. Returns the reason if the feed must end.</summary>
    /// <param name="before">The state of the last step.</param>
    /// <param name="after">The new state.</param>
    /// <param name="parts">The parts that may differ; null stands for all.</param>
    public ViewEnd Advance(StateRoot before, StateRoot after, IEnumerable<string?> parts)
    {
        if (Behind == 0)
            (_changed, _changedByKey, _changedBytes, OldestVersion) = (null, null, 0, Version);
        RowList was = new(rights), now = new(rights);
        foreach (string? part in parts)
        {
            kind.AddRows(before, topic.Name, part, was);
            kind.AddRows(after, topic.Name, part, now);
        }

        if (now.Refusal != ViewEnd.None)
            return now.Refusal;
        long next = Version + 1;
        var buffer = new ArrayBufferWriter<byte>();
        foreach ((string key, object row) in now.Rows)
        {
            if (was.Rows.Remove(key, out object? old) && kind.IsSame(old, row))
                continue;
            if (Encode(key, row, buffer, out EncodedRow encoded) is not ViewEnd.None and var refusal)
                return refusal;
            Keep(next, encoded);
        }

        foreach (string key in was.Rows.Keys)
            Keep(next, new EncodedRow(key, []));
        _hidden += now.Hidden - was.Hidden;
        ViewHead head = kind.HeadOf(after, topic.Name) with { HasHidden = _hidden > 0 };
        if (head != _head)
            (_head, Version) = (head, next);
        return ViewEnd.None;
    }

    /// <summary>Writes what an agent at a version lacks.</summary>
    public void WriteChanges(FieldWriter writer, long version)
    {
        _head.Write(writer);
        int count = 0;
        for (var node = _changed?.Last; node?.Value.Version > version; node = node.Previous)
            count++;
        writer.Int(count);
        for (var node = _changed?.Last; count-- > 0; node = node.Previous)
            node!.Value.Row.Write(writer);
    }

    /// <summary>Writes the rows in which an agent's digest differs. Returns the reason if there can be no snapshot.</summary>
    /// <param name="writer">Receives the snapshot.</param>
    /// <param name="root">The state of the last step.</param>
    /// <param name="cache">Has recent snapshots.</param>
    /// <param name="theirs">The agent's digest; empty if it has nothing.</param>
    /// <param name="maxBytes">Size of the largest view that the agent takes.</param>
    /// <param name="work">Grows by the bytes that were read, also in vain.</param>
    public ViewEnd WriteSnapshot(
        FieldWriter writer, StateRoot root, SnapshotCache cache, IReadOnlyList<ulong> theirs, int maxBytes, ref long work)
    {
        Snapshot? snapshot = s_nothing;
        List<int> differing = [];
        if (_digest is null || !_digest.SequenceEqual(theirs))
        {
            if ((snapshot = cache.Find(this)) is null)
            {
                if (ReadAll(root, maxBytes, ref work, out snapshot) is not ViewEnd.None and var refusal)
                    return refusal;
                cache.Keep(this, snapshot);
            }

            long bytes = snapshot.Rows.Length + ((long)RowBytes * snapshot.Count);
            work += bytes;
            if (bytes > maxBytes)
                return ViewEnd.TooLarge;
            if (theirs.Count > 0)
                snapshot = Differing(snapshot, theirs, differing);
        }

        writer.List(differing, static (to, bucket) => to.Int(bucket));
        _head.Write(writer);
        writer.Int(snapshot.Count);
        writer.Raw(snapshot.Rows);
        return ViewEnd.None;
    }

    private Snapshot Differing(Snapshot all, IReadOnlyList<ulong> theirs, List<int> buckets)
    {
        ulong[] ours = _digest = new ulong[theirs.Count];
        for (var reader = new FieldReader(all.Rows); !reader.AtEnd;)
        {
            ulong key = Digest.HashOf(reader.Text());
            ours[Digest.BucketOf(key, ours.Length)] += Digest.HashOf(key, reader.Bytes());
        }

        for (int bucket = 0; bucket < ours.Length; bucket++)
        {
            if (ours[bucket] != theirs[bucket])
                buckets.Add(bucket);
        }

        (var rows, int count) = (new ArrayBufferWriter<byte>(), 0);
        for (var reader = new FieldReader(all.Rows); buckets.Count > 0 && !reader.AtEnd;)
        {
            ReadOnlySpan<byte> row = reader.Rest;
            int bucket = Digest.BucketOf(Digest.HashOf(reader.Text()), ours.Length);
            reader.Bytes();
            if (ours[bucket] == theirs[bucket])
                continue;
            rows.Write(row[..^reader.Rest.Length]);
            count++;
        }

        return new Snapshot(Version, count, rows.WrittenSpan.ToArray());
    }

    private ViewEnd ReadAll(StateRoot root, int maxBytes, ref long work, out Snapshot snapshot)
    {
        var all = new RowList(rights);
        kind.AddRows(root, topic.Name, part: null, all);
        ViewEnd refusal = all.Refusal;
        ArrayBufferWriter<byte> buffer = new(), rows = new();
        foreach ((string key, object row) in all.Rows)
        {
            if (refusal != ViewEnd.None || (refusal = Encode(key, row, buffer, out EncodedRow encoded)) != ViewEnd.None)
                break;
            encoded.Write(new FieldWriter(rows));
            if (rows.WrittenCount > maxBytes)
                refusal = ViewEnd.TooLarge;
        }

        work += (long)RowBytes * all.Hidden;
        if (refusal != ViewEnd.None)
        {
            work += rows.WrittenCount + ((long)RowBytes * all.Rows.Count);
            snapshot = s_nothing;
            return refusal;
        }

        (_hidden, snapshot) = (all.Hidden, new Snapshot(Version, all.Rows.Count, rows.WrittenSpan.ToArray()));
        _head = kind.HeadOf(root, topic.Name) with { HasHidden = _hidden > 0 };
        return ViewEnd.None;
    }

    private ViewEnd Encode(string key, object row, ArrayBufferWriter<byte> buffer, out EncodedRow encoded)
    {
        buffer.ResetWrittenCount();
        ViewEnd refusal = kind.Write(new FieldWriter(buffer), row, values);
        encoded = new EncodedRow(key, buffer.WrittenSpan.ToArray());
        return refusal;
    }

    private void Keep(long version, EncodedRow row)
    {
        (Version, _digest) = (version, null);
        _changed ??= [];
        _changedByKey ??= new(StringComparer.Ordinal);
        if (_changedByKey.TryGetValue(row.Key, out var older))
            Forget(older);
        _changedByKey[row.Key] = _changed.AddLast((version, row));
        _changedBytes += row.Bytes;
        while (_changedBytes > MaxChangedBytes)
        {
            OldestVersion = _changed.First!.Value.Version;
            Forget(_changed.First);
        }
    }

    private void Forget(LinkedListNode<(long Version, EncodedRow Row)> node)
    {
        _changedBytes -= node.Value.Row.Bytes;
        _changedByKey!.Remove(node.Value.Row.Key);
        _changed!.Remove(node);
    }

    /// <summary>A row as it travels. An empty value removes it.</summary>
    private sealed record EncodedRow(string Key, byte[] Value)
    {
        public int Bytes => RowBytes + Key.Length + Value.Length;

        public void Write(FieldWriter writer)
        {
            writer.Text(Key);
            writer.Bytes(Value);
        }
    }
}
