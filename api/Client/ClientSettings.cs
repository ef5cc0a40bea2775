namespace Praetor.Api.Client;

/// <summary>How to reach the agent, after flags and environment are settled. Null means not given.</summary>
public sealed record ClientSettings
{
    /// <summary>Where the agent listens unless told otherwise.</summary>
    public const string DefaultAddress = "127.0.0.1:8500";

    /// <summary>host:port, http(s)://host:port[/prefix] or unix:///path.</summary>
    public string Address { get; init; } = DefaultAddress;

    /// <summary>CONSUL_HTTP_SSL.</summary>
    public bool UseTls { get; init; }

    /// <summary>CONSUL_HTTP_SSL_VERIFY=false.</summary>
    public bool SkipVerify { get; init; }

    /// <summary>user[:password].</summary>
    public string? BasicAuthorization { get; init; }

    /// <summary>ACL token.</summary>
    public string? Token { get; init; }

    /// <summary>Returns the token of each request, where it can change; empty for none. Optional.</summary>
    public Func<string>? TokenSource { get; init; }

    /// <summary>PEM file.</summary>
    public string? CaFile { get; init; }

    /// <summary>Directory of PEM files.</summary>
    public string? CaPath { get; init; }

    /// <summary>PEM file; given together with <see cref="ClientKey"/>.</summary>
    public string? ClientCertificate { get; init; }

    /// <summary>PEM file.</summary>
    public string? ClientKey { get; init; }

    /// <summary>Verified name and SNI.</summary>
    public string? TlsServerName { get; init; }

    /// <summary>Set if the address is a gRPC port, and then says how it is reached. Optional.</summary>
    public GrpcPort? GrpcPort { get; init; }

    /// <summary>dc parameter.</summary>
    public string? Datacenter { get; init; }

    /// <summary>ns parameter.</summary>
    public string? Namespace { get; init; }

    /// <summary>partition parameter.</summary>
    public string? Partition { get; init; }
}

/// <summary>A gRPC port of an agent. It speaks only HTTP/2, and has only the routes that proxies ask.</summary>
/// <param name="UsesTls">Also over a Unix socket, which may lead to a port with TLS.</param>
/// <param name="CaPem">CAs that vouch for the agent under any name, as in Envoy's bootstrap. Empty for those of the system.</param>
public sealed record GrpcPort(bool UsesTls, string CaPem);
