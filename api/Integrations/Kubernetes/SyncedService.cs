using System.Globalization;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>What one Service becomes in the catalog (kubernetes 3.2). A bad annotation is reported and has no effect. Pure.</summary>
internal sealed class SyncedService
{
    private const int MaxNameLength = 253;
    private const int MaxLabelLength = 63;

    private readonly SyncRules _rules;
    private readonly Dictionary<string, string> _meta = [];
    private readonly string[] _tags = [];
    private readonly ServiceWeights _weights = ServiceWeights.Default;
    private readonly KubePort? _port;
    private readonly int? _fixedPort;

    public SyncedService(KubeService source, SyncRules rules)
    {
        (Source, _rules) = (source, rules);
        Name = $"{rules.Prefix}{source.Name}{(rules.AddsNamespace ? $"-{source.Namespace}" : "")}";
        var annotations = new Annotations(source.Annotations, fault => Problems.Add($"{source.Key}: {fault}, and is ignored"));
        if (!rules.Covers(source.Namespace) || source.Type == "ExternalName" || (source.Type == "ClusterIP" && !rules.HasClusterIps)
            || !(annotations.Flag("service-sync") ?? rules.IsDefault))
            return;
        if (annotations.Get("service-name", "is no name for a service", static text => IsName(text.Trim())) is { } name)
            (Name, IsRenamed) = (name.Trim(), true);
        IsSynced = IsName(Name);
        if (!IsSynced)
            Problems.Add($"{source.Key}: the name {GoQuote.Quote(Name)} is reserved or too long");
        else if (Name.Split('.').Any(static label => label.Length > MaxLabelLength))
            Problems.Add($"{source.Key}: the name {GoQuote.Quote(Name)} is too long for DNS, which allows {MaxLabelLength} characters");

        string? port = annotations.Get(
            "service-port", "is no port, by number or by name", text => (Named(text) ?? Annotations.PortOf(text)) > 0);
        _port = Array.Find(source.Ports, each => each.Name == port) ?? source.Ports.FirstOrDefault();
        _fixedPort = port is not null && Named(port) is null ? Annotations.PortOf(port) : null;
        _weights = annotations.Weights();
        _tags = [rules.Tag, .. annotations.Tags()];
        _meta = annotations.Meta(rules.Owner, source.Namespace);
    }

    public KubeService Source { get; }

    /// <summary>Its name in the catalog.</summary>
    public string Name { get; }

    /// <summary>True if an annotation has chosen that.</summary>
    public bool IsRenamed { get; }

    public bool IsSynced { get; }

    /// <summary>True if its instances have the addresses of nodes.</summary>
    public bool NeedsNodes => Source is { Type: "NodePort", ExternalIps: [] };

    /// <summary>What is wrong with its annotations.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>Returns its instances. An id may be repeated, while an endpoint moves between slices.</summary>
    public IEnumerable<SyncedInstance> Instances(IEnumerable<KubeSlice> slices, IReadOnlyDictionary<string, KubeNode> nodes)
    {
        string[]? addresses = Source.ExternalIps.Length > 0 ? Source.ExternalIps
            : Source.Type == "LoadBalancer" && !_rules.HasLoadBalancerEndpoints ? Source.Ingress
            : null;
        IEnumerable<SyncedInstance> all = addresses?.Select(address => Of(ModelWith(static port => port.Port), address, address, null))
            ?? slices.SelectMany(slice => InstancesIn(slice, nodes));
        return all.Where(static each => each.Service.Address.Length > 0);
    }

    private static bool IsName(string name) => name.Length is > 0 and <= MaxNameLength && !name.Any(char.IsControl)
        && !name.Equals(ServiceRecord.OfServers, StringComparison.OrdinalIgnoreCase)
        && !name.Equals(RouteTexts.Service, StringComparison.OrdinalIgnoreCase);

    private int? Named(string name) => Array.Find(Source.Ports, port => port.Name == name)?.Port;

    private IEnumerable<SyncedInstance> InstancesIn(KubeSlice slice, IReadOnlyDictionary<string, KubeNode> nodes)
    {
        int InSlice(KubePort port) => Array.Find(slice.Ports, each => each.Name == port.Name)?.Port ?? 0;
        ServiceRecord model = NeedsNodes ? ModelWith(static port => port.NodePort)
            : ModelWith(InSlice, otherwise: slice.Ports.FirstOrDefault()?.Port ?? 0);
        return slice.Endpoints.Select(endpoint =>
            Of(model, endpoint.Address, NeedsNodes ? AddressOf(nodes.GetValueOrDefault(endpoint.Node)) : endpoint.Address, endpoint));
    }

    /// <summary>Returns what instances have in common whose ports have these numbers at their address.</summary>
    /// <param name="numberOf">Returns 0 for a port of the Service that they lack.</param>
    /// <param name="otherwise">Their port if they lack the chosen one.</param>
    private ServiceRecord ModelWith(Func<KubePort, int> numberOf, int otherwise = 0)
    {
        int chosen = _fixedPort ?? (_port is not null && numberOf(_port) is > 0 and var number ? number : otherwise);
        KubePort[] present = Array.FindAll(Source.Ports, port => numberOf(port) > 0);
        Dictionary<string, string> meta = new(_meta);
        foreach (KubePort port in present.Where(port => Annotations.Fits(meta, $"port-{port.Name}", "")))
            meta[$"port-{port.Name}"] = numberOf(port).ToString(CultureInfo.InvariantCulture);
        var model = new ServiceRecord { Name = Name, Tags = _tags, Port = chosen, Meta = meta, Weights = _weights };
        // A single port needs no name to be found.
        KubePort? first = Array.Find(present, port => numberOf(port) == chosen && (_fixedPort is not null || port == _port));
        return present.Length < 2 || first is null ? model
            : model.WithPorts(Array.ConvertAll(present, port => new ServicePort(port.Name, numberOf(port), IsDefault: port == first)));
    }

    private string AddressOf(KubeNode? node) =>
        node is null ? ""
        : _rules.NodePorts == NodePortAddress.ExternalOnly || (_rules.NodePorts, node.External) is (NodePortAddress.ExternalFirst, not "")
            ? node.External
            : node.Internal;

    private SyncedInstance Of(ServiceRecord model, string identity, string address, KubeEndpoint? endpoint)
    {
        ServiceRecord service = model with { Id = SyncedInstance.IdOf(Name, identity), Address = address };
        if (endpoint is null)
            return new(service);
        Dictionary<string, string> meta = new(model.Meta!);
        ReadOnlySpan<(string, string)> more =
            [("ref-kind", endpoint.Kind), ("ref-name", endpoint.Name), ("node-name", endpoint.Node), ("topology-zone", endpoint.Zone)];
        foreach ((string key, string value) in more)
        {
            if (value.Length > 0)
                meta[$"external-k8s-{key}"] = value;
        }

        return SyncedInstance.Checked(service with { Meta = meta }, Source.Namespace, endpoint.IsReady);
    }
}
