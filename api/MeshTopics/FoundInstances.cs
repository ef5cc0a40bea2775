using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Core.Filtering;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Core.Subscriptions;
using Praetor.Core.Views;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.MeshTopics;

/// <summary>The instances in an answer of <c>/v1/health</c> or of a prepared query, as endpoints (dataplane 5.6). Immutable.</summary>
/// <param name="Endpoints">The instances.</param>
/// <param name="Identities">Their SPIFFE ids; only for prepared queries.</param>
internal sealed record FoundInstances(IReadOnlyList<PlanEndpoint> Endpoints, IReadOnlyList<string> Identities)
{
    public static readonly FoundInstances None = new([], []);

    private static readonly SubscriptionPolicy s_queries = SubscriptionPolicy.Instances.PolledEvery(TimeSpan.FromSeconds(5));

    /// <summary>Returns the topic of a prepared query's result, which no request can wait for.</summary>
    /// <param name="name">Of the query.</param>
    /// <param name="trustDomain">That of the proxy.</param>
    /// <param name="local">The datacenter of the proxy.</param>
    /// <param name="remote">Where the query runs; empty for the local datacenter.</param>
    public static Topic<FoundInstances> OfQuery(string name, string trustDomain, string local, string remote) =>
        new($"{name}\0{remote}\0{trustDomain}", s_queries)
        {
            Datacenter = remote,
            Path = new ApiQuery($"/v1/query/{Uri.EscapeDataString(name)}/execute").With("connect", "true").WithOptional("dc", remote)
                .ToString(),
            FromBody = body => ReadResult(body, trustDomain, local),
        };

    public bool Equals(FoundInstances? other) =>
        other is not null && Endpoints.SequenceEqual(other.Endpoints) && Identities.SequenceEqual(other.Identities);

    public override int GetHashCode() => Endpoints.Count;

    /// <summary>Reads an instance. For a remote one, its WAN address counts.</summary>
    public static PlanEndpoint EndpointOf(JsonElement row, bool isRemote, bool onlyPassing)
    {
        JsonElement node = row.Field("Node");
        JsonElement service = row.Field("Service");
        JsonElement WanOf(JsonElement owner) => isRemote ? owner.Field("TaggedAddresses").Field("wan") : default;
        string address = Texts.FirstOf(WanOf(service).Text("Address"), service.Text("Address"), WanOf(node).AsText(), node.Text("Address"));
        int port = (int)(WanOf(service).Number("Port") > 0 ? WanOf(service) : service).Number("Port");
        string[] statuses = [.. row.Field("Checks").Elements().Select(static check => check.Text("Status"))];
        bool isPassing = statuses.All(static status => status == CheckStatus.Passing);
        long weight = service.Field("Weights").Number(isPassing ? "Passing" : "Warning");
        return EndpointOf(address, port, weight, onlyPassing ? isPassing : !statuses.Contains(CheckStatus.Critical));
    }

    /// <summary>Converts an instance in a view or in the local state.</summary>
    public static PlanEndpoint EndpointOf(ServiceInstance row, bool isRemote, bool onlyPassing)
    {
        ServiceAddress? wan = isRemote ? row.Service.TaggedAddresses?.GetValueOrDefault("wan") : null;
        string? wanOfNode = isRemote ? row.Node.TaggedAddresses?.GetValueOrDefault("wan") : null;
        string address = Texts.FirstOf(wan?.Address ?? "", row.Service.Address, wanOfNode ?? "", row.Node.Address);
        int weight = row.AllPassing ? row.Service.Weights.Passing : row.Service.Weights.Warning;
        return EndpointOf(address, wan?.Port > 0 ? wan.Port : row.Service.Port, weight, onlyPassing ? row.AllPassing : row.NotCritical);
    }

    /// <summary>The rows come shuffled, and equal results must give equal snapshots.</summary>
    private static FoundInstances ReadResult(ReadOnlyMemory<byte> body, string trustDomain, string local)
    {
        using var json = JsonDocument.Parse(body);
        string datacenter = json.RootElement.Text("Datacenter");
        return new(
            [.. json.RootElement.Field("Nodes").Elements().Select(row => EndpointOf(row, datacenter != local, onlyPassing: false))
                .OrderBy(static endpoint => $"{endpoint.Address} {endpoint.Port}", StringComparer.Ordinal)],
            [SpiffeId.OfService(trustDomain, datacenter, json.RootElement.Text("Service")).ToString()]);
    }

    /// <summary>Without a port, the address would be taken for a socket on this machine.</summary>
    private static PlanEndpoint EndpointOf(string address, int port, long weight, bool isUp) =>
        new(address, port, port > 0 && weight > 0 && isUp, (int)Math.Clamp(weight, 1, 128));
}

/// <summary>Instances that no plan has: those of another datacenter, and those that gRPC programs call.</summary>
/// <param name="Service">Their service.</param>
/// <param name="Datacenter">Empty for the agent's own.</param>
/// <param name="Expression">A filter of the HTTP API; empty for all.</param>
/// <param name="OnlyPassing">True if those with a warning are unhealthy.</param>
/// <param name="InMesh">True for the endpoints of the service in the mesh.</param>
internal sealed record WantedInstances(string Service, string Datacenter, string Expression, bool OnlyPassing, bool InMesh = false)
{
    /// <summary>Returns the topic of a value that is made from their endpoints.</summary>
    public Topic<T> TopicOf<T>(SubscriptionPolicy policy, Func<PlanEndpoint[], T> make) where T : class
    {
        bool isRemote = Datacenter.Length > 0;
        return new(ToString(), policy)
        {
            // Outside ASCII, gateways and the catalog do not agree on which names are equal.
            View = InMesh && !Ascii.IsValid(Service) ? null : ViewTopic.Named(InMesh ? ViewKind.Endpoints : ViewKind.Service, Service),
            Datacenter = Datacenter,
            Path = new ApiQuery($"/v1/health/{(InMesh ? "connect" : "service")}/{Uri.EscapeDataString(Service)}")
                .WithOptional("dc", Datacenter).WithOptional("filter", Expression).ToString(),
            FromState = root =>
            {
                Filter.TryCompile(Expression, CatalogSelectors.CheckServiceNode, out Filter<ServiceInstance>? filter, out _);
                return new(make([.. (root.ComputedMesh?.Found.View ?? root.Catalog.Service(Service)).Instances
                    .Where(row => filter?.Matches(row) == true).Select(row => FoundInstances.EndpointOf(row, isRemote, OnlyPassing))]));
            },
            FromBody = body =>
            {
                using var json = JsonDocument.Parse(body);
                return make([.. json.RootElement.Elements().Select(row => FoundInstances.EndpointOf(row, isRemote, OnlyPassing))]);
            },
        };
    }
}
