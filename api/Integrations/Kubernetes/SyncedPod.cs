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

    private const int ProxyPort = 20000;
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
    private readonly Annotations _annotations;

    /// <param name="source">The pod.</param>
    /// <param name="services">The Services that select it, by name.</param>
    /// <param name="rules">Settings.</param>
    public SyncedPod(KubePod source, List<KubeService> services, SyncRules rules)
    {
        Source = source;
        _annotations = new Annotations(source.Annotations, _faults.Add);
        if (PodIdentity.Fault(source.Account, source.Namespace) is { } nameless)
            _faults.Add(nameless);
        else
            Instances = InstancesOf(PodIdentity.Of(source.Account, source.Namespace), services, rules);
    }

    public KubePod Source { get; }

    public SyncedInstance[] Instances { get; } = [];

    /// <summary>The key of the Service whose address leads here through the mesh, or null.</summary>
    public string? Front { get; private set; }

    /// <summary>What keeps the pod out of the mesh.</summary>
    public IEnumerable<string> Problems => _faults.Select(fault => $"the pod {Source.Key} cannot start: {fault}");

    private static void Tell(Dictionary<string, string> meta, string key, List<string> sentences)
    {
        if (string.Join("; ", sentences) is [_, ..] text)
            meta[key] = text[..Math.Min(text.Length, MaxTextLength)];
    }

    private SyncedInstance[] InstancesOf(string name, List<KubeService> services, SyncRules rules)
    {
        CheckWishes(name);
        KubeService? front = FrontAmong(services);
        Front = front is { ClusterIp.Length: > 0 } ? front.Key : null;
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
        IEnumerable<string> idle = _annotations.Unread.Except(Source.IsRedirected ? s_ofPolicy : []);
        _notes.AddRange(idle.Select(static key => $"{Annotations.Prefix}{key} has no effect"));
        Dictionary<string, string> meta = new(service.Meta!);
        Tell(meta, FaultKey, _faults);
        Tell(meta, NoteKey, _notes);
        return service with
        {
            Kind = ServiceKinds.ConnectProxy,
            Id = PodIdentity.IdOf(service.Name + PodIdentity.ProxySuffix, Source.Name),
            Name = service.Name + PodIdentity.ProxySuffix,
            Port = ProxyPort,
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

    /// <summary>Chooses the Service whose address leads to this pod through the mesh.</summary>
    private KubeService? FrontAmong(List<KubeService> services)
    {
        // The Service may be created after the pod, so one that is missing is no fault.
        string? asked = _annotations.Get("kubernetes-service", "is empty", static text => text.Length > 0);
        KubeService? front = services.Where(service => asked is null || service.Name == asked)
            .OrderBy(static service => service.ClusterIp.Length == 0).ThenBy(service => service.Name != Source.Account).FirstOrDefault();
        if (front is null)
            _notes.Add($"no Service{(asked is null ? "" : " of that name")} selects this pod, so callers must name it as an upstream");
        else if (services.Find(other => other != front && other.ClusterIp.Length > 0) is { } other)
            _notes.Add($"only the Service {front.Name} leads here through the mesh, and not {other.Name}: "
                + $"{Annotations.Prefix}kubernetes-service chooses one");
        return front;
    }

    /// <summary>Returns the one port to which the sidecar passes calls; 0 for a pod that only calls others.</summary>
    private int PortBehind(KubeService? front)
    {
        string? asked = _annotations.Get("connect-service-port", "is no port, by number or by name", text => NumberOf(text) > 0);
        int port = (asked ?? front?.Ports.FirstOrDefault()?.Target) is { } target ? NumberOf(target)
            : Source.Ports.FirstOrDefault()?.Port ?? 0;
        if (front?.Ports.Any(each => NumberOf(each.Target) != port) == true)
            _notes.Add($"calls to any port of the Service {front.Name} arrive at the port {port}");
        return port;
    }

    private int NumberOf(string port) => Array.Find(Source.Ports, each => each.Name == port)?.Port ?? Annotations.PortOf(port);
}
