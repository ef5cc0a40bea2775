using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Api.Http.Reads;

/// <summary>
/// One pass over the rows of an answer that may have any length. It holds one row at a time, and may be left anywhere: a scan of a root
/// has nothing to release. Not thread-safe.
/// </summary>
public abstract class RowList
{
    /// <summary>Writes what stands before the rows.</summary>
    public Action<GoJsonWriter> Open { get; set; } = static json => json.BeginArray();

    /// <summary>Writes what follows them.</summary>
    public Action<GoJsonWriter> Close { get; set; } = static json => json.EndArray();

    /// <summary>Makes a list.</summary>
    /// <param name="rows">The rows that the caller may read. For one root they are always the same.</param>
    /// <param name="isWanted">Selects rows. A <c>filter</c> must be applied here, and nowhere else.</param>
    /// <param name="write">Writes a row.</param>
    public static RowList Of<T>(IEnumerable<T> rows, Predicate<T> isWanted, Action<GoJsonWriter, T> write) where T : class =>
        new Typed<T>(rows.GetEnumerator(), isWanted, write);

    /// <summary>Makes a list of all rows.</summary>
    public static RowList Of<T>(IEnumerable<T> rows, Action<GoJsonWriter, T> write) where T : class => Of(rows, static _ => true, write);

    /// <summary>Goes to the next row; false behind the last.</summary>
    public abstract bool MoveNext();

    /// <summary>True if the row belongs into the answer.</summary>
    public abstract bool IsWanted();

    /// <summary>Writes the row.</summary>
    public abstract void Write(GoJsonWriter json);

    /// <summary>Writes the whole answer, unless <paramref name="isFull"/> says after a row that it is too long.</summary>
    public ReadOutcome Render(GoJsonWriter json, Func<bool>? isFull = null)
    {
        Open(json);
        while (MoveNext())
        {
            if (!IsWanted())
                continue;
            Write(json);
            if (isFull?.Invoke() == true)
                return ReadOutcome.TooLong;
        }

        Close(json);
        return ReadOutcome.Found;
    }

    /// <summary>Returns a hash of the wanted rows.</summary>
    public ulong Hash()
    {
        using var row = new PooledBuffer();
        var json = new GoJsonWriter();
        ulong hash = 0;
        while (MoveNext())
        {
            if (!IsWanted())
                continue;
            row.Clear();
            json.Reset(row.Append((long)hash), pretty: false);
            Write(json);
            json.Flush();
            hash = Fnv64.Of(row.Span);
        }

        return hash;
    }

    private sealed class Typed<T>(IEnumerator<T> rows, Predicate<T> isWanted, Action<GoJsonWriter, T> write) : RowList where T : class
    {
        public override bool MoveNext() => rows.MoveNext();

        public override bool IsWanted() => isWanted(rows.Current);

        public override void Write(GoJsonWriter json) => write(json, rows.Current);
    }
}
