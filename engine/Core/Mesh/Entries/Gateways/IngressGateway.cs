using Praetor.Core.Codec;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>
/// Defines the ports of an ingress gateway, and the services of the mesh that outside clients reach through each. The entry has the name
/// under which the gateway is registered as a service, and intentions must allow that name to call the services. An <c>api-gateway</c> does
/// the same job with routes by path and with your own certificates (mesh 4.6).
/// </summary>
public sealed partial class IngressGateway() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<IngressGateway> Description = new("ingress-gateway", EntryRights.Gateway, Fields);

    /// <summary>
    /// TLS settings for all listeners. A listener can override the certificate, versions and cipher suites, but cannot turn TLS off.
    /// </summary>
    [Field("TLS", FieldStyle.Shown)] public IngressTls? Tls { get; internal set; }

    /// <summary>The ports that the gateway listens on, each with its services.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<IngressListener>? Listeners { get; internal set; }

    /// <summary>Limits on the gateway's calls to each service, wherever the service does not set its own.</summary>
    public IngressDefaults? Defaults { get; internal set; }

    internal override IEnumerable<HeaderChanges?> ChangedHeaders => (Listeners ?? []).SelectMany(static each => each.Services ?? [])
        .SelectMany(static service => new[] { service.RequestHeaders, service.ResponseHeaders });

    internal override void Normalize()
    {
        foreach (IngressListener listener in Listeners ?? [])
            listener.Protocol = listener.Protocol.Length == 0 ? IngressListener.Tcp : listener.Protocol.ToLowerInvariant();
    }

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, "Name is required");
        Tls?.Validate("", problems);
        problems.CheckCount("Listeners", Listeners);
        var ports = new HashSet<long>();
        foreach (IngressListener listener in Listeners ?? [])
        {
            problems.AddIf(!ports.Add(listener.Port), $"port {listener.Port} declared on two listeners");
            listener.Validate(Tls, problems);
        }

        Defaults?.PassiveHealthCheck?.Validate("", problems);
    }
}

/// <summary>A port with its services.</summary>
public sealed partial class IngressListener : IDocument
{
    internal const string Tcp = "tcp";

    /// <summary>The port to listen on. No two listeners may have the same.</summary>
    [Field(FieldStyle.Shown)] public long Port { get; internal set; }

    /// <summary>
    /// The protocol: <c>tcp</c>, <c>http</c>, <c>http2</c> or <c>grpc</c>. It must be the protocol of the listener's services.
    /// </summary>
    [Field(FieldStyle.Shown, Default = "tcp")] public string Protocol { get; internal set; } = "";

    /// <summary>TLS settings for this listener, which take precedence over those of the gateway.</summary>
    [Field("TLS")] public IngressTls? Tls { get; internal set; }

    /// <summary>
    /// The services behind the port; at least one is required. A <c>tcp</c> listener has exactly one. The other protocols choose among
    /// several by the request's host.
    /// </summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<IngressService>? Services { get; internal set; }

    internal void Validate(IngressTls? gatewayTls, EntryProblems problems)
    {
        string where = $" (listener on port {Port})";
        problems.AddIf(Protocol is not (Tcp or "http" or "http2" or "grpc"), $"protocol must be 'tcp', 'http', 'http2', or 'grpc'. '{Protocol}' is an unsupported protocol");
        Tls?.Validate(where, problems);
        problems.AddIf(Services is null, $"No service declared for listener with port {Port}");
        problems.AddIf(Protocol == Tcp && Services?.Count > 1, $"Multiple services per listener are only supported for L7 protocols, 'http', 'grpc' and 'http2'{where}");
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        var hosts = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (IngressService service in Services ?? [])
        {
            service.Validate(Protocol == Tcp, Port, problems);
            problems.AddIf(!names.Add(service.Name), $"Service {service.Name} cannot be added multiple times{where}");
            foreach (string host in service.Hosts ?? [])
            {
                problems.AddIf(!hosts.Add(host), $"Hosts must be unique within a specific listener{where}");
                ValidateHost(host, (Tls ?? gatewayTls)?.Enabled == true, problems);
            }
        }
    }

    private static void ValidateHost(string host, bool hasTls, EntryProblems problems)
    {
        if (host == HostNames.Wildcard)
        {
            problems.AddIf(hasTls, "Host '*' is not allowed when TLS is enabled, all hosts must be valid DNS records to add as a DNSSAN");
            return;
        }

        problems.AddIf(!HostNames.IsHost(host), $"Host {GoQuote.Quote(host)} must be a valid DNS hostname");
        problems.AddIf(HostNames.HasInnerWildcard(host), $"Host {GoQuote.Quote(host)} is not valid, a wildcard specifier is only allowed as the leftmost label");
    }
}

/// <summary>A service behind a listener.</summary>
public sealed partial class IngressService : IDocument
{
    /// <summary>
    /// The service, which is required and may appear once in a listener. <c>*</c> stands for all services of the mesh that have the
    /// listener's protocol, and is refused with <c>tcp</c>.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Name { get; internal set; } = "";

    /// <summary>
    /// The hosts whose requests go to the service, each unique in the listener and optionally with a port. A wildcard may be the first
    /// label, as in <c>*.example.com</c>, or the whole host if TLS is off. The list is refused with the protocol <c>tcp</c> and with the
    /// service <c>*</c>.
    /// </summary>
    /// <value>SERVICE.ingress.*</value>
    [Field(FieldStyle.Shown)] public IReadOnlyList<string>? Hosts { get; internal set; }

    /// <summary>
    /// A certificate of its own for the service's <c>Hosts</c>, from a secret discovery (SDS) server. Only Envoy can use it.
    /// </summary>
    [Field("TLS")] public IngressServiceTls? Tls { get; internal set; }

    /// <summary>
    /// Changes to the headers of requests, applied after those of the service's router and splitter. They are refused with the protocol
    /// <c>tcp</c>.
    /// </summary>
    public HeaderChanges? RequestHeaders { get; internal set; }

    /// <summary>
    /// Changes to the headers of responses, applied after those of the service's router and splitter. They are refused with the protocol
    /// <c>tcp</c>.
    /// </summary>
    public HeaderChanges? ResponseHeaders { get; internal set; }

    /// <summary>
    /// The most connections that the gateway opens to all instances of a service together. At the limit, HTTP requests wait and further TCP
    /// connections are closed. If it is 0 or not set, the gateway's <c>Defaults</c> apply.
    /// </summary>
    /// <value>1024</value>
    public long MaxConnections { get; internal set; }

    /// <summary>
    /// The most HTTP requests to a service that may wait for a connection. Further ones get status 503. If it is 0 or not set, the
    /// gateway's <c>Defaults</c> apply.
    /// </summary>
    /// <value>1024</value>
    public long MaxPendingRequests { get; internal set; }

    /// <summary>
    /// The most HTTP requests to a service that may be in progress at once. Further ones get status 503. If it is 0 or not set, the
    /// gateway's <c>Defaults</c> apply.
    /// </summary>
    /// <value>1024</value>
    public long MaxConcurrentRequests { get; internal set; }

    /// <summary>
    /// When the gateway stops using an instance that keeps failing. Each field that is not set here comes from the gateway's
    /// <c>Defaults</c>.
    /// </summary>
    public PassiveHealthCheck? PassiveHealthCheck { get; internal set; }

    /// <summary>Your own keys and values. They are stored and have no effect on traffic.</summary>
    public IReadOnlyDictionary<string, string>? Meta { get; internal set; }

    internal void Validate(bool isTcp, long port, EntryProblems problems)
    {
        string where = $" (listener on port {port})", whose = $"(service {GoQuote.Quote(Name)} on listener on port {port})";
        // Nomad always sends both objects, also without changes.
        problems.AddIf(isTcp && RequestHeaders?.Count > 0, $"request headers only valid for http, http2 and grpc protocols {whose}");
        problems.AddIf(isTcp && ResponseHeaders?.Count > 0, $"response headers only valid for http, http2 and grpc protocols {whose}");
        problems.AddIf(isTcp && Name == HostNames.Wildcard, $"Wildcard service name is only valid for protocol = 'http'{where}");
        problems.AddIf(isTcp && Hosts is not null, $"Associating hosts to a service is not supported for the tcp protocol{where}");
        problems.AddIf(Name.Length == 0, $"Service name cannot be blank{where}");
        problems.AddIf(Name == HostNames.Wildcard && Hosts is not null, $"Associating hosts to a wildcard service is not supported{where}");
        Tls?.Sds?.Validate(where, problems);
        PassiveHealthCheck?.Validate("", problems);
    }
}

/// <summary>Limits for services without their own.</summary>
public sealed partial class IngressDefaults : IDocument
{
    /// <summary>
    /// The most connections that the gateway opens to all instances of a service together. At the limit, HTTP requests wait and further TCP
    /// connections are closed. <c>0</c> counts as not set.
    /// </summary>
    /// <value>1024</value>
    [Field(FieldStyle.Shown | FieldStyle.OneWord)] public long MaxConnections { get; internal set; }

    /// <summary>
    /// The most HTTP requests to a service that may wait for a connection. Further ones get status 503. <c>0</c> counts as not set.
    /// </summary>
    /// <value>1024</value>
    [Field(FieldStyle.Shown | FieldStyle.OneWord)] public long MaxPendingRequests { get; internal set; }

    /// <summary>
    /// The most HTTP requests to a service that may be in progress at once. Further ones get status 503. <c>0</c> counts as not set.
    /// </summary>
    /// <value>1024</value>
    [Field(FieldStyle.Shown | FieldStyle.OneWord)] public long MaxConcurrentRequests { get; internal set; }

    /// <summary>When the gateway stops using an instance that keeps failing.</summary>
    public PassiveHealthCheck? PassiveHealthCheck { get; internal set; }
}
