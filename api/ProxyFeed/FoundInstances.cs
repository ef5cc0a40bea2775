using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.ProxyFeed;

/// <summary>The instances in an answer of <c>/v1/health</c> or of a prepared query, as endpoints (dataplane 5.6). Immutable.</summary>
/// <param name="Endpoints">The instances.</param>
/// <param name="Identities">Their SPIFFE ids; only for prepared queries.</param>
internal sealed record FoundInstances(IReadOnlyList<PlanEndpoint> Endpoints, IReadOnlyList<string> Identities)
{
    public static readonly FoundInstances None = new([], []);

    /// <summary>Reads instances. Those of another datacenter are far: their WAN addresses count.</summary>
    public static FoundInstances OfHealth(ReadOnlyMemory<byte> answer, bool onlyPassing, bool isFar = true)
    {
        using var json = JsonDocument.Parse(answer);
        return new([.. json.RootElement.Elements().Select(row => EndpointOf(row, isFar, onlyPassing))], []);
    }

    /// <summary>Reads the result of a prepared query for a proxy in a datacenter.</summary>
    public static FoundInstances OfQuery(ReadOnlyMemory<byte> answer, string trustDomain, string ownDatacenter)
    {
        using var json = JsonDocument.Parse(answer);
        (string service, string datacenter) = (json.RootElement.Text("Service"), json.RootElement.Text("Datacenter"));
        // The rows come shuffled, and equal results must give equal setups.
        IEnumerable<PlanEndpoint> endpoints = json.RootElement.Field("Nodes").Elements().Select(row => EndpointOf(row, datacenter != ownDatacenter, onlyPassing: false))
            .OrderBy(static endpoint => $"{endpoint.Address} {endpoint.Port}", StringComparer.Ordinal);
        return new([.. endpoints], [SpiffeId.OfService(trustDomain, datacenter, service).ToString()]);
    }

    private static PlanEndpoint EndpointOf(JsonElement row, bool isFar, bool onlyPassing)
    {
        (JsonElement node, JsonElement service) = (row.Field("Node"), row.Field("Service"));
        JsonElement WanOf(JsonElement owner) => isFar ? owner.Field("TaggedAddresses").Field("wan") : default;
        string address = Texts.FirstOf(WanOf(service).Text("Address"), service.Text("Address"), WanOf(node).AsText(), node.Text("Address"));
        int port = (int)(WanOf(service).Number("Port") > 0 ? WanOf(service) : service).Number("Port");
        string[] statuses = [.. row.Field("Checks").Elements().Select(static check => check.Text("Status"))];
        bool isPassing = statuses.All(static status => status == CheckStatus.Passing);
        long weight = service.Field("Weights").Number(isPassing ? "Passing" : "Warning");
        // Without a port, the address would be taken for a socket on this machine.
        bool isHealthy = port > 0 && weight > 0 && (onlyPassing ? isPassing : !statuses.Contains(CheckStatus.Critical));
        return new PlanEndpoint(address, port, isHealthy, (int)Math.Clamp(weight, 1, 128));
    }
}
