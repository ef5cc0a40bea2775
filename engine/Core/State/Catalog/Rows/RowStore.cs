using System.Buffers;
using Praetor.Core.Caching;
using Praetor.Core.Chunks;
using Praetor.Core.Codec;
using Praetor.Core.Ports;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>What the apply loop does for the rows of a catalog between writes. Writes themselves free rows, too.</summary>
public interface IRowGarbage
{
    /// <summary>True while so many rows wait for their readers that <see cref="Reclaim"/> should be called now and then.</summary>
    bool IsMuch { get; }

    /// <summary>
    /// Frees the rows that the collector has found unreachable, and compacts the heap a little. True if there is more to do.
    /// </summary>
    bool Reclaim();

    /// <summary>
    /// True once for each large amount that only a full collection frees: rows of old roots, or pages that the heap has released.
    /// </summary>
    bool TakeNeedOfCollection();
}

/// <summary>
/// Owns the heap of a server's catalog, and frees the rows that no root reaches. Consecutive catalogs form an epoch, and the collector
/// tells when none of them is held any more. A row lives while an epoch between its birth and its death does, so a root that is kept for
/// long keeps its own rows, and not those that came and went after it. One thread writes; any thread reads.
/// </summary>
internal sealed class RowStore : IRowGarbage
{
    /// <summary>A version id is [epoch of birth | slot in the heap].</summary>
    private const int SlotBits = 28;

    /// <summary>Less garbage than this is left to the collector's own pace.</summary>
    private const int LeastGarbageBytes = 4 << 20;

    /// <summary>Freeing a row reads it, and writes wait meanwhile.</summary>
    private const int RowsFreedAtOnce = 2048;

    /// <summary>Unpacked rows take at most an eighth of the budget.</summary>
    private const int UnpackedShare = 8;

    /// <summary>A longer row is not kept unpacked. A usual one takes half of this, with its place in the cache.</summary>
    private const int MaxUnpackedBytes = 1024;

    private readonly RowSettings _settings;
    private readonly IRowHeap _heap;
    private readonly DecodedRows _decoded;

    // The bytes of rows that are tested again and again. To find one in the heap costs more than the test.
    private readonly DecodedRows _unpacked;
    private readonly ChunkedList<int> _freeSlots = [];
    private readonly List<Epoch> _epochs = [];
    private readonly ChunkedList<long> _unreachable = [];
    private ArrayBufferWriter<byte> _row = new(), _packed = new();

    // By slot: the length of the row with its names.
    private readonly ChunkedList<int> _lengths = [];
    private long _bytes;
    private long _waitingBytes;
    private long _waitingAtCollection;
    private long _mostMemoryBytes;

    private RowStore(RowSettings settings)
    {
        (_settings, _heap) = (settings, settings.OpenHeap());
        _decoded = new DecodedRows(settings.Budget);
        _unpacked = new DecodedRows(settings.Budget, UnpackedShare);
    }

    public ReadBudget Budget => _settings.Budget;

    public SharedNames Names { get; } = new();

    /// <summary>Number of rows in the heap, with the dropped ones that wait for their readers.</summary>
    public int Count => _lengths.Count - _freeSlots.Count;

    public bool IsMuch => _waitingBytes >= GarbageBytes || _unreachable.Count > 0;

    private long GarbageBytes => Math.Max(LeastGarbageBytes, _bytes / 8);

    /// <summary>Returns the first rows of an empty store.</summary>
    public static HeapRows Open(RowSettings settings) => new RowStore(settings).BeginEpoch();

    /// <summary>Returns the record of a row, as snapshots have it. It is valid until this thread reads another.</summary>
    public ReadOnlySpan<byte> RecordOf(long version, out int leaseMs)
    {
        try
        {
            return RowCodec.RecordOf(BytesOf(version), out leaseMs);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            throw ReportUnreadable(version, cause);
        }
    }

    public int DecodedBytesOf(long version) => DecodedRows.BytesFor(LengthOf(version));

    public object Read(long version, bool keep, byte[]? row = null)
    {
        if (_decoded.Find(SlotOf(version)) is { } known)
            return known;
        object record = Decode(version, row);
        return keep ? _decoded.Keep(SlotOf(version), record, DecodedBytesOf(version)) : record;
    }

    public bool CanKeepBytesOf(int rows) => rows * (MaxUnpackedBytes / 2L) <= Budget.MaxBytes / UnpackedShare;

    /// <summary>Returns a record if it is kept, otherwise its row.</summary>
    public object Peek(long version, bool keep)
    {
        if ((_decoded.Find(SlotOf(version)) ?? _unpacked.Find(SlotOf(version))) is { } known)
            return known;
        byte[] row = Copy(version);
        return keep && row.Length <= MaxUnpackedBytes ? _unpacked.Keep(SlotOf(version), row, UnpackedBytesOf(version)) : row;
    }

    public long Add(object record)
    {
        RowCodec.Write(new FieldWriter(_row), record);
        return Put(NextVersion());
    }

    /// <summary>Returns the version id for a row that is about to be put.</summary>
    public long NextVersion()
    {
        if (!_freeSlots.TryPop(out int slot))
        {
            slot = _lengths.Count;
            if (slot >> SlotBits != 0)
                throw new InsufficientMemoryException("the catalog has too many rows");
            _lengths.Add(0);
        }

        return (_epochs[^1].Number << SlotBits) | (uint)slot;
    }

    /// <summary>Adds a record as a snapshot has it.</summary>
    public void Put(long version, SnapshotTag tag, ReadOnlySpan<byte> record)
    {
        RowCodec.WriteHead(new FieldWriter(_row), tag, leaseMs: 0);
        _row.Write(record);
        Put(version);
    }

    /// <summary>Frees a row that no root has.</summary>
    public void Free(long version)
    {
        _decoded.Remove(SlotOf(version), DecodedBytesOf(version));
        _unpacked.Remove(SlotOf(version), UnpackedBytesOf(version));
        try
        {
            Names.Release(_heap.Read(SlotOf(version)));
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            throw ReportUnreadable(version, cause);
        }

        _heap.Free(SlotOf(version));
        _bytes -= LengthOf(version);
        _freeSlots.Add(SlotOf(version));
    }

    /// <summary>Returns the rows for the catalog that follows one of the newest epoch, and lacks some of its rows.</summary>
    public HeapRows Commit(HeapRows newest, ChunkedList<long> dropped)
    {
        Epoch epoch = _epochs[^1];
        if (!epoch.Rows.TryGetTarget(out HeapRows? rows) || rows != newest)
            throw new InvalidOperationException("only the newest catalog can be changed");
        foreach (long version in dropped)
        {
            int length = LengthOf(version);
            epoch.Dropped.Add(version);
            epoch.DroppedBytes += length;
            _waitingBytes += length;
        }

        if (epoch.DroppedBytes < _settings.EpochBytes)
            return newest;
        HeapRows next = BeginEpoch();
        Sweep(dropped.Count + RowsFreedAtOnce);
        return next;
    }

    public bool Reclaim()
    {
        Sweep(RowsFreedAtOnce);
        return _unreachable.Count > 0 || _heap.Compact();
    }

    public bool TakeNeedOfCollection()
    {
        _waitingAtCollection = Math.Min(_waitingAtCollection, _waitingBytes);
        _mostMemoryBytes = Math.Max(_mostMemoryBytes, _heap.MemoryBytes);
        if (_waitingBytes - _waitingAtCollection < GarbageBytes && _mostMemoryBytes - _heap.MemoryBytes < 4 * GarbageBytes)
            return false;
        (_waitingAtCollection, _mostMemoryBytes) = (_waitingBytes, _heap.MemoryBytes);
        return true;
    }

    private static int SlotOf(long version) => (int)(version & ((1 << SlotBits) - 1));

    private int LengthOf(long version) => _lengths[SlotOf(version)];

    private ReadOnlySpan<byte> BytesOf(long version) => Names.Unpack(_heap.Read(SlotOf(version)), LengthOf(version));

    private int UnpackedBytesOf(long version) => LengthOf(version) + 32;

    private byte[] Copy(long version)
    {
        try
        {
            return BytesOf(version).ToArray();
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            throw ReportUnreadable(version, cause);
        }
    }

    private object Decode(long version, byte[]? row)
    {
        _settings.Decoding?.Invoke();
        try
        {
            return RowCodec.Read(row is null ? BytesOf(version) : row);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            throw ReportUnreadable(version, cause);
        }
    }

    private UnreadableStateException ReportUnreadable(long version, Exception cause)
    {
        var failure = new UnreadableStateException($"catalog row {SlotOf(version)} is missing or damaged", cause);
        _settings.Unreadable?.Invoke(failure);
        return failure;
    }

    private long Put(long version)
    {
        Names.Pack(_row.WrittenSpan, new FieldWriter(_packed));
        _heap.Put(SlotOf(version), _packed.WrittenSpan);
        _bytes += _lengths[SlotOf(version)] = _row.WrittenCount;
        _row.ResetWrittenCount();
        _packed.ResetWrittenCount();
        if (_row.Capacity > 64 * 1024)
            (_row, _packed) = (new(), new());
        return version;
    }

    private HeapRows BeginEpoch()
    {
        var rows = new HeapRows(this);
        _epochs.Add(new Epoch(Epoch.NextNumber(), new WeakReference<HeapRows>(rows)));
        return rows;
    }

    /// <summary>
    /// Forgets the epochs that are not held. Their dropped rows are freed, unless they were born in an older one that is.
    /// </summary>
    private void Sweep(int mostFreed)
    {
        int held = 0;
        for (int i = 0; i < _epochs.Count; i++)
        {
            Epoch epoch = _epochs[i];
            if (i == _epochs.Count - 1 || epoch.Rows.TryGetTarget(out _))
            {
                _epochs[held++] = epoch;
                continue;
            }

            foreach (long version in epoch.Dropped)
            {
                if (held > 0 && version >> SlotBits <= _epochs[held - 1].Number)
                {
                    _epochs[held - 1].Dropped.Add(version);
                    continue;
                }

                _waitingBytes -= LengthOf(version);
                _unreachable.Add(version);
            }
        }

        _epochs.RemoveRange(held, _epochs.Count - held);
        while (mostFreed-- > 0 && _unreachable.TryPop(out long version))
            Free(version);
    }

    private sealed class Epoch(long number, WeakReference<HeapRows> rows)
    {
        private static long s_lastNumber;

        public long Number => number;

        public WeakReference<HeapRows> Rows => rows;

        /// <summary>The rows that no later epoch has.</summary>
        public ChunkedList<long> Dropped { get; } = [];

        public long DroppedBytes { get; set; }

        /// <summary>All stores of a process count together, so that a restored catalog has no version id of the old one.</summary>
        public static long NextNumber() => Interlocked.Increment(ref s_lastNumber);
    }
}
