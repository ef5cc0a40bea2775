using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Plans a terminating gateway (dataplane 7.4). It has the certificates of all linked services, and checks who may call them.</summary>
internal sealed class TerminatingPlanner(PlanBuilder builder, ServiceRecord registration, GatewayConfig config, long idleTimeoutNs)
{
    private readonly List<PlanEntrance> _entrances = [];

    public void AddParts()
    {
        foreach ((string name, LinkedService link) in Linked(builder, registration.Name))
            AddService(name, link);
        config.Listen(builder, _entrances);
    }

    /// <summary>Returns the services behind a gateway, each with the link that leads to it.</summary>
    internal static IEnumerable<(string Name, LinkedService Link)> Linked(PlanBuilder builder, string gateway)
    {
        IReadOnlyList<LinkedService> linked = builder.Find(TerminatingGateway.Description, gateway)?.Services ?? [];
        var named = linked.Select(static service => service.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (LinkedService service in linked)
        {
            bool isWildcard = service.Name == HostNames.Wildcard;
            foreach (string name in isWildcard ? builder.OutsideMesh().Where(name => !named.Contains(name)) : [service.Name])
                yield return (name, service);
        }
    }

    /// <summary>The server name and cluster for one address of a destination (dataplane 4).</summary>
    internal static string NameOf(PlanBuilder builder, string destination, string address) =>
        $"destination.{address.Replace('.', '-').Replace(':', '-')}.{new TargetName(destination, "", builder.Request.Datacenter, "").SniIn(builder.TrustDomain)}";

    private void AddService(string name, LinkedService link)
    {
        if (!builder.MayLeadTo(name) || !builder.MayGuard(name))
            return;
        ServiceDefaults? defaults = builder.Find(ServiceDefaults.Description, name);
        if (builder.LacksExtension(name, defaults?.EnvoyExtensions))
            return;
        ServiceResolver? resolver = builder.Find(ServiceResolver.Description, name);
        string protocol = Texts.FirstOf(CentralConfig.ProtocolOf(builder, name), "tcp");
        PlanAccess access = builder.AccessTo(name);
        int first = _entrances.Count;
        if (defaults?.Destination is { } destination)
        {
            foreach (string address in destination.Addresses ?? [])
                Add([NameOf(builder, name, address)], [new PlanEndpoint(address, (int)destination.Port, true, 1)]);
            NoteClusters();
            return;
        }

        foreach ((string subset, ResolverSubset? definition) in PlanBuilder.SubsetsOf(resolver))
        {
            string sni = new TargetName(name, subset, builder.Request.Datacenter, "").SniIn(builder.TrustDomain);
            // Mesh gateways pass the TCP connections of peers through, with their server names.
            IEnumerable<string> importers = subset.Length > 0 ? [] : Importers.Of(builder, name);
            Add([sni, .. importers.Select(peer => Importers.SniOf(name, peer, builder.TrustDomain))],
                [], new PlainEndpoints(name, definition));
        }

        NoteClusters();

        void NoteClusters() => builder.Envoy?.AddCalled(
            name, [.. _entrances.Skip(first).Select(static entrance => entrance.ServerNames[0])], defaults?.EnvoyExtensions);

        void Add(string[] serverNames, IReadOnlyList<PlanEndpoint> endpoints, EndpointSource? source = null)
        {
            builder.Add(new PlanCluster(serverNames[0])
            {
                Protocol = protocol,
                ConnectTimeoutNs = config.ConnectTimeoutNs(resolver),
                LoadBalancer = resolver?.LoadBalancer,
                Endpoints = endpoints,
                Source = source,
                Tls = link.CaFile.Length == 0 ? null : new PlanClientTls(link.Sni, "", []) { RootsFile = link.CaFile, CertificateFile = link.CertFile, KeyFile = link.KeyFile },
            });
            PlanEntrance entrance = PlanEntrance.To(
                serverNames[0], protocol, resolver?.RequestTimeoutNs ?? 0, rewritesHost: !link.DisableAutoHostRewrite, idleTimeoutNs);
            if (resolver?.LoadBalancer is { IsHashBased: true } balancer && entrance.Hosts is [{ Routes: [var route] }])
                entrance = entrance with { Hosts = [PlanHost.All(route with { HashBalancer = balancer })] };
            entrance = entrance with { MaxHeadKb = (int)(defaults?.MaxRequestHeadersKb ?? 0) };
            _entrances.Add(entrance with { ServerNames = serverNames, Tls = builder.TlsFromMesh(name), Access = access });
        }
    }
}
