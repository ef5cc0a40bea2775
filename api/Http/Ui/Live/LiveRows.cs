using Praetor.Core.Json;
using Praetor.Core.Mvcc;
using Praetor.Core.State;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>The rows of a topic for one state and the rights of one kind of callers. All readers with these rights share it. Immutable.</summary>
/// <param name="Index">Index of the last change that the rows contain.</param>
/// <param name="Root">The state that the rows are from.</param>
/// <param name="Rows">Each row as compact JSON, by its key.</param>
internal sealed record LiveRows(long Index, StateRoot Root, OrderedIndex<LiveRow> Rows)
{
    /// <summary>Memory of all rows.</summary>
    public long Bytes { get; init; }
}

/// <summary>A rendered row.</summary>
/// <param name="Key">Its first column, as JSON.</param>
/// <param name="Json">All columns, as a JSON array.</param>
internal sealed record LiveRow(byte[] Key, byte[] Json)
{
    /// <summary>Its memory, with its place in an index.</summary>
    public int Bytes => 128 + Key.Length + Json.Length;

    /// <summary>Renders a row.</summary>
    /// <param name="key">Its first column.</param>
    /// <param name="columns">Writes the others.</param>
    public static LiveRow Of(string key, Action<GoJsonWriter> columns) => new(CompactJson.BytesOf(json => json.String(key)), CompactJson.BytesOf(json =>
    {
        json.BeginArray();
        json.String(key);
        columns(json);
        json.EndArray();
    }));
}
