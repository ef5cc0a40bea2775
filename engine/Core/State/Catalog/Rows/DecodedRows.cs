namespace Praetor.Core.State.Catalog.Rows;

/// <summary>
/// Keeps decoded rows by their slot, up to a number of bytes, so that a change of one instance does not decode its whole service again.
/// When it is full, blocks of slots are emptied in turn. Thread-safe; finding takes no lock.
/// </summary>
internal sealed class DecodedRows(long maxBytes)
{
    private const int BlockSlots = 32;
    private const int BlockBytes = (BlockSlots * 8) + 56;

    private readonly Lock _gate = new();
    private volatile Block?[] _blocks = [];
    private int _nextToEmpty;

    /// <summary>The estimated memory of all that is kept.</summary>
    public long Bytes { get; private set; }

    /// <summary>Estimates the memory of a decoded row: its texts take twice their bytes, and each is an object.</summary>
    public static int BytesFor(int rowBytes) => 400 + (3 * rowBytes);

    public object? Find(int slot) => _blocks is var blocks && slot / BlockSlots < blocks.Length
        ? blocks[slot / BlockSlots]?.Records[slot % BlockSlots]
        : null;

    /// <summary>Keeps a record. If another thread was faster, returns that thread's record, so that all share one.</summary>
    public object Keep(int slot, object record, int bytes)
    {
        lock (_gate)
        {
            if (Find(slot) is { } known)
                return known;
            if (bytes + BlockBytes > maxBytes)
                return record;
            while (Bytes + bytes + BlockBytes > maxBytes)
                Empty(_nextToEmpty = (_nextToEmpty + 1) % _blocks.Length);
            Block block = BlockAt(slot / BlockSlots);
            Volatile.Write(ref block.Records[slot % BlockSlots], record);
            block.Bytes += bytes;
            Bytes += bytes;
            return record;
        }
    }

    /// <summary>Forgets the record of a slot that no reader can ask for.</summary>
    public void Remove(int slot, int bytes)
    {
        if (Find(slot) is null)
            return;
        lock (_gate)
        {
            if (_blocks[slot / BlockSlots] is not { } block || Interlocked.Exchange(ref block.Records[slot % BlockSlots], null) is null)
                return;
            Bytes -= bytes;
            if ((block.Bytes -= bytes) == BlockBytes)
                Empty(slot / BlockSlots);
        }
    }

    private Block BlockAt(int at)
    {
        Block?[] blocks = _blocks;
        if (at >= blocks.Length)
        {
            Array.Resize(ref blocks, at + (at / 2) + 1);
            _blocks = blocks;
        }

        if (blocks[at] is { } block)
            return block;
        Bytes += BlockBytes;
        return blocks[at] = new Block();
    }

    private void Empty(int at)
    {
        Bytes -= _blocks[at]?.Bytes ?? 0;
        _blocks[at] = null;
    }

    private sealed class Block
    {
        public object?[] Records { get; } = new object?[BlockSlots];

        public long Bytes { get; set; } = BlockBytes;
    }
}
