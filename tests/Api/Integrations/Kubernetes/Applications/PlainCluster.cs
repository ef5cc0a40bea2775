using System.Globalization;

namespace Praetor.Tests.Integrations.Kubernetes.Applications;

/// <summary>Where Kubernetes leads the connections of pods: its controller of EndpointSlices, kube-proxy, and host ports.</summary>
internal sealed class PlainCluster
{
    /// <summary>No program and no Service has it.</summary>
    private const int UnusedPort = 7070;

    private readonly Dictionary<string, Slice[]> _slices;
    private readonly Dictionary<string, Pod> _pods;
    private readonly Dictionary<Dial, Rule> _rules = [];

    public PlainCluster(Application application)
    {
        Application = application;
        _pods = application.Running.ToDictionary(static pod => pod.Address);
        _slices = application.Fronts.ToDictionary(static front => front.Key, each => each.OwnSlice is { } own ? [own] : Controlled(each));
        foreach (Front front in application.Fronts.Where(static front => front.ClusterIp.Length > 0))
        {
            foreach (FrontPort port in front.Ports.Where(static port => !port.IsUdp))
            {
                _rules.Add(new(front.ClusterIp, port.Number), new(front, port, front.IsInternallyLocal));
                // Pods reach all endpoints through the outer addresses, whatever either traffic policy says.
                foreach (Dial outer in OuterDials(front, port))
                    _rules.Add(outer, new(front, port, IsLocal: false));
            }
        }
    }

    public Application Application { get; }

    public Slice[] SlicesOf(Front front) => _slices[front.Key];

    /// <summary>Returns the pods of a Service, also pending ones, with their ports. The pod is null for an address that none has.</summary>
    public IEnumerable<(Pod? Pod, FrontPort[] Ports)> MembersOf(Front front) => front.OwnSlice is { } own
        ? own.Endpoints.Select(endpoint => (_pods.GetValueOrDefault(endpoint.Address), own.Ports))
        : Application.Pods.Where(front.Selects).Select(pod => ((Pod?)pod, PortsOf(front, pod)));

    /// <summary>Returns the Service that has this address and port, or null.</summary>
    public Front? FrontAt(Dial dial) => _rules.GetValueOrDefault(dial)?.Front;

    /// <summary>Returns the addresses and ports to call. Some lead nowhere: ports for UDP, of another node, or unused.</summary>
    public IEnumerable<Dial> Dials()
    {
        IEnumerable<Dial> ofPods = from pod in Application.Running
                                   from port in Drawing.PodPorts.Append(UnusedPort)
                                   select new Dial(pod.Address, port);
        IEnumerable<Dial> ofHosts = from port in Application.Pods.SelectMany(static pod => pod.Ports)
                                    where port.HostPort > 0
                                    from node in Application.Nodes.Values
                                    select new Dial(node, port.HostPort);
        IEnumerable<Dial> inner = from front in Application.Fronts
                                  where front.ClusterIp.Length > 0
                                  from port in front.Ports.Select(static port => port.Number).Append(Drawing.PodPorts[1])
                                  select new Dial(front.ClusterIp, port);
        IEnumerable<Dial> outer = Application.Fronts.SelectMany(static front => front.Ports.SelectMany(port => OuterDials(front, port)));
        return ofPods.Concat(ofHosts).Concat(inner).Concat(outer).Distinct();
    }

    /// <summary>True for another node's port of a Service with the external policy Local: the network plugin decides that call.</summary>
    public bool IsUndefined(Pod caller, Dial dial) => FrontAt(dial) is { IsExternallyLocal: true }
        && Application.Nodes.ContainsValue(dial.Address) && dial.Address != Application.Nodes[caller.Node];

    /// <summary>Returns where a connection of a pod can end. Null stands for nowhere. Nothing need listen at a place.</summary>
    public List<Place?> Reach(Pod caller, Dial dial, bool ignoresHints = false)
    {
        if (!_rules.TryGetValue(dial, out Rule? rule))
            return [PlaceOf(dial) ?? BehindHostPort(dial)];
        var endpoints = (from slice in SlicesOf(rule.Front)
                         from port in slice.Ports
                         where port.Name == rule.Port.Name && !port.IsUdp
                         from endpoint in slice.Endpoints
                         where !rule.IsLocal || endpoint.Node == caller.Node
                         select new { State = endpoint, Place = PlaceOf(new(endpoint.Address, port.Number)) }).ToList();
        // Terminating pods that still pass their probe are the last resort.
        bool hasReady = endpoints.Exists(static each => each.State.IsReady);
        endpoints.RemoveAll(each => hasReady ? !each.State.IsReady : each.State is not { IsServing: true, IsTerminating: true });
        if (rule.Front.PrefersSameNode && !ignoresHints && hasReady && endpoints.Exists(each => each.State.Node == caller.Node))
            endpoints.RemoveAll(each => each.State.Node != caller.Node);
        return endpoints.Count == 0 ? [null] : endpoints.ConvertAll(static each => each.Place);
    }

    private static IEnumerable<Dial> OuterDials(Front front, FrontPort port) => new[] { front.ExternalIp, front.BalancerIp }
        .Where(static address => address.Length > 0).Select(address => new Dial(address, port.Number))
        .Concat(Application.Nodes.Values.Where(_ => port.NodePort > 0).Select(node => new Dial(node, port.NodePort)));

    /// <summary>A name counts only with the same protocol. A pod that lacks it is no endpoint of that port.</summary>
    private static FrontPort[] PortsOf(Front front, Pod pod) => [.. front.Ports
        .Select(port => port with { Number = NumberOf(port, pod) }).Where(static port => port.Number > 0)];

    private static int NumberOf(FrontPort port, Pod pod) => int.TryParse(port.Target, CultureInfo.InvariantCulture, out int number)
        ? number
        : Array.Find(pod.Ports, each => each.Name == port.Target && each.IsUdp == port.IsUdp)?.Number ?? 0;

    private static SliceEndpoint EndpointOf(Front front, Pod pod) => new(pod.Address, pod.Node,
        IsReady: front.PublishesUnready || pod is { IsReady: true, IsTerminating: false }, IsServing: pod.IsReady, pod.IsTerminating, pod);

    /// <summary>Pods whose ports have the same numbers share a slice.</summary>
    private Slice[] Controlled(Front front) => [.. Application.Running.Where(front.Selects)
        .GroupBy(pod => string.Concat(PortsOf(front, pod).Select(static port => $"-{port.Name}{port.Number}")))
        .Select(pods => new Slice(front.Name + pods.Key, PortsOf(front, pods.First()), [.. pods.Select(pod => EndpointOf(front, pod))]))];

    private Place? PlaceOf(Dial dial) => _pods.TryGetValue(dial.Address, out Pod? pod) ? new Place(pod, dial.Port) : null;

    private Place? BehindHostPort(Dial dial) => (
        from pod in Application.Running
        where Application.Nodes[pod.Node] == dial.Address
        from port in pod.Ports
        where port.HostPort == dial.Port && !port.IsUdp
        select (Place?)new Place(pod, port.Number)).FirstOrDefault();

    /// <summary>What kube-proxy does with one address and port.</summary>
    private sealed record Rule(Front Front, FrontPort Port, bool IsLocal);
}
