using Praetor.Core.Chunks;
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

    private readonly ChunkedMap<byte[], int> _numbers = new(BytesComparer.Instance);
    private readonly ChunkedList<(byte[]? Bytes, int Uses)> _names = [];
    private readonly ChunkedList<int> _freeNumbers = [];

    public int Count => _numbers.Count;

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
            rest = Append(_names[(int)from.UInt()].Bytes, rest);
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
            ref (byte[]? Bytes, int Uses) name = ref _names[number];
            if (--name.Uses > 0)
                continue;
            _numbers.Remove(name.Bytes!, out _);
            name.Bytes = null;
            _freeNumbers.Add(number);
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
        if (!_numbers.TryGetByOther(name, out int number))
        {
            if (!_freeNumbers.TryPop(out number))
            {
                number = _names.Count;
                _names.Add(default);
            }

            _numbers.GetOrAdd(_names[number].Bytes = name.ToArray()) = number;
        }

        _names[number].Uses++;
        return number;
    }
}
