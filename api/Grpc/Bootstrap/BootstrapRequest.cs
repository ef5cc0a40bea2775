using System.Net;
using System.Text.Json;
using Praetor.Api.Config;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Grpc.Bootstrap;

/// <summary>All that a bootstrap depends on. Names are resolved, and files are read.</summary>
internal sealed record BootstrapRequest
{
    public const string NoLog = "/dev/null";
    public const string DefaultScrapePath = "/metrics";

    public required string ProxyId { get; init; }

    /// <summary>The service behind a sidecar, or the name of a gateway.</summary>
    public required string Service { get; init; }

    public required string Datacenter { get; init; }

    /// <summary>The agent's gRPC port.</summary>
    public required ListenAddress Agent { get; init; }

    public required IPEndPoint Admin { get; init; }

    /// <summary>The authorities of the agent's certificate. Null without TLS.</summary>
    public string? CaPem { get; init; }

    /// <summary>Empty for the node of the agent.</summary>
    public string NodeName { get; init; } = "";

    public string Token { get; init; } = "";

    public string AdminLogPath { get; init; } = NoLog;

    /// <summary>Those of proxy-defaults, if they are enabled.</summary>
    public AccessLogs? AccessLogs { get; init; }

    /// <summary>Where <c>/ready</c> is answered. Optional.</summary>
    public IPEndPoint? Ready { get; init; }

    public string ScrapePath { get; init; } = DefaultScrapePath;

    /// <summary>See <see cref="AdminListener.BackendPort"/>.</summary>
    public int? PrometheusBackendPort { get; init; }

    /// <summary>Optional.</summary>
    public PrometheusTls? PrometheusTls { get; init; }

    public bool OmitsDeprecatedTags { get; init; }

    /// <summary>Proxy.Config, merged with the config entries. Optional.</summary>
    public JsonElement Config { get; init; }

    /// <summary>Looks up a variable of the environment; null if it is not set.</summary>
    public Func<string, string?> Variable { get; init; } = static _ => null;
}

/// <summary>TLS on the listener for Prometheus. Envoy reads the files.</summary>
/// <param name="CertificateFile">The listener's certificate.</param>
/// <param name="KeyFile">Its key.</param>
/// <param name="CaFile">The authorities of callers. Null if they are given as text.</param>
/// <param name="CaPem">The same as text, since Envoy cannot read a directory of them.</param>
internal sealed record PrometheusTls(string CertificateFile, string KeyFile, string? CaFile, string? CaPem);
