using Praetor.Api.Http.Ui.Live;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Runtime.Cluster;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>All that does not pass in a catalog, counted as <see cref="InstanceStatus"/> says. It reads no row of what passes.</summary>
internal sealed class Failures
{
    /// <summary>An estimate of the memory of an <see cref="InstanceFailure"/>, with its check and its pattern.</summary>
    private const int InstanceBytes = 1200;

    private const int MaxOutput = 300;

    private readonly Dictionary<string, HurtService> _services = new(StringComparer.OrdinalIgnoreCase);
    private readonly CatalogTables _catalog;
    private readonly OutputPatterns _patterns = new();
    private long _instancesLeft;
    private Sample? _everyday;

    /// <param name="catalog">The catalog, as the reader may see it.</param>
    /// <param name="roomBytes">Memory for <see cref="Instances"/>.</param>
    public Failures(CatalogTables catalog, long roomBytes)
    {
        (_catalog, _instancesLeft) = (catalog, roomBytes / InstanceBytes);
        var ofOneNode = new List<CheckRecord>();
        foreach (CheckRecord check in catalog.FailingChecks())
        {
            if (ofOneNode.Count > 0 && !check.Node.Equals(ofOneNode[0].Node, StringComparison.OrdinalIgnoreCase))
            {
                AddNode(ofOneNode);
                ofOneNode.Clear();
            }

            ofOneNode.Add(check.Output.Length <= MaxOutput ? check : check with { Output = check.Output[..MaxOutput] });
        }

        if (ofOneNode.Count > 0)
            AddNode(ofOneNode);
    }

    public IReadOnlyCollection<HurtService> Services => _services.Values;

    public List<NodeFailure> Nodes { get; } = [];

    /// <summary>True if the failing instances do not fit into memory.</summary>
    public bool LacksInstances => _instancesLeft < 0;

    /// <summary>Empty with <see cref="LacksInstances"/>: a part of them would give wrong counts.</summary>
    public List<InstanceFailure> Instances { get; } = [];

    /// <summary>The running instances of all services that are not down.</summary>
    private Sample Everyday => _everyday ??= Services.Aggregate(
        new Sample(0, _catalog.CountInstances(static each => each.Kind != ServiceKinds.ConnectProxy)),
        static (sum, each) => sum - new Sample(0, each.Instances) + (each.Running.Well > 0 ? each.Running : default));

    /// <summary>Returns null if all instances of the service pass.</summary>
    public HurtService? ServiceOf(string name) => _services.GetValueOrDefault(name);

    /// <summary>True if everyday failures would hardly give such a group of instances anywhere in the catalog.</summary>
    public bool StandsOut(Sample group)
    {
        // The group may be among the everyday failures, or of a service that is down.
        int failing = Math.Max(Everyday.Failing, group.Failing);
        var all = new Sample(failing, failing + Everyday.Well);
        return Coincidence.OfInstances.StandsOut(group, all, tried: (double)all.Size / group.Size);
    }

    private static bool IsCritical(CheckRecord check) => InstanceStatus.SeverityOf(check) == InstanceStatus.Critical;

    /// <summary>Returns the check that decides among two, as <see cref="InstanceStatus.WorstOf"/> does.</summary>
    private static CheckRecord WorseOf(CheckRecord? first, CheckRecord second) =>
        first is null ? second : InstanceStatus.WorstOf([first, second])!;

    private void AddNode(List<CheckRecord> checks)
    {
        if (_catalog.FindNode(checks[0].Node) is not { } node)
            return;
        CheckRecord? ofNode = null, ofGossip = null;
        var instances = new Dictionary<string, Decided>(StringComparer.OrdinalIgnoreCase);
        foreach (CheckRecord check in checks)
        {
            if (check.ServiceId.Length == 0)
                ofNode = WorseOf(ofNode, check);
            else if (InstanceOf(check) is { } instance)
                instances[instance.Id] = new Decided(instance, WorseOf(instances.GetValueOrDefault(instance.Id)?.Check, check));
            if (check is { CheckId: MemberReconciliation.SerfCheckId, Status: CheckStatus.Critical })
                ofGossip = check;
        }

        if (ofNode is null)
        {
            foreach (Decided each in instances.Values)
                AddInstance(node, each, ofDownNode: null);
            return;
        }

        var hurt = new List<HurtService>();
        CheckRecord reason = ofGossip ?? ofNode;
        var failure = new NodeFailure(node, reason, _patterns.Of(reason.Output, node, node.Address), hurt);
        Nodes.Add(failure);
        foreach (ServiceRecord instance in _catalog.ServicesOfNode(node.Name).Where(static each => each.Kind != ServiceKinds.ConnectProxy))
        {
            CheckRecord deciding = instances.TryGetValue(instance.Id, out Decided? own) ? WorseOf(ofNode, own.Check) : ofNode;
            AddInstance(node, new Decided(instance, deciding), failure.Harm == Harm.Down ? hurt : null);
        }
    }

    /// <summary>Returns the instance for which a check counts. That of a sidecar counts for its service.</summary>
    private ServiceRecord? InstanceOf(CheckRecord check)
    {
        ServiceRecord? owner = _catalog.FindService(check.Node, check.ServiceId);
        if (owner is not { Kind: ServiceKinds.ConnectProxy })
            return owner;
        return owner.Proxy is { } proxy && _catalog.FindService(check.Node, proxy.DestinationServiceId) is { } served
            && served.Kind != ServiceKinds.ConnectProxy
            && served.Name.Equals(proxy.DestinationServiceName, StringComparison.OrdinalIgnoreCase) ? served : null;
    }

    private void AddInstance(NodeRecord node, Decided decided, List<HurtService>? ofDownNode)
    {
        (ServiceRecord instance, CheckRecord check) = decided;
        if (!_services.TryGetValue(instance.Name, out HurtService? service))
            _services[instance.Name] = service = new HurtService([.. _catalog.Variants(instance.Name)], check);
        service.Add(check);
        if (!IsCritical(check))
            return;
        if (ofDownNode is not null)
        {
            ofDownNode.Add(service);
            service.AddLost(node);
            return;
        }

        if (_instancesLeft-- > 0)
            Instances.Add(new InstanceFailure(node, check, _patterns.Of(check.Output, node, instance.Address), instance, service));
        else
            Instances.Clear();
    }

    private sealed record Decided(ServiceRecord Instance, CheckRecord Check);
}
