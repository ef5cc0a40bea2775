using System.Collections.Concurrent;
using System.Numerics;
using FASTER.core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Chunks;
using Praetor.Core.Ports;
using Session = FASTER.core.ClientSession<long, FASTER.core.SpanByte, int, Praetor.Storage.Heap.HeapOutput, FASTER.core.Empty, Praetor.Storage.Heap.HeapFunctions>;

namespace Praetor.Storage.Heap;

/// <summary>Sizes of the record heap.</summary>
/// <param name="LeastMemoryBytes">Minimum memory for records.</param>
/// <param name="MostMemoryBytes">Maximum memory for records; the rest is on disk. A power of two.</param>
/// <param name="PageBytes">Page size of the log. A power of two.</param>
/// <param name="IndexBytes">Size of the hash index, most of which stays untouched while there are few records. A power of two.</param>
public sealed record RecordHeapOptions(long LeastMemoryBytes = 8L << 20, long MostMemoryBytes = 1L << 30, int PageBytes = 256 << 10, int IndexBytes = 4 << 20)
{
    /// <summary>The heap that has the pages. Optional.</summary>
    public IProcessMemory? Memory { get; init; }

    /// <summary>Sizes for a process with this much available memory.</summary>
    public static RecordHeapOptions For(long availableBytes) => new(MostMemoryBytes: new HostShape(availableBytes).ValueMemoryBytes);

    /// <summary>
    /// Maximum log size for this many live bytes. Beyond it, dead records are compacted away. The log may be half as large again as the
    /// live records, so each written byte causes at most two moved ones.
    /// </summary>
    internal long LogBytesFor(long liveBytes) => LeastMemoryBytes + liveBytes + (liveBytes / 2);
}

/// <summary>
/// Records in a FASTER log, in memory as far as <see cref="HeapMemory"/> allows, otherwise in a scratch file that is recreated at every
/// start. Ids are never reused: a record is written once, read in place and deleted once, without FASTER's version chains. A log record
/// must fit into a page, so records above half a page are split into pieces with negative ids. Every value has a CRC, which is checked when
/// it is read from disk.
/// </summary>
public sealed class FasterRecordHeap : IRecordHeap
{
    /// <summary>Room for the headers of a piece. Without it only one piece would fit into a page, and compaction would never end.</summary>
    private const int PieceHeaderBytes = 64;

    /// <summary>A record has fewer than 2^14 pieces.</summary>
    private const int PieceBits = 14;

    // Appended records have only pieces in the log, because their length changes.
    private readonly ConcurrentDictionary<long, Appended> _appended = new();
    private readonly SessionPool<Session> _sessions;
    private readonly RetryingDevice _device;
    private readonly FasterKV<long, SpanByte> _store;
    private readonly IProcessMemory? _process;
    private readonly HeapMemory _memory;
    private readonly HeapCompaction _compaction;
    private readonly int _maxPieceBytes;
    private readonly Session _writer;
    private readonly ChunkedMap<long, int> _sizes = new();
    // Readers take it only after a miss.
    private readonly Lock _sizesGate = new();
    // Used only by the writing thread.
    private long _liveLogBytes;
    private long _liveBytes;
    private long _count;

    internal FasterRecordHeap(IDevice file, RecordHeapOptions options, TimeProvider time, ILogger logger, Action<IOException> onStuck)
    {
        _device = new RetryingDevice(file, time, logger, onStuck);
        _maxPieceBytes = (options.PageBytes / 2) - PieceHeaderBytes;
        var lengths = new VariableLengthStructSettings<long, SpanByte> { valueLength = new CheckedLengths(options.PageBytes / 2, _device) };
        _store = new FasterKV<long, SpanByte>(options.IndexBytes / 64, new LogSettings
        {
            LogDevice = _device,
            PageSizeBits = BitsOf(options.PageBytes),
            MemorySizeBits = BitsOf(options.MostMemoryBytes),
            SegmentSizeBits = 25,
            // Records never change in place, so the mutable part of the log can be small.
            MutableFraction = 0.1,
        }, NoCheckpoints.Settings, variableLengthStructSettings: lengths);
        _process = options.Memory;
        _memory = new HeapMemory(_store, _device, options);
        _compaction = new HeapCompaction(_store, _device, _memory, options, NewSession);
        _sessions = new SessionPool<Session>(NewSession);
        _writer = NewSession();
    }

    /// <inheritdoc/>
    public long Count => Volatile.Read(ref _count);

    /// <inheritdoc/>
    public long LiveBytes => Volatile.Read(ref _liveBytes);

    /// <summary>Size of the log in memory and on disk, including dead records.</summary>
    public long LogBytes => _store.Log.TailAddress - _store.Log.BeginAddress;

    /// <summary>Size of the log in memory.</summary>
    public long MemoryBytes => _store.Log.MemorySizeBytes;

    /// <summary>
    /// Opens an empty heap and deletes the files of an earlier process. If a write waits too long for a full or broken disk, or a
    /// record cannot be read, <paramref name="onStuck"/> receives the cause.
    /// </summary>
    public static FasterRecordHeap Open(string directory, RecordHeapOptions options, ILogger? logger = null, Action<IOException>? onStuck = null)
    {
        if (Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
        DurableFile.CreateDirectory(directory);
        logger ??= NullLogger.Instance;
        var file = new ScratchFile(Path.Combine(directory, "records"), logger);
        return new FasterRecordHeap(file, options, TimeProvider.System, logger, onStuck ?? (static _ => { }));
    }

    /// <inheritdoc/>
    public void Put(long version, ReadOnlySpan<byte> record)
    {
        _device.CountWriterStep();
        if (record.Length <= _maxPieceBytes)
        {
            Write(version, HeapValue.Inline, record);
        }
        else
        {
            Span<byte> total = stackalloc byte[sizeof(int)];
            BitConverter.TryWriteBytes(total, record.Length);
            WritePieces(version, 0, record);
            Write(version, HeapValue.Pieces, total);
        }

        lock (_sizesGate)
            _sizes.GetOrAdd(version) = record.Length;
        Grown(record.Length, LogBytesOf(record.Length));
    }

    /// <inheritdoc/>
    public void Append(long version, ReadOnlySpan<byte> bytes)
    {
        _device.CountWriterStep();
        Appended? before = _appended.GetValueOrDefault(version);
        int length = (before?.Length ?? 0) + bytes.Length;
        _appended[version] = new Appended(length, WritePieces(version, before?.Pieces ?? 0, bytes));
        lock (_sizesGate)
            _sizes.GetOrAdd(version) = length;
        Grown(bytes.Length, LogBytesOf(length) - (before is null ? 0 : LogBytesOf(before.Length)));
    }

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> ReadPartAsync(long version, int number, CancellationToken cancellation) =>
        (await ReadOneAsync(PieceKey(version, number), cancellation).ConfigureAwait(false)).Bytes
        ?? (number == 0 ? await ReadAsync(version, cancellation).ConfigureAwait(false) : null);

    /// <inheritdoc/>
    public void Free(long version)
    {
        int length;
        lock (_sizesGate)
        {
            if (!_sizes.Remove(version, out length))
                return;
        }

        _device.CountWriterStep();
        Volatile.Write(ref _count, _sizes.Count);
        Delete(version);
        int pieces = _appended.TryRemove(version, out Appended? appended) ? appended.Pieces : PiecesOf(length);
        for (int piece = 0; piece < pieces; piece++)
            Delete(PieceKey(version, piece));
        Volatile.Write(ref _liveBytes, _liveBytes - length);
        _liveLogBytes -= LogBytesOf(length);
        _memory.Fit(_liveLogBytes);
        _compaction.Consider(_liveLogBytes);
        _device.CountWriterStep();
    }

    /// <inheritdoc/>
    public RecordRead TryRead<TReader>(long version, ref TReader reader) where TReader : struct, IRecordReader
    {
        // FASTER calls back with the reader's address. A copy on the stack does not move.
        TReader local = reader;
        RecordRead read = ReadOne(version, ref local, out int piecesTotal);
        if (read == RecordRead.Missing && _appended.TryGetValue(version, out Appended? appended))
            (read, piecesTotal) = (RecordRead.Found, appended.Length);
        if (read == RecordRead.Found && piecesTotal >= 0)
            read = ReadPieces(version, piecesTotal, ref local);
        reader = local;
        return read;
    }

    /// <inheritdoc/>
    public async ValueTask<byte[]?> ReadAsync(long version, CancellationToken cancellation)
    {
        HeapOutput head = await ReadOneAsync(version, cancellation).ConfigureAwait(false);
        int total = head.Bytes is not null ? head.PiecesTotal : _appended.GetValueOrDefault(version)?.Length ?? -1;
        if (total < 0)
            return head.Bytes;
        byte[] whole = SpareArrays.Allocate(total);
        for (int at = 0, piece = 0; at < whole.Length; piece++)
        {
            HeapOutput part = await ReadOneAsync(PieceKey(version, piece), cancellation).ConfigureAwait(false);
            if (part.Bytes is null)
                return null;
            part.Bytes.CopyTo(whole, at);
            at += part.Bytes.Length;
        }

        return whole;
    }

    /// <inheritdoc/>
    public int LengthOf(long version)
    {
        lock (_sizesGate)
            return _sizes.TryGetValue(version, out int length) ? length : 0;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _device.Close();
        _compaction.Dispose();
        _writer.Dispose();
        _sessions.Dispose();
        _store.Dispose();
        _device.Dispose();
    }

    private RecordRead ReadOne<TReader>(long key, ref TReader reader, out int piecesTotal) where TReader : struct, IRecordReader
    {
        Session session = _sessions.Rent();
        HeapOutput output = default;
        Status status;
        long begin;
        bool wasStored = false;
        do
        {
            begin = _store.Log.BeginAddress;
            status = HeapDelivery.Run(session, key, ref reader, ref output);
        }
        while (status.NotFound && ShouldRepeat(key, begin, ref wasStored));

        piecesTotal = output.PiecesTotal;
        if (status.IsPending)
        {
            Duties.OfProcess.Track("heap session", DrainAsync(session));
            return RecordRead.OnDisk;
        }

        _sessions.Return(session);
        if (status.Found)
            return RecordRead.Found;
        ThrowIfBroken();
        return RecordRead.Missing;
    }

    /// <summary>
    /// Judges a read that found nothing. It is repeated if compaction may have moved the record meanwhile, or if the record may be newer.
    /// A record that was stored both before and after the read is lost, which breaks the heap.
    /// </summary>
    private bool ShouldRepeat(long key, long beginAddress, ref bool wasStored)
    {
        if (!IsStored(key))
            return false;
        if (wasStored && _store.Log.BeginAddress == beginAddress)
            _device.Fail(new UnreadableStateException($"record {key} is missing from {_device.FileName}"));
        wasStored = true;
        return _device.Failure is null;
    }

    /// <summary>True if a record or piece with this key was written and not freed.</summary>
    private bool IsStored(long key)
    {
        long version = key < 0 ? ~key >> PieceBits : key;
        lock (_sizesGate)
        {
            if (!_sizes.TryGetValue(version, out int length))
                return false;
            Appended? appended = _appended.GetValueOrDefault(version);
            long piece = PieceKey(version, 0) - key;
            return key < 0 ? piece < (appended?.Pieces ?? PiecesOf(length)) : appended is null;
        }
    }

    private int PiecesOf(int length) => length > _maxPieceBytes ? ((length - 1) / _maxPieceBytes) + 1 : 0;

    private void ThrowIfBroken()
    {
        if (_device.Failure is { } failure)
            throw new IOException(failure.Message, failure);
    }

    private RecordRead ReadPieces<TReader>(long version, int total, ref TReader reader) where TReader : struct, IRecordReader
    {
        byte[] whole = SpareArrays.Rent(total);
        try
        {
            for (int at = 0, piece = 0; at < total; piece++)
            {
                var copy = new CopyInto { Target = whole, At = at };
                RecordRead read = ReadOne(PieceKey(version, piece), ref copy, out _);
                if (read != RecordRead.Found)
                    return read;
                at = copy.At;
            }

            reader.OnRecord(whole.AsSpan(0, total));
            return RecordRead.Found;
        }
        finally
        {
            SpareArrays.Return(whole);
        }
    }

    /// <summary>A read from disk needs a pinned buffer. See <see cref="PageRetry"/>.</summary>
    private async ValueTask<HeapOutput> ReadOneAsync(long key, CancellationToken cancellation)
    {
        try
        {
            return await ReadInSessionAsync(key, cancellation).ConfigureAwait(false);
        }
        catch (OutOfMemoryException) when (_process is not null)
        {
            _process.ReleaseFreed();
            return await ReadInSessionAsync(key, cancellation).ConfigureAwait(false);
        }
    }

    private async ValueTask<HeapOutput> ReadInSessionAsync(long key, CancellationToken cancellation)
    {
        Session session = _sessions.Rent();
        Status status;
        HeapOutput output;
        long begin;
        bool wasStored = false;
        do
        {
            begin = _store.Log.BeginAddress;
            (status, output) = (await session.ReadAsync(key, 0, token: cancellation).ConfigureAwait(false)).Complete();
        }
        while (!status.Found && ShouldRepeat(key, begin, ref wasStored));

        _sessions.Return(session);
        if (status.Found && output.IsIntact)
            return output;
        if (status.Found)
            _device.Fail(new UnreadableStateException($"record {key} in {_device.FileName} does not match its checksum"));
        ThrowIfBroken();
        return default;
    }

    /// <summary>Completes a read that has left memory, because its session cannot be reused before.</summary>
    private async Task DrainAsync(Session session)
    {
        await session.CompletePendingAsync().ConfigureAwait(false);
        _sessions.Return(session);
    }

    private void Grown(int bytes, long logBytes)
    {
        Volatile.Write(ref _count, _sizes.Count);
        Volatile.Write(ref _liveBytes, _liveBytes + bytes);
        _liveLogBytes += logBytes;
        _device.CountWriterStep();
    }

    /// <summary>Returns the number of the next piece.</summary>
    private int WritePieces(long version, int piece, ReadOnlySpan<byte> rest)
    {
        while (!rest.IsEmpty)
        {
            ReadOnlySpan<byte> bytes = rest[..Math.Min(rest.Length, _maxPieceBytes)];
            Write(PieceKey(version, piece++), HeapValue.Inline, bytes);
            rest = rest[bytes.Length..];
        }

        return piece;
    }

    /// <summary>A tombstone may need a page, too.</summary>
    private void Delete(long key) => PageRetry.Run(_process, (_writer, key), static delete => delete._writer.Delete(delete.key));

    private void Write(long key, byte kind, ReadOnlySpan<byte> bytes)
    {
        HeapValue.Write(_writer, key, kind, bytes, isChecked: true, _process);
        _memory.Fit(_liveLogBytes);
    }

    /// <summary>
    /// Size of a record in the log: FASTER's header, the id, a length, our header and the content, rounded up to eight bytes. Ignores the
    /// additional headers of pieces.
    /// </summary>
    private static long LogBytesOf(int length) => sizeof(long) + sizeof(long) + ((sizeof(int) + HeapValue.HeaderBytes + (long)length + 7) & ~7);

    // Pieces have negative keys, which no version id uses.
    private static long PieceKey(long version, int piece) => -((version << PieceBits) | (uint)piece) - 1;

    private Session NewSession() => _store.For(default(HeapFunctions)).NewSession<HeapFunctions>();

    private static int BitsOf(long powerOfTwo) => BitOperations.Log2((ulong)powerOfTwo);

    private sealed record Appended(int Length, int Pieces);

    private struct CopyInto : IRecordReader
    {
        public byte[] Target;
        public int At;

        public void OnRecord(ReadOnlySpan<byte> record)
        {
            record.CopyTo(Target.AsSpan(At));
            At += record.Length;
        }
    }
}
