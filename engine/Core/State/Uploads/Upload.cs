using Praetor.Core.State.Kv;

namespace Praetor.Core.State.Uploads;

/// <summary>A long value or command that arrives through the log in pieces (http-core 5.4). Clients never see it. Immutable.</summary>
/// <param name="Id">Chosen by the sending server; never used twice.</param>
/// <param name="Version">Record heap id of the bytes so far.</param>
/// <param name="Length">Number of bytes so far.</param>
/// <param name="Pieces">Number of pieces so far.</param>
/// <param name="Sum">Checksum of the bytes so far, as in <see cref="KvEntry.ValueSum"/>.</param>
public sealed record Upload(string Id, long Version, int Length = 0, int Pieces = 0, uint Sum = 0)
{
    internal static Upload? Find(StateBatch state, string id) => Array.Find(state.Root.Uploads, upload => upload.Id == id);

    internal static CommandResult Lost(long index) =>
        new(index, CommandOutcome.Refused, "the first pieces of this write were dropped, after a long pause or by a restore. Nothing was written");

    /// <summary>Stores further bytes.</summary>
    internal void Append(StateBatch state, ReadOnlySpan<byte> bytes, int pieces)
    {
        state.Heap.Append(Version, bytes);
        Upload longer = this with { Length = Length + bytes.Length, Pieces = Pieces + pieces, Sum = KvBatch.SumOf(bytes, Sum) };
        state.Root = state.Root with { Uploads = [.. OthersIn(state), longer] };
    }

    /// <summary>Removes the upload from the state. The caller owns its bytes.</summary>
    internal void Remove(StateBatch state) => state.Root = state.Root with { Uploads = OthersIn(state) };

    /// <summary>Removes the upload and frees its bytes.</summary>
    internal void Drop(StateBatch state)
    {
        Remove(state);
        state.Changes.Dropped(Version);
    }

    /// <summary>Makes the bytes the value of an entry, without a copy.</summary>
    internal KvEntry MoveInto(KvEntry entry, StateBatch state)
    {
        state.UploadedValue = null;
        state.Changes.Dropped(entry.Version);
        return entry with { Version = Version, ValueLength = Length, ValueSum = Sum };
    }

    /// <summary>True if an entry has exactly these bytes. Reads them only if the checksums are equal.</summary>
    internal bool IsValueOf(KvEntry entry, StateBatch state) => entry.ValueLength == Length && entry.ValueSum == Sum
        && new RecordParts(state.Heap, Version, Length).HasSameBytes(new RecordParts(state.Heap, entry.Version, Length));

    private Upload[] OthersIn(StateBatch state) => Array.FindAll(state.Root.Uploads, other => other.Id != Id);
}
