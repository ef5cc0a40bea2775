using Praetor.Core.Caching;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>
/// Keeps decoded rows by their slot, for the readers that keep nothing of their own. It takes at most a share of the budget, so that a
/// scan evicts no roster; then blocks of slots are emptied in turn. Thread-safe; finding takes no lock.
/// </summary>
internal sealed class DecodedRows(ReadBudget budget, int share = 4) : ReadCache
{
    private const int BlockSlots = 32;
    private const int BlockBytes = (BlockSlots * 8) + 56;

    private readonly Lock _gate = new();
    private volatile Table _table = new();

    /// <summary>Estimates the memory of a decoded row: its texts take twice their bytes, and each is an object.</summary>
    public static int BytesFor(int rowBytes) => 400 + (3 * rowBytes);

    public object? Find(int slot)
    {
        object? record = _table.Find(slot)?.Records[slot % BlockSlots];
        if (record is not null)
            NoteUse();
        return record;
    }

    /// <summary>Keeps a record. If another thread was faster, returns that thread's record, so that all share one.</summary>
    public object Keep(int slot, object record, int bytes)
    {
        long room = (budget.MaxBytes / share) - bytes - BlockBytes;
        if (room < 0)
            return record;
        lock (_gate)
        {
            if (Find(slot) is { } known)
                return known;
            Table table = _table;
            while (table.Bytes > room)
                table.EmptyNext();
            Block block = table.Find(slot) ?? table.Add(slot);
            Volatile.Write(ref block.Records[slot % BlockSlots], record);
            block.Bytes += bytes;
            table.Bytes += bytes;
            budget.TryKeep(this, table.Bytes);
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
            Table table = _table;
            if (table.Find(slot) is not { } block || Interlocked.Exchange(ref block.Records[slot % BlockSlots], null) is null)
                return;
            table.Bytes -= bytes;
            if ((block.Bytes -= bytes) == BlockBytes)
                table.Empty(slot / BlockSlots);
            budget.TryKeep(this, table.Bytes);
        }
    }

    protected override void Drop() => _table = new();

    private sealed class Table
    {
        private volatile Block?[] _blocks = [];
        private int _nextToEmpty;

        public long Bytes { get; set; }

        public Block? Find(int slot) => _blocks is var blocks && slot / BlockSlots < blocks.Length ? blocks[slot / BlockSlots] : null;

        public Block Add(int slot)
        {
            int at = slot / BlockSlots;
            Block?[] blocks = _blocks;
            if (at >= blocks.Length)
            {
                Array.Resize(ref blocks, at + (at / 2) + 1);
                _blocks = blocks;
            }

            Bytes += BlockBytes;
            return blocks[at] = new Block();
        }

        public void EmptyNext() => Empty(_nextToEmpty = (_nextToEmpty + 1) % _blocks.Length);

        public void Empty(int at)
        {
            Bytes -= _blocks[at]?.Bytes ?? 0;
            _blocks[at] = null;
        }
    }

    private sealed class Block
    {
        public object?[] Records { get; } = new object?[BlockSlots];

        public long Bytes { get; set; } = BlockBytes;
    }
}
