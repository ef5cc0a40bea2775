using System.Buffers.Binary;
using System.Numerics;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Leases;

/// <summary>All leases of one root, in queues by their time to live. Within a queue they expire in the order of their renewals. Immutable.</summary>
public sealed class LeaseTable
{
    /// <summary>A table without leases.</summary>
    public static readonly LeaseTable Empty = new();

    /// <summary>Key: <see cref="QueueKey"/>. Value: <see cref="LeaseKind"/>.</summary>
    internal OrderedIndex<byte> Queues { get; init; } = OrderedIndex<byte>.Empty;

    /// <summary>The last renewals of nodes and services, by catalog key. Their records lack it, because a renewal must keep cached answers valid.</summary>
    internal OrderedIndex<long> Renewals { get; init; } = OrderedIndex<long>.Empty;

    /// <summary>Number of leases.</summary>
    public int Count => Queues.Count;

    /// <summary>Finds the next queue with a longer time than this one. Returns that time with the queue's oldest renewal, or null.</summary>
    public Lease? QueueAfter(int ttlMs)
    {
        foreach ((ReadOnlyMemory<byte> key, _) in Queues.ScanFrom([], QueueKey.Prefix(ttlMs + 1)))
            return QueueKey.LeaseOf(key.Span);
        return null;
    }
}

/// <summary>[time of the queue: 4 bytes | index of the renewal: 8 bytes | KV key or catalog key], big-endian.</summary>
internal static class QueueKey
{
    public const int NameOffset = sizeof(int) + sizeof(long);

    public static byte[] Of(Lease lease, ReadOnlySpan<byte> name)
    {
        byte[] key = new byte[NameOffset + name.Length];
        // Round up to eight significant bits. That adds less than 1 %, and clients cannot create more than 2,500 queues for the leader to check.
        int spare = (1 << Math.Max(0, BitOperations.Log2((uint)lease.TtlMs) - 7)) - 1;
        BinaryPrimitives.WriteInt32BigEndian(key, (lease.TtlMs + spare) & ~spare);
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(sizeof(int)), lease.Renewed);
        name.CopyTo(key.AsSpan(NameOffset));
        return key;
    }

    public static byte[] Prefix(int queueMs)
    {
        byte[] prefix = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(prefix, queueMs);
        return prefix;
    }

    public static Lease LeaseOf(ReadOnlySpan<byte> key) => new(BinaryPrimitives.ReadInt32BigEndian(key), BinaryPrimitives.ReadInt64BigEndian(key[sizeof(int)..]));
}
