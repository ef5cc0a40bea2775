using System.Text;
using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>A kind of rows that the UI's stream carries (ui 2.1). Made for each stream; not thread-safe.</summary>
internal abstract class LiveTopic
{
    /// <summary>Name in the request, such as <c>services</c> or <c>service:web</c>.</summary>
    public required string Name { get; init; }

    /// <summary>What new rows may still take. Beyond that, <see cref="Render"/> throws <see cref="TooManyRowsException"/>.</summary>
    public long RoomBytes { get; set; } = long.MaxValue;

    /// <summary>Changes of these wake the stream.</summary>
    public abstract IReadOnlyList<WatchTopic> Watches { get; }

    /// <summary>Names of the columns; empty for a topic without rows.</summary>
    public abstract string[] Columns { get; }

    /// <summary>
    /// True if <see cref="Render"/> costs as much for one change as for all. It then runs only for a new index, and once for all readers.
    /// </summary>
    public virtual bool IsRenderedWhole => false;

    /// <summary>Index of the last change that can concern the rows.</summary>
    public abstract long IndexOf(StateRoot root);

    /// <summary>Returns a right without which the topic is refused, if the caller lacks it. Most topics leave out rows instead.</summary>
    public virtual AclRight? Missing(Authorizer rights) => null;

    /// <summary>Returns the rights that the rows are made with. Readers with the same result share them.</summary>
    public virtual Authorizer RightsFor(Authorizer ofReader) => ofReader;

    /// <summary>A single object in place of rows, as JSON; null for topics with rows.</summary>
    /// <param name="root">The state, as the reader may see it.</param>
    public virtual byte[]? ValueOf(StateRoot root) => null;

    /// <summary>Makes the rows of a state.</summary>
    /// <param name="root">The state, as the reader may see it.</param>
    /// <param name="before">Older rows of the same rights, to change only what differs. Optional.</param>
    /// <param name="changes">Since when checks have their status.</param>
    public abstract OrderedIndex<LiveRow> Render(StateRoot root, LiveRows? before, RecentChanges changes);

    /// <summary>Returns these rows in place of all older ones.</summary>
    protected OrderedIndex<LiveRow> ReplaceAll(LiveRows? before, IEnumerable<(byte[] Key, LiveRow Row)> with)
    {
        OrderedIndexBatch<LiveRow> rows = (before?.Rows ?? OrderedIndex<LiveRow>.Empty).Begin();
        Replace(rows, [], with);
        return rows.Commit();
    }

    /// <summary>Puts rows into an index, in place of all with the same prefix.</summary>
    protected void Replace(OrderedIndexBatch<LiveRow> rows, byte[] prefix, IEnumerable<(byte[] Key, LiveRow Row)> with)
    {
        var gone = new HashSet<string>(StringComparer.Ordinal);
        foreach (KeyValuePair<ReadOnlyMemory<byte>, LiveRow> row in rows.Scan(prefix))
            gone.Add(Convert.ToHexString(row.Key.Span));
        foreach ((byte[] key, LiveRow row) in with)
        {
            gone.Remove(Convert.ToHexString(key));
            Put(rows, key, row);
        }

        foreach (string key in gone)
            rows.Remove(Convert.FromHexString(key));
    }

    /// <summary>An equal row stays the same object, so that no reader gets it again.</summary>
    protected void Put(OrderedIndexBatch<LiveRow> rows, byte[] key, LiveRow row)
    {
        if (rows.TryGet(key, out LiveRow? known) && known.Json.AsSpan().SequenceEqual(row.Json))
            return;
        if ((RoomBytes -= row.Bytes) < 0)
            throw new TooManyRowsException();
        rows.Set(key, row);
    }

    /// <summary>Starts a pass over the data of an event: the difference between two sets of rows, or all rows.</summary>
    public RowList EventOf(LiveRows? before, LiveRows now)
    {
        var rows = RowList.Of(Changes(before, now, gone: false), static (json, row) => json.Raw(row.Json));
        rows.Open = json =>
        {
            json.BeginObject();
            if (before is null)
            {
                json.Member("full"u8, true);
                json.Name("cols"u8);
                json.StringList(Columns);
            }

            json.Name("rows"u8);
            json.BeginArray();
        };
        rows.Close = json =>
        {
            json.EndArray();
            if (before is not null && Changes(before, now, gone: true).ToList() is { Count: > 0 } removed)
            {
                json.Name("gone"u8);
                json.List(removed, static (to, row) => to.Raw(row.Key));
            }

            json.EndObject();
        };
        return rows;
    }

    /// <summary>True if a reader of the older rows needs an event.</summary>
    public static bool Differ(LiveRows? before, LiveRows now) =>
        before is null || Changes(before, now, gone: false).Any() || Changes(before, now, gone: true).Any();

    protected static byte[] KeyOf(string name) => Encoding.UTF8.GetBytes(name);

    private static IEnumerable<LiveRow> Changes(LiveRows? before, LiveRows now, bool gone)
    {
        foreach (IndexDifference<LiveRow> each in OrderedIndexDifference.Between(before?.Rows ?? OrderedIndex<LiveRow>.Empty, now.Rows))
        {
            if (each.After is null == gone)
                yield return each.After ?? each.Before!;
        }
    }
}

/// <summary>The rows of a topic exceed their share of the heap.</summary>
public sealed class TooManyRowsException() : Exception("This list is too long for the memory of the server");
