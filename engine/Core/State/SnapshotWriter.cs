using System.Buffers.Binary;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Uploads;

namespace Praetor.Core.State;

/// <summary>
/// Writes a root as records of [4-byte little-endian length | tag | fields]. Only one record is in memory at a time, plus a few values that
/// are being read from the heap's disk. Equal states give equal bytes on every server.
/// </summary>
/// <param name="heap">Contains the values; null to compute only the length.</param>
/// <param name="output">Receives the snapshot.</param>
/// <param name="record">Buffer for the current record; empty.</param>
internal sealed class SnapshotWriter(IRecordHeap? heap, Stream output, CommandBuffer record)
{
    private long _written;

    public const int FormatVersion = 1;

    /// <summary>Contains the values; null to compute only the length.</summary>
    public IRecordHeap? Heap => heap;

    /// <summary>Writes a complete snapshot and returns its length.</summary>
    public static long Write(StateRoot root, IRecordHeap? heap, Stream output)
    {
        using var record = new CommandBuffer(1024);
        return new SnapshotWriter(heap, output, record).Write(root);
    }

    /// <inheritdoc cref="StateMachine.WriteCompared"/>
    public static void WriteCompared(StateRoot root, IRecordHeap heap, Stream output, Action<string> tableEnded)
    {
        using var record = new CommandBuffer(1024);
        var writer = new SnapshotWriter(heap, output, record);
        writer.WriteHeader(root);
        writer.Flush();
        tableEnded("header");
        foreach (ISnapshotTable table in StateRegistry.Tables)
        {
            table.WriteCompared(root, writer);
            writer.Flush();
            tableEnded(table.Name);
        }
    }

    /// <summary>Begins a record, which ends the previous one.</summary>
    public FieldWriter Begin(SnapshotTag tag)
    {
        Flush();
        var writer = new FieldWriter(record);
        writer.Byte((byte)tag);
        return writer;
    }

    /// <summary>Ends the current record with a value of the heap. One that was not prefetched goes to the output in parts.</summary>
    /// <param name="version">Id of the value.</param>
    /// <param name="length">Its length.</param>
    /// <param name="sum">Its checksum from the time of its write. The file's own checksums would vouch for any bytes.</param>
    /// <param name="prefetched">The value, or nothing.</param>
    /// <exception cref="UnreadableStateException">The value has changed in the heap.</exception>
    public void EndWith(long version, int length, uint sum, ReadOnlySpan<byte> prefetched)
    {
        new FieldWriter(record).Raw(prefetched);
        Flush(followingBytes: length - prefetched.Length);
        if (heap is null)
            return;
        uint found = prefetched.Length < length ? new RecordParts(heap, version, length).CopyTo(output) : KvBatch.SumOf(prefetched);
        if (found != sum)
            throw new UnreadableStateException($"record {version} differs from the value that was written");
    }

    private void WriteHeader(StateRoot root)
    {
        FieldWriter header = Begin(SnapshotTag.Header);
        header.UInt(FormatVersion);
        header.Int(root.Index);
        header.Int(root.IndexOffset);
        header.Text(root.LastRestore);
    }

    private long Write(StateRoot root)
    {
        WriteHeader(root);
        WriteTables(root);
        if (root.Staged is { } staged)
        {
            // The tables of a running restore are enclosed by two marker records.
            FieldWriter begin = Begin(SnapshotTag.StagedBegin);
            begin.Text(staged.Id);
            begin.Int(staged.Next);
            begin.Int(staged.HighestIndex);
            WriteTables(staged.Root);
            Begin(SnapshotTag.StagedEnd);
        }

        Begin(SnapshotTag.End);
        Flush();
        return _written;
    }

    private void WriteTables(StateRoot root)
    {
        foreach (ISnapshotTable table in StateRegistry.Tables)
            table.Write(root, this);
    }

    private void Flush(int followingBytes = 0)
    {
        if (record.Length == 0)
            return;
        Span<byte> length = stackalloc byte[4];
        BinaryPrimitives.WriteInt32LittleEndian(length, record.Length + followingBytes);
        output.Write(length);
        output.Write(record.Span);
        _written += length.Length + record.Length + followingBytes;
        record.Clear();
    }
}
