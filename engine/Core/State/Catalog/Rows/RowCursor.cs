using Praetor.Core.Chunks;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>
/// Decodes rows of a batch one at a time, because together they may not fit into memory. The loop may change all indexes, and replace or
/// drop the current row, but no later one.
/// </summary>
internal struct RowCursor<T>(RowBatch rows, ChunkedList<long> versions) where T : class
{
    private int _at = -1;

    public readonly T Current => (T)rows.Read(versions[_at]);

    public readonly RowCursor<T> GetEnumerator() => this;

    public bool MoveNext() => ++_at < versions.Count;
}
