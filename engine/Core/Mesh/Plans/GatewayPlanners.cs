using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Plans a terminating gateway (dataplane 7.4). It has the certificates of all linked services, and checks who may call them.</summary>
internal sealed class TerminatingPlanner(PlanBuilder builder, ServiceRecord registration)
{
    private readonly List<PlanEntrance> _entrances = [];

    public void AddParts()
    {
        IReadOnlyList<LinkedService> linked = builder.Find(TerminatingGateway.Description, registration.Name)?.Services ?? [];
        var named = linked.Select(static service => service.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (LinkedService service in linked)
        {
            IEnumerable<string> names = service.Name == HostNames.Wildcard ? builder.ServicesWith("outside the mesh", GatewayServices.IsOutsideMesh).Where(name => !named.Contains(name)) : [service.Name];
            foreach (string name in names)
                AddService(name, service);
        }

        builder.Add(new PlanListener("default", builder.BindAddress, registration.Port) { IsInbound = true, Entrances = _entrances });
    }

    private void AddService(string name, LinkedService link)
    {
        ServiceResolver? resolver = builder.Find(ServiceResolver.Description, name);
        string protocol = Texts.FirstOf(CentralConfig.ProtocolOf(builder, name), "tcp");
        PlanAccess access = builder.AccessTo(name);
        foreach ((string subset, ResolverSubset? definition) in PlanBuilder.SubsetsOf(resolver))
        {
            string sni = new TargetName(name, subset, builder.Request.Datacenter, "").SniIn(builder.TrustDomain);
            builder.Add(new PlanCluster(sni)
            {
                Protocol = protocol,
                ConnectTimeoutNs = resolver is { ConnectTimeoutNs: > 0 } ? resolver.ConnectTimeoutNs : DiscoveryChain.DefaultConnectTimeoutNs,
                LoadBalancer = resolver?.LoadBalancer,
                Endpoints = EndpointPlans.Of(builder.Instances(name, inMesh: false), definition),
                Tls = link.CaFile.Length == 0 ? null : new PlanClientTls(link.Sni, "", []) { RootsFile = link.CaFile, CertificateFile = link.CertFile, KeyFile = link.KeyFile },
            });
            _entrances.Add(PlanEntrance.To(sni, protocol, resolver?.RequestTimeoutNs ?? 0, rewritesHost: !link.DisableAutoHostRewrite) with
            {
                // Mesh gateways pass the TCP connections of peers through, with their server names.
                ServerNames = subset.Length > 0 ? [sni] : [sni, .. Importers.Of(builder, name).Peers.Select(peer => Importers.SniOf(name, peer, builder.TrustDomain))],
                Tls = builder.TlsFromMesh(name),
                Access = access,
            });
        }
    }
}

/// <summary>Plans an ingress gateway (dataplane 7.2): its listeners lead callers from outside to services.</summary>
internal sealed class IngressPlanner(PlanBuilder builder, ServiceRecord registration)
{
    public void AddParts()
    {
        if (builder.Find(IngressGateway.Description, registration.Name) is not { } entry)
            return;
        foreach (IngressListener listener in entry.Listeners ?? [])
            AddListener(entry, listener);
    }

    private void AddListener(IngressGateway entry, IngressListener listener)
    {
        int port = (int)listener.Port;
        PlanServerTls? tls = TlsOf(entry.Tls, listener.Tls);
        if (!DiscoveryChain.HasRequests(listener.Protocol))
        {
            if (listener.Services is not [{ } only, ..] || builder.Compile(only.Name) is not { } chain)
                return;
            ChainPlans plans = PlansOf(chain, entry, only);
            builder.Add(new PlanListener(only.Name, builder.BindAddress, port) { IsInbound = true, Entrances = [new PlanEntrance { Tls = tls, Cluster = plans.Cluster }] });
            return;
        }

        var hosts = new List<PlanHost>();
        foreach (IngressService service in listener.Services ?? [])
        {
            foreach (DiscoveryChain chain in ChainsOf(service, listener.Protocol))
            {
                IEnumerable<string> domains = service.Hosts ?? [$"{chain.Service}.ingress.*"];
                hosts.Add(new PlanHost([.. domains.SelectMany(domain => WithPort(domain, port))], PlansOf(chain, entry, service).Routes())
                {
                    RequestHeaders = service.RequestHeaders,
                    ResponseHeaders = service.ResponseHeaders,
                });
            }
        }

        builder.Add(new PlanListener(listener.Protocol, builder.BindAddress, port)
        {
            IsInbound = true,
            Entrances = [new PlanEntrance { Tls = tls, Protocol = listener.Protocol, Hosts = hosts }],
        });
    }

    /// <summary>A domain also matches with the port of the listener.</summary>
    internal static IEnumerable<string> WithPort(string domain, int port) => domain == HostNames.Wildcard ? [domain] : [domain, $"{domain}:{port}"];

    /// <summary>The chain of a service, or those of all services with the protocol of the listener.</summary>
    private IEnumerable<DiscoveryChain> ChainsOf(IngressService service, string protocol) => service.Name == HostNames.Wildcard
        ? builder.VirtualAddresses().Where(address => builder.Instances(address.Service, inMesh: true) is not null).Select(address => builder.Compile(address.Service)).OfType<DiscoveryChain>().Where(chain => chain.Protocol == protocol)
        : builder.Compile(service.Name) is { } only ? [only] : [];

    private ChainPlans PlansOf(DiscoveryChain chain, IngressGateway entry, IngressService service)
    {
        var limits = new UpstreamLimits
        {
            MaxConnections = FirstOf(service.MaxConnections, entry.Defaults?.MaxConnections),
            MaxPendingRequests = FirstOf(service.MaxPendingRequests, entry.Defaults?.MaxPendingRequests),
            MaxConcurrentRequests = FirstOf(service.MaxConcurrentRequests, entry.Defaults?.MaxConcurrentRequests),
        };
        var plans = new ChainPlans(builder, chain, registration.Name, limits, service.PassiveHealthCheck ?? entry.Defaults?.PassiveHealthCheck);
        plans.AddClusters();
        return plans;
    }

    private static long? FirstOf(long own, long? shared) => own > 0 ? own : shared > 0 ? shared : null;

    private PlanServerTls? TlsOf(IngressTls? gateway, IngressTls? listener)
    {
        if (gateway?.Enabled != true && listener?.Enabled != true && gateway?.Sds is null && listener?.Sds is null)
            return null;
        SecretSource? source = listener?.Sds ?? gateway?.Sds;
        var versions = new TlsSettings
        {
            MinVersion = Texts.FirstOf(listener?.MinVersion, gateway?.MinVersion),
            MaxVersion = Texts.FirstOf(listener?.MaxVersion, gateway?.MaxVersion),
            CipherSuites = listener?.CipherSuites ?? gateway?.CipherSuites,
        };
        return new PlanServerTls(source is null ? PlanBuilder.LeafOf(registration.Name) : $"sds/{source.ClusterName}/{source.CertResource}", RequiresClient: false, versions);
    }
}
