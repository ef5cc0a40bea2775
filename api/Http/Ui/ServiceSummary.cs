using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Ui;

/// <summary>What the web UI lists of a service (http-agent 8). It takes instances one by one, and keeps only the first.</summary>
/// <param name="catalog">The catalog, for the proxies in front of it.</param>
/// <param name="name">Its name.</param>
internal sealed class ServiceSummary(CatalogTables catalog, string name)
{
    /// <summary>Key of the metadata that names the program that made an object.</summary>
    public const string ExternalSource = "external-source";

    /// <summary>Beyond so many, only checks that are usually met twice are remembered.</summary>
    private const int FewChecks = 1024;

    private readonly HashSet<string> _tags = new(StringComparer.Ordinal);
    private readonly HashSet<string> _nodes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _sources = new(StringComparer.Ordinal);

    /// <summary>Hashes of the counted checks. Instances and proxies share those of their node.</summary>
    private readonly HashSet<long> _checks = [];
    private ServiceInstance? _first;
    private int _passing;
    private int _warning;
    private int _critical;
    private bool _isNative;

    /// <summary>Number of instances.</summary>
    public int Count { get; private set; }

    /// <summary>Datacenter of a service without instances.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>Number of services to which this one leads, if it is a gateway.</summary>
    public int AssociatedServices { get; init; }

    /// <summary>Where clients outside the mesh reach the service through a gateway.</summary>
    public IReadOnlyList<string> GatewayAddresses { get; init; } = [];

    /// <summary>True if a gateway with an instance leads to the service.</summary>
    public bool HasGateway { get; init; }

    /// <summary>The worst status of some checks; passing without any.</summary>
    public static string Worst(IEnumerable<CheckRecord> checks)
    {
        string worst = CheckStatus.Passing;
        foreach (CheckRecord check in checks)
        {
            if (check.Status == CheckStatus.Critical)
                return CheckStatus.Critical;
            if (check.Status == CheckStatus.Warning)
                worst = CheckStatus.Warning;
        }

        return worst;
    }

    /// <summary>True if there are proxies and all of them are transparent: one that is not is what the UI warns of.</summary>
    public static bool IsTransparent(IEnumerable<ServiceInstance> proxies) => proxies.Any() && proxies.All(IsTransparentProxy);

    /// <summary>Decodes the proxies in front of a service, one at a time.</summary>
    public static IEnumerable<ServiceInstance> ProxiesOf(CatalogTables catalog, string service) =>
        catalog.EndpointsOf(service).Instances.Where(static endpoint => endpoint.Service.Kind == ServiceKinds.ConnectProxy);

    /// <summary>Counts all instances of the service.</summary>
    public ServiceSummary AddAll()
    {
        foreach (ServiceInstance instance in catalog.Service(name).Instances)
            Add(instance);
        return this;
    }

    /// <summary>Counts an instance.</summary>
    public void Add(ServiceInstance instance)
    {
        _first ??= instance;
        Count++;
        _isNative |= instance.Service.ConnectNative;
        _nodes.Add(instance.Node.Name);
        _tags.UnionWith(instance.Service.Tags ?? []);
        if (instance.Service.Meta?.GetValueOrDefault(ExternalSource) is { Length: > 0 } source)
            _sources.Add(source);
        AddChecks(instance);
    }

    /// <summary>Writes it.</summary>
    /// <param name="json">Where to.</param>
    /// <param name="more">What follows in the same object; null for the members that only a listing has.</param>
    public void Write(GoJsonWriter json, Action<GoJsonWriter>? more = null)
    {
        (bool hasProxy, bool areTransparent) = (false, true);
        foreach (ServiceInstance proxy in ProxiesOf(catalog, name))
        {
            (hasProxy, areTransparent) = (true, areTransparent && IsTransparentProxy(proxy));
            AddChecks(proxy);
        }

        json.BeginObject();
        json.MemberIfNotEmpty("Kind"u8, _first?.Service.Kind ?? "");
        json.Member("Name"u8, name);
        json.Member("Datacenter"u8, _first?.Node.Datacenter ?? Datacenter);
        json.Name("Tags"u8);
        WriteList(json, _tags);
        json.Name("Nodes"u8);
        WriteList(json, _nodes);
        json.Name("ExternalSources"u8);
        WriteList(json, _sources);
        json.Member("InstanceCount"u8, Count);
        json.Member("ChecksPassing"u8, _passing);
        json.Member("ChecksWarning"u8, _warning);
        json.Member("ChecksCritical"u8, _critical);
        json.Name("GatewayConfig"u8);
        json.BeginObject();
        json.MemberIfNotZero("AssociatedServiceCount"u8, AssociatedServices);
        if (GatewayAddresses.Count > 0)
        {
            json.Name("Addresses"u8);
            WriteList(json, [.. GatewayAddresses]);
        }

        json.EndObject();
        json.Member("TransparentProxy"u8, hasProxy && areTransparent);
        json.Member("ConnectNative"u8, _isNative);
        json.MemberIfNotEmpty("PeerName"u8, _first?.Service.PeerName ?? "");
        if (more is not null)
        {
            more(json);
        }
        else
        {
            json.Member("ConnectedWithProxy"u8, hasProxy);
            json.Member("ConnectedWithGateway"u8, HasGateway);
        }

        json.EndObject();
    }

    private static bool IsTransparentProxy(ServiceInstance proxy) => proxy.Service.Proxy?.Mode == "transparent";

    /// <summary>In order; null if there are none.</summary>
    private static void WriteList(GoJsonWriter json, HashSet<string> items)
    {
        string[] sorted = [.. items];
        Array.Sort(sorted, StringComparer.Ordinal);
        json.StringList(sorted.Length == 0 ? null : sorted);
    }

    private void AddChecks(ServiceInstance instance)
    {
        bool isOwnProxy = instance.Service.Name.Equals(instance.Service.Proxy?.DestinationServiceName, StringComparison.OrdinalIgnoreCase);
        foreach (CheckRecord check in instance.Checks)
        {
            bool mayRepeat = _checks.Count < FewChecks || check.ServiceId.Length == 0 || isOwnProxy;
            if (mayRepeat && !_checks.Add((long)Fnv64.Of(Encoding.UTF8.GetBytes($"{check.Node}\0{check.CheckId}"))))
                continue;
            _passing += check.Status == CheckStatus.Passing ? 1 : 0;
            _warning += check.Status == CheckStatus.Warning ? 1 : 0;
            _critical += check.Status == CheckStatus.Critical ? 1 : 0;
        }
    }
}
