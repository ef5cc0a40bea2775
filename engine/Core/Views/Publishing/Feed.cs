using System.Buffers;
using Praetor.Core.Codec;

namespace Praetor.Core.Views.Publishing;

/// <summary>
/// One topic as one set of rights may read it, for all agents that follow it. It keeps the newest encoding of the rows that have
/// changed while an agent has not fetched them. A subclass knows where rows come from. Not thread-safe.
/// </summary>
internal abstract class Feed
{
    /// <summary>What a row counts besides its bytes.</summary>
    protected const int RowBytes = 16;

    /// <summary>Agents that lack more bytes than this resume with a digest.</summary>
    private const int MaxChangedBytes = 2 * 1024 * 1024;

    private LinkedList<(long Version, EncodedRow Row)>? _changed;
    private Dictionary<string, LinkedListNode<(long Version, EncodedRow Row)>>? _changedByKey;
    private long _changedBytes;
    private ulong[]? _digest;

    public HashSet<Subscription> Subscriptions { get; } = [];

    /// <summary>Counts the changes.</summary>
    public long Version { get; private set; }

    /// <summary>The oldest version from which <see cref="WriteChanges"/> can continue.</summary>
    public long OldestVersion { get; private set; }

    /// <summary>Number of subscriptions that lack a change.</summary>
    public int Behind { get; set; }

    public ViewHead Head { get; protected set; } = new(0);

    /// <summary>Takes a step that was announced and put off. Returns the reason if the feed must end.</summary>
    public virtual ViewEnd Refresh() => ViewEnd.None;

    /// <summary>Forgets the changed rows if all agents have them.</summary>
    public void Trim()
    {
        if (Behind == 0)
            (_changed, _changedByKey, _changedBytes, OldestVersion) = (null, null, 0, Version);
    }

    /// <summary>Writes what an agent at a version lacks.</summary>
    public void WriteChanges(FieldWriter writer, long version)
    {
        Head.Write(writer);
        int count = 0;
        for (var node = _changed?.Last; node?.Value.Version > version; node = node.Previous)
            count++;
        writer.Int(count);
        for (var node = _changed?.Last; count-- > 0; node = node.Previous)
            node!.Value.Row.Write(writer);
    }

    /// <summary>Writes the rows in which an agent's digest differs. Returns the reason if there can be no snapshot.</summary>
    /// <param name="writer">Receives the snapshot.</param>
    /// <param name="theirs">The agent's digest; empty if it has nothing.</param>
    /// <param name="maxBytes">Size of the largest view that the agent takes.</param>
    /// <param name="work">Grows by the bytes that were read, also in vain.</param>
    public ViewEnd WriteSnapshot(FieldWriter writer, IReadOnlyList<ulong> theirs, int maxBytes, ref long work)
    {
        if (Refresh() is not ViewEnd.None and var end)
            return end;
        Snapshot snapshot = Snapshot.Empty;
        List<int> differing = [];
        if (_digest is null || !_digest.SequenceEqual(theirs))
        {
            if (ReadAll(maxBytes, ref work, out snapshot) is not ViewEnd.None and var refusal)
                return refusal;
            long bytes = snapshot.Rows.Length + ((long)RowBytes * snapshot.Count);
            work += bytes;
            if (bytes > maxBytes)
                return ViewEnd.TooLarge;
            if (theirs.Count > 0)
                snapshot = Differing(snapshot, theirs, differing);
        }

        writer.List(differing, static (to, bucket) => to.Int(bucket));
        Head.Write(writer);
        writer.Int(snapshot.Count);
        writer.Raw(snapshot.Rows);
        return ViewEnd.None;
    }

    /// <summary>Returns all rows of the present version, or the reason why it cannot. The parameters are those of a snapshot.</summary>
    protected abstract ViewEnd ReadAll(int maxBytes, ref long work, out Snapshot snapshot);

    /// <summary>Returns the version for the changes of a step. Earlier changes that all agents have are forgotten.</summary>
    protected long BeginStep()
    {
        Trim();
        return Version + 1;
    }

    /// <summary>Ends a step with the head after it.</summary>
    protected void EndStep(long version, ViewHead head)
    {
        if (head != Head)
            (Head, Version) = (head, version);
    }

    /// <summary>Notes a changed row of a step.</summary>
    protected void Keep(long version, EncodedRow row)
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

    private void Forget(LinkedListNode<(long Version, EncodedRow Row)> node)
    {
        _changedBytes -= node.Value.Row.Bytes;
        _changedByKey!.Remove(node.Value.Row.Key);
        _changed!.Remove(node);
    }

    /// <summary>A row as it travels. An empty value removes it.</summary>
    protected sealed record EncodedRow(string Key, byte[] Value)
    {
        public int Bytes => RowBytes + Key.Length + Value.Length;

        public void Write(FieldWriter writer)
        {
            writer.Text(Key);
            writer.Bytes(Value);
        }
    }
}
