using Praetor.Api.Http.Intentions;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.State.Gateways;

namespace Praetor.Api.Http.Ui;

/// <summary>internal/ui/gateway-services-nodes: a summary of each service to which a gateway leads, with the addresses that clients outside the mesh use.</summary>
/// <param name="gateway">Name of the gateway.</param>
/// <param name="datacenter">Datacenter of the servers.</param>
/// <param name="domains">The domains that DNS answers.</param>
internal sealed class UiGatewayServicesQuery(string gateway, string datacenter, IReadOnlyList<string> domains) : UiMeshRead
{
    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        json.BeginArray();
        foreach (IGrouping<string, GatewayService> rows in GatewayServices.Of(root, gateway).Where(row => root.Viewer?.Sees(row) != false).GroupBy(static row => row.Service))
        {
            var summary = new ServiceSummary(root.Catalog, rows.Key)
            {
                Datacenter = datacenter,
                GatewayAddresses = [.. rows.SelectMany(row => row.AddressesIn(datacenter, domains))],
            };
            summary.AddAll().Write(json, static _ => { });
        }

        json.EndArray();
        return ReadOutcome.Found;
    }
}

/// <summary>internal/ui/gateway-intentions: who may call the services to which a gateway leads.</summary>
internal sealed class UiGatewayIntentionsQuery(string gateway) : UiMeshRead
{
    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        var services = GatewayServices.Of(root, gateway).Where(row => root.Viewer?.Sees(row) != false).Select(static row => row.Service).ToHashSet(StringComparer.OrdinalIgnoreCase);
        json.BeginArray();
        foreach (Intention intention in services.Count == 0 ? [] : IntentionMatches.OfDestinations(root.ConfigEntries, services))
        {
            if (root.Viewer?.Sees(intention) != false)
                IntentionQuery.Write(json, intention, root);
        }

        json.EndArray();
        return ReadOutcome.Found;
    }
}

/// <summary>The ingress, terminating and API gateways by what they lead to.</summary>
internal sealed class GatewayCounts
{
    private readonly Dictionary<string, int> _services = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _reached = new(StringComparer.OrdinalIgnoreCase);

    public static GatewayCounts Of(StateRoot root)
    {
        var counts = new GatewayCounts();
        string[] kinds = [IngressGateway.Description.Name, TerminatingGateway.Description.Name, BoundApiGateway.Description.Name];
        foreach (string gateway in kinds.SelectMany(kind => root.ConfigEntries.All(kind)).Select(static entry => entry.Name))
        {
            string[] services = [.. GatewayServices.Of(root, gateway).Select(static row => row.Service).Distinct(StringComparer.OrdinalIgnoreCase)];
            counts._services[gateway] = services.Length;
            if (root.Catalog.Service(gateway).Count > 0)
                counts._reached.UnionWith(services);
        }

        return counts;
    }

    /// <summary>Number of services to which a gateway leads; 0 for other names.</summary>
    public int ServicesOf(string gateway) => _services.GetValueOrDefault(gateway);

    /// <summary>True if a gateway with an instance leads to the service.</summary>
    public bool LeadTo(string service) => _reached.Contains(service);
}
