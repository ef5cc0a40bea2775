using System.Buffers.Binary;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Uploads;

namespace Praetor.Core.State.History;

/// <summary>
/// The last ten versions of each key and the last hundred status changes of each check (ui 2.3), as long as all together stay within a number of bytes. It counts the
/// bytes of names and contents, not those of memory, so that all servers drop the same versions. Immutable.
/// </summary>
public sealed class HistoryTable
{
    /// <summary>No history, and none is kept.</summary>
    public static readonly HistoryTable Empty = new(OrderedIndex<KeptVersions>.Empty, OrderedIndex<byte>.Empty, 0, 0);

    internal HistoryTable(OrderedIndex<KeptVersions> versions, OrderedIndex<byte> byAge, long bytes, long maxBytes)
    {
        Versions = versions;
        ByAge = byAge;
        Bytes = bytes;
        MaxBytes = maxBytes;
    }

    /// <summary>Size of all versions.</summary>
    public long Bytes { get; }

    /// <summary>Limit for <see cref="Bytes"/>; 0 if no history is kept.</summary>
    public long MaxBytes { get; }

    /// <summary>No version that ended after this index was lost for lack of room. The oldest ones are dropped first.</summary>
    public long WholeSince
    {
        get
        {
            foreach ((ReadOnlyMemory<byte> age, _) in ByAge.Scan([]))
                return Math.Min(SeenWholeSince, BinaryPrimitives.ReadInt64BigEndian(age.Span));
            return SeenWholeSince;
        }
    }

    /// <summary>The same, as far as this server has seen it while applying. It is not stored, so it must decide no write.</summary>
    internal long SeenWholeSince { get; init; } = long.MaxValue;

    /// <summary>True if a history is kept.</summary>
    internal bool IsOn => MaxBytes > 0;

    /// <summary>Versions by <see cref="HistoryKey"/>.</summary>
    internal OrderedIndex<KeptVersions> Versions { get; }

    /// <summary>One key for each of <see cref="Versions"/>, beginning with its place.</summary>
    internal OrderedIndex<byte> ByAge { get; }

    /// <summary>Returns the former values of a key, the oldest first.</summary>
    public IEnumerable<PastValue> OfKey(ReadOnlySpan<byte> key) => Of(HistoryKey.OfKey(key)).Cast<PastValue>();

    /// <summary>Returns the status changes of a check, the oldest first.</summary>
    public IEnumerable<PastStatus> OfCheck(string node, string checkId) => Of(HistoryKey.OfCheck(node, checkId)).Cast<PastStatus>();

    /// <summary>Finds a key as it was at an index. Its value and flags are those of that time; its lock and ModifyIndex may be later ones, because locks make no versions.</summary>
    /// <param name="now">The current keys.</param>
    /// <param name="key">The key.</param>
    /// <param name="index">An index up to the current one.</param>
    /// <param name="entry">The entry; null if the key did not exist.</param>
    /// <returns>False if the history does not go back that far.</returns>
    public bool TryFind(KvTable now, ReadOnlySpan<byte> key, long index, out KvEntry? entry)
    {
        now.TryGet(key, out KvEntry? current);
        KeyThen then = KeyThen.At(index, current, Of(HistoryKey.OfKey(key)));
        entry = then.Entry;
        return then.Past is KeyPast.Kept or KeyPast.Missing;
    }

    /// <summary>Longest large value that a history of some size keeps.</summary>
    internal static long MaxValueBytes(long maxBytes) => maxBytes / 16;

    /// <summary>True if no value up to this length is too long for the history.</summary>
    internal bool KeepsValuesOf(long bytes) => bytes <= Math.Max(UploadLimits.SmallValueBytes, MaxValueBytes(MaxBytes));

    private PastVersion[] Of(byte[] key) => Versions.TryGet(key, out KeptVersions? versions) ? versions.All : [];
}

/// <summary>The versions of one key or check.</summary>
/// <param name="Place">Where they are in <see cref="HistoryTable.ByAge"/>: an index up to that of the oldest version.</param>
/// <param name="All">The versions, the oldest first.</param>
internal sealed record KeptVersions(long Place, PastVersion[] All);

/// <summary>Index keys of <see cref="HistoryTable.Versions"/>.</summary>
internal static class HistoryKey
{
    private const byte Key = (byte)'k';
    private const byte Check = (byte)'c';

    public static byte[] OfKey(ReadOnlySpan<byte> key) => [Key, .. key];

    public static byte[] OfCheck(string node, string checkId) => OfCheck(CatalogKey.Of(node, checkId));

    public static byte[] OfCheck(ReadOnlySpan<byte> catalogKey) => [Check, .. catalogKey];

    /// <summary>Returns the KV key, or the catalog key of a check.</summary>
    public static ReadOnlySpan<byte> NameOf(ReadOnlySpan<byte> key) => key[1..];
}
