using System.Buffers;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.Views.Topics;

namespace Praetor.Core.Views.Publishing;

/// <summary>A feed that selects and encodes rows of the server's own state. It holds no copy of them. Not thread-safe.</summary>
internal sealed class StateFeed(TableTopic kind, ViewTopic topic, Authorizer rights, StateFeeds source) : Feed
{
    private int _hidden;

    public ViewTopic Topic => topic;

    public Authorizer Rights => rights;

    /// <summary>Takes the step from one state to the next. Returns the reason if the feed must end.</summary>
    /// <param name="before">The state of the last step.</param>
    /// <param name="after">The new state.</param>
    /// <param name="parts">The parts that may differ; null stands for all.</param>
    public ViewEnd Advance(StateRoot before, StateRoot after, IEnumerable<string?> parts)
    {
        RowList was = new(rights), now = new(rights);
        foreach (string? part in parts)
        {
            kind.AddRows(before, topic.Name, part, was);
            kind.AddRows(after, topic.Name, part, now);
        }

        if (now.Refusal != ViewEnd.None)
            return now.Refusal;
        long next = BeginStep();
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
        EndStep(next, kind.HeadOf(after, topic.Name) with { HasHidden = _hidden > 0 });
        return ViewEnd.None;
    }

    protected override ViewEnd ReadAll(int maxBytes, ref long work, out Snapshot snapshot)
    {
        if (source.Snapshots.Find(this) is { } kept)
        {
            snapshot = kept;
            return ViewEnd.None;
        }

        ArrayBufferWriter<byte> buffer = new(), rows = new();
        var all = new RowList(rights) { Consumer = Append };
        kind.AddRows(source.Root, topic.Name, part: null, all);
        ViewEnd refusal = all.Refusal;
        work += (long)RowBytes * all.Hidden;
        if (refusal != ViewEnd.None)
        {
            work += rows.WrittenCount + ((long)RowBytes * all.Rows.Count);
            snapshot = Snapshot.Empty;
            return refusal;
        }

        (_hidden, snapshot) = (all.Hidden, new Snapshot(Version, all.Rows.Count, rows.WrittenSpan.ToArray()));
        Head = kind.HeadOf(source.Root, topic.Name) with { HasHidden = _hidden > 0 };
        source.Snapshots.Keep(this, snapshot);
        return ViewEnd.None;

        // Row by row, because decoded rows are three times as large, and a view may prove too large only at its end.
        ViewEnd Append(string key, object row)
        {
            if (Encode(key, row, buffer, out EncodedRow encoded) is not ViewEnd.None and var end)
                return end;
            encoded.Write(new FieldWriter(rows));
            return rows.WrittenCount > Math.Min(maxBytes, HostShape.Current.ViewBytes) ? ViewEnd.TooLarge : ViewEnd.None;
        }
    }

    private ViewEnd Encode(string key, object row, ArrayBufferWriter<byte> buffer, out EncodedRow encoded)
    {
        buffer.ResetWrittenCount();
        ViewEnd refusal = kind.Write(new FieldWriter(buffer), row, source.Values);
        encoded = new EncodedRow(key, buffer.WrittenSpan.ToArray());
        return refusal;
    }
}
