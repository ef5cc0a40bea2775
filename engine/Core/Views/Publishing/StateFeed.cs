using System.Buffers;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.Views.Topics;

namespace Praetor.Core.Views.Publishing;

/// <summary>A feed that selects and encodes rows of the server's own state. It holds no copy of them. Not thread-safe.</summary>
internal sealed class StateFeed(TableTopic kind, ViewTopic topic, Authorizer rights, StateFeeds source) : Feed
{
    /// <summary>A step holds so many decoded rows of the catalog, and hashes of further ones. One node can fill a view.</summary>
    private const int MaxDecodedRows = 512;

    /// <summary>Stands for a row of the earlier state that has been compared with the later one.</summary>
    private static readonly object s_compared = new();

    private int _hidden;

    public ViewTopic Topic => topic;

    public Authorizer Rights => rights;

    /// <summary>Takes the step from one state to the next. Returns the reason if the feed must end.</summary>
    /// <param name="before">The state of the last step.</param>
    /// <param name="after">The new state.</param>
    /// <param name="parts">The parts that may differ; null stands for all.</param>
    public ViewEnd Advance(StateRoot before, StateRoot after, IEnumerable<string?> parts)
    {
        long next = BeginStep();
        var buffer = new ArrayBufferWriter<byte>();
        var earlier = new Dictionary<string, object>(StringComparer.Ordinal);
        var was = new RowList(rights, Note);
        var now = new RowList(rights, Compare);
        foreach (string? part in parts)
            kind.AddRows(before, topic.Name, part, was);
        if (was.Refusal != ViewEnd.None)
            return was.Refusal;
        foreach (string? part in parts)
            kind.AddRows(after, topic.Name, part, now);
        if (now.Refusal != ViewEnd.None)
            return now.Refusal;
        foreach ((string key, object row) in earlier)
        {
            if (row != s_compared)
                Keep(next, new EncodedRow(key, []));
        }

        _hidden += now.Hidden - was.Hidden;
        EndStep(next, kind.HeadOf(after, topic.Name) with { HasHidden = _hidden > 0 });
        return ViewEnd.None;

        ViewEnd Note(string key, object row)
        {
            bool isHashed = earlier.Count >= MaxDecodedRows && kind is CatalogTopic && Encode(row, buffer) == ViewEnd.None;
            earlier.TryAdd(key, isHashed ? Digest.HashOf(buffer.WrittenSpan) : row);
            return ViewEnd.None;
        }

        ViewEnd Compare(string key, object row)
        {
            object? old = earlier.GetValueOrDefault(key);
            earlier[key] = s_compared;
            if (old == s_compared || (old is not (null or ulong) && kind.IsSame(old, row)))
                return ViewEnd.None;
            ViewEnd refusal = Encode(row, buffer);
            if (refusal == ViewEnd.None && (old is not ulong hash || hash != Digest.HashOf(buffer.WrittenSpan)))
                Keep(next, new EncodedRow(key, buffer.WrittenSpan.ToArray()));
            return refusal;
        }
    }

    protected override ViewEnd Pass(IRowSink sink, ref long work)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var all = new RowList(rights, Offer);
        kind.AddRows(source.Root, topic.Name, part: null, all);
        work += (long)RowBytes * all.Hidden;
        if (all.Refusal != ViewEnd.None)
            return all.Refusal;
        _hidden = all.Hidden;
        Head = kind.HeadOf(source.Root, topic.Name) with { HasHidden = _hidden > 0 };
        return ViewEnd.None;

        ViewEnd Offer(string key, object row)
        {
            if (!sink.Wants(key))
                return ViewEnd.None;
            ViewEnd refusal = Encode(row, buffer);
            return refusal == ViewEnd.None ? sink.Add(key, buffer.WrittenSpan) : refusal;
        }
    }

    protected override Snapshot? FindSnapshot() => source.Snapshots.Find(this);

    protected override void KeepSnapshot(Snapshot snapshot) => source.Snapshots.Keep(this, snapshot);

    private ViewEnd Encode(object row, ArrayBufferWriter<byte> buffer)
    {
        buffer.ResetWrittenCount();
        return kind.Write(new FieldWriter(buffer), row, source.Values);
    }
}
