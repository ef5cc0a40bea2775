using Praetor.Core.State.Catalog;
using static Praetor.Api.Http.Ui.Outages.Cause;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>Finds the causes among nodes that are down: a pair of their meta, their number, or a single one (ui 4.1). Pure.</summary>
internal sealed class LostNodes(CatalogTables catalog, Failures failures, Lazy<MetaGroups> groups)
{
    /// <summary>Fewer nodes that only share an output keep a line each, since all failed agents have the same one.</summary>
    private const int LeastAlike = 10;

    /// <summary>At least this share of a group's lost instances must be of services that are well outside it.</summary>
    private const double LeastControlled = 0.25;

    private readonly Dictionary<string, NodeFailure> _down =
        failures.Nodes.Where(static node => node.Harm == Harm.Down).ToDictionary(static node => node.Node.Name, StringComparer.Ordinal);

    private Sample All => new(_down.Count, groups.Value.NodeCount);

    public List<Cause> Find()
    {
        List<MetaGroup> suspects = _down.Count < Coincidence.LeastFailingNodes ? [] : StandingOut();
        List<Cause> causes = [.. suspects.Select(CauseOf).OfType<Cause>()];
        HashSet<Failure> explained = [.. causes.SelectMany(static cause => cause.Members)];
        causes.AddRange(Alike([.. _down.Values.Where(node => !explained.Contains(node))]));
        explained.UnionWith(causes.SelectMany(static cause => cause.Members));
        causes.AddRange(_down.Values.Where(node => !explained.Contains(node) && BlamedOn([node]).Count() > 1)
            .Select(static node => Of($"Node {node.Node.Name} is down", [node])));
        return causes;
    }

    /// <summary>Returns the service of each lost instance, except those that also fail on living nodes.</summary>
    private static IEnumerable<HurtService> BlamedOn(List<NodeFailure> nodes) =>
        nodes.SelectMany(static node => node.Hurt).Where(static service => 2 * service.Running.Failing <= service.Running.Size);

    private static Cause Of(string text, List<NodeFailure> nodes) => new(text, nodes) { Services = [.. BlamedOn(nodes)] };

    /// <summary>Returns the groups of which so many nodes are down that they could stand out.</summary>
    private IEnumerable<MetaGroup> MostlyDown() =>
        _down.Values.SelectMany(node => groups.Value.OfNode(node.Node)).CountBy(static group => group)
            .Where(pair => Coincidence.CanStandOut(new Sample(pair.Value, pair.Key.Nodes.Count), All)).Select(static pair => pair.Key);

    private List<MetaGroup> StandingOut() =>
        new Suspects(Coincidence.OfLostNodes, _down.Keys.ToHashSet(StringComparer.Ordinal), All.Size, groups.Value.Tried)
            .Choose(MostlyDown().Select(static group => new Suspect<MetaGroup>(group, group.Nodes)))
            .ConvertAll(static each => each.Label);

    /// <summary>Returns null if the group is too small, or lacks a control.</summary>
    private Cause? CauseOf(MetaGroup group)
    {
        List<NodeFailure> members = [.. group.Nodes.Select(_down.GetValueOrDefault).OfType<NodeFailure>()];
        if (members.Count < Coincidence.LeastFailingNodes || !AreWellOutside(members, group) || FollowsService(members, group))
            return null;
        return Of($"{group.Some(members.Count)} are down", members) with { Meta = (group.Key, group.Value) };
    }

    /// <summary>True if the lost services are well elsewhere. For nodes without services, the other nodes are the control.</summary>
    private bool AreWellOutside(List<NodeFailure> members, MetaGroup group)
    {
        Dictionary<HurtService, int> inside = group.Nodes.Where(node => !_down.ContainsKey(node)).SelectMany(catalog.ServicesOfNode)
            .Select(instance => failures.ServiceOf(instance.Name)).OfType<HurtService>().CountBy(static service => service).ToDictionary();
        int controlled = BlamedOn(members).Count(service => service.Running.Well > inside.GetValueOrDefault(service));
        return controlled >= LeastControlled * BlamedOn(members).Count();
    }

    /// <summary>True if the nodes of one service explain the loss better than the group. The service may have taken them down.</summary>
    private bool FollowsService(List<NodeFailure> members, MetaGroup group)
    {
        double GainOf(Sample nodes) => Coincidence.CanStandOut(nodes, All) ? Coincidence.OfLostNodes.Gain(nodes, All, tried: 1) : 0;
        double ofGroup = GainOf(new Sample(members.Count, group.Nodes.Count));
        return members.SelectMany(static node => node.Hurt.Distinct()).CountBy(static service => service)
            .Where(pair => 2 * pair.Value > members.Count)
            .Any(pair => GainOf(new Sample(pair.Key.LostNodes, pair.Key.LostNodes + pair.Key.Running.Size)) > ofGroup);
    }

    /// <summary>Only counts them. They may still have something in common that is too weak to stand out.</summary>
    private IEnumerable<Cause> Alike(List<NodeFailure> nodes) =>
        from same in nodes.GroupBy(static node => (node.Check.Name, node.Pattern.Specific ?? node.Pattern.General))
        where same.Count() >= LeastAlike
        select Of($"{Number(same.Count())} of {Number(All.Size)} nodes are down", [.. same]);
}
