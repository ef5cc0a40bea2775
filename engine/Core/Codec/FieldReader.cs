using System.Text;

namespace Praetor.Core.Codec;

/// <summary>
/// Reads the output of <see cref="FieldWriter"/>. Every length is checked against the remaining input. Hostile bytes therefore cause an
/// <see cref="InvalidDataException"/> and never allocate more than the size of the input.
/// </summary>
public ref struct FieldReader(ReadOnlySpan<byte> input)
{
    /// <summary>Reads one value of a map.</summary>
    public delegate T ReadValue<T>(ref FieldReader reader);

    /// <summary>
    /// Maximum number of pairs that are inserted in order. Each pair out of order moves all later ones, which is too slow for large maps.
    /// </summary>
    private const int MaxInserted = 64;

    /// <summary>
    /// Largest index for clients: they read indexes from JSON, where numbers are exact up to 2^53. No cluster reaches it by writing.
    /// </summary>
    public const long LastClientIndex = 1L << 53;

    private ReadOnlySpan<byte> _rest = input;

    /// <summary>
    /// Maximum value that <see cref="Index"/> accepts. Use <see cref="LastClientIndex"/> for records from outside; the server's own records
    /// have no limit.
    /// </summary>
    public ulong HighestIndex { get; init; } = ulong.MaxValue;

    /// <summary>The remaining bytes.</summary>
    public readonly ReadOnlySpan<byte> Rest => _rest;

    /// <summary>True if all bytes were read.</summary>
    public readonly bool AtEnd => _rest.IsEmpty;

    /// <summary>Refuses bytes after the last field: they have no meaning, and would only fill memory or the log.</summary>
    /// <exception cref="InvalidDataException">There are more bytes.</exception>
    public readonly void End()
    {
        if (!_rest.IsEmpty)
            throw Malformed();
    }

    /// <summary>One byte.</summary>
    public byte Byte() => Take(1)[0];

    /// <summary>
    /// Reads the version at the beginning of a record. Accepts all versions up to <paramref name="newest"/>, so that data of older releases
    /// stays usable.
    /// </summary>
    /// <exception cref="InvalidDataException">The record is damaged or was written by a newer release.</exception>
    public byte Version(byte newest)
    {
        byte version = Byte();
        return version >= 1 && version <= newest ? version : throw new InvalidDataException($"record version {version} is not supported: this release reads versions up to {newest}");
    }

    /// <summary>Reads 0 or 1; other values are malformed.</summary>
    public bool Bool() => Byte() switch
    {
        0 => false,
        1 => true,
        _ => throw Malformed(),
    };

    /// <summary>Reads an unsigned number.</summary>
    public ulong UInt()
    {
        if (_rest is not [< 0x80 and byte small, ..])
            return LongUInt();
        _rest = _rest[1..];
        return small;
    }

    private ulong LongUInt()
    {
        ulong value = 0;
        for (int shift = 0; shift < 64; shift += 7)
        {
            byte next = Byte();
            if (shift == 63 && next > 1)
                break;
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
                return value;
        }

        throw Malformed();
    }

    /// <summary>Reads a signed number.</summary>
    public long Int()
    {
        ulong value = UInt();
        return (long)(value >> 1) ^ -(long)(value & 1);
    }

    /// <summary>Reads an optional signed number.</summary>
    public long? OptionalInt() => Bool() ? Int() : null;

    /// <summary>Reads a time.</summary>
    public DateTimeOffset Time() => Int() is var ticks && ticks >= 0 && ticks <= DateTime.MaxValue.Ticks
        ? new DateTimeOffset(ticks, TimeSpan.Zero)
        : throw new InvalidDataException($"{ticks} is no time");

    /// <summary>Reads an optional time.</summary>
    public DateTimeOffset? OptionalTime() => Bool() ? Time() : null;

    /// <summary>Reads an index of the state, at most <see cref="HighestIndex"/>.</summary>
    public long Index()
    {
        long value = Int();
        return (ulong)value <= HighestIndex ? value : throw new InvalidDataException($"index {value} is out of range");
    }

    /// <summary>Reads a signed number that must fit into 32 bits.</summary>
    public int Int32()
    {
        long value = Int();
        return value is >= int.MinValue and <= int.MaxValue ? (int)value : throw Malformed();
    }

    /// <summary>Reads bytes; they point into the input.</summary>
    public ReadOnlySpan<byte> Bytes()
    {
        ulong length = UInt();
        return length <= (ulong)_rest.Length ? Take((int)length) : throw Malformed();
    }

    /// <summary>Text.</summary>
    public string Text() => Bytes() is { IsEmpty: false } text ? Encoding.UTF8.GetString(text) : "";

    /// <summary>Reads an optional text.</summary>
    public string? OptionalText() => Bool() ? Text() : null;

    /// <summary>
    /// Reads the length of an optional list; -1 if it is missing. Each item takes at least <paramref name="minimumItemBytes"/>.
    /// </summary>
    public int OptionalCount(int minimumItemBytes)
    {
        ulong count = UInt();
        if (count == 0)
            return -1;
        return count - 1 <= (ulong)(_rest.Length / minimumItemBytes) ? (int)(count - 1) : throw Malformed();
    }

    /// <summary>Reads an optional list of texts.</summary>
    public string[]? TextList()
    {
        int count = OptionalCount(1);
        if (count < 0)
            return null;
        string[] values = new string[count];
        for (int i = 0; i < count; i++)
            values[i] = Text();
        return values;
    }

    /// <summary>Reads an optional list. Each item takes at least <paramref name="minimumItemBytes"/>.</summary>
    public T[]? List<T>(int minimumItemBytes, ReadValue<T> read)
    {
        int count = OptionalCount(minimumItemBytes);
        if (count < 0)
            return null;
        var values = new T[count];
        for (int i = 0; i < count; i++)
            values[i] = read(ref this);
        return values;
    }

    /// <summary>Reads an optional map of texts, sorted by key.</summary>
    public SortedList<string, string>? TextMap() => Map(2, static (ref reader) => reader.Text());

    /// <summary>
    /// Reads an optional map, sorted by key. Each pair takes at least <paramref name="minimumPairBytes"/>. Hostile input may have any
    /// order, so a large map is sorted at the end.
    /// </summary>
    public SortedList<string, T>? Map<T>(int minimumPairBytes, ReadValue<T> read)
    {
        int count = OptionalCount(minimumPairBytes);
        if (count < 0)
            return null;
        IDictionary<string, T> map = count <= MaxInserted ? new SortedList<string, T>(count, StringComparer.Ordinal) : new Dictionary<string, T>(count, StringComparer.Ordinal);
        for (int i = 0; i < count; i++)
        {
            string key = Text();
            map[key] = read(ref this);
        }

        return map as SortedList<string, T> ?? new SortedList<string, T>(map, StringComparer.Ordinal);
    }

    /// <summary>Reads all remaining bytes as the last field; they point into the input.</summary>
    public ReadOnlySpan<byte> TakeRest() => Take(_rest.Length);

    /// <summary>Reads a fixed number of bytes; they point into the input.</summary>
    public ReadOnlySpan<byte> Take(int count)
    {
        if (count > _rest.Length)
            throw Malformed();
        ReadOnlySpan<byte> taken = _rest[..count];
        _rest = _rest[count..];
        return taken;
    }

    private static InvalidDataException Malformed() => new("malformed binary record");
}
