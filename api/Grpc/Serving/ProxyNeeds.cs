using Praetor.Api.MeshTopics;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Grpc.Serving;

/// <summary>What <see cref="NamedCertificates"/> and <see cref="RemoteEndpoints"/> ask for on behalf of one plan. Immutable.</summary>
internal sealed class ProxyNeeds
{
    private readonly HashSet<string> _identities = new(StringComparer.Ordinal);
    private readonly HashSet<string> _hosts = new(StringComparer.Ordinal);
    private readonly HashSet<Read> _reads = [];
    private readonly HashSet<string> _gatewayDatacenters = new(StringComparer.Ordinal);

    /// <summary>Collects them.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="domains">The agent's DNS domains.</param>
    public ProxyNeeds(ProxyPlan plan, IReadOnlyList<string> domains)
    {
        if (NodeFacts.NamesHosts(plan))
            _hosts.UnionWith(new NodeFacts("", domains, []).HostsOf(plan));
        foreach (string name in NamedCertificates.NamesOf(plan))
        {
            _ = name.Split('/', 2) switch
            {
                ["leaf", string service] => _identities.Add(SpiffeId.OfService(plan.TrustDomain, plan.Datacenter, service).ToString()),
                [ServiceKinds.MeshGateway] => _identities.Add(SpiffeId.OfMeshGateway(plan.TrustDomain, plan.Datacenter).ToString()),
                ["inline-certificate" or "file-system-certificate", _] => _reads.Add(new Read($"/v1/config/{name}", "")),
                _ => false,
            };
        }

        foreach (PlanCluster cluster in plan.Clusters)
        {
            if (cluster.Query.Length > 0)
                _reads.Add(new Read($"/v1/query/{cluster.Query}/execute", cluster.Remote?.Datacenter ?? ""));
            else if (cluster.Remote is { } remote)
                _reads.Add(new Read($"/v1/health/connect/{remote.Service}", remote.Datacenter));
            if (cluster is { Query.Length: 0, Remote.GatewayMode: "remote" })
                _gatewayDatacenters.Add(cluster.Remote.Datacenter);
        }
    }

    /// <summary>True if the proxy shows such a certificate.</summary>
    public bool HasCertificate(SigningRequest request) =>
        _identities.Contains(request.Uri) && request.Names.All(_hosts.Contains) && request.Addresses.Count == 0;

    /// <summary>True if the proxy reads a decoded path with these parameters, which are empty if absent.</summary>
    public bool HasRead(string path, string datacenter, string filter) =>
        path == "/v1/catalog/services" ? HasGateways(datacenter, filter, "ServiceKind")
        : path.StartsWith("/v1/health/service/", StringComparison.Ordinal) ? HasGateways(datacenter, filter, "Service.Kind")
        : _reads.Contains(new Read(path, datacenter));

    private bool HasGateways(string datacenter, string filter, string field) =>
        _gatewayDatacenters.Contains(datacenter) && filter == $"{field} == \"{ServiceKinds.MeshGateway}\"";

    private sealed record Read(string Path, string Datacenter);
}
