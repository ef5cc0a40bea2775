using System.Text.RegularExpressions;
using Praetor.Core.Codec;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>Listeners to which routes attach themselves (mesh 4.11).</summary>
[EnterpriseFields("ExtProc", "ExtAuthz")]
public sealed partial class ApiGateway() : JudgedEntry(Description)
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<ApiGateway> Description = new("api-gateway", EntryRights.Gateway, Fields);

    /// <inheritdoc/>
    public override int Level =>
        Tls is not null || Defaults is not null || (Listeners ?? []).Any(static listener => listener.IsOfConsul2) ? FeatureLevel.Consul2
        : (Listeners ?? []).Any(static listener => (listener.Override?.Jwt ?? listener.Default?.Jwt) is not null) ? FeatureLevel.Leases
        : 0;

    /// <summary>TLS of all listeners. Optional.</summary>
    [Field("TLS")] public IngressTls? Tls { get; internal set; }

    /// <summary>The listeners; null if there are none, which is refused.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<ApiListener>? Listeners { get; internal set; }

    /// <summary>Limits for services whose routes set none. Optional.</summary>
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

    /// <summary>Name of the listener, unique in the gateway.</summary>
    [Field(FieldStyle.Shown)] public string Name { get; internal set; } = "";

    /// <summary>Host of its requests; empty for all.</summary>
    [Field(FieldStyle.Shown)] public string Hostname { get; internal set; } = "";

    /// <summary>Port.</summary>
    [Field(FieldStyle.Shown)] public long Port { get; internal set; }

    /// <summary>tcp, http, http2 or grpc.</summary>
    [Field(FieldStyle.Shown)] public string Protocol { get; internal set; } = "";

    /// <summary>TLS. Optional.</summary>
    [Field("TLS", FieldStyle.Shown)] public ApiListenerTls? Tls { get; internal set; }

    /// <summary>Applies to all routes, beside their own filters. Optional.</summary>
    public ApiPolicy? Override { get; internal set; }

    /// <summary>Applies to routes without a filter for tokens. Optional.</summary>
    public ApiPolicy? Default { get; internal set; }

    /// <summary>Largest head of a request in KiB; 0 for that of the proxy's settings.</summary>
    [Field("MaxRequestHeadersKB", Default = "60")] public long MaxRequestHeadersKb { get; internal set; }

    /// <summary>True if it has a field or a value that needs <see cref="FeatureLevel.Consul2"/>.</summary>
    internal bool IsOfConsul2 =>
        Protocol is "http2" or "grpc" || MaxRequestHeadersKb != 0 || Tls?.Sds is not null || HostNames.HasPort(Hostname);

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
    /// <summary>Certificates, each a config entry; null if there are none.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<EntryReference>? Certificates { get; internal set; }

    /// <summary>A certificate from elsewhere. Optional.</summary>
    [Field("SDS")] public SecretSource? Sds { get; internal set; }

    /// <summary>Newest version; empty for the default.</summary>
    [Field(FieldStyle.Shown | FieldStyle.OneWord, Alias = "tls_max_version")] public string MaxVersion { get; internal set; } = "";

    /// <summary>Oldest version; empty for the default.</summary>
    [Field(FieldStyle.Shown | FieldStyle.OneWord, Alias = "tls_min_version")] public string MinVersion { get; internal set; } = "";

    /// <summary>Cipher suites up to TLS 1.2; null for the default.</summary>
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
    /// <summary>A token of one of these providers. Optional.</summary>
    [Field("JWT")] public IntentionJwt? Jwt { get; private set; }
}
