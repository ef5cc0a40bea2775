using Praetor.Core;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>
/// What one pod with a sidecar becomes in the catalog (kubernetes 6.2): an instance of its service, and the entry of its sidecar. That
/// entry also tells the sidecar what is wrong with the pod. Pure.
/// </summary>
internal sealed class SyncedPod
{
    /// <summary>In the sidecar's metadata: why the pod must not start.</summary>
    public const string FaultKey = "external-k8s-fault";

    /// <summary>In the same: what its owner may not expect.</summary>
    public const string NoteKey = "external-k8s-note";

    private const int ProxyUser = 5995;
    private const int MaxTextLength = 500;

    /// <summary>The annotations that only the chart's policy reads.</summary>
    private static readonly string[] s_ofPolicy =
    [
        "transparent-proxy-exclude-inbound-ports", "transparent-proxy-exclude-outbound-ports", "transparent-proxy-exclude-outbound-cidrs",
        "transparent-proxy-exclude-uids",
    ];

    private readonly List<string> _faults = [];
    private readonly List<string> _notes = [];
    private readonly List<string> _limits = [];
    private readonly Annotations _annotations;

    /// <param name="source">The pod.</param>
    /// <param name="services">The Services that select it, by name.</param>
    /// <param name="rules">Settings.</param>
    public SyncedPod(KubePod source, List<KubeService> services, SyncRules rules)
    {
        Source = source;
        Services = [.. services.Select(static service => service.Key)];
        _annotations = new Annotations(source.Annotations, _faults.Add);
        if (PodIdentity.Fault(source.Account, source.Namespace) is { } nameless)
            _faults.Add(nameless);
        else
            Instances = InstancesOf(PodIdentity.Of(source.Account, source.Namespace), services, rules);
    }

    public KubePod Source { get; }

    public SyncedInstance[] Instances { get; } = [];

    /// <summary>Its name in the mesh; null if it can have none.</summary>
    public string? Name => Instances.FirstOrDefault()?.Service.Name;

    /// <summary>The port that its sidecar reaches at 127.0.0.1; 0 for none.</summary>
    public int MainPort => Instances.FirstOrDefault()?.Service.Port ?? 0;

    /// <summary>False if it can never take a call from the mesh at an address of its own.</summary>
    public bool HasRoutes => Name is not null && !Source.IsOnHostNetwork;

    /// <summary>The keys of the Services that select it.</summary>
    public string[] Services { get; }

    /// <summary>What keeps the pod out of the mesh, or some calls away from it.</summary>
    public IEnumerable<string> Problems => _faults.Select(fault => $"the pod {Source.Key} cannot start: {fault}").Concat(_limits);

    /// <summary>Returns its instances with the tags that Services give to its sidecar.</summary>
    public SyncedInstance[] InstancesWith(IReadOnlyCollection<string> tags)
    {
        if (Instances is not [var service, var sidecar])
            return Instances;
        IEnumerable<string> more = tags.Count + Services.Length == 0 ? [PodTags.Worker] : tags;
        return [service, sidecar with { Service = sidecar.Service with { Tags = [.. sidecar.Service.Tags!, .. more] } }];
    }

    /// <summary>Returns the routes of its address, and of the ports that it has on its node.</summary>
    public IEnumerable<string> Routes()
    {
        if (!HasRoutes || Source.Address is not [_, ..] address)
            yield break;
        yield return Source.IsRedirected ? RouteTexts.Pod(address, Name!) : RouteTexts.Direct(address, Name!, MainPort);
        foreach ((int first, int last) in Source.OpenPorts)
            yield return RouteTexts.Open(address, first, last);
        foreach (HostPort port in Source.HostPorts)
        {
            string place = RouteTexts.ClaimedPlace(port.Address, port.Port);
            yield return Source.Guards(port.Target) ? RouteTexts.Account(place, Name!)
                : RouteTexts.Endpoint(place, address, port.Target, "");
        }
    }

    private static void Tell(Dictionary<string, string> meta, string key, List<string> sentences)
    {
        if (string.Join("; ", sentences) is [_, ..] text)
            meta[key] = text[..Math.Min(text.Length, MaxTextLength)];
    }

    private static string TextOf((int First, int Last) ports) =>
        ports.First == ports.Last ? $"{ports.First}" : $"{ports.First}:{ports.Last}";

    private SyncedInstance[] InstancesOf(string name, List<KubeService> services, SyncRules rules)
    {
        CheckWishes(name);
        CheckShape(services);
        KubeService? front = FrontAmong(services);
        var service = new ServiceRecord
        {
            Id = PodIdentity.IdOf(name, Source.Name),
            Name = name,
            Tags = [rules.Tag, .. _annotations.Tags()],
            Address = Source.Address,
            Port = PortBehind(front),
            Meta = new Dictionary<string, string>(_annotations.Meta(rules.Owner, Source.Namespace)) { ["pod-name"] = Source.Name },
            Weights = _annotations.Weights(),
        };
        ServiceRecord sidecar = SidecarOf(service, front);
        bool isReady = Source is { IsReady: true, Address.Length: > 0 } && _faults.Count == 0;
        return [SyncedInstance.Checked(service, Source.Namespace, isReady), SyncedInstance.Checked(sidecar, Source.Namespace, isReady)];
    }

    private ServiceRecord SidecarOf(ServiceRecord service, KubeService? front)
    {
        ServiceUpstream[]? upstreams = null;
        _annotations.Get("connect-service-upstreams", "is no list of NAME:PORT, each with a port of its own",
            text => (upstreams = PodUpstreams.Parse(text)) is not null);
        List<string> wishes = [PodTags.Routed];
        if (service.Port > 0 && Source.Guards(service.Port))
            wishes.Add(PodTags.Guarded);
        if (Source.Node.Length > 0)
            wishes.Add(PodTags.OnNode(Source.Node));
        if (_annotations.Flag("connect-caller-is-localhost") == true)
            wishes.Add(PodTags.Localhost);
        IEnumerable<string> idle = _annotations.Unread.Except(Source.IsRedirected ? s_ofPolicy : []);
        _notes.AddRange(idle.Select(static key => $"{Annotations.Prefix}{key} has no effect"));
        Dictionary<string, string> meta = new(service.Meta!);
        Tell(meta, FaultKey, _faults);
        Tell(meta, NoteKey, [.. _limits, .. _notes]);
        Tell(meta, PodTags.OpenPortsKey, Source.IsRedirected ? [.. Source.OpenPorts.Select(TextOf)] : [PodTags.AllPorts]);
        return service with
        {
            Kind = ServiceKinds.ConnectProxy,
            Id = PodIdentity.IdOf(service.Name + PodIdentity.ProxySuffix, Source.Name),
            Name = service.Name + PodIdentity.ProxySuffix,
            Port = SidecarPorts.Mesh,
            Tags = [.. service.Tags!.Where(static tag => !PodTags.IsReserved(tag)), .. wishes],
            Meta = meta,
            TaggedAddresses = front is { ClusterIp.Length: > 0, Ports: [var first, ..] }
                ? new Dictionary<string, ServiceAddress> { ["virtual"] = new(front.ClusterIp, first.Port) }
                : null,
            Proxy = new ServiceProxy
            {
                DestinationServiceName = service.Name,
                DestinationServiceId = service.Id,
                LocalServicePort = service.Port,
                Mode = Source.IsRedirected ? "transparent" : "direct",
                Upstreams = upstreams is [_, ..] ? upstreams : null,
            },
        };
    }

    /// <summary>Finds what the pod asks for and cannot have.</summary>
    private void CheckWishes(string name)
    {
        if (Source.IsOnHostNetwork)
            _faults.Add("a pod with hostNetwork cannot have a sidecar");
        if (Source.IsRedirected && Source.Users.Contains(ProxyUser))
            _faults.Add($"a container runs as {ProxyUser}, the user of the sidecar, so its calls would not go through the mesh");
        _annotations.Flag("connect-inject");
        if (_annotations.Flag("transparent-proxy") == true && Source is { IsRedirected: false, IsOnHostNetwork: false })
            _faults.Add($"the annotation {Annotations.Prefix}transparent-proxy needs the init container praetor-redirect");
        _annotations.Get("connect-service", $"cannot change its name {name}, which follows its service account and namespace",
            text => text == name || text == Source.Account);
    }

    /// <summary>Finds the calls that Kubernetes would deliver, and the mesh cannot.</summary>
    private void CheckShape(List<KubeService> services)
    {
        int[] taken = [SidecarPorts.Mesh, SidecarPorts.Status, Source.IsRedirected ? SidecarPorts.Outbound : 0];
        if (Source.Ports.Concat(Source.SidePorts).FirstOrDefault(each => taken.Contains(each.Port)) is { } port)
            _faults.Add($"a container declares the port {port.Port}, which its sidecar needs");
        bool IsOfOtherFamily(KubeService service) => service.ClusterIp.Length > 0 && Source.Address.Length > 0
            && Hosts.IsIPv6(service.ClusterIp) != Hosts.IsIPv6(Source.Address);
        if (Source.IsRedirected && services.Find(IsOfOtherFamily) is { } other)
            _limits.Add($"calls to the first address of the Service {other.Key} are refused: a sidecar has only its pod's first family");
    }

    /// <summary>Chooses the Service that has the main port.</summary>
    private KubeService? FrontAmong(List<KubeService> services)
    {
        // The Service may be created after the pod, so one that is missing is no fault.
        string? asked = _annotations.Get("kubernetes-service", "is empty", static text => text.Length > 0);
        return services.Where(service => asked is null || service.Name == asked)
            .OrderBy(static service => service.ClusterIp.Length == 0).ThenBy(service => service.Name != Source.Account).FirstOrDefault();
    }

    /// <summary>Returns the main port; 0 for a pod that only calls others.</summary>
    private int PortBehind(KubeService? front)
    {
        string? asked = _annotations.Get("connect-service-port", "is no port, by number or by name", text => Source.NumberOf(text) > 0);
        return (asked ?? front?.Ports.FirstOrDefault(static each => each.IsTcp)?.Target) is { } target ? Source.NumberOf(target)
            : Source.Ports.FirstOrDefault()?.Port ?? 0;
    }
}
