using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using FASTER.core;
using Praetor.Core.Ports;
using Session = FASTER.core.ClientSession<long, FASTER.core.SpanByte, int, Praetor.Storage.Heap.HeapOutput, FASTER.core.Empty, Praetor.Storage.Heap.HeapFunctions>;

namespace Praetor.Storage.Heap;

/// <summary>
/// Layout of a stored value: [kind | 4-byte CRC-32C of the content | content]. For kind Pieces, the content is the record's total length.
/// </summary>
internal static class HeapValue
{
    public const byte Inline = 0;
    public const byte Pieces = 1;
    public const int HeaderBytes = 5;

    /// <summary>Inputs of an upsert, beside the kind. Compaction gives none, and copies whole values.</summary>
    private const int Content = 0x100, Checked = 0x200;

    /// <summary>Writes a value straight into FASTER's page. One that never goes to disk needs no checksum.</summary>
    public static unsafe void Write(
        Session session, long key, byte kind, ReadOnlySpan<byte> content, bool isChecked, IProcessMemory? memory)
    {
        int input = kind | Content | (isChecked ? Checked : 0);
        fixed (byte* pinned = content)
        {
            // FASTER takes the record's size from this. The bytes before the content are never read.
            SpanByte sized = SpanByte.FromPointer(pinned - HeaderBytes, HeaderBytes + content.Length);
            PageRetry.Run(memory, (session, key, input, sized), static write =>
            {
                HeapOutput unused = default;
                return write.session.Upsert(ref write.key, ref write.input, ref write.sized, ref unused);
            });
        }
    }

    /// <summary>Called by FASTER with the place of a new record.</summary>
    public static void Fill(int input, ref SpanByte source, ref SpanByte target)
    {
        if (input == 0)
        {
            source.CopyTo(ref target);
            return;
        }

        ReadOnlySpan<byte> content = source.AsReadOnlySpan()[HeaderBytes..];
        Span<byte> value = target.AsSpan();
        value[0] = (byte)input;
        BinaryPrimitives.WriteUInt32LittleEndian(value[1..], (input & Checked) == 0 ? 0 : Log.Crc32C.Of(content));
        content.CopyTo(value[HeaderBytes..]);
    }

    /// <summary>It checks the flags in FASTER's length first: with a garbled one, the bytes would be taken for a pointer.</summary>
    public static bool IsIntact(ref SpanByte stored)
    {
        if (stored is not { Serialized: true, MetadataSize: 0, Length: >= HeaderBytes })
            return false;
        ReadOnlySpan<byte> value = stored.AsReadOnlySpan();
        return BinaryPrimitives.ReadUInt32LittleEndian(value[1..]) == Log.Crc32C.Of(value[HeaderBytes..]);
    }
}

/// <summary>Result of a read: the content if it was not delivered in place, or the total length of a record in pieces.</summary>
public struct HeapOutput
{
    private int _piecesTotalPlusOne;

    /// <summary>The content, if it was not delivered in place.</summary>
    internal byte[]? Bytes { get; set; }

    /// <summary>False if the checksum does not match. Only checked for values from disk.</summary>
    internal bool IsIntact { get; set; }

    /// <summary>Total length of a record in pieces; otherwise -1.</summary>
    internal int PiecesTotal { readonly get => _piecesTotalPlusOne - 1; set => _piecesTotalPlusOne = value + 1; }
}

/// <summary>
/// Delivers a record's bytes to the reader on the current thread without copying. A read from disk completes later, possibly on another
/// thread, so its bytes are copied.
/// </summary>
internal static unsafe class HeapDelivery
{
    [ThreadStatic]
    private static delegate*<void*, byte*, int, void> t_deliver;

    [ThreadStatic]
    private static void* t_reader;

    /// <summary>True within <see cref="Run"/>, which wants no record from disk.</summary>
    public static bool IsRunning => t_deliver is not null;

    /// <summary>Reads a record and delivers it in place. <paramref name="reader"/> must be on the stack.</summary>
    public static Status Run<TReader>(Session session, long key, ref TReader reader, ref HeapOutput output) where TReader : struct, IRecordReader
    {
        t_reader = Unsafe.AsPointer(ref reader);
        t_deliver = &Deliver<TReader>;
        try
        {
            int unused = 0;
            return session.Read(ref key, ref unused, ref output);
        }
        finally
        {
            t_deliver = null;
            t_reader = null;
        }
    }

    /// <summary>Called by FASTER with a value in its memory.</summary>
    public static void OnValue(ref SpanByte value, ref HeapOutput output)
    {
        delegate*<void*, byte*, int, void> deliver = t_deliver;
        if (deliver is null && !HeapValue.IsIntact(ref value))
            return;
        ReadOnlySpan<byte> stored = value.AsReadOnlySpan();
        if (stored[0] == HeapValue.Pieces)
            output.PiecesTotal = BinaryPrimitives.ReadInt32LittleEndian(stored[HeapValue.HeaderBytes..]);
        if (deliver is null)
        {
            output.IsIntact = true;
            output.Bytes = stored[HeapValue.HeaderBytes..].ToArray();
        }
        else if (stored[0] == HeapValue.Inline)
        {
            fixed (byte* content = stored[HeapValue.HeaderBytes..])
                deliver(t_reader, content, stored.Length - HeapValue.HeaderBytes);
        }
    }

    private static void Deliver<TReader>(void* reader, byte* content, int length) where TReader : struct, IRecordReader =>
        Unsafe.AsRef<TReader>(reader).OnRecord(new ReadOnlySpan<byte>(content, length));
}

/// <summary>
/// FASTER's callbacks. Reads go to <see cref="HeapDelivery"/>, writes to <see cref="HeapValue"/>. Values are never updated in place.
/// </summary>
public struct HeapFunctions : IFunctions<long, SpanByte, int, HeapOutput, Empty>
{
    /// <inheritdoc/>
    public readonly bool SingleReader(ref long key, ref int input, ref SpanByte value, ref HeapOutput dst, ref ReadInfo readInfo)
    {
        HeapDelivery.OnValue(ref value, ref dst);
        return true;
    }

    /// <inheritdoc/>
    public readonly bool ConcurrentReader(ref long key, ref int input, ref SpanByte value, ref HeapOutput dst, ref ReadInfo readInfo)
    {
        HeapDelivery.OnValue(ref value, ref dst);
        return true;
    }

    /// <inheritdoc/>
    public readonly bool SingleWriter(ref long key, ref int input, ref SpanByte src, ref SpanByte dst, ref HeapOutput output, ref UpsertInfo upsertInfo, WriteReason reason)
    {
        HeapValue.Fill(input, ref src, ref dst);
        return true;
    }

    /// <inheritdoc/>
    public readonly void PostSingleWriter(ref long key, ref int input, ref SpanByte src, ref SpanByte dst, ref HeapOutput output, ref UpsertInfo upsertInfo, WriteReason reason)
    {
    }

    /// <inheritdoc/>
    public readonly bool ConcurrentWriter(ref long key, ref int input, ref SpanByte src, ref SpanByte dst, ref HeapOutput output, ref UpsertInfo upsertInfo) => false;

    /// <inheritdoc/>
    public readonly bool NeedInitialUpdate(ref long key, ref int input, ref HeapOutput output, ref RMWInfo rmwInfo) => false;

    /// <inheritdoc/>
    public readonly bool InitialUpdater(ref long key, ref int input, ref SpanByte value, ref HeapOutput output, ref RMWInfo rmwInfo) => false;

    /// <inheritdoc/>
    public readonly void PostInitialUpdater(ref long key, ref int input, ref SpanByte value, ref HeapOutput output, ref RMWInfo rmwInfo)
    {
    }

    /// <inheritdoc/>
    public readonly bool NeedCopyUpdate(ref long key, ref int input, ref SpanByte oldValue, ref HeapOutput output, ref RMWInfo rmwInfo) => false;

    /// <inheritdoc/>
    public readonly bool CopyUpdater(ref long key, ref int input, ref SpanByte oldValue, ref SpanByte newValue, ref HeapOutput output, ref RMWInfo rmwInfo) => false;

    /// <inheritdoc/>
    public readonly void PostCopyUpdater(ref long key, ref int input, ref SpanByte oldValue, ref SpanByte newValue, ref HeapOutput output, ref RMWInfo rmwInfo)
    {
    }

    /// <inheritdoc/>
    public readonly bool InPlaceUpdater(ref long key, ref int input, ref SpanByte value, ref HeapOutput output, ref RMWInfo rmwInfo) => false;

    /// <inheritdoc/>
    public readonly bool SingleDeleter(ref long key, ref SpanByte value, ref DeleteInfo deleteInfo) => true;

    /// <inheritdoc/>
    public readonly void PostSingleDeleter(ref long key, ref DeleteInfo deleteInfo)
    {
    }

    /// <inheritdoc/>
    public readonly bool ConcurrentDeleter(ref long key, ref SpanByte value, ref DeleteInfo deleteInfo) => true;

    /// <inheritdoc/>
    public readonly void DisposeSingleWriter(ref long key, ref int input, ref SpanByte src, ref SpanByte dst, ref HeapOutput output, ref UpsertInfo upsertInfo, WriteReason reason)
    {
    }

    /// <inheritdoc/>
    public readonly void DisposeCopyUpdater(ref long key, ref int input, ref SpanByte oldValue, ref SpanByte newValue, ref HeapOutput output, ref RMWInfo rmwInfo)
    {
    }

    /// <inheritdoc/>
    public readonly void DisposeInitialUpdater(ref long key, ref int input, ref SpanByte value, ref HeapOutput output, ref RMWInfo rmwInfo)
    {
    }

    /// <inheritdoc/>
    public readonly void DisposeSingleDeleter(ref long key, ref SpanByte value, ref DeleteInfo deleteInfo)
    {
    }

    /// <inheritdoc/>
    public readonly void DisposeDeserializedFromDisk(ref long key, ref SpanByte value)
    {
    }

    /// <inheritdoc/>
    public readonly void ReadCompletionCallback(ref long key, ref int input, ref HeapOutput output, Empty ctx, Status status, RecordMetadata recordMetadata)
    {
    }

    /// <inheritdoc/>
    public readonly void RMWCompletionCallback(ref long key, ref int input, ref HeapOutput output, Empty ctx, Status status, RecordMetadata recordMetadata)
    {
    }

    /// <inheritdoc/>
    public readonly void CheckpointCompletionCallback(int sessionID, string sessionName, CommitPoint commitPoint)
    {
    }
}
