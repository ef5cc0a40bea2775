namespace Praetor.Core.Ports;

/// <summary>Receives a record's bytes directly from the heap's memory. The span is only valid during the call.</summary>
public interface IRecordReader
{
    /// <summary>Called once with the complete record.</summary>
    void OnRecord(ReadOnlySpan<byte> record);
}

/// <summary>Result of a synchronous read.</summary>
public enum RecordRead
{
    /// <summary>The record was passed to the reader.</summary>
    Found,

    /// <summary>The version was never written, or was freed.</summary>
    Missing,

    /// <summary>The record is not in memory: use <see cref="IRecordHeap.ReadAsync"/>.</summary>
    OnDisk,
}

/// <summary>
/// Immutable records by version id. Not durable: it is rebuilt from snapshot and log at every start. Version ids are never reused. One
/// thread writes and frees; any number of threads read at the same time. A record is missing only if it was freed or never written.
/// If it is lost, damaged or on a failing disk, the heap tells its owner, and the read throws an <see cref="IOException"/>.
/// </summary>
public interface IRecordHeap : IDisposable
{
    /// <summary>Stores a record with a new version id. Called only by the apply loop.</summary>
    void Put(long version, ReadOnlySpan<byte> record);

    /// <summary>Begins a record with a new version id, or extends one that was begun this way. Called only by the apply loop.</summary>
    void Append(long version, ReadOnlySpan<byte> bytes);

    /// <summary>
    /// Reads one part of any record, counted from 0; empty if it is missing. The heap chooses the lengths of parts, and a part never changes.
    /// </summary>
    ValueTask<ReadOnlyMemory<byte>> ReadPartAsync(long version, int number, CancellationToken cancellation);

    /// <summary>Frees a version; later reads return <see cref="RecordRead.Missing"/>. Called only by the apply loop.</summary>
    void Free(long version);

    /// <summary>
    /// Reads without waiting. <paramref name="reader"/> runs inside the heap, so it must be fast and must not call the heap.
    /// </summary>
    RecordRead TryRead<TReader>(long version, ref TReader reader) where TReader : struct, IRecordReader;

    /// <summary>Reads a record that may be on disk; null if it is missing.</summary>
    ValueTask<byte[]?> ReadAsync(long version, CancellationToken cancellation);

    /// <summary>
    /// True if the version has exactly these bytes. Called only by the apply loop. It may wait for the disk, because all servers must get
    /// the same result wherever the record is stored.
    /// </summary>
    /// <exception cref="InvalidDataException">The record is missing. No answer would be that of the other servers.</exception>
    bool Holds(long version, ReadOnlySpan<byte> bytes) => RecordComparison.Holds(this, version, bytes);

    /// <summary>Reads a record that the state refers to. It blocks for the disk, which the apply loop may do.</summary>
    /// <exception cref="InvalidDataException">The record is missing.</exception>
    byte[] ReadLive(long version) => ReadAsync(version, CancellationToken.None).AsTask().GetAwaiter().GetResult()
        ?? throw new InvalidDataException($"record {version} of a live key is missing from the heap");

    /// <summary>Length of a record; 0 if it is missing. Called only by the apply loop.</summary>
    int LengthOf(long version);

    /// <summary>Number of records.</summary>
    long Count { get; }

    /// <summary>Total size of all records.</summary>
    long LiveBytes { get; }
}

/// <summary>Compares a record with bytes in place.</summary>
internal unsafe struct RecordComparison : IRecordReader
{
    private byte* _expected;
    private int _length;
    private bool _same;

    // The span is pinned during the whole read, so the pointer stays valid in the heap's callback.
    public void OnRecord(ReadOnlySpan<byte> record) => _same = record.SequenceEqual(new ReadOnlySpan<byte>(_expected, _length));

    public static bool Holds(IRecordHeap heap, long version, ReadOnlySpan<byte> bytes)
    {
        fixed (byte* expected = bytes)
        {
            RecordComparison comparison = new() { _expected = expected, _length = bytes.Length };
            return heap.TryRead(version, ref comparison) == RecordRead.Found
                ? comparison._same
                : heap.ReadLive(version).AsSpan().SequenceEqual(bytes);
        }
    }
}
