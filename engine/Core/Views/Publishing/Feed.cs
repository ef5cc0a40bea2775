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

    private LinkedList<(long Version, EncodedRow Row)>? _changed;
    private Dictionary<string, LinkedListNode<(long Version, EncodedRow Row)>>? _changedByKey;
    private long _changedBytes;
    private WeakReference<List<EncodedRow>>? _snapshot;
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
    /// <param name="theirs">The agent's digest; empty if it has nothing.</param>
    /// <param name="maxBytes">Size of the largest view that the agent takes.</param>
    /// <param name="work">Grows by the bytes that were read, also in vain.</param>
    public ViewEnd WriteSnapshot(FieldWriter writer, StateRoot root, IReadOnlyList<ulong> theirs, int maxBytes, ref long work)
    {
        List<EncodedRow>? rows = [];
        var differing = new List<int>();
        if (_digest is null || !_digest.SequenceEqual(theirs))
        {
            if (Snapshot(root, maxBytes, ref work, out rows) is not ViewEnd.None and var refusal)
                return refusal;
            if (theirs.Count > 0)
                rows = Differing(rows, theirs, differing);
        }

        writer.List(differing, static (to, bucket) => to.Int(bucket));
        _head.Write(writer);
        writer.Int(rows.Count);
        foreach (EncodedRow row in rows)
            row.Write(writer);
        return ViewEnd.None;
    }

    private List<EncodedRow> Differing(List<EncodedRow> rows, IReadOnlyList<ulong> theirs, List<int> buckets)
    {
        ulong[] ours = _digest = new ulong[theirs.Count];
        foreach (EncodedRow row in rows)
        {
            ulong key = Digest.HashOf(row.Key);
            ours[Digest.BucketOf(key, ours.Length)] += Digest.HashOf(key, row.Value);
        }

        for (int bucket = 0; bucket < ours.Length; bucket++)
        {
            if (ours[bucket] != theirs[bucket])
                buckets.Add(bucket);
        }

        return rows.FindAll(row => Digest.BucketOf(Digest.HashOf(row.Key), ours.Length) is var at && ours[at] != theirs[at]);
    }

    /// <summary>Agents that arrive together share the encoded rows. After that, the garbage collector may have them.</summary>
    private ViewEnd Snapshot(StateRoot root, int maxBytes, ref long work, out List<EncodedRow> rows)
    {
        long bytes = 0;
        if (_snapshot?.TryGetTarget(out List<EncodedRow>? kept) == true)
        {
            rows = kept;
            foreach (EncodedRow row in rows)
                bytes += row.Bytes;
            work += bytes;
            return bytes > maxBytes ? ViewEnd.TooLarge : ViewEnd.None;
        }

        var all = new RowList(rights);
        kind.AddRows(root, topic.Name, part: null, all);
        rows = new List<EncodedRow>(all.Rows.Count);
        ViewEnd refusal = all.Refusal;
        var buffer = new ArrayBufferWriter<byte>();
        foreach ((string key, object row) in all.Rows)
        {
            if (refusal != ViewEnd.None || (refusal = Encode(key, row, buffer, out EncodedRow encoded)) != ViewEnd.None)
                break;
            rows.Add(encoded);
            if ((bytes += encoded.Bytes) > maxBytes)
                refusal = ViewEnd.TooLarge;
        }

        work += bytes + ((long)RowBytes * (all.Rows.Count - rows.Count + all.Hidden));
        if (refusal != ViewEnd.None)
            return refusal;
        (_hidden, _snapshot) = (all.Hidden, new(rows));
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
        (Version, _snapshot, _digest) = (version, null, null);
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
