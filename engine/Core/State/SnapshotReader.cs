using System.Buffers.Binary;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Restore;

namespace Praetor.Core.State;

/// <summary>Header of a snapshot.</summary>
/// <param name="Index">Log index.</param>
/// <param name="IndexOffset">Offset of the indexes that clients see.</param>
/// <param name="LastRestore">Id of the restore that created the state.</param>
internal readonly record struct SnapshotHeader(long Index, long IndexOffset, string LastRestore);

/// <summary>Reads the output of <see cref="SnapshotWriter"/>, one record at a time.</summary>
internal static class SnapshotReader
{
    /// <summary>A record contains one key with its value, or one catalog record. A larger one is invalid.</summary>
    private const int MaxRecordBytes = 256 * 1024 * 1024;

    private static readonly SnapshotRecord?[] s_byTag = ByTag();

    /// <summary>Fills an empty state and returns its index.</summary>
    /// <exception cref="InvalidDataException">The snapshot is malformed.</exception>
    public static long Read(Stream input, StateBatch state)
    {
        byte[] buffer = SpareArrays.Rent(64 * 1024);
        try
        {
            SnapshotHeader header = ReadHeader(ReadRecord(input, ref buffer));
            state.Root = state.Root with { Index = header.Index, IndexOffset = header.IndexOffset, LastRestore = header.LastRestore };
            if (header.LastRestore.Length > 0)
                state.Root = state.Root with { RestoredAt = state.Root.ClientIndex };
            ReadOnlySpan<byte> record;
            while (!IsEnd(record = LoadRows(input, state, ref buffer)))
            {
                if ((SnapshotTag)record[0] == SnapshotTag.StagedBegin)
                    state.Root = state.Root with { Staged = ReadStaged(input, record, state.BeginStaged(), ref buffer) };
                else
                    ReadOne(record, state);
            }

            return header.Index;
        }
        finally
        {
            SpareArrays.Return(buffer);
        }
    }

    /// <summary>Reads consecutive records, each with its length: a part of an archive's snapshot without header and end.</summary>
    /// <exception cref="InvalidDataException">A record is malformed.</exception>
    public static void ReadPiece(ReadOnlySpan<byte> piece, StateBatch state)
    {
        while (!piece.IsEmpty)
        {
            if (piece.Length < 4 || BinaryPrimitives.ReadInt32LittleEndian(piece) is var length && (length < 1 || length > piece.Length - 4))
                throw new InvalidDataException("a piece of a snapshot ends in the middle of a record");
            ReadOne(piece.Slice(4, length), state, FieldReader.LastClientIndex);
            piece = piece[(4 + length)..];
        }
    }

    /// <summary>Reads the next record; valid until the next call.</summary>
    /// <exception cref="InvalidDataException">The record is malformed, or the snapshot is truncated.</exception>
    internal static ReadOnlySpan<byte> ReadRecord(Stream input, scoped ref byte[] buffer)
    {
        try
        {
            int length = ReadLength(input);
            if (length > buffer.Length)
            {
                SpareArrays.Return(buffer);
                buffer = SpareArrays.Rent(length);
            }

            input.ReadExactly(buffer, 0, length);
            return buffer.AsSpan(0, length);
        }
        catch (EndOfStreamException)
        {
            throw new InvalidDataException("snapshot ends in the middle of a record");
        }
    }

    /// <inheritdoc cref="StateMachine.MeasureValues"/>
    public static long MeasureValues(Stream input, out int longestRecord)
    {
        byte[] buffer = new byte[64 * 1024];
        long values = 0;
        for (longestRecord = 0; ;)
        {
            int length = ReadLength(input);
            Span<byte> start = buffer.AsSpan(0, Math.Min(length, buffer.Length));
            input.ReadExactly(start);
            if (IsEnd(start))
                return values;
            values += length - (Kv.KvSnapshot.HeadLengthOf(start) ?? length);
            longestRecord = Math.Max(longestRecord, length);
            for (int left = length - start.Length; left > 0; left -= buffer.Length)
                input.ReadExactly(buffer, 0, Math.Min(left, buffer.Length));
        }
    }

    /// <summary>True for the end marker.</summary>
    internal static bool IsEnd(ReadOnlySpan<byte> record) => (SnapshotTag)record[0] == SnapshotTag.End;

    /// <exception cref="InvalidDataException">The snapshot has another format.</exception>
    internal static SnapshotHeader ReadHeader(ReadOnlySpan<byte> record)
    {
        var reader = new FieldReader(record);
        if ((SnapshotTag)reader.Byte() != SnapshotTag.Header || reader.UInt() != SnapshotWriter.FormatVersion)
            throw new InvalidDataException("not a snapshot of a known format");
        return new SnapshotHeader(reader.Int(), reader.AtEnd ? 0 : reader.Int(), reader.AtEnd ? "" : reader.Text());
    }

    private static int ReadLength(Stream input)
    {
        Span<byte> prefix = stackalloc byte[4];
        input.ReadExactly(prefix);
        int length = BinaryPrimitives.ReadInt32LittleEndian(prefix);
        return length is < 1 or > MaxRecordBytes ? throw new InvalidDataException($"snapshot record of {length} bytes") : length;
    }

    /// <summary>Reads the next record that is not one of the services and checks that a server copies without decoding them.</summary>
    private static ReadOnlySpan<byte> LoadRows(Stream input, StateBatch state, scoped ref byte[] buffer)
    {
        ReadOnlySpan<byte> record = ReadRecord(input, ref buffer);
        if ((SnapshotTag)record[0] is not (SnapshotTag.Service or SnapshotTag.Check)
            || state.Catalog.BeginLoad() is not CatalogLoader loader)
            return record;
        while (loader.TryAdd(record))
            record = ReadRecord(input, ref buffer);
        state.Catalog.EndLoad(loader);
        return record;
    }

    private static StagedRestore ReadStaged(Stream input, ReadOnlySpan<byte> begin, StateBatch staged, ref byte[] buffer)
    {
        var reader = new FieldReader(begin[1..]);
        string id = reader.Text();
        long next = reader.Int();
        long highest = reader.Int();
        ReadOnlySpan<byte> record;
        while ((SnapshotTag)(record = LoadRows(input, staged, ref buffer))[0] != SnapshotTag.StagedEnd)
            ReadOne(record, staged);
        return new StagedRestore(id, next, highest, staged.Commit(0));
    }

    /// <summary>Name of a record's type, for statistics.</summary>
    internal static string TypeOf(ReadOnlySpan<byte> record) => s_byTag[record[0]]?.Type ?? SnapshotRecord.IndexType;

    /// <summary>The feature level that a record needs.</summary>
    internal static int LevelOf(ReadOnlySpan<byte> record) => s_byTag[record[0]]?.Level ?? 0;

    private static void ReadOne(ReadOnlySpan<byte> record, StateBatch state, ulong highestIndex = ulong.MaxValue)
    {
        var reader = new FieldReader(record) { HighestIndex = highestIndex };
        byte tag = reader.Byte();
        if (s_byTag[tag] is not { } known)
            throw new InvalidDataException($"unknown snapshot record {tag}");
        known.Restore(ref reader, state);
    }

    private static SnapshotRecord?[] ByTag()
    {
        var byTag = new SnapshotRecord?[256];
        foreach (SnapshotRecord record in StateRegistry.Tables.SelectMany(static table => table.Records))
            byTag[(byte)record.Tag] = byTag[(byte)record.Tag] is null ? record : throw new InvalidOperationException($"{record.Tag} is listed twice");
        return byTag;
    }
}
