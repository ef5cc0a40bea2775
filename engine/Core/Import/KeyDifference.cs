using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Praetor.Core.Codec;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Restore;

namespace Praetor.Core.Import;

/// <summary>
/// Compares Consul's keys, as they are read, with an earlier import, and makes parts of a restore of those that differ. The result is a
/// table as <see cref="PartialKeys"/> completes it.
/// </summary>
/// <param name="present">The keys of the earlier import.</param>
/// <param name="heap">Their values.</param>
/// <param name="pieceBytes">A part ends when it reaches this length.</param>
/// <param name="send">Takes a part, which is valid during the call.</param>
public sealed class KeyDifference(KvTable present, IRecordHeap heap, int pieceBytes, Action<ReadOnlyMemory<byte>> send)
{
    /// <summary>Index of a tombstone that only removes a present key. Consul has none with it, so these can be reaped alone.</summary>
    public const long RemovalIndex = 0;

    private readonly ArrayBufferWriter<byte> _piece = new();
    private readonly Fate[] _fates = new Fate[present.Count];
    private OrderedIndexScan<KvEntry>.Enumerator _cursor = present.Scan([]).GetEnumerator();
    private int _at = -1;

    private enum Fate : byte
    {
        Gone,
        Same,
        Sent,
    }

    /// <summary>False if the parts are the whole table.</summary>
    public bool KeepsKeys { get; private set; }

    /// <summary>True if they have tombstones with <see cref="RemovalIndex"/>.</summary>
    public bool HasRemovals { get; private set; }

    /// <summary>Sends a key unless it is present. Keys come in order.</summary>
    internal void Compare(ReadOnlySpan<byte> key, KvEntry entry, ReadOnlySpan<byte> value)
    {
        if (Seek(key) is { } old)
        {
            // Consul changes no value without its index. The sum is for a Consul that was restored to another history.
            KvEntry next = entry with { Version = old.Version, ValueLength = value.Length, ValueSum = KvBatch.SumOf(value) };
            _fates[_at] = old == next ? Fate.Same : Fate.Sent;
            if (_fates[_at] == Fate.Same)
            {
                KeepsKeys = true;
                return;
            }
        }

        Send(key, entry, value);
    }

    /// <summary>Sends a key, in any order.</summary>
    internal void Send(ReadOnlySpan<byte> key, KvEntry entry, ReadOnlySpan<byte> value)
    {
        int start = Begin();
        KeyImport.Write(key, entry, value, new FieldWriter(_piece));
        End(start);
    }

    /// <summary>Sends the rest. A present key goes exactly if it has a tombstone, but Consul's tombstones say less, and more.</summary>
    internal void Finish(OrderedIndex<long> tombstones)
    {
        int at = 0;
        foreach ((ReadOnlyMemory<byte> key, KvEntry old) in (KeepsKeys ? present : KvTable.Empty).Scan([]))
        {
            switch (_fates[at++])
            {
                case Fate.Same when tombstones.TryGet(key.Span, out _):
                    Send(key.Span, old, old.HeldValue ?? heap.ReadLive(old.Version));
                    break;
                case Fate.Gone when old.Session is null && !tombstones.TryGet(key.Span, out _):
                    Remove(key.Span);
                    break;
            }
        }

        if (_piece.WrittenCount > 0)
            send(_piece.WrittenMemory);
    }

    private KvEntry? Seek(ReadOnlySpan<byte> key)
    {
        for (; _at < _fates.Length; _at++, _cursor.MoveNext())
        {
            if (_at >= 0 && _cursor.Current.Key.Span.SequenceCompareTo(key) is >= 0 and int order)
                return order == 0 ? _cursor.Current.Value : null;
        }

        return null;
    }

    private void Remove(ReadOnlySpan<byte> key)
    {
        HasRemovals = true;
        int start = Begin();
        var to = new FieldWriter(_piece);
        to.Byte((byte)SnapshotTag.KvTombstone);
        to.Bytes(key);
        to.Int(RemovalIndex);
        End(start);
    }

    private int Begin()
    {
        _piece.Write("\0\0\0\0"u8);
        return _piece.WrittenCount;
    }

    private void End(int start)
    {
        Span<byte> piece = MemoryMarshal.AsMemory(_piece.WrittenMemory).Span;
        BinaryPrimitives.WriteInt32LittleEndian(piece[(start - sizeof(int))..], piece.Length - start);
        if (piece.Length < pieceBytes)
            return;
        send(_piece.WrittenMemory);
        _piece.ResetWrittenCount();
    }
}
