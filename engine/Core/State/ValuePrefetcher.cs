using System.Numerics;
using Praetor.Core.Ports;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State;

/// <summary>
/// Reads the values of entries ahead, in order. Many reads from the heap's disk run at the same time; one by one, a snapshot of a million
/// keys would take half a minute. It blocks, so do not use it on a pool thread. Not thread-safe.
/// </summary>
/// <param name="heap">Contains the values; null to skip them.</param>
internal sealed class ValuePrefetcher(IRecordHeap? heap)
{
    private const int Size = 64;

    private readonly Slot[] _slots = new Slot[Size];
    private int _first;
    private int _count;

    /// <summary>True if an entry must be taken before the next can be added.</summary>
    public bool IsFull => _count == Size;

    /// <summary>True if there are no entries.</summary>
    public bool IsEmpty => _count == 0;

    /// <summary>Adds an entry and starts to read its value.</summary>
    public void Add(ReadOnlyMemory<byte> key, KvEntry entry)
    {
        ref Slot slot = ref _slots[(_first + _count++) % Size];
        slot = slot with { Key = key, Entry = entry, Value = new Copy { Buffer = slot.Value.Buffer } };
        if (heap is null || entry.Version == 0 || entry.IsLarge)
            return;
        switch (heap.TryRead(entry.Version, ref slot.Value))
        {
            case RecordRead.Missing:
                throw Missing(entry.Version);
            case RecordRead.OnDisk:
                slot.Reading = heap.ReadAsync(entry.Version, CancellationToken.None).AsTask();
                break;
        }
    }

    /// <summary>
    /// Removes the oldest entry with its value. The value is valid until the next entry is added, and empty if the entry has none or a large
    /// one, or if values are skipped.
    /// </summary>
    /// <exception cref="InvalidDataException">The value is missing or damaged.</exception>
    public (ReadOnlyMemory<byte> Key, KvEntry Entry, ReadOnlyMemory<byte> Value) Take()
    {
        ref Slot slot = ref _slots[_first];
        _first = (_first + 1) % Size;
        _count--;
        ReadOnlyMemory<byte> value = slot.Value.Buffer.AsMemory(0, slot.Value.Length);
        if (slot.Reading is { } reading)
            value = reading.GetAwaiter().GetResult() ?? throw Missing(slot.Entry.Version);
        slot.Reading = null;
        return (slot.Key, slot.Entry, value);
    }

    private static InvalidDataException Missing(long version) => new($"record {version} of a live key is missing from the heap");

    private struct Slot
    {
        public ReadOnlyMemory<byte> Key;
        public KvEntry Entry;
        public Copy Value;
        public Task<byte[]?>? Reading;
    }

    /// <summary>A value from memory, in an array that is reused for later entries.</summary>
    private struct Copy : IRecordReader
    {
        public byte[]? Buffer;
        public int Length;

        public void OnRecord(ReadOnlySpan<byte> record)
        {
            if (Buffer is null || Buffer.Length < record.Length)
                Buffer = new byte[BitOperations.RoundUpToPowerOf2((uint)record.Length)];
            record.CopyTo(Buffer);
            Length = record.Length;
        }
    }
}
