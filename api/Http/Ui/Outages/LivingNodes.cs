using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>
/// What runs and fails on the nodes that are neither down nor in maintenance. A service that fails everywhere says nothing about a node,
/// and is not counted. Nodes are read only when they are asked about.
/// </summary>
internal sealed class LivingNodes(CatalogTables catalog, Failures failures)
{
    private readonly HashSet<string> _absent = [.. failures.Nodes.Where(static node => node.Harm != Harm.Warning)
        .Select(static node => node.Node.Name)];

    private readonly Dictionary<string, bool> _isSick = new(StringComparer.Ordinal);

    public int AbsentCount => _absent.Count;

    /// <summary>The failures that count, by the name of their node.</summary>
    public ILookup<string, InstanceFailure> Failing => field ??= failures.Instances.Where(static each => each.Service.Running.Well > 0)
        .ToLookup(static each => each.Node.Name, StringComparer.Ordinal);

    /// <summary>True if an instance is meant to get calls, and its node lives.</summary>
    public bool Runs(string node, ServiceRecord instance) => !_absent.Contains(node) && instance.Kind != ServiceKinds.ConnectProxy
        && (failures.ServiceOf(instance.Name) is not { Maintenance: > 0 }
            || catalog.FindCheck(node, CheckRecord.ServiceMaintenance + instance.Id) is not { Status: CheckStatus.Critical });

    /// <summary>Returns the service of each instance that counts; null for one that passes everywhere.</summary>
    public IEnumerable<HurtService?> ServicesOn(string node) => catalog.ServicesOfNode(node).Where(each => Runs(node, each))
        .Select(each => failures.ServiceOf(each.Name)).Where(static service => service is not { Running.Well: 0 });

    /// <summary>True if at least half of a node's instances fail.</summary>
    public bool IsSick(string node)
    {
        int most = 2 * Failing[node].Count();
        if (!_isSick.TryGetValue(node, out bool isSick) && most > 0)
            _isSick[node] = isSick = !ServicesOn(node).Skip(most).Any();
        return isSick;
    }
}
