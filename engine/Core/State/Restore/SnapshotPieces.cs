using System.Buffers;
using System.Buffers.Binary;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State.Uploads;

namespace Praetor.Core.State.Restore;

/// <summary>
/// Splits a snapshot into the parts of a restore: complete records, each with its length. Only one part is in memory at a time. Reading
/// blocks, so do not use it on a pool thread.
/// </summary>
public sealed class SnapshotPieces : IDisposable
{
    /// <summary>Maximum length of a command without the records of its part.</summary>
    private const int CommandHeadBytes = 1024;

    private readonly Stream _state;
    private readonly int _pieceBytes;
    private readonly ArrayBufferWriter<byte> _piece = new();
    private byte[] _record = SpareArrays.Rent(64 * 1024);
    private bool _ended;

    /// <summary>Reads the header.</summary>
    /// <param name="state">A snapshot without a running restore, as created from <see cref="StateRoot.ForArchive"/>.</param>
    /// <param name="pieceBytes">A part ends when it reaches this length, and may exceed it by one record.</param>
    /// <exception cref="InvalidDataException">This is not a snapshot of this program.</exception>
    public SnapshotPieces(Stream state, int pieceBytes)
    {
        _state = state;
        _pieceBytes = pieceBytes;
        SnapshotHeader header = SnapshotReader.ReadHeader(SnapshotReader.ReadRecord(_state, ref _record));
        if (header.Index is < 0 or > FieldReader.LastClientIndex || header.IndexOffset < 0 || header.IndexOffset > FieldReader.LastClientIndex - header.Index)
            throw new InvalidDataException($"index {header.Index} + {header.IndexOffset} is out of range");
        HighestIndex = header.Index + header.IndexOffset;
    }

    /// <summary>Upper limit of all indexes in the snapshot.</summary>
    public long HighestIndex { get; }

    /// <summary>The feature level that the parts so far need.</summary>
    public int Level { get; private set; }

    /// <summary>Returns the next part, valid until the next call; empty at the end.</summary>
    /// <exception cref="InvalidDataException">The snapshot is malformed.</exception>
    public ReadOnlyMemory<byte> Next()
    {
        _piece.ResetWrittenCount();
        while (!_ended && _piece.WrittenCount < _pieceBytes)
        {
            ReadOnlySpan<byte> record = SnapshotReader.ReadRecord(_state, ref _record);
            if (SnapshotReader.IsEnd(record))
            {
                _ended = true;
                if (_state.ReadByte() >= 0)
                    throw new InvalidDataException("the snapshot goes on behind its end");
                break;
            }

            if (record.Length > UploadLimits.MaxBytes - _pieceBytes - CommandHeadBytes)
                throw new InvalidDataException($"a record of {record.Length} bytes is too large for the log");
            Level = Math.Max(Level, SnapshotReader.LevelOf(record));
            BinaryPrimitives.WriteInt32LittleEndian(_piece.GetSpan(4), record.Length);
            _piece.Advance(4);
            _piece.Write(record);
        }

        return _piece.WrittenMemory;
    }

    /// <summary>Reads everything without storing it, to verify that it can be restored. Returns the number of parts.</summary>
    /// <exception cref="InvalidDataException">The snapshot is malformed.</exception>
    public int Check()
    {
        int count = 0;
        StateBatch state = WithoutValues(StateRoot.Empty);
        for (ReadOnlyMemory<byte> piece; !(piece = Next()).IsEmpty; count++)
        {
            SnapshotReader.ReadPiece(piece.Span, state);
            // The records of a peer need its peering, which may be in an earlier part.
            state.Continue(StateRoot.Empty with { Peerings = state.Peerings.Commit() });
        }

        return count;
    }

    /// <summary>Writes the snapshot of a root that has no keys, and therefore no heap.</summary>
    public static void WriteWithoutValues(StateRoot root, Stream output) => SnapshotWriter.Write(root, NoHeap.Instance, output);

    /// <summary>Begins a batch that discards the values of keys.</summary>
    internal static StateBatch WithoutValues(StateRoot root) => new(root, NoHeap.Instance, new VersionIds(), new ChangeSet());

    /// <inheritdoc/>
    public void Dispose()
    {
        byte[] record = _record;
        _record = [];
        if (record.Length > 0)
            SpareArrays.Return(record);
    }

    /// <summary>Discards all records.</summary>
    private sealed class NoHeap : IRecordHeap
    {
        public static readonly NoHeap Instance = new();

        public long Count => 0;

        public long LiveBytes => 0;

        public int LengthOf(long version) => 0;

        public void Put(long version, ReadOnlySpan<byte> record)
        {
            // This heap stores nothing.
        }

        public void Append(long version, ReadOnlySpan<byte> bytes) => Put(version, bytes);

        public ValueTask<ReadOnlyMemory<byte>> ReadPartAsync(long version, int number, CancellationToken cancellation) => default;

        public void Free(long version)
        {
            // This heap stores nothing.
        }

        public RecordRead TryRead<TReader>(long version, ref TReader reader) where TReader : struct, IRecordReader => RecordRead.Missing;

        public ValueTask<byte[]?> ReadAsync(long version, CancellationToken cancellation) => ValueTask.FromResult<byte[]?>(null);

        public void Dispose()
        {
            // This heap stores nothing.
        }
    }
}
