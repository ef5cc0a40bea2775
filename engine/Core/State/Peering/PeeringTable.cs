using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Peering;

/// <summary>All peerings, each with the catalog that is imported from it. Clients read those through <see cref="StateRoot.OfPeer"/>. Immutable.</summary>
public sealed class PeeringTable
{
    /// <summary>No peerings.</summary>
    public static readonly PeeringTable Empty = new();

    internal OrderedIndex<Peer> ByName { get; init; } = OrderedIndex<Peer>.Empty;

    /// <summary>Index of the last change of a peering; imports do not count.</summary>
    public long Index { get; internal init; }

    /// <summary>Number of peerings.</summary>
    public int Count => ByName.Count;

    /// <summary>Finds a peering by name, or returns null.</summary>
    public PeeringRecord? Find(string name) => PeerOf(name)?.Record;

    /// <summary>Finds a peering by id, or returns null.</summary>
    public PeeringRecord? FindById(string id) => All().FirstOrDefault(peering => peering.Id == id);

    /// <summary>All peerings, sorted by name.</summary>
    public IEnumerable<PeeringRecord> All() => ByName.Scan([]).Values().Select(static peer => peer.Record);

    /// <summary>The name of a peer's service or node among local ones, for watches and virtual addresses.</summary>
    public static string Qualified(string peer, string name) => $"\0{peer}\0{name}";

    /// <summary>True for a result of <see cref="Qualified"/>.</summary>
    public static bool IsQualified(string name) => name.StartsWith('\0');

    /// <summary>The reverse of <see cref="Qualified"/>; null for any other name.</summary>
    public static (string Peer, string Name)? Unqualified(string name) => IsQualified(name) && name.Split('\0') is [_, var peer, var rest] ? (peer, rest) : null;

    internal Peer? PeerOf(string name) => ByName.TryGet(CatalogKey.Of(name), out Peer? peer) ? peer : null;

    /// <summary>A catalog without records. It has an index, so that the indexes of a peer do not go back when it is deleted.</summary>
    internal static CatalogTables NothingAt(long index) => new() { Indexes = new CatalogIndexes(index, index, index, index, index, index) };
}

/// <summary>A peering with its imports.</summary>
/// <param name="Record">The peering.</param>
/// <param name="Catalog">Its nodes, instances and checks.</param>
/// <param name="SizeBytes">Their size, as <see cref="SharedInstance.SizeOf(ServiceRecord)"/> counts it.</param>
internal sealed record Peer(PeeringRecord Record, CatalogTables Catalog, long SizeBytes);
