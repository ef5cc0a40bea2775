using Praetor.Core.Views.Following;
using Praetor.Core.Views.Publishing;

namespace Praetor.Core.Views.Relaying;

/// <summary>A feed whose head and encoded rows are those of a view of another datacenter. Not thread-safe.</summary>
internal sealed class RelayedFeed(View view) : Feed
{
    private ViewRows? _rows;

    public View View => view;

    /// <summary>Takes the step to the view's next rows.</summary>
    public void Advance(ViewRows rows)
    {
        long next = BeginStep();
        // A snapshot replaces whole buckets, so most of its rows may be as they were.
        foreach (string key in _rows is null ? [] : view.ChangedKeys!)
        {
            byte[] was = (byte[]?)_rows!.Find(key) ?? [], now = (byte[]?)rows.Find(key) ?? [];
            if (!was.AsSpan().SequenceEqual(now))
                Keep(next, new EncodedRow(key, now));
        }

        (_rows, view.ChangedKeys) = (rows, []);
        EndStep(next, rows.Head);
    }

    protected override ViewEnd Pass(IRowSink sink, ref long work)
    {
        foreach ((string key, object value) in _rows!.Values())
        {
            if (sink.Wants(key) && sink.Add(key, (byte[])value) is not ViewEnd.None and var refusal)
                return refusal;
        }

        return ViewEnd.None;
    }
}
