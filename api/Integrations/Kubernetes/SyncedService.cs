using System.Globalization;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>What one Service becomes in the catalog (kubernetes 3.2). A bad annotation is reported and has no effect. Pure.</summary>
internal sealed class SyncedService
{
    private const int MaxNameLength = 253;
    private const int MaxTagsLength = 4096;

    /// <summary>The keys that an endpoint adds to the metadata.</summary>
    private const int KeysOfEndpoint = 4;

    private readonly KubeService _source;
    private readonly SyncRules _rules;
    private readonly Dictionary<string, string> _meta;
    private readonly string[] _tags = [];
    private readonly ServiceWeights _weights = ServiceWeights.Default;
    private readonly KubePort? _port;
    private readonly int? _fixedPort;

    public SyncedService(KubeService source, SyncRules rules)
    {
        (_source, _rules, _meta) = (source, rules, SyncedInstance.MetaOf(rules.Owner));
        Name = $"{rules.Prefix}{source.Name}{(rules.AddsNamespace ? $"-{source.Namespace}" : "")}";
        if (!IsWanted())
            return;
        if (Annotation("name", "is no name for a service", static text => IsName(text.Trim())) is { } name)
            (Name, IsRenamed) = (name.Trim(), true);
        IsSynced = IsName(Name);
        if (!IsSynced)
            Problems.Add($"{source.Key}: the name {GoQuote.Quote(Name)} is reserved or too long");

        string? port = Annotation("port", "is no port, by number or by name", text => (Named(text) ?? PortOf(text)) > 0);
        _port = Array.Find(source.Ports, each => each.Name == port) ?? source.Ports.FirstOrDefault();
        _fixedPort = port is not null && Named(port) is null ? PortOf(port) : null;
        if (Annotation("weight", "is no number from 1 to 65535", static text => PortOf(text) > 0) is { } weight)
            _weights = _weights with { Passing = PortOf(weight) };
        _tags = [rules.Tag, .. Tags(Annotation("tags", "is too long", static text => text.Length <= MaxTagsLength) ?? "")];
        ReadMeta();
    }

    /// <summary>Its name in the catalog.</summary>
    public string Name { get; }

    /// <summary>True if an annotation has chosen that.</summary>
    public bool IsRenamed { get; }

    public bool IsSynced { get; }

    /// <summary>True if its instances have the addresses of nodes.</summary>
    public bool NeedsNodes => _source is { Type: "NodePort", ExternalIps: [] };

    /// <summary>What is wrong with its annotations.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>Returns its instances. An id may be repeated, while an endpoint moves between slices.</summary>
    public IEnumerable<SyncedInstance> Instances(IEnumerable<KubeSlice> slices, IReadOnlyDictionary<string, KubeNode> nodes)
    {
        string[]? addresses = _source.ExternalIps.Length > 0 ? _source.ExternalIps
            : _source.Type == "LoadBalancer" && !_rules.HasLoadBalancerEndpoints ? _source.Ingress
            : null;
        IEnumerable<SyncedInstance> all = addresses?.Select(address => Of(address, address, _port?.Port, null))
            ?? slices.SelectMany(slice => slice.Endpoints.Select(endpoint => NeedsNodes
                ? Of(endpoint.Address, AddressOf(nodes.GetValueOrDefault(endpoint.Node)), _port?.NodePort, endpoint)
                : Of(endpoint.Address, endpoint.Address, PortIn(slice), endpoint)));
        return all.Where(static each => each.Service.Address.Length > 0);
    }

    private static bool IsName(string name) => name.Length is > 0 and <= MaxNameLength && !name.Any(char.IsControl)
        && !name.Equals(ServiceRecord.OfServers, StringComparison.OrdinalIgnoreCase);

    private static int PortOf(string text) => ushort.TryParse(text, CultureInfo.InvariantCulture, out ushort number) ? number : 0;

    /// <summary>Commas separate them. A backslash before a comma makes it part of a tag.</summary>
    private static IEnumerable<string> Tags(string text) => text.Replace(@"\,", "\0", StringComparison.Ordinal)
        .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(static tag => tag.Replace('\0', ','));

    private int? Named(string name) => Array.Find(_source.Ports, port => port.Name == name)?.Port;

    private int? PortIn(KubeSlice slice) =>
        (Array.Find(slice.Ports, each => each.Name == _port?.Name) ?? slice.Ports.FirstOrDefault())?.Port;

    private bool IsWanted()
    {
        if (_rules.Denied.Contains(_source.Namespace) || !_rules.Allowed.Any(each => each == "*" || each == _source.Namespace)
            || _source.Type == "ExternalName" || (_source.Type == "ClusterIP" && !_rules.HasClusterIps))
            return false;
        bool isWanted = false;
        return Annotation("sync", "is neither true nor false", text => GoStrconv.TryParseBool(text, out isWanted, out _)) is null
            ? _rules.IsDefault
            : isWanted;
    }

    private string? Annotation(string key, string fault, Func<string, bool> isValid)
    {
        if (!_source.Annotations.TryGetValue(key, out string? text) || isValid(text))
            return text;
        Problems.Add($"{_source.Key}: the annotation {KubeService.Prefix}{key} {fault}, and is ignored");
        return null;
    }

    /// <summary>Annotations cannot replace the keys that mark an instance as ours.</summary>
    private void ReadMeta()
    {
        _meta["external-k8s-ns"] = _source.Namespace;
        bool Fits(string key, string value) => _meta.Count < MetadataRules.MaxPairs - KeysOfEndpoint
            && MetadataRules.ServiceError("", new Dictionary<string, string> { [key] = value }) is null;
        foreach (string annotation in _source.Annotations.Keys.Where(static key => key.StartsWith("meta-", StringComparison.Ordinal)))
        {
            string key = annotation["meta-".Length..];
            if (Annotation(annotation, "is no valid metadata", value => !_meta.ContainsKey(key) && Fits(key, value)) is { } value)
                _meta[key] = value;
        }

        foreach (KubePort port in _source.Ports.Where(port => Fits($"port-{port.Name}", "")))
            _meta.TryAdd($"port-{port.Name}", port.Port.ToString(CultureInfo.InvariantCulture));
    }

    private string AddressOf(KubeNode? node) =>
        node is null ? ""
        : _rules.NodePorts == NodePortAddress.ExternalOnly || (_rules.NodePorts, node.External) is (NodePortAddress.ExternalFirst, not "")
            ? node.External
            : node.Internal;

    private SyncedInstance Of(string identity, string address, int? port, KubeEndpoint? endpoint)
    {
        Dictionary<string, string> meta = endpoint is null ? _meta : new(_meta);
        ReadOnlySpan<(string, string?)> more =
            [("ref-kind", endpoint?.Kind), ("ref-name", endpoint?.Name), ("node-name", endpoint?.Node), ("topology-zone", endpoint?.Zone)];
        foreach ((string key, string? value) in more)
        {
            if (value is [_, ..])
                meta[$"external-k8s-{key}"] = value;
        }

        var service = new ServiceRecord
        {
            Id = SyncedInstance.IdOf(Name, identity),
            Name = Name,
            Tags = _tags,
            Address = address,
            Port = _fixedPort ?? port ?? 0,
            Meta = meta,
            Weights = _weights,
        };
        return endpoint is null ? new(service)
            : new(service, $"{_source.Namespace}/{service.Id}", endpoint.IsReady ? CheckStatus.Passing : CheckStatus.Critical);
    }
}
