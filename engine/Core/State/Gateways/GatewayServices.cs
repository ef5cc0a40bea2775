using Praetor.Core.Mesh.Binding;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.ConfigEntries;

namespace Praetor.Core.State.Gateways;

/// <summary>A service that a gateway leads to (mesh 4.7).</summary>
/// <param name="Gateway">Name of the gateway.</param>
/// <param name="GatewayKind">ingress-gateway, terminating-gateway or api-gateway.</param>
/// <param name="Service">Name of the service.</param>
/// <param name="IsFromWildcard">True if the entry does not name it.</param>
public sealed record GatewayService(string Gateway, string GatewayKind, string Service, bool IsFromWildcard)
{
    /// <summary>Port of the listener; 0 for terminating gateways.</summary>
    public long Port { get; init; }

    /// <summary>Protocol of the listener; empty for terminating gateways.</summary>
    public string Protocol { get; init; } = "";

    /// <summary>Hosts of its requests; null for the default.</summary>
    public IReadOnlyList<string>? Hosts { get; init; }

    /// <summary>How a terminating gateway connects to it; null for other gateways.</summary>
    public LinkedService? Link { get; init; }

    /// <summary>service, destination, or empty if no service of that name is known.</summary>
    public string ServiceKind { get; init; } = "";

    /// <summary>The gateway's entry.</summary>
    public required EntryRecord Entry { get; init; }

    /// <summary>Where clients outside the mesh call it, as host and port. A terminating gateway has no such place.</summary>
    public IEnumerable<string> AddressesIn(string datacenter, IReadOnlyList<string> domains)
    {
        string label = GatewayKind == ServiceKinds.ApiGateway ? GatewayKind : "ingress";
        return Port == 0 ? [] : (Hosts ?? domains.Select(domain => $"{Service}.{label}.{datacenter}.{domain}"))
            .Select(host => HostNames.HasPort(host) ? host : $"{host}:{Port}").Distinct();
    }
}

/// <summary>The services that gateways lead to. Stateless.</summary>
public static class GatewayServices
{
    /// <summary>Returns the services of a gateway, sorted by name.</summary>
    public static IReadOnlyList<GatewayService> Of(StateRoot root, string gateway)
    {
        IEnumerable<GatewayService> found = root.ConfigEntries.Find(IngressGateway.Description.Name, gateway) is { Entry: IngressGateway ingress } exposing
            ? (ingress.Listeners ?? []).SelectMany(listener => OfListener(root, exposing, listener))
            : root.ConfigEntries.Find(TerminatingGateway.Description.Name, gateway) is { Entry: TerminatingGateway terminating } linking
                ? OfTerminating(root, linking, terminating)
                : OfApi(root.ConfigEntries, gateway);
        return [.. found.OrderBy(static row => row.Service, StringComparer.Ordinal)];
    }

    /// <summary>Returns the services to which an ingress or API gateway sends requests from outside the mesh, sorted by name; none for other names.</summary>
    public static IReadOnlyList<string> BehindEntrance(StateRoot root, string gateway) => root.ConfigEntries.Find(BoundApiGateway.Description, gateway) is { } bound
        ? [.. (bound.Services?.Keys ?? []).Order(StringComparer.Ordinal)]
        : [.. Of(root, gateway).Where(static row => row.GatewayKind == IngressGateway.Description.Name).Select(static row => row.Service).Distinct(StringComparer.OrdinalIgnoreCase)];

    /// <summary>Returns the ingress and API gateways that send requests from outside the mesh to a service.</summary>
    public static IEnumerable<string> EntrancesTo(StateRoot root, string service)
    {
        EntryTable entries = root.ConfigEntries;
        GatewayLinks links = entries.IngressGateways;
        bool isBehindWildcard = links.ToAll.Count > 0 && service != ServiceRecord.OfServers
            && root.Catalog.Service(service).Count > 0 && root.Catalog.EndpointsOf(service).Count > 0;
        string protocol = ChainCompiler.ProtocolOf(entries, service);
        return links.To(service).Concat(links.ToAll.Where(link => isBehindWildcard && link.Protocol == protocol))
            .Select(static link => link.Gateway).Where(gateway => entries.Find(BoundApiGateway.Description, gateway) is null)
            .Concat(ApiGatewaysTo(entries, service));
    }

    /// <summary>Returns the API gateways with a bound route to a service.</summary>
    internal static IEnumerable<string> ApiGatewaysTo(EntryTable entries, string service) => entries.All(BoundApiGateway.Description)
        .Where(bound => bound.Services?.Keys.Contains(service, StringComparer.OrdinalIgnoreCase) == true)
        .Select(static bound => bound.Name);

    /// <summary>The services that have fixed addresses in place of instances.</summary>
    internal static IEnumerable<string> Destinations(IConfigEntries entries) =>
        entries.All(ServiceDefaults.Description).Where(static entry => entry.Destination is not null).Select(static entry => entry.Name);

    /// <summary>True if a service has an instance that is not a part of the mesh itself.</summary>
    internal static bool IsOutsideMesh(ServiceView instances) =>
        instances.Count > 0 && instances.Tables.Variants(instances.Roster.UsualName).Any(IsOutsideMesh);

    /// <summary>True for an instance that is not a part of the mesh itself.</summary>
    internal static bool IsOutsideMesh(ServiceVariant instance) =>
        instance is { Kind: ServiceKinds.Typical, ConnectNative: false } && instance.Name != ServiceRecord.OfServers;

    private static IEnumerable<GatewayService> OfListener(StateRoot root, EntryRecord entry, IngressListener listener)
    {
        foreach (IngressService service in listener.Services ?? [])
        {
            IEnumerable<string> names = service.Name == HostNames.Wildcard
                ? root.Catalog.ServiceNames().Where(name => name != ServiceRecord.OfServers && root.Catalog.EndpointsOf(name).Count > 0
                    && ChainCompiler.ProtocolOf(root.ConfigEntries, name) == listener.Protocol)
                : [service.Name];
            foreach (string name in names)
            {
                yield return new GatewayService(entry.Name, entry.Kind, name, service.Name == HostNames.Wildcard)
                {
                    Port = listener.Port,
                    Protocol = listener.Protocol,
                    Hosts = service.Hosts,
                    Entry = entry,
                };
            }
        }
    }

    /// <summary>One row for each listener and service. It has no hosts if one of its routes takes all.</summary>
    private static List<GatewayService> OfApi(EntryTable entries, string name)
    {
        List<GatewayService> rows = [];
        if (entries.Find(BoundApiGateway.Description.Name, name) is not { Entry: BoundApiGateway bound } record)
            return rows;
        foreach (ApiListener listener in entries.Find(ApiGateway.Description, name)?.Listeners ?? [])
        {
            EntryKind kind = listener.Protocol == "tcp" ? TcpRoute.Description : HttpRoute.Description;
            var hostsByService = new Dictionary<string, List<string>>(StringComparer.OrdinalIgnoreCase);
            foreach (EntryReference reference in bound.Listeners?.FirstOrDefault(each => each.Name == listener.Name)?.Routes ?? [])
            {
                ConfigEntry? route = entries.FindAny(kind, reference.Name);
                IEnumerable<string> hosts = BoundRoute.HostsAt(listener, route as HttpRoute);
                foreach (RouteService service in RouteService.Of(route))
                {
                    hostsByService.TryAdd(service.Name, []);
                    hostsByService[service.Name].AddRange(hosts);
                }
            }

            foreach ((string service, List<string> hosts) in hostsByService)
            {
                rows.Add(new GatewayService(bound.Name, ServiceKinds.ApiGateway, service, IsFromWildcard: false)
                {
                    Port = listener.Port,
                    Protocol = listener.Protocol,
                    Hosts = hosts.Contains(HostNames.Wildcard) ? null : [.. hosts.Distinct(StringComparer.OrdinalIgnoreCase)],
                    Entry = record,
                });
            }
        }

        return rows;
    }

    private static IEnumerable<GatewayService> OfTerminating(StateRoot root, EntryRecord entry, TerminatingGateway gateway)
    {
        var named = (gateway.Services ?? []).Select(static service => service.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (LinkedService service in gateway.Services ?? [])
        {
            IEnumerable<string> names = service.Name == HostNames.Wildcard
                ? root.Catalog.ServiceNames().Where(name => root.Catalog.Variants(name).Any(IsOutsideMesh))
                    .Union(Destinations(root.ConfigEntries), StringComparer.OrdinalIgnoreCase).Where(name => !named.Contains(name))
                : [service.Name];
            foreach (string name in names)
                yield return new GatewayService(entry.Name, entry.Kind, name, service.Name == HostNames.Wildcard) { Link = service, ServiceKind = KindOf(root, name), Entry = entry };
        }
    }

    private static string KindOf(StateRoot root, string service) =>
        root.Catalog.HasVisibleInstance(service) ? "service"
        : root.ConfigEntries.Find(ServiceDefaults.Description, service)?.Destination is not null ? "destination"
        : "";
}
