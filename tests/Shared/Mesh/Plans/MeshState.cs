using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Mesh;
using Praetor.Core.State.Replication;
using Praetor.Tests.State;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>A state with a certificate authority, proxies and config entries.</summary>
internal sealed class MeshState
{
    private readonly StateHarness _state = new();

    public MeshState(params string[] entries)
    {
        foreach (string entry in entries)
            Write(entry);
    }

    public StateRoot Root => _state.Root with { CertificateAuthority = new CertificateAuthority { ClusterId = "td", Roots = [new AuthorityRoot { Id = "aa:bb", IsActive = true }], RootsIndex = 1 } };

    /// <summary>What the last write has changed.</summary>
    public ChangeSet Changes => _state.Changes;

    public void Write(string entry) => _state.Write(entry);

    public void Apply(CommandBuffer command) => Assert.True(_state.Apply(command).IsApplied);

    /// <summary>Sets the mesh gateways of another datacenter.</summary>
    public void Federate(string datacenter, params ServiceRecord[] gateways)
    {
        var other = new MeshState();
        foreach (ServiceRecord gateway in gateways)
            other.Register(gateway);
        var federation = new FederationState(datacenter, [.. other.Root.Catalog.Service("gw").Instances], DateTime.UnixEpoch);
        Assert.True(_state.Apply(new SetFederationState(federation).Encode()).IsApplied);
    }

    /// <summary>A mesh gateway, which other datacenters reach at the same port of wan.example.</summary>
    public static ServiceRecord Gateway(int port, bool leadsToServers = true) => new()
    {
        Kind = ServiceKinds.MeshGateway,
        Id = $"gw{port}",
        Name = "gw",
        Port = port,
        TaggedAddresses = new Dictionary<string, ServiceAddress> { ["wan"] = new("wan.example", port) },
        Meta = leadsToServers ? new Dictionary<string, string> { [ServerGateways.MetaKey] = "1" } : null,
    };

    /// <summary>An operator gives an address to a service.</summary>
    public void SetAddress(string service, string address) => Assert.True(_state.Apply(new SetVirtualIps(service, [address]).Encode()).IsApplied);

    /// <summary>Registers an instance with one check, on a node of its own.</summary>
    public void Register(ServiceRecord service, string status = CheckStatus.Passing)
    {
        string node = $"node-{service.Id}";
        _state.Register(StateHarness.Node(node, $"10.0.0.{service.Port % 250}") with { Service = service, Checks = [StateHarness.Check("alive", status, service.Id)] });
    }

    /// <summary>Registers a sidecar of a service.</summary>
    public void RegisterSidecar(string service, int port, string status = CheckStatus.Passing, ServiceProxy? proxy = null, IReadOnlyDictionary<string, string>? meta = null) => Register(new ServiceRecord
    {
        Kind = ServiceKinds.ConnectProxy,
        Id = $"{service}-{port}",
        Name = $"{service}-sidecar-proxy",
        Port = port,
        Meta = meta,
        Proxy = (proxy ?? new ServiceProxy()) with { DestinationServiceName = service, LocalServicePort = 80 },
    }, status);

    /// <summary>Plans the proxy with this id.</summary>
    public PlannedProxy Make(string id, bool allowsByDefault = true) => ProxyPlanner.Make(Root, new PlanRequest($"node-{id}", id, "dc1", allowsByDefault));

    public ProxyPlan Plan(string id, bool allowsByDefault = true) => Make(id, allowsByDefault).Plan!;

    public static string Json(ProxyPlan plan) => CompactJson.Of(json => PlanJson.Write(json, plan));

    /// <summary>The response to a proxy that has no version of its plan yet.</summary>
    public static byte[] FirstChanges(ProxyPlan plan) => CompactJson.BytesOf(json =>
    {
        json.BeginObject();
        json.Member("Version"u8, "first");
        json.Name("Plan"u8);
        PlanJson.Write(json, plan);
        json.Name("EndpointSets"u8);
        json.BeginArray();
        foreach (PlanCluster cluster in plan.Clusters)
        {
            json.BeginObject();
            json.Member("Name"u8, cluster.Name);
            json.Name("Edits"u8);
            json.Raw(EndpointSet.Of(cluster.Endpoints).EditsSince(EndpointSet.Empty));
            json.EndObject();
        }

        json.EndArray();
        json.EndObject();
    });

    /// <summary>One line for each entrance: listener, conditions, and where it leads.</summary>
    public static string[] Ways(ProxyPlan plan) => [.. plan.Listeners.SelectMany(static listener => listener.Entrances.Select(entrance =>
        $"{listener.Name} {string.Join(' ', entrance.ServerNames.Concat(entrance.Addresses).Append(entrance.DestinationPort > 0 ? $"port {entrance.DestinationPort}" : ""))}".TrimEnd()
        + $" > {(entrance.IsByServerName ? "server name" : entrance.Cluster.Length > 0 ? entrance.Cluster : string.Join(" | ", entrance.Hosts!.SelectMany(static host => host.Routes.Select(route => $"{string.Join(',', host.Domains)} {route.Match?.PathPrefix}{route.Match?.PathExact}: {string.Join(", ", route.Shares.Select(static share => $"{share.Weight} {share.Cluster}"))}"))))}"))];

    /// <summary>The endpoints of a cluster, such as <c>10.0.0.1:80*1</c>; unhealthy ones begin with <c>!</c>.</summary>
    public static string Endpoints(ProxyPlan plan, string cluster) =>
        string.Join(' ', plan.Clusters.Single(each => each.Name == cluster).Endpoints.Select(static endpoint => $"{(endpoint.IsHealthy ? "" : "!")}{endpoint.Address}:{endpoint.Port}*{endpoint.Weight}"));
}
