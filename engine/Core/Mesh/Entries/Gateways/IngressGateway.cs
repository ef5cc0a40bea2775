using Praetor.Core.Codec;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>Listeners through which clients outside the mesh reach services (mesh 4.6).</summary>
public sealed partial class IngressGateway() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<IngressGateway> Description = new("ingress-gateway", EntryRights.Gateway, Fields);

    /// <inheritdoc/>
    public override int Level => (Listeners ?? []).SelectMany(static listener => listener.Services ?? [])
        .Select(static service => service.PassiveHealthCheck).Append(Defaults?.PassiveHealthCheck)
        .Any(static check => check?.IsOfConsul2 == true) ? FeatureLevel.Consul2 : 0;

    /// <summary>TLS of all listeners. Optional.</summary>
    [Field("TLS", FieldStyle.Shown)] public IngressTls? Tls { get; internal set; }

    /// <summary>The listeners; null if there are none.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<IngressListener>? Listeners { get; internal set; }

    /// <summary>Limits for services without their own. Optional.</summary>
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

    /// <summary>Port.</summary>
    [Field(FieldStyle.Shown)] public long Port { get; internal set; }

    /// <summary>tcp, http, http2 or grpc.</summary>
    [Field(FieldStyle.Shown, Default = "tcp")] public string Protocol { get; internal set; } = "";

    /// <summary>TLS of this listener. Optional.</summary>
    [Field("TLS")] public IngressTls? Tls { get; internal set; }

    /// <summary>The services; null if there are none, which is refused.</summary>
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
    /// <summary>The service, or <c>*</c> for all with the listener's protocol.</summary>
    [Field(FieldStyle.Shown)] public string Name { get; internal set; } = "";

    /// <summary>Hosts of its requests; null for the default.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<string>? Hosts { get; internal set; }

    /// <summary>TLS for its hosts. Optional.</summary>
    [Field("TLS")] public IngressServiceTls? Tls { get; internal set; }

    /// <summary>Changes of the headers of requests. Optional.</summary>
    public HeaderChanges? RequestHeaders { get; internal set; }

    /// <summary>Changes of the headers of responses. Optional.</summary>
    public HeaderChanges? ResponseHeaders { get; internal set; }

    /// <summary>Maximum number of connections; 0 for the default.</summary>
    public long MaxConnections { get; internal set; }

    /// <summary>Maximum number of requests that wait for a connection; 0 for the default.</summary>
    public long MaxPendingRequests { get; internal set; }

    /// <summary>Maximum number of requests at the same time; 0 for the default.</summary>
    public long MaxConcurrentRequests { get; internal set; }

    /// <summary>Passive health check. Optional.</summary>
    public PassiveHealthCheck? PassiveHealthCheck { get; internal set; }

    /// <summary>The client's own pairs; null if there are none.</summary>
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
    /// <summary>Maximum number of connections; 0 for the default.</summary>
    [Field(FieldStyle.Shown | FieldStyle.OneWord)] public long MaxConnections { get; internal set; }

    /// <summary>Maximum number of requests that wait for a connection; 0 for the default.</summary>
    [Field(FieldStyle.Shown | FieldStyle.OneWord)] public long MaxPendingRequests { get; internal set; }

    /// <summary>Maximum number of requests at the same time; 0 for the default.</summary>
    [Field(FieldStyle.Shown | FieldStyle.OneWord)] public long MaxConcurrentRequests { get; internal set; }

    /// <summary>Passive health check. Optional.</summary>
    public PassiveHealthCheck? PassiveHealthCheck { get; internal set; }
}
