using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using FASTER.core;
using Praetor.Core;
using Praetor.Core.Chunks;
using Praetor.Core.Memory;
using Praetor.Core.Ports;
using Session = FASTER.core.ClientSession<long, FASTER.core.SpanByte, int, Praetor.Storage.Heap.HeapOutput, FASTER.core.Empty,
    Praetor.Storage.Heap.HeapFunctions>;

namespace Praetor.Storage.Heap;

/// <summary>
/// Rows in a FASTER log without a disk. Its pages are arrays of the managed heap, so admission counts them, and the collector frees a whole
/// catalog. An empty log takes 10 MB of that heap, so the first rows are plain arrays, as are those that would waste much of a page.
/// </summary>
/// <param name="availableBytes">The memory of the process.</param>
/// <param name="plainBytes">The log is opened when the rows exceed this size.</param>
public sealed class FasterRowHeap(long availableBytes, long plainBytes = 256 << 10) : IRowHeap
{
    private const int MaxLoggedBytes = 8 * 1024;

    /// <summary>FASTER's header, the slot, the length and our header, with the mean padding.</summary>
    private const int OverheadBytes = 8 + 8 + 4 + HeapValue.HeaderBytes + 4;

    /// <summary>Compaction takes a step after so many written bytes.</summary>
    private const int StepBytes = 32 * 1024;

    /// <summary>The log may exceed its rows by this share. A step scans enough to keep that if all old rows live.</summary>
    private const int SlackShare = 4;

    /// <summary>The share of slack while memory is short. Changed rows claim none, so their garbage must not fill the heap.</summary>
    private const int ShortSlackShare = 16;

    private const int LeastSlackBytes = 1 << 20;

    [ThreadStatic]
    private static byte[]? t_row;

    private readonly ConcurrentDictionary<long, byte[]> _plain = new();
    // By slot: 0 if it is empty, and negative for a plain array.
    private readonly ChunkedList<int> _lengths = [];
    private volatile RowLog? _log;
    private long _plainBytes;
    private long _loggedBytes;
    private int _sinceStep;

    /// <summary>The heap that has the pages. Optional.</summary>
    public IProcessMemory? Memory { get; init; }

    /// <summary>Total size of all rows.</summary>
    internal long LiveBytes { get; private set; }

    /// <inheritdoc/>
    public long MemoryBytes => _plainBytes + (_log?.Store.Log.MemorySizeBytes ?? 0);

    /// <summary>Settings for a process with this much memory.</summary>
    public static RowSettings SettingsFor(long availableBytes, IProcessMemory? memory = null) =>
        new(() => new FasterRowHeap(availableBytes) { Memory = memory }, MemoryLedger.OfProcess.Reads, RunOnThreads);

    /// <inheritdoc/>
    public void Put(int slot, ReadOnlySpan<byte> row)
    {
        while (slot >= _lengths.Count)
            _lengths.Add(0);
        LiveBytes += row.Length;
        if (row.Length > MaxLoggedBytes || (_log is null && LiveBytes <= plainBytes))
        {
            (_plain[slot], _lengths[slot]) = (row.ToArray(), -row.Length);
            _plainBytes += row.Length;
            return;
        }

        (_log ??= new RowLog(new HostShape(availableBytes))).Append(slot, row, Memory);
        _log.NoteBoundary();
        _lengths[slot] = row.Length;
        _loggedBytes += row.Length + OverheadBytes;
        if ((_sinceStep += row.Length + OverheadBytes) < StepBytes)
            return;
        int share = Memory?.IsShort() == true ? ShortSlackShare : SlackShare;
        Compact((share + 2) * Interlocked.Exchange(ref _sinceStep, 0), share);
    }

    /// <inheritdoc/>
    public void Free(int slot)
    {
        int length = Math.Abs(_lengths[slot]);
        LiveBytes -= length;
        if (_lengths[slot] < 0 && _plain.TryRemove(slot, out _))
            _plainBytes -= length;
        else
            _loggedBytes -= length + OverheadBytes;
        _lengths[slot] = 0;
    }

    /// <inheritdoc/>
    public ReadOnlySpan<byte> Read(int slot) => _lengths[slot] < 0 ? _plain[slot] : _log!.Read(slot, t_row ??= new byte[MaxLoggedBytes]);

    /// <inheritdoc/>
    public bool Compact() => Compact(2 << 20, SlackShare);

    // The apply loop waits for them. They are not on the thread pool, which a running follower needs for its requests.
    private static void RunOnThreads(Action[] jobs)
    {
        Task[] running = Array.ConvertAll(jobs, static job =>
            Task.Factory.StartNew(job, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        Task.WhenAll(running).GetAwaiter().GetResult();
    }

    private bool Compact(int bytes, int slackShare)
    {
        if (_log is not { Store.Log: var log } rows
            || log.TailAddress - log.BeginAddress <= _loggedBytes + (_loggedBytes / slackShare) + LeastSlackBytes)
            return false;
        long until = rows.BoundaryFrom(log.BeginAddress + bytes);
        return until > log.BeginAddress && PageRetry.Run(Memory, until, CompactUntil) > 0;
    }

    private long CompactUntil(long address) => _log!.Writer.Compact(address, CompactionType.Lookup, new Freed(this));

    /// <summary>A freed row needs no tombstone: nothing reads it, and compaction asks here.</summary>
    private readonly struct Freed(FasterRowHeap heap) : ICompactionFunctions<long, SpanByte>
    {
        public bool IsDeleted(ref long key, ref SpanByte value)
        {
            // Moved rows need boundaries, too, or a later step would have to take them all at once.
            heap._log!.NoteBoundary();
            return heap._lengths[(int)key] <= 0;
        }
    }

    /// <summary>
    /// Neighbouring slots share a bucket of the index, so scans miss the cache seldom, and a small catalog touches little of it.
    /// </summary>
    private sealed class SlotHash(long buckets) : IFasterEqualityComparer<long>
    {
        private const int EntriesOfBucket = 7;
        private const int TagShift = 50;

        private readonly int _bucketBits = BitOperations.Log2((ulong)buckets);

        public long GetHashCode64(ref long k)
        {
            (long bucket, long entry) = Math.DivRem(k, EntriesOfBucket);
            return bucket | ((((bucket >> _bucketBits) * EntriesOfBucket) + entry) << TagShift);
        }

        public bool Equals(ref long k1, ref long k2) => k1 == k2;
    }

    private struct CopyTo(byte[] target) : IRecordReader
    {
        public int Length { get; private set; }

        public void OnRecord(ReadOnlySpan<byte> record)
        {
            record.CopyTo(target);
            Length = record.Length;
        }
    }

    /// <summary>It has no file, thread or native memory, and so nothing to dispose.</summary>
    [SuppressMessage("Design", "CA1001", Justification = "Readers of old roots use it until it is collected")]
    private sealed class RowLog
    {
        private readonly SessionPool<Session> _readers;
        private readonly long _maxBytes;
        // Addresses between two records, about a step apart.
        private readonly Queue<long> _boundaries = new();
        private long _lastBoundary;

        public RowLog(HostShape host)
        {
            const int BucketBytes = 64;
            long buckets = host.RowIndexBytes / BucketBytes;
            _maxBytes = host.RowRingBytes / 2;
            Store = new FasterKV<long, SpanByte>(
                buckets,
                new LogSettings
                {
                    LogDevice = new NullDevice(),
                    PageSizeBits = BitOperations.Log2((ulong)host.RowPageBytes),
                    MemorySizeBits = BitOperations.Log2((ulong)host.RowRingBytes),
                    MutableFraction = 0,
                },
                NoCheckpoints.Settings,
                comparer: new SlotHash(buckets),
                concurrencyControlMode: ConcurrencyControlMode.None);
            // Only with a count above 0 does it release the pages that compaction has emptied.
            Store.Log.EmptyPageCount = 1;
            _readers = new SessionPool<Session>(NewSession);
            Writer = NewSession();
        }

        public FasterKV<long, SpanByte> Store { get; }

        public Session Writer { get; }

        public void Append(long slot, ReadOnlySpan<byte> row, IProcessMemory? memory)
        {
            if (Store.Log.TailAddress - Store.Log.BeginAddress > _maxBytes)
                throw new InsufficientMemoryException("the catalog is larger than the memory");
            HeapValue.Write(Writer, slot, HeapValue.Inline, row, isChecked: false, memory);
        }

        /// <summary>Notes the tail as a place where compaction may stop, if it is a step beyond the last one.</summary>
        public void NoteBoundary()
        {
            long tail = Store.Log.TailAddress;
            if (tail - _lastBoundary >= StepBytes)
                _boundaries.Enqueue(_lastBoundary = tail);
        }

        /// <summary>
        /// Returns the first boundary from an address on, at most the start of the page that is being written. Compaction must stop at
        /// one: if FASTER's scan skips all records of a step, the log afterwards begins at exactly the address that it was given.
        /// </summary>
        public long BoundaryFrom(long address)
        {
            long newestPage = Store.Log.SafeReadOnlyAddress;
            while (_boundaries.TryPeek(out long boundary) && boundary < newestPage)
            {
                if (boundary >= address)
                    return boundary;
                _boundaries.Dequeue();
            }

            return newestPage;
        }

        public ReadOnlySpan<byte> Read(long slot, byte[] buffer)
        {
            Session session = _readers.Rent();
            var copy = new CopyTo(buffer);
            HeapOutput output = default;
            Status status;
            long begin;
            // FASTER does not find a row that compaction moves during the read.
            do
            {
                begin = Store.Log.BeginAddress;
                status = HeapDelivery.Run(session, slot, ref copy, ref output);
            }
            while (status.NotFound && Store.Log.BeginAddress != begin);

            _readers.Return(session);
            return status.Found ? buffer.AsSpan(0, copy.Length) : throw new InvalidOperationException($"catalog row {slot} is missing");
        }

        private Session NewSession() => Store.For(default(HeapFunctions)).NewSession<HeapFunctions>();
    }
}
