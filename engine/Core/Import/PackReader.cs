using System.Text;

namespace Praetor.Core.Import;

/// <summary>Kinds of MessagePack values.</summary>
internal enum PackKind : byte
{
    Nil,
    Bool,
    Unsigned,
    Signed,
    Float32,
    Float64,
    Bytes,
    List,
    Map,
}

/// <summary>Reads MessagePack (consul-snapshot 2.1). Never allocates by a claimed length. Malformed input throws an <see cref="InvalidDataException"/>.</summary>
internal ref struct PackReader(ReadOnlySpan<byte> input)
{
    /// <summary>Free-form maps may be nested 32 times, below about ten levels of a record.</summary>
    private const int MaxDepth = 48;

    /// <summary>Consul accepts writes of 512 KB, which cannot contain more.</summary>
    private const int MaxValues = 512 * 1024;

    private ReadOnlySpan<byte> _rest = input;
    private int _values;

    /// <summary>Number of bytes that are not read yet.</summary>
    public readonly int Remaining => _rest.Length;

    /// <summary>Elements of all lists that <see cref="Value"/> has read. One byte of input may become an object here.</summary>
    public int ListItems { get; private set; }

    /// <summary>Skips one value of any depth. Returns false if the input ends inside it.</summary>
    public bool TrySkip()
    {
        for (long missing = 1; missing > 0; missing--)
        {
            if (!TryHead(out PackKind kind, out ulong number))
                return false;
            if (kind < PackKind.Bytes)
                continue;
            if (number > (ulong)_rest.Length)
                return false;
            if (kind == PackKind.Bytes)
                _rest = _rest[(int)number..];
            else
                missing += (long)number * (kind == PackKind.Map ? 2 : 1);
        }

        return true;
    }

    /// <summary>Reads a number, or the length of a map or string. Nil is 0.</summary>
    public ulong Head(PackKind expected) => !TryHead(out PackKind kind, out ulong number) ? throw Truncated()
        : kind == expected || kind == PackKind.Nil ? number : throw new InvalidDataException("a field has an unexpected type");

    /// <summary>Reads a string, which points into the input.</summary>
    public ReadOnlySpan<byte> Bytes() => Take(Head(PackKind.Bytes));

    /// <summary>Reads any value: null, bool, long, ulong beyond that, double, byte[], a list, or a <see cref="PackMap"/>.</summary>
    /// <param name="depth">How deep it is nested.</param>
    /// <param name="isSparse">True for a registration. Its unset fields, which are most, are left out for speed.</param>
    public object? Value(int depth = 0, bool isSparse = false)
    {
        if (depth > MaxDepth)
            throw new InvalidDataException($"it is nested more than {MaxDepth} times");
        if (++_values > MaxValues)
            throw new InvalidDataException($"it has more than {MaxValues} values");
        return !TryHead(out PackKind kind, out ulong number) ? throw Truncated() : kind switch
        {
            PackKind.Nil => null,
            PackKind.Bool => number != 0,
            PackKind.Unsigned when number > long.MaxValue => number,
            PackKind.Unsigned or PackKind.Signed => (long)number,
            PackKind.Float32 => (double)BitConverter.UInt32BitsToSingle((uint)number),
            PackKind.Float64 => BitConverter.UInt64BitsToDouble(number),
            PackKind.Bytes => Take(number).ToArray(),
            PackKind.List => List(number, depth + 1),
            _ => (object)Map(number, depth + 1, isSparse),
        };
    }

    private static InvalidDataException Truncated() => new("a value is longer than its record");

    private List<object?> List(ulong count, int depth)
    {
        var items = new List<object?>();
        for (; count > 0; count--, ListItems++)
            items.Add(Value(depth));
        return items;
    }

    private PackMap Map(ulong count, int depth, bool isSparse)
    {
        var map = new PackMap();
        for (; count > 0; count--)
        {
            ReadOnlySpan<byte> key = Bytes();
            // Zero, the empty text, nil and false.
            if (isSparse && _rest is [0 or 0xa0 or 0xc0 or 0xc2, ..])
            {
                _rest = _rest[1..];
                continue;
            }

            // In a map whose keys a user has chosen, an empty value counts.
            string name = Encoding.UTF8.GetString(key);
            map.Members[name] = Value(depth, isSparse && name is "Service" or "Check" or "Definition" or "Proxy" or "Connect"
                or "Expose" or "MeshGateway" or "TransparentProxy" or "AccessLogs");
        }

        return map;
    }

    private ReadOnlySpan<byte> Take(ulong length)
    {
        ReadOnlySpan<byte> taken = length <= (ulong)_rest.Length ? _rest[..(int)length] : throw Truncated();
        _rest = _rest[taken.Length..];
        return taken;
    }

    private bool TryHead(out PackKind kind, out ulong number)
    {
        (kind, number) = (default, 0);
        if (_rest.IsEmpty)
            return false;
        byte first = _rest[0];
        (kind, int inline, int following) = first switch
        {
            < 0x80 => (PackKind.Unsigned, (int)first, 0),
            < 0x90 => (PackKind.Map, first & 15, 0),
            < 0xa0 => (PackKind.List, first & 15, 0),
            < 0xc0 => (PackKind.Bytes, first & 31, 0),
            0xc0 => (PackKind.Nil, 0, 0),
            0xc2 or 0xc3 => (PackKind.Bool, first & 1, 0),
            >= 0xc4 and <= 0xc6 => (PackKind.Bytes, 0, 1 << (first - 0xc4)),
            0xca => (PackKind.Float32, 0, 4),
            0xcb => (PackKind.Float64, 0, 8),
            >= 0xcc and <= 0xcf => (PackKind.Unsigned, 0, 1 << (first - 0xcc)),
            >= 0xd0 and <= 0xd3 => _rest is [_, >= 0x80, ..] ? (PackKind.Signed, -1, 1 << (first - 0xd0)) : (PackKind.Unsigned, 0, 1 << (first - 0xd0)),
            >= 0xd9 and <= 0xdb => (PackKind.Bytes, 0, 1 << (first - 0xd9)),
            0xdc or 0xdd => (PackKind.List, 0, 2 << (first - 0xdc)),
            0xde or 0xdf => (PackKind.Map, 0, 2 << (first - 0xde)),
            >= 0xe0 => (PackKind.Signed, first - 256, 0),
            _ => throw new InvalidDataException($"byte {first} begins no value that Consul writes"),
        };
        if (following >= _rest.Length)
            return false;
        number = (ulong)inline;
        foreach (byte next in _rest.Slice(1, following))
            number = (number << 8) | next;
        _rest = _rest[(1 + following)..];
        return true;
    }
}
