using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;

namespace Praetor.Core.Codec;

/// <summary>
/// Writes the fields of commands, snapshots and wire messages: variable-length integers (LEB128) and length-prefixed bytes. There are no
/// field tags; a record starts with its format version. Equal values give equal bytes.
/// </summary>
public readonly ref struct FieldWriter(IBufferWriter<byte> output)
{
    /// <summary>Writes one value of a list.</summary>
    public delegate void WriteValue<T>(FieldWriter writer, T value);

    private readonly IBufferWriter<byte> _output = output;

    /// <summary>One byte.</summary>
    public void Byte(byte value)
    {
        _output.GetSpan(1)[0] = value;
        _output.Advance(1);
    }

    /// <summary>0 or 1.</summary>
    public void Bool(bool value) => Byte(value ? (byte)1 : (byte)0);

    /// <summary>Writes an unsigned number in 1 to 10 bytes.</summary>
    public void UInt(ulong value) => _output.Advance(Put(value, _output.GetSpan(10), 0));

    /// <summary>Writes several in a row, which is quicker than one by one.</summary>
    public void UInts(params ReadOnlySpan<ulong> values)
    {
        Span<byte> span = _output.GetSpan(10 * values.Length);
        int length = 0;
        foreach (ulong value in values)
            length = Put(value, span, length);
        _output.Advance(length);
    }

    /// <summary>Writes a signed number with zigzag encoding.</summary>
    public void Int(long value) => UInt((ulong)((value << 1) ^ (value >> 63)));

    /// <summary>Writes an optional signed number.</summary>
    public void OptionalInt(long? value)
    {
        Bool(value is not null);
        if (value is { } given)
            Int(given);
    }

    /// <summary>Writes a time as ticks in UTC.</summary>
    public void Time(DateTimeOffset value) => Int(value.UtcTicks);

    /// <summary>Writes an optional time.</summary>
    public void OptionalTime(DateTimeOffset? value) => OptionalInt(value?.UtcTicks);

    /// <summary>Writes bytes with their length.</summary>
    public void Bytes(ReadOnlySpan<byte> value)
    {
        UInt((ulong)value.Length);
        _output.Write(value);
    }

    /// <summary>Writes bytes without their length: a fixed number, or the last field.</summary>
    public void Raw(ReadOnlySpan<byte> value) => _output.Write(value);

    /// <summary>Writes UTF-8 text with its length in bytes.</summary>
    public void Text(string value)
    {
        // Most texts are short and ASCII, and need one pass.
        if (value.Length < 0x80 && _output.GetSpan(value.Length + 1) is var room
            && Ascii.FromUtf16(value, room[1..], out _) == OperationStatus.Done)
        {
            room[0] = (byte)value.Length;
            _output.Advance(value.Length + 1);
            return;
        }

        int size = Encoding.UTF8.GetByteCount(value);
        UInt((ulong)size);
        if (size == 0)
            return;
        Span<byte> span = _output.GetSpan(size);
        _output.Advance(Encoding.UTF8.GetBytes(value, span));
    }

    /// <summary>Writes an optional text.</summary>
    public void OptionalText(string? value)
    {
        Bool(value is not null);
        if (value is not null)
            Text(value);
    }

    /// <summary>Writes an optional list of texts.</summary>
    public void TextList(IReadOnlyList<string>? values)
    {
        UInt(values is null ? 0 : (ulong)values.Count + 1);
        if (values is null)
            return;
        for (int i = 0; i < values.Count; i++)
            Text(values[i]);
    }

    /// <summary>Writes an optional list.</summary>
    public void List<T>(IReadOnlyList<T>? values, WriteValue<T> write)
    {
        UInt(values is null ? 0 : (ulong)values.Count + 1);
        for (int i = 0; i < values?.Count; i++)
            write(this, values[i]);
    }

    /// <summary>Writes an optional map of texts.</summary>
    public void TextMap(IReadOnlyDictionary<string, string>? map) => Map(map, static (writer, value) => writer.Text(value));

    /// <summary>Writes an optional map, sorted by ordinal key order so that equal maps give equal bytes.</summary>
    public void Map<T>(IReadOnlyDictionary<string, T>? map, WriteValue<T> write) where T : class
    {
        UInt(map is null ? 0 : (ulong)map.Count + 1);
        if (map is SortedList<string, T> sorted && ReferenceEquals(sorted.Comparer, StringComparer.Ordinal))
        {
            for (int i = 0; i < sorted.Count; i++)
            {
                Text(sorted.GetKeyAtIndex(i));
                write(this, sorted.GetValueAtIndex(i));
            }
        }
        else if (map is not null)
        {
            foreach ((string key, T value) in map.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
            {
                Text(key);
                write(this, value);
            }
        }
    }

    /// <summary>Returns what a function writes. Not for hot paths.</summary>
    public static byte[] ToBytes(Action<FieldWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        write(new FieldWriter(bytes));
        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>Returns the end of the number.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Put(ulong value, Span<byte> span, int at)
    {
        for (; value >= 0x80; value >>= 7)
            span[at++] = (byte)(value | 0x80);
        span[at] = (byte)value;
        return at + 1;
    }
}
