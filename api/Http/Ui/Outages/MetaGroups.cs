using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>The nodes with one pair of meta, such as a rack.</summary>
internal sealed class MetaGroup(string key, string value)
{
    public string Key => key;

    public string Value => value;

    /// <summary>Their names.</summary>
    public List<string> Nodes { get; } = [];

    /// <summary>Returns words such as <c>8 of 10 nodes with rack=r7</c>.</summary>
    public string Some(int count) => $"{Cause.Number(count)} of {Cause.Number(Nodes.Count)} nodes with {key}={value}";
}

/// <summary>The groups of each node that the reader may see. Immutable once it is made.</summary>
internal sealed class MetaGroups
{
    private const string CacheKey = "groups by meta";

    /// <summary>Estimates of the memory of a node and of a group, without their texts.</summary>
    private const int NodeBytes = 100, GroupBytes = 200;

    private readonly Dictionary<string, MetaGroup[]> _ofNodes = new(StringComparer.Ordinal);
    private readonly long _bytes;

    private MetaGroups(CatalogTables catalog)
    {
        var groups = new Dictionary<(string Key, string Value), MetaGroup>();
        foreach (NodeRecord node in catalog.Nodes())
        {
            MetaGroup[] own = _ofNodes[node.Name] = new MetaGroup[node.Meta?.Count ?? 0];
            _bytes += NodeBytes + (sizeof(char) * node.Name.Length) + (3 * sizeof(long) * own.Length);
            int at = 0;
            foreach ((string key, string value) in node.Meta?.AsEnumerable() ?? [])
            {
                if (!groups.TryGetValue((key, value), out MetaGroup? group))
                    groups[(key, value)] = group = new MetaGroup(key, value);
                own[at++] = group;
                group.Nodes.Add(node.Name);
            }
        }

        Tried = groups.Values.Count(static group => group.Nodes.Count >= Coincidence.LeastFailing);
        _bytes += groups.Values.Sum(static group => GroupBytes + (sizeof(char) * (long)(group.Key.Length + group.Value.Length)));
    }

    /// <summary>The number of groups that are large enough to stand out.</summary>
    public int Tried { get; }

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
