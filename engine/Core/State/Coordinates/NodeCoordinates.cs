using Praetor.Core.Codec;
using Praetor.Core.Gossip.Coordinates;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Coordinates;

/// <summary>The network coordinate of a node.</summary>
/// <param name="Node">Name of the node.</param>
/// <param name="Coordinate">Its coordinate.</param>
public sealed record NodeCoordinate(string Node, Coordinate Coordinate)
{
    internal void Write(FieldWriter writer)
    {
        writer.Text(Node);
        Span<byte> bytes = stackalloc byte[Coordinate.EncodedBytes];
        Coordinate.Encode(bytes);
        writer.Bytes(bytes);
    }

    /// <exception cref="InvalidDataException">The record is malformed.</exception>
    internal static NodeCoordinate Read(ref FieldReader reader)
    {
        string node = reader.Text();
        return Coordinate.TryDecode(reader.Bytes(), out Coordinate? coordinate) ? new NodeCoordinate(node, coordinate) : throw new InvalidDataException("a malformed coordinate");
    }
}

/// <summary>The coordinates of all nodes in the catalog. Immutable.</summary>
/// <param name="byNode">Coordinates by lower-case name.</param>
/// <param name="index">Log index of the last change.</param>
public sealed class NodeCoordinates(OrderedIndex<NodeCoordinate> byNode, long index)
{
    private Visibility? _viewer;

    /// <summary>No coordinates.</summary>
    public static readonly NodeCoordinates Empty = new(OrderedIndex<NodeCoordinate>.Empty, 0);

    /// <summary>By lower-case name.</summary>
    public OrderedIndex<NodeCoordinate> ByNode { get; } = byNode;

    /// <summary>Log index of the last change.</summary>
    public long Index { get; } = index;

    /// <summary>All coordinates that a caller may read, by lower-case name of the node.</summary>
    public IEnumerable<NodeCoordinate> All() => ByNode.Scan([]).Values().Where(coordinate => _viewer?.Sees(coordinate) != false);

    /// <summary>The same table; <see cref="All"/> gives only what a caller may read. Distances are no secret.</summary>
    internal NodeCoordinates VisibleTo(Visibility viewer) => new(ByNode, Index) { _viewer = viewer };

    /// <summary>Returns the coordinate of a node, or null.</summary>
    public NodeCoordinate? Find(string node) => ByNode.TryGet(KeyOf(node), out NodeCoordinate? found) ? found : null;

    /// <summary>
    /// Sorts rows by their estimated round-trip time from a node (http-agent 7). The order is stable, and nodes without a coordinate come
    /// last. If the node itself has none, the rows keep their order.
    /// </summary>
    public IEnumerable<T> FromNode<T>(string node, IEnumerable<T> rows, Func<T, string> nodeOf) => Find(node) is { Coordinate: var source }
        ? rows.OrderBy(row => Find(nodeOf(row)) is { Coordinate: var place } ? source.DistanceTo(place) : double.PositiveInfinity)
        : rows;

    /// <summary>Returns the key of a node.</summary>
    public static byte[] KeyOf(string node) => System.Text.Encoding.UTF8.GetBytes(node.ToLowerInvariant());
}

/// <summary>The changes of one apply batch to the coordinates. Owned by the apply loop.</summary>
internal sealed class NodeCoordinatesBatch(NodeCoordinates table, ChangeSet changes)
{
    private readonly OrderedIndexBatch<NodeCoordinate> _byNode = table.ByNode.Begin();
    private long _index = table.Index;

    public void Set(long index, NodeCoordinate coordinate)
    {
        _byNode.Set(NodeCoordinates.KeyOf(coordinate.Node), coordinate);
        Changed(index);
    }

    public void Remove(long index, string node)
    {
        if (_byNode.Remove(NodeCoordinates.KeyOf(node)))
            Changed(index);
    }

    public void Restore(NodeCoordinate coordinate) => _byNode.Set(NodeCoordinates.KeyOf(coordinate.Node), coordinate);

    public void RestoreIndex(long index) => _index = index;

    public NodeCoordinates Commit() => new(_byNode.Commit(), _index);

    private void Changed(long index)
    {
        _index = index;
        changes.TableChanged(WatchTable.Coordinates);
    }
}
