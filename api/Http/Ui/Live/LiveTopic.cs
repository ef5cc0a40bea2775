using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>A kind of rows that the UI's stream carries (ui 2.1). Immutable.</summary>
internal abstract class LiveTopic
{
    /// <summary>Name in the request, such as <c>services</c> or <c>service:web</c>.</summary>
    public required string Name { get; init; }

    /// <summary>Changes of these wake the stream.</summary>
    public abstract IReadOnlyList<WatchTopic> Watches { get; }

    /// <summary>Names of the columns; empty for a topic without rows.</summary>
    public abstract string[] Columns { get; }

    /// <summary>Index of the last change that can concern the rows.</summary>
    public abstract long IndexOf(StateRoot root);

    /// <summary>Returns a right without which the topic is refused, if the caller lacks it. Most topics leave out rows instead.</summary>
    public virtual AclRight? Missing(Authorizer rights) => null;

    /// <summary>A single object in place of rows, as JSON; null for topics with rows.</summary>
    /// <param name="root">The state, as the reader may see it.</param>
    public virtual byte[]? ValueOf(StateRoot root) => null;

    /// <summary>Makes the rows of a state.</summary>
    /// <param name="root">The state, as the reader may see it.</param>
    /// <param name="before">Older rows of the same rights, to change only what differs. Optional.</param>
    /// <param name="changes">Since when checks have their status.</param>
    public abstract OrderedIndex<LiveRow> Render(StateRoot root, LiveRows? before, RecentChanges changes);

    /// <summary>Returns these rows in place of all older ones.</summary>
    protected static OrderedIndex<LiveRow> ReplaceAll(LiveRows? before, IEnumerable<(byte[] Key, LiveRow Row)> with)
    {
        OrderedIndexBatch<LiveRow> rows = (before?.Rows ?? OrderedIndex<LiveRow>.Empty).Begin();
        Replace(rows, [], with);
        return rows.Commit();
    }

    /// <summary>Puts rows into an index, in place of all with the same prefix.</summary>
    protected static void Replace(OrderedIndexBatch<LiveRow> rows, byte[] prefix, IEnumerable<(byte[] Key, LiveRow Row)> with)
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
    protected static void Put(OrderedIndexBatch<LiveRow> rows, byte[] key, LiveRow row)
    {
        if (!rows.TryGet(key, out LiveRow? known) || !known.Json.AsSpan().SequenceEqual(row.Json))
            rows.Set(key, row);
    }

    /// <summary>Writes the difference between two sets of rows, or all rows.</summary>
    /// <returns>False if there is none.</returns>
    public bool TryWrite(GoJsonWriter json, LiveRows? before, LiveRows now)
    {
        IndexDifference<LiveRow>[] differences = before is null ? [] : [.. OrderedIndexDifference.Between(before.Rows, now.Rows)];
        if (before is not null && differences.Length == 0)
            return false;
        json.BeginObject();
        if (before is null)
        {
            json.Member("full"u8, true);
            json.Name("cols"u8);
            json.StringList(Columns);
        }

        json.Name("rows"u8);
        json.BeginArray();
        if (before is null)
        {
            foreach (KeyValuePair<ReadOnlyMemory<byte>, LiveRow> row in now.Rows.Scan([]))
                json.Raw(row.Value.Json);
        }

        foreach (IndexDifference<LiveRow> difference in differences)
        {
            if (difference.After is { } row)
                json.Raw(row.Json);
        }

        json.EndArray();
        if (Array.Exists(differences, static difference => difference.After is null))
        {
            json.Name("gone"u8);
            json.BeginArray();
            foreach (IndexDifference<LiveRow> difference in differences)
            {
                if (difference.After is null)
                    json.Raw(difference.Before!.Key);
            }

            json.EndArray();
        }

        json.EndObject();
        return true;
    }

    protected static byte[] KeyOf(string name) => Encoding.UTF8.GetBytes(name);
}
