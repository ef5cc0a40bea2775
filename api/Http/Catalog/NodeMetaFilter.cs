using Praetor.Core.State.Catalog.Selecting;

namespace Praetor.Api.Http.Catalog;

/// <summary>
/// <c>node-meta=k:v</c>, repeatable: all pairs must be on the node, exact and case-sensitive. Split at the first colon, without one the
/// value is empty, the last of equal keys counts (http-agent 1.4). Immutable.
/// </summary>
public sealed class NodeMetaFilter
{
    /// <summary>Keeps every node.</summary>
    public static readonly NodeMetaFilter None = new([]);

    private readonly Dictionary<string, string> _pairs;

    private NodeMetaFilter(Dictionary<string, string> pairs) => _pairs = pairs;

    /// <summary>True if every node stays.</summary>
    public bool IsEmpty => _pairs.Count == 0;

    /// <summary>Reads the parameters of a request.</summary>
    public static NodeMetaFilter Read(QueryParameters query)
    {
        if (!query.Has("node-meta"))
            return None;
        var pairs = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string given in query.All("node-meta"))
        {
            int colon = given.IndexOf(':', StringComparison.Ordinal);
            if (colon < 0)
                pairs[given] = "";
            else
                pairs[given[..colon]] = given[(colon + 1)..];
        }

        return new NodeMetaFilter(pairs);
    }

    /// <summary>Returns a selection that asks for these pairs, too.</summary>
    public RowSelection And(RowSelection selection) => IsEmpty ? selection : selection.WithNodeMeta(_pairs);
}
