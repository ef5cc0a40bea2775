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
    public const int RowBytes = 16;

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
    /// <param name="wholeBytes">Most bytes to encode at once.</param>
    /// <param name="work">Grows by the bytes that were read, also in vain.</param>
    public ViewEnd WriteSnapshot(FieldWriter writer, IReadOnlyList<ulong> theirs, int maxBytes, int wholeBytes, ref long work)
    {
        if (Refresh() is not ViewEnd.None and var end)
            return end;
        Snapshot snapshot = Snapshot.Empty;
        List<int> differing = [];
        if (_digest is null || !_digest.SequenceEqual(theirs))
        {
            if (ReadAll(Math.Min(maxBytes, wholeBytes), ref work, out snapshot) is not ViewEnd.None and var refusal)
                return refusal;
            long bytes = snapshot.Rows.Length + ((long)RowBytes * snapshot.Count);
            work += bytes;
            if (bytes > maxBytes)
                return ViewEnd.TooLarge;
            if (theirs.Count > 0)
                snapshot = Differing(snapshot, theirs, differing);
        }

        WriteBuckets(writer, differing);
        WriteRows(writer, snapshot.Count, snapshot.Rows);
        return ViewEnd.None;
    }

    /// <summary>The same without the rows, which follow in pieces.</summary>
    public ViewEnd WriteOutline(FieldWriter writer, IReadOnlyList<ulong> theirs, int maxBytes, ref long work, out UnsentSlices? unsent)
    {
        var survey = new UnsentSlices.Survey(theirs, maxBytes);
        ViewEnd refusal = Pass(survey, ref work);
        work += survey.Bytes;
        unsent = refusal == ViewEnd.None ? survey.Unsent() : null;
        if (unsent is null)
            return refusal;
        _digest = theirs.Count > 0 ? survey.Ours : _digest;
        WriteBuckets(writer, DifferingBuckets(survey.Ours, theirs));
        WriteRows(writer, 0, []);
        return ViewEnd.None;
    }

    /// <summary>Writes the present rows of one piece, in the form of changes. Returns the reason if it cannot.</summary>
    public ViewEnd WritePiece(FieldWriter writer, Func<string, bool> isInPiece, ref long work)
    {
        var piece = new RowBuffer(Publisher.MaxViewBytes, isInPiece);
        ViewEnd refusal = Pass(piece, ref work);
        if (refusal == ViewEnd.None)
            WriteRows(writer, piece.Count, piece.Rows);
        return refusal;
    }

    /// <summary>Offers all rows of the present version, and sets the head. Returns the reason if it cannot.</summary>
    /// <param name="sink">Takes the rows.</param>
    /// <param name="work">Grows by what hidden rows cost.</param>
    protected abstract ViewEnd Pass(IRowSink sink, ref long work);

    /// <summary>Returns the snapshot of the present version, if it was kept.</summary>
    protected virtual Snapshot? FindSnapshot() => null;

    /// <summary>May keep a snapshot for other agents.</summary>
    protected virtual void KeepSnapshot(Snapshot snapshot)
    {
    }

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

    private static List<int> DifferingBuckets(ulong[] ours, IReadOnlyList<ulong> theirs) =>
        [.. Enumerable.Range(0, ours.Length).Where(bucket => ours[bucket] != theirs[bucket])];

    private static void WriteBuckets(FieldWriter writer, List<int> buckets) => writer.List(buckets, static (to, bucket) => to.Int(bucket));

    private void WriteRows(FieldWriter writer, int count, ReadOnlySpan<byte> rows)
    {
        Head.Write(writer);
        writer.Int(count);
        writer.Raw(rows);
    }

    private ViewEnd ReadAll(int maxBytes, ref long work, out Snapshot snapshot)
    {
        if (FindSnapshot() is { } kept)
        {
            snapshot = kept;
            return ViewEnd.None;
        }

        var all = new RowBuffer(maxBytes);
        ViewEnd refusal = Pass(all, ref work);
        if (refusal != ViewEnd.None)
        {
            work += all.Rows.Length + ((long)RowBytes * all.Count);
            snapshot = Snapshot.Empty;
            return refusal;
        }

        snapshot = new Snapshot(Version, all.Count, all.Rows.ToArray());
        KeepSnapshot(snapshot);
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

        buckets.AddRange(DifferingBuckets(ours, theirs));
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
