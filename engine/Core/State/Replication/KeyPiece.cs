using Praetor.Core.Codec;

namespace Praetor.Core.State.Replication;

/// <summary>All that the source has in a range of keys: the first key of the range, or nothing. Keys have no prefix, so a source cannot reach outside of it.</summary>
/// <param name="From">First key of the range.</param>
/// <param name="Until">First key behind it; empty for the end of the prefix.</param>
/// <param name="Flags">Client flags of the key.</param>
/// <param name="Value">Value of the key; null if the range is empty.</param>
public sealed record KeyRange(byte[] From, byte[] Until, ulong Flags, byte[]? Value)
{
    /// <summary>True if a key lies before the end of a range.</summary>
    internal static bool IsBefore(ReadOnlySpan<byte> key, ReadOnlySpan<byte> until) => until.IsEmpty || key.SequenceCompareTo(until) < 0;
}

/// <summary>Changes of a prefix, all read from one state of the source.</summary>
/// <param name="Ranges">The ranges that have changed.</param>
/// <param name="Position">The position behind them.</param>
public sealed record KeyPiece(IReadOnlyList<KeyRange> Ranges, KeyPosition Position)
{
    /// <summary>Writes the fields.</summary>
    public void Write(FieldWriter to)
    {
        to.List(Ranges, static (to, range) =>
        {
            to.Bytes(range.From);
            to.Bytes(range.Until);
            to.UInt(range.Flags);
            to.Bool(range.Value is not null);
            if (range.Value is not null)
                to.Bytes(range.Value);
        });
        Position.Write(to);
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static KeyPiece Read(ref FieldReader from) => new(
        from.List(4, static (ref from) => new KeyRange(from.Bytes().ToArray(), from.Bytes().ToArray(), from.UInt(), from.Bool() ? from.Bytes().ToArray() : null)) ?? [],
        KeyPosition.Read(ref from));
}
