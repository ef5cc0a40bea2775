using System.Text.RegularExpressions;
using Praetor.Core.Codec;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>
/// Defines the listeners of an API gateway, through which clients outside the mesh reach services inside it. The entry has the name under
/// which the gateway is registered as a service. A listener opens once an <c>http-route</c> or <c>tcp-route</c> attaches to it, and
/// intentions must allow the gateway to call the route's services (mesh 4.11).
/// </summary>
[EnterpriseFields("ExtProc", "ExtAuthz")]
public sealed partial class ApiGateway() : JudgedEntry(Description)
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<ApiGateway> Description = new("api-gateway", EntryRights.Gateway, Fields);

    /// <summary>TLS settings for all listeners. A listener's own certificates, versions and cipher suites take precedence.</summary>
    [Field("TLS")] public IngressTls? Tls { get; internal set; }

    /// <summary>
    /// The ports that the gateway listens on. At least one is required. Listeners may share a port only if they have the same
    /// <c>Protocol</c> and <c>Hostname</c>.
    /// </summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<ApiListener>? Listeners { get; internal set; }

    /// <summary>Limits on the gateway's calls to each service, wherever no route sets them in its <c>Limits</c>.</summary>
    public GatewayLimits? Defaults { get; internal set; }

    /// <summary>Of the TCP listeners at one port the first serves it, at once. So none may move in front of one that is there.</summary>
    public override string? NewlyUnusable(ConfigEntry? stored)
    {
        long PortBefore(ApiListener now) => (stored as ApiGateway)?.Listeners?.FirstOrDefault(each => each.Name == now.Name)?.Port ?? 0;
        return (from moved in Listeners ?? []
                where moved.Protocol == "tcp" && PortBefore(moved) is > 0 and var before && before != moved.Port
                from kept in Listeners!.SkipWhile(each => each != moved)
                where kept.Port == moved.Port && PortBefore(kept) == kept.Port
                select $"listener {GoQuote.Quote(moved.Name)} would take port {kept.Port} from listener {GoQuote.Quote(kept.Name)}")
            .FirstOrDefault();
    }

    internal override void Normalize()
    {
        // Clients send these objects also when they are empty.
        Tls?.Sds = SecretSource.IfSet(Tls.Sds);
        if (Tls is { Enabled: false, Sds: null, MinVersion: "", MaxVersion: "", CipherSuites: null })
            Tls = null;
        Defaults = GatewayLimits.IfSet(Defaults);
        foreach (ApiListener listener in Listeners ?? [])
        {
            listener.Protocol = listener.Protocol.ToLowerInvariant();
            listener.Tls?.Sds = SecretSource.IfSet(listener.Tls.Sds);
            EntryReference.SetKind(listener.Tls?.Certificates, InlineCertificate.Description.Name);
        }
    }

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, "Name is required");
        problems.AddIf(Listeners is null, "api gateway must have at least one listener");
        problems.CheckCount("Listeners", Listeners);
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (ApiListener listener in Listeners ?? [])
        {
            problems.AddIf(!ListenerName().IsMatch(listener.Name), $"listener name {GoQuote.Quote(listener.Name)} is invalid, must be at least 1 character and contain only letters, numbers, or dashes");
            problems.AddIf(!names.Add(listener.Name), $"found multiple listeners with the name {GoQuote.Quote(listener.Name)}");
        }

        var byPort = new Dictionary<long, ApiListener>();
        foreach (ApiListener listener in Listeners ?? [])
        {
            if (!byPort.TryAdd(listener.Port, listener))
            {
                ApiListener first = byPort[listener.Port];
                problems.AddIf(first.Protocol != listener.Protocol || first.Hostname != listener.Hostname,
                    $"listeners {GoQuote.Quote(first.Name)} and {GoQuote.Quote(listener.Name)} cannot be merged");
            }
        }

        foreach (ApiListener listener in Listeners ?? [])
            listener.Validate(Tls?.Sds, problems);
        Tls?.Validate("", problems);
        Defaults?.Validate("error in defaults: ", problems);
    }

    [GeneratedRegex(@"^[A-Za-z0-9-]+\z")]
    private static partial Regex ListenerName();
}

/// <summary>A port of an API gateway.</summary>
public sealed partial class ApiListener : IDocument
{
    private const string Tcp = "tcp";

    /// <summary>
    /// The name by which a route's <c>SectionName</c> refers to the listener. It is required, must be unique in the gateway, and consists
    /// of letters, digits and hyphens.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Name { get; internal set; } = "";

    /// <summary>
    /// The host that the listener serves, such as <c>shop.example.com</c> or <c>*.example.com</c>; a port in it is ignored. Without it, the
    /// listener serves all hosts. It is refused with the protocol <c>tcp</c>.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Hostname { get; internal set; } = "";

    /// <summary>The port to listen on, from 1 to 65535. It is required.</summary>
    [Field(FieldStyle.Shown)] public long Port { get; internal set; }

    /// <summary>
    /// The protocol, which is required: <c>tcp</c> takes one <c>tcp-route</c>, while <c>http</c>, <c>http2</c> and <c>grpc</c> take any
    /// number of <c>http-route</c> entries.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Protocol { get; internal set; } = "";

    /// <summary>
    /// The listener's certificates and TLS versions. Without a certificate here or from the gateway's <c>TLS</c>, the listener accepts
    /// plain connections.
    /// </summary>
    [Field("TLS", FieldStyle.Shown)] public ApiListenerTls? Tls { get; internal set; }

    /// <summary>
    /// A requirement that every request to the listener must meet, in addition to the <c>JWT</c> filters of its route. It is refused with
    /// the protocol <c>tcp</c>.
    /// </summary>
    public ApiPolicy? Override { get; internal set; }

    /// <summary>
    /// A requirement for the requests whose rule has no <c>JWT</c> filter of its own. It is refused with the protocol <c>tcp</c>.
    /// </summary>
    public ApiPolicy? Default { get; internal set; }

    /// <summary>
    /// The largest total size of a request's headers, in KiB, up to 8192; a larger request gets status 431. It takes precedence over
    /// <c>max_request_headers_kb</c> in the gateway's <c>Config</c>, and is refused with the protocol <c>tcp</c>.
    /// </summary>
    [Field("MaxRequestHeadersKB", Default = "60")] public long MaxRequestHeadersKb { get; internal set; }

    internal void Validate(SecretSource? ofGateway, EntryProblems problems)
    {
        problems.AddIf(Protocol is not (Tcp or "http" or "http2" or "grpc"),
            $"unsupported listener protocol {GoQuote.Quote(Protocol)}, must be one of 'tcp', 'http', 'http2', or 'grpc'");
        problems.AddIf(Protocol == Tcp && MaxRequestHeadersKb != 0, "MaxRequestHeadersKB is not supported when using TCP");
        HttpRules.ValidateHeadLimit(MaxRequestHeadersKb, problems);
        problems.AddIf(Protocol == Tcp && Hostname.Length > 0, "hostname specification is not supported when using TCP");
        problems.AddIf(Protocol == Tcp && (Override?.Jwt ?? Default?.Jwt) is not null, "JWT validation is not supported when using TCP");
        problems.AddIf(Port is < 1 or > 65535, $"listener port {Port} not in the range 1-65535");
        if (Hostname.Length > 0 && Hostname != HostNames.Wildcard)
        {
            problems.AddIf(!HostNames.IsHost(Hostname), $"host {GoQuote.Quote(Hostname)} must be a valid DNS hostname");
            problems.AddIf(HostNames.HasInnerWildcard(Hostname), $"host {GoQuote.Quote(Hostname)} is not valid, a wildcard specifier is only allowed as the left-most label");
        }

        Tls?.Validate(problems);
        if (ofGateway is null)
            Tls?.Sds?.Validate($" (listener {GoQuote.Quote(Name)})", problems);
    }
}

/// <summary>TLS of a listener. Without certificates here or in its gateway, it accepts plain connections.</summary>
public sealed partial class ApiListenerTls : IDocument
{
    /// <summary>
    /// The <c>inline-certificate</c> and <c>file-system-certificate</c> entries that the listener presents. Among several, it chooses by
    /// the server name that the client asks for. The listener stays closed while one of the entries is missing.
    /// </summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<EntryReference>? Certificates { get; internal set; }

    /// <summary>
    /// A certificate that Envoy fetches from a secret discovery (SDS) server, and presents for all names that no other certificate has. The
    /// built-in proxy cannot fetch it, and keeps the listener closed.
    /// </summary>
    [Field("SDS")] public SecretSource? Sds { get; internal set; }

    /// <summary>The newest TLS version to allow, with the same values as the minimum version. It must not be older than that one.</summary>
    /// <value>TLSv1_3</value>
    [Field(FieldStyle.Shown | FieldStyle.OneWord, Alias = "tls_max_version")] public string MaxVersion { get; internal set; } = "";

    /// <summary>
    /// The oldest TLS version to allow: <c>TLS_AUTO</c> (the proxy's choice), <c>TLSv1_0</c>, <c>TLSv1_1</c>, <c>TLSv1_2</c> or
    /// <c>TLSv1_3</c>. The built-in proxy never uses a version below 1.2.
    /// </summary>
    /// <value>TLSv1_2</value>
    [Field(FieldStyle.Shown | FieldStyle.OneWord, Alias = "tls_min_version")] public string MinVersion { get; internal set; } = "";

    /// <summary>
    /// The cipher suites for TLS 1.2 and older: <c>TLS_ECDHE_ECDSA_WITH_</c>, <c>TLS_ECDHE_RSA_WITH_</c> or <c>TLS_RSA_WITH_</c>, followed
    /// by <c>AES_128_GCM_SHA256</c>, <c>AES_256_GCM_SHA384</c>, <c>AES_128_CBC_SHA</c>, <c>AES_256_CBC_SHA</c> or, with ECDHE only,
    /// <c>CHACHA20_POLY1305_SHA256</c>. The list is refused if the minimum version is <c>TLSv1_3</c>. The built-in proxy applies it only on
    /// Linux.
    /// </summary>
    [Field(FieldStyle.Shown | FieldStyle.OneWord)] public IReadOnlyList<string>? CipherSuites { get; internal set; }

    internal void Validate(EntryProblems problems)
    {
        string file = FileSystemCertificate.Description.Name;
        string inline = InlineCertificate.Description.Name;
        foreach (EntryReference certificate in Certificates ?? [])
        {
            problems.AddIf(certificate.Kind != file && certificate.Kind != inline, $"unsupported certificate kind: {GoQuote.Quote(certificate.Kind)}, must be '{file}' or '{inline}'");
            problems.AddIf(certificate.Name.Length == 0, "certificate reference must have a name");
        }

        TlsSettings.Validate("", MinVersion, MaxVersion, CipherSuites, problems);
    }
}

/// <summary>What a listener requires of requests (mesh 14).</summary>
public sealed partial class ApiPolicy : IDocument
{
    /// <summary>Requires a valid JSON Web Token (JWT) from one of the listed providers. Other requests get status 403.</summary>
    [Field("JWT")] public IntentionJwt? Jwt { get; private set; }
}
