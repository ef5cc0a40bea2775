using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Rates;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Reads what <see cref="PlanJson"/> writes. Unknown members are those of a newer release, and are ignored.</summary>
public static class PlanReader
{
    /// <summary>Reads a plan.</summary>
    /// <exception cref="GoJsonException">It is no plan, or a member has a wrong type.</exception>
    public static ProxyPlan Read(ReadOnlySpan<byte> json) =>
        Read(new Part(new GoJsonReader(json).ReadAny(), new DocumentReader(DocumentSource.State)));

    internal static PlanEndpoint Endpoint(Part endpoint) =>
        new(endpoint.Text("Address"), (int)endpoint.Number("Port"), endpoint.Flag("Healthy"), (int)endpoint.Number("Weight"));

    internal static ProxyPlan Read(Part document)
    {
        (ProxyPlan plan, DocumentReader reader) = (Plan(document), document.Reader);
        return reader.Problems.Count == 0 && plan.Id.Length > 0 ? plan : throw new GoJsonException($"not the plan of a proxy: {string.Join(", ", reader.Problems)}");
    }

    private static ProxyPlan Plan(Part plan) => new()
    {
        Node = plan.Text("Node"),
        Id = plan.Text("ID"),
        Kind = plan.Text("Kind"),
        Service = plan.Text("Service"),
        Datacenter = plan.Text("Datacenter"),
        TrustDomain = plan.Text("TrustDomain"),
        Identity = plan.Text("Identity"),
        PrometheusAddress = plan.Text("PrometheusAddress"),
        Roots = plan.Texts("Roots"),
        Peers = plan.Items("Peers", static peer => new PlanPeer(peer.Text("Name"), peer.Text("TrustDomain"), peer.Texts("Roots"))),
        Listeners = plan.Items("Listeners", Listener),
        Clusters = plan.Items("Clusters", Cluster),
        TokenProviders = plan.Items("TokenProviders", static provider => (JwtProvider)JwtProvider.Description.Read(provider.Members, provider.Reader)),
        ExposesChecks = plan.Flag("ExposesChecks"),
        AccessLogs = plan.One("AccessLogs", static logs => new AccessLogs(true, logs.Flag("DisableListenerLogs"), logs.Text("Type"), logs.Text("Path"), logs.Text("JSONFormat"), logs.Text("TextFormat"))),
        Http = plan.One("HTTP", MeshHttp.Fields),
        MaxHeadKb = (int)plan.Number("MaxRequestHeadersKB"),
        Envoy = plan.One("Envoy", ForEnvoy),
        Problems = [.. ProblemJson.Read(plan.Members)],
    };

    private static PlanEnvoy ForEnvoy(Part envoy) => new()
    {
        ConfigJson = envoy.Text("Config"),
        Upstreams = envoy.Items("Upstreams", static each =>
            new PlanUpstream(each.Text("Listener"), each.Text("Cluster"), each.Text("Config"))),
        Extensions = envoy.Items("Extensions", Extension),
        Called = envoy.Items("Called", static each =>
            new PlanCalled(each.Text("Service"), each.Texts("Clusters"), each.Items("Extensions", Extension))),
        Redirected = envoy.Items("Redirected", static each =>
            new PlanRedirected(each.Text("Address"), each.Text("Upstream"), each.Flag("HasRules"))),
        CertificateFiles = envoy.Items("CertificateFiles", static each =>
            new PlanCertificateFiles(each.Text("Name"), each.Text("CertificateFile"), each.Text("KeyFile"))),
        ValidatesClusters = envoy.Flag("ValidatesClusters"),
    };

    private static EnvoyExtension Extension(Part extension) => new(
        extension.Text("Name"),
        extension.Flag("Required"),
        extension.Has("Arguments") ? extension.Text("Arguments") : null,
        extension.Text("ConsulVersion"),
        extension.Text("EnvoyVersion"));

    private static PlanListener Listener(Part listener)
    {
        var read = new PlanListener("", listener.Text("Address"), (int)listener.Number("Port"))
        {
            IsInbound = listener.Flag("Inbound"),
            SecondAddress = listener.Text("SecondAddress"),
            SocketPath = listener.Text("SocketPath"),
            SocketMode = listener.Text("SocketMode"),
            IsTransparent = listener.Flag("Transparent"),
            MaxConnections = listener.Number("MaxConnections"),
            Entrances = [.. listener.Items("SharedEntrances", Entrance), .. listener.Items("Entrances", Entrance)],
        };
        // The name is the id followed by the address.
        string name = listener.Text("Name");
        return read with { Id = name[..Math.Max(0, name.Length - read.Name.Length)] };
    }

    private static PlanEntrance Entrance(Part entrance) => new()
    {
        ServerNames = entrance.Texts("ServerNames"),
        Addresses = entrance.Texts("Addresses"),
        Sources = entrance.Texts("Sources"),
        Service = entrance.Text("Service"),
        DestinationPort = (int)entrance.Number("DestinationPort"),
        Tls = entrance.One("TLS", ServerTls),
        MaxHeadKb = (int)entrance.Number("MaxRequestHeadersKB"),
        Protocol = entrance.Text("Protocol"),
        Access = entrance.One("Access", static access => new PlanAccess(access.Flag("AllowsByDefault"), access.Items("Intentions", static each => Intention.Read(each.Members, each.Reader)))),
        RateLimit = entrance.One("RateLimit", InstanceRate.Fields),
        TrustedProxies = entrance.Has("TrustedProxies") ? entrance.Texts("TrustedProxies") : null,
        Cluster = entrance.Text("Cluster"),
        IsByServerName = entrance.Flag("ByServerName"),
        Hosts = entrance.Has("Hosts") ? entrance.Items("Hosts", Host) : null,
    };

    private static PlanServerTls ServerTls(Part tls) =>
        new(tls.Text("Certificate"), tls.Flag("RequiresClient"), tls.One("Versions", TlsSettings.Fields))
        {
            Peers = tls.Texts("Peers"),
            OffersHttp2 = tls.Flag("OffersHTTP2"),
            NamesHosts = tls.Flag("NamesHosts"),
        };

    private static PlanHost Host(Part host) => new(host.Texts("Domains"), host.Items("Routes", Route))
    {
        RequestHeaders = host.One("RequestHeaders", HeaderChanges.Fields),
        ResponseHeaders = host.One("ResponseHeaders", HeaderChanges.Fields),
    };

    private static PlanRoute Route(Part route) => new(route.Items("Shares", Share))
    {
        Match = route.One("Match", RouteHttpMatch.Fields),
        Settings = route.One("Settings", RouteDestination.Fields),
        RequestTimeoutNs = route.Duration("RequestTimeout"),
        IdleTimeoutNs = route.Duration("IdleTimeout"),
        RewritesHost = route.Flag("RewritesHost"),
        HashBalancer = route.One("HashBalancer", LoadBalancer.Fields),
        Tokens = route.Items("Tokens", static token => IntentionJwt.Fields.Read(token.Members, "Tokens", token.Reader)!),
        HasFallback = route.Flag("HasFallback"),
    };

    private static PlanShare Share(Part share) => new(share.Text("Cluster"), (int)share.Number("Weight"))
    {
        RequestHeaders = share.One("RequestHeaders", HeaderChanges.Fields),
        ResponseHeaders = share.One("ResponseHeaders", HeaderChanges.Fields),
    };

    private static PlanCluster Cluster(Part cluster) => new(cluster.Text("Name"))
    {
        Protocol = cluster.Text("Protocol"),
        ConnectTimeoutNs = cluster.Duration("ConnectTimeout"),
        Members = cluster.Texts("Members"),
        SecondAddress = cluster.Text("SecondAddress"),
        Query = cluster.Text("Query"),
        Remote = cluster.One("Remote", static remote => new PlanRemote(remote.Text("Datacenter"), remote.Text("Service"), remote.One("Subset", ResolverSubset.Fields), remote.Text("GatewayMode"))),
        IsOriginalDestination = cluster.Flag("OriginalDestination"),
        Tls = cluster.One("TLS", ClientTls),
        LoadBalancer = cluster.One("LoadBalancer", LoadBalancer.Fields),
        Limits = cluster.One("Limits", UpstreamLimits.Fields),
        PassiveHealthCheck = cluster.One("PassiveHealthCheck", PassiveHealthCheck.Fields),
        Endpoints = cluster.Items("Endpoints", Endpoint),
    };

    private static PlanClientTls ClientTls(Part tls) => new(tls.Text("ServerName"), tls.Text("Certificate"), tls.Texts("Identities"))
    {
        Peer = tls.Text("Peer"),
        RootsFile = tls.Text("RootsFile"),
        CertificateFile = tls.Text("CertificateFile"),
        KeyFile = tls.Text("KeyFile"),
        Versions = tls.One("Versions", TlsSettings.Fields),
    };

    /// <summary>One object of the document.</summary>
    internal sealed class Part(object? document, DocumentReader reader)
    {
        public SortedList<string, object?> Members { get; } = Documents.Members(document) ?? throw new GoJsonException("not the plan of a proxy: an object is expected");

        public DocumentReader Reader => reader;

        private object? this[string name] => Members.GetValueOrDefault(name);

        public bool Has(string name) => this[name] is not null;

        public string Text(string name) => Documents.Text(this[name], name, reader);

        public bool Flag(string name) => Documents.Flag(this[name], name, reader);

        public long Number(string name) => Documents.Number(this[name], name, reader);

        public long Duration(string name) => Documents.Duration(this[name], name, reader);

        public string[] Texts(string name) => [.. Documents.Items(this[name]).Select(item => Documents.Text(item, name, reader))];

        public T[] Items<T>(string name, Func<Part, T> read) where T : class => [.. Documents.Items(this[name]).Select(item => read(new Part(item, reader)))];

        public T? One<T>(string name, Func<Part, T> read) where T : class => Has(name) ? read(new Part(this[name], reader)) : null;

        public T? One<T>(string name, ObjectFields<T> fields) where T : class, new() => Has(name) ? fields.Read(this[name], name, reader) : null;
    }
}
