using System.Runtime.InteropServices;
using Praetor.Core.Codec;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>
/// Stores once what many rows repeat: the names of nodes, services and checks, and lists of tags. A packed row is
/// [own bytes | number of a name | own bytes ...]. A name goes with its last row. One thread packs and releases; any thread unpacks.
/// </summary>
internal sealed class SharedNames
{
    /// <summary>A shorter name takes no more room than its number.</summary>
    private const int LeastBytes = 5;

    private const int KeptBufferBytes = 8 * 1024;

    [ThreadStatic]
    private static byte[]? t_row;

    private readonly Dictionary<byte[], (int Number, int Uses)>.AlternateLookup<ReadOnlySpan<byte>> _known =
        new Dictionary<byte[], (int, int)>(BytesComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();

    private readonly Stack<int> _freeNumbers = new();
    private volatile byte[]?[] _names = [];

    public int Count => _known.Dictionary.Count;

    public void Pack(ReadOnlySpan<byte> row, FieldWriter to)
    {
        ReadOnlySpan<byte> record = RowCodec.RecordOf(row, out _);
        switch ((SnapshotTag)row[0])
        {
            case SnapshotTag.Node:
                Share(new NodeRow(record).Name, ref row, to);
                break;
            case SnapshotTag.Service:
                var service = new ServiceRow(record);
                Share(service.Node, ref row, to);
                Share(service.Name, ref row, to);
                Share(service.Tags, ref row, to);
                break;
            default:
                var check = new CheckRow(record);
                Share(check.Node, ref row, to);
                Share(check.Name, ref row, to);
                Share(check.ServiceName, ref row, to);
                Share(check.ServiceTags, ref row, to);
                break;
        }

        to.Bytes(row);
    }

    /// <summary>Returns the row of this length that was packed. It is valid until this thread unpacks another.</summary>
    public ReadOnlySpan<byte> Unpack(ReadOnlySpan<byte> packed, int length)
    {
        Span<byte> row = length > KeptBufferBytes ? new byte[length] : (t_row ??= new byte[KeptBufferBytes]).AsSpan(0, length);
        var from = new FieldReader(packed);
        Span<byte> rest = Append(from.Bytes(), row);
        while (!from.AtEnd)
        {
            rest = Append(_names[from.UInt()], rest);
            rest = Append(from.Bytes(), rest);
        }

        return row;
    }

    /// <summary>Notes that a packed row is gone.</summary>
    public void Release(ReadOnlySpan<byte> packed)
    {
        var from = new FieldReader(packed);
        for (from.Bytes(); !from.AtEnd; from.Bytes())
        {
            int number = (int)from.UInt();
            if (--CollectionsMarshal.GetValueRefOrNullRef(_known, _names[number]).Uses > 0)
                continue;
            _known.Remove(_names[number]);
            _names[number] = null;
            _freeNumbers.Push(number);
        }
    }

    private static Span<byte> Append(ReadOnlySpan<byte> part, Span<byte> to)
    {
        part.CopyTo(to);
        return to[part.Length..];
    }

    /// <summary>Writes what precedes a name in the rest of a row, and the name's number.</summary>
    private void Share(ReadOnlySpan<byte> name, scoped ref ReadOnlySpan<byte> rest, FieldWriter to)
    {
        if (name.Length < LeastBytes || !rest.Overlaps(name, out int at))
            return;
        to.Bytes(rest[..at]);
        to.UInt((ulong)NumberOf(name));
        rest = rest[(at + name.Length)..];
    }

    private int NumberOf(ReadOnlySpan<byte> name)
    {
        ref (int Number, int Uses) known = ref CollectionsMarshal.GetValueRefOrAddDefault(_known, name, out _);
        if (known.Uses++ > 0)
            return known.Number;
        known.Number = _freeNumbers.TryPop(out int free) ? free : Count - 1;
        byte[]?[] names = _names;
        if (known.Number == names.Length)
            Array.Resize(ref names, (2 * names.Length) + 16);
        _known.TryGetValue(name, out names[known.Number], out _);
        _names = names;
        return known.Number;
    }
}
