using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>The nodes with one pair of meta, such as a rack.</summary>
/// <param name="Number">Counts the groups from 0.</param>
/// <param name="Key">The key of the pair.</param>
/// <param name="Value">Its value.</param>
internal sealed record MetaGroup(int Number, string Key, string Value)
{
    /// <summary>The number of its nodes.</summary>
    public int Size { get; set; }
}

/// <summary>The groups of each node that the reader may see. Immutable once it is made.</summary>
internal sealed class MetaGroups
{
    private const string CacheKey = "groups by meta";

    /// <summary>Estimates of the memory of a node and of a group, without their texts.</summary>
    private const int NodeBytes = 100, GroupBytes = 120;

    private readonly Dictionary<string, MetaGroup[]> _ofNodes = new(StringComparer.Ordinal);
    private readonly long _bytes;

    private MetaGroups(CatalogTables catalog)
    {
        var groups = new Dictionary<(string Key, string Value), MetaGroup>();
        foreach (NodeRecord node in catalog.Nodes())
        {
            MetaGroup[] own = _ofNodes[node.Name] = new MetaGroup[node.Meta?.Count ?? 0];
            _bytes += NodeBytes + (sizeof(char) * node.Name.Length) + (sizeof(long) * own.Length);
            int at = 0;
            foreach ((string key, string value) in node.Meta?.AsEnumerable() ?? [])
            {
                if (!groups.TryGetValue((key, value), out MetaGroup? group))
                    groups[(key, value)] = group = new MetaGroup(groups.Count, key, value);
                (own[at++] = group).Size++;
            }
        }

        All = [.. groups.Values];
        _bytes += All.Sum(static group => GroupBytes + (sizeof(char) * (long)(group.Key.Length + group.Value.Length)));
    }

    /// <summary>By their numbers.</summary>
    public MetaGroup[] All { get; }

    public int NodeCount => _ofNodes.Count;

    /// <summary>Making them decodes every node. So those of a reader without limits are kept until a node changes.</summary>
    public static MetaGroups Of(StateRoot root)
    {
        CatalogTables catalog = root.Catalog;
        if (root.Viewer is not null)
            return new MetaGroups(catalog);
        if (catalog.NodesDerived.FindCounted<MetaGroups>(CacheKey) is { } kept)
            return kept;
        var groups = new MetaGroups(catalog);
        return catalog.NodesDerived.KeepCounted(CacheKey, groups, catalog.Budget, groups._bytes);
    }

    public MetaGroup[] OfNode(NodeRecord node) => _ofNodes.GetValueOrDefault(node.Name, []);
}
