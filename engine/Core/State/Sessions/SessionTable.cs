using System.Text;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Sessions;

/// <summary>The sessions and lock-delays of one root. Ids and node names ignore case. Immutable.</summary>
public sealed class SessionTable
{
    /// <summary>No sessions.</summary>
    public static readonly SessionTable Empty = new();

    private Visibility? _viewer;

    internal OrderedIndex<SessionRecord> ById { get; init; } = OrderedIndex<SessionRecord>.Empty;

    /// <summary>Key: (node, id).</summary>
    internal OrderedIndex<SessionRecord> ByNode { get; init; } = OrderedIndex<SessionRecord>.Empty;

    /// <summary>Key: (node, check id, id).</summary>
    internal OrderedIndex<SessionRecord> ByCheck { get; init; } = OrderedIndex<SessionRecord>.Empty;

    /// <summary>Lock-delays by key.</summary>
    internal OrderedIndex<LockDelay> Delays { get; init; } = OrderedIndex<LockDelay>.Empty;

    /// <summary>Log index of the last created or ended session.</summary>
    public long Index { get; init; }

    /// <summary>Number of sessions.</summary>
    public int Count => ById.Count;

    /// <summary>The same table, whose methods give only what a caller may read.</summary>
    internal SessionTable VisibleTo(Visibility viewer)
    {
        var visible = (SessionTable)MemberwiseClone();
        visible._viewer = viewer;
        return visible;
    }

    /// <summary>Returns a session, or null.</summary>
    public SessionRecord? Find(string id) => ById.TryGet(KeyOf(id), out SessionRecord? found) && _viewer?.Sees(found) != false ? found : null;

    /// <summary>All sessions, sorted by id.</summary>
    public IEnumerable<SessionRecord> All() => Values(ById.Scan([]));

    /// <summary>Sessions of a node, sorted by id.</summary>
    public IEnumerable<SessionRecord> OfNode(string node) => Values(ByNode.Scan(CatalogKey.Below(node)));

    /// <summary>All keys with a lock-delay.</summary>
    public IEnumerable<KeyValuePair<byte[], LockDelay>> LockDelays()
    {
        foreach (KeyValuePair<ReadOnlyMemory<byte>, LockDelay> delay in Delays.Scan([]))
            yield return KeyValuePair.Create(delay.Key.ToArray(), delay.Value);
    }

    internal static byte[] KeyOf(string id) => Encoding.UTF8.GetBytes(id.ToLowerInvariant());

    private IEnumerable<SessionRecord> Values(OrderedIndexScan<SessionRecord> scan) =>
        scan.Values().Where(session => _viewer?.Sees(session) != false);
}
