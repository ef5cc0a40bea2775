using System.Buffers.Binary;
using Praetor.Core.Chunks;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Deduplication;

/// <summary>State of a process that forwards writes.</summary>
/// <param name="Settled">Writes below this number are answered, and their results were removed.</param>
/// <param name="LastIndex">Log index of its last write.</param>
public readonly record struct ForwardingOrigin(long Settled, long LastIndex);

/// <summary>
/// Results of forwarded writes whose answer may still be on its way. A retry gets the stored result and is not applied again. It is part of
/// the replicated state, because any server may become leader and must recognise a retry. Immutable.
/// </summary>
/// <param name="origins">State by origin.</param>
/// <param name="results">Results by origin and number.</param>
public sealed class DeduplicationTable(OrderedIndex<ForwardingOrigin> origins, OrderedIndex<CommandResult> results)
{
    /// <summary>An empty table.</summary>
    public static readonly DeduplicationTable Empty = new(OrderedIndex<ForwardingOrigin>.Empty, OrderedIndex<CommandResult>.Empty);

    /// <summary>Length of an origin's id, in bytes.</summary>
    public const int OriginBytes = 16;

    /// <summary>All forwarding processes.</summary>
    public OrderedIndex<ForwardingOrigin> Origins { get; } = origins;

    /// <summary>The stored results.</summary>
    public OrderedIndex<CommandResult> Results { get; } = results;

    /// <summary>Length of a result's key, in bytes.</summary>
    internal const int KeyBytes = OriginBytes + sizeof(long);

    /// <summary>Writes the key of a result: origin, then number.</summary>
    internal static ReadOnlySpan<byte> ResultKey(ReadOnlySpan<byte> origin, long number, Span<byte> key)
    {
        origin.CopyTo(key);
        BinaryPrimitives.WriteInt64BigEndian(key[OriginBytes..], number);
        return key[..KeyBytes];
    }
}

/// <summary>The changes of one apply batch to <see cref="DeduplicationTable"/>. Owned by the apply loop.</summary>
internal sealed class ForwardedBatch(DeduplicationTable table)
{
    /// <summary>An origin without writes for this many log entries is removed. No request waits that long.</summary>
    public const long IdleEntries = 1 << 20;

    /// <summary>
    /// Maximum length of a stored payload, such as the values read by a transaction. A retry of a longer one only learns that it was
    /// applied.
    /// </summary>
    public const int MaxKeptPayload = 1024 * 1024;

    /// <summary>Results are removed in groups of this size, because each removal copies a node of the index.</summary>
    private const int ForgottenTogether = 16;

    private readonly OrderedIndexBatch<ForwardingOrigin> _origins = table.Origins.Begin();
    private readonly OrderedIndexBatch<CommandResult> _results = table.Results.Begin();

    /// <summary>
    /// True if a write must not be applied at this index. Either it was applied before, or it was delayed for so long that its origin
    /// already has an answer.
    /// </summary>
    public bool TryAnswer(ReadOnlySpan<byte> origin, long number, long index, out CommandResult result)
    {
        if (!_origins.TryGet(origin, out ForwardingOrigin known) || number >= known.Settled)
            return _results.TryGet(DeduplicationTable.ResultKey(origin, number, stackalloc byte[DeduplicationTable.KeyBytes]), out result);
        result = new CommandResult(index, CommandOutcome.Refused, "this write was answered before");
        return true;
    }

    /// <summary>Stores a result, and removes those that the origin has received.</summary>
    public void Keep(ReadOnlySpan<byte> origin, long number, long settled, CommandResult result)
    {
        bool isKnown = _origins.TryGet(origin, out ForwardingOrigin known);
        if (!isKnown)
            ForgetIdle(result.Index);
        settled = Math.Max(settled, known.Settled);
        if (settled / ForgottenTogether > known.Settled / ForgottenTogether)
            Forget(origin, (ulong)settled - 1);
        if (result.Payload is { Length: > MaxKeptPayload } || result.LongOutcome is not null)
            result = new CommandResult(result.Index, CommandOutcome.Refused, "the transaction was applied, its answer is lost");
        _results.Set(DeduplicationTable.ResultKey(origin, number, stackalloc byte[DeduplicationTable.KeyBytes]), result);
        _origins.Set(origin, new ForwardingOrigin(settled, result.Index));
    }

    public void RestoreOrigin(byte[] origin, ForwardingOrigin known) => _origins.Set(origin, known);

    public void RestoreResult(byte[] key, CommandResult result) => _results.Set(key, result);

    public DeduplicationTable Commit() => new(_origins.Commit(), _results.Commit());

    private void Forget(ReadOnlySpan<byte> origin, ulong last) => _results.RemoveRange(
        DeduplicationTable.ResultKey(origin, 0, stackalloc byte[DeduplicationTable.KeyBytes]), DeduplicationTable.ResultKey(origin, (long)last, stackalloc byte[DeduplicationTable.KeyBytes]));

    private void ForgetIdle(long index)
    {
        ChunkedList<ReadOnlyMemory<byte>> idle = [];
        foreach ((ReadOnlyMemory<byte> origin, ForwardingOrigin known) in _origins.Scan([]))
        {
            if (index - known.LastIndex > IdleEntries)
                idle.Add(origin);
        }

        foreach (ReadOnlyMemory<byte> origin in idle)
        {
            Forget(origin.Span, ulong.MaxValue);
            _origins.Remove(origin.Span);
        }
    }
}
