using System.Buffers;
using System.Net;
using Praetor.Api.Config.Schema;
using Praetor.Core.Codec;

namespace Praetor.Api.Config;

/// <summary>HTTP and UI (config 5.8).</summary>
public sealed class HttpSettings(ConfigReader keys)
{
    /// <summary>Characters of a token (RFC 9110 5.6.2).</summary>
    private static readonly SearchValues<char> s_headerNameChars = SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    [Setting("Paths that begin so are answered with 403.", Shown = "HTTPBlockEndpoints")]
    public IReadOnlyList<string> BlockEndpoints { get; } = keys.List("http_config.block_endpoints");
    [Setting("http_config.response_headers", "Headers added to each answer.", Shown = "HTTPResponseHeaders")]
    public IReadOnlyDictionary<string, string> ResponseHeaders { get; } = ReadResponseHeaders(keys);
    [Setting("Networks that may send writes; empty means all.")]
    public IReadOnlyList<IPNetwork> AllowWriteFrom { get; } = keys.Networks("http_config.allow_write_http_from");
    [Setting("Names that `Host` and `Origin` may have; empty means all.")]
    public IReadOnlyList<string> AllowedHosts { get; } = keys.List("http_config.allowed_hosts");
    [Setting("False ignores `?cached`.", Shown = "HTTPUseCache")]
    public bool UseCache { get; } = keys.Flag("http_config.use_cache", true);

    [Setting("False uses the slower sockets of .NET, also for RPC and proxies.")]
    public bool UseEventLoops { get; } = keys.Flag("http_config.use_event_loops", true);
    [Setting("Bytes of a request's line and headers; 0 means 1 MiB.", Shown = "HTTPMaxHeaderBytes")]
    public int MaxHeaderBytes { get; } = keys.Integer("http_config.max_header_bytes");
    /// <summary>Null if none is set.</summary>
    [Setting("http_config.read_header_timeout", "Time for the head of a request; 0 means no limit.", Part = "ReadHeader")]
    [Setting("http_config.read_timeout", "Time for a whole request; 0 means no limit.", Part = "Read")]
    [Setting("http_config.write_timeout", "Time for an answer, with the wait of a blocking query; 0 means no limit.", Part = "Write")]
    [Setting("http_config.idle_timeout", "Time between two requests of a connection; 0 means no limit.", Part = "Idle")]
    public HttpTimeouts? Timeouts { get; } = HttpTimeouts.Of(keys);
    /// <summary>True refuses odd names of keys, false warns of them. Null, if the key is unset, does neither (http-core 5.5).</summary>
    [Setting("False refuses odd names of keys, true warns of them, and unset does neither.")]
    public bool? ValidatesKeys { get; } = keys.IsSet("disable_kv_key_validation") ? !keys.Flag("disable_kv_key_validation") : null;
    [Setting("Serves [the web UI](../Guides/ui.md).")]
    public bool UiEnabled { get; } = keys.Flag("ui_config.enabled");
    [Setting("Serves a web UI from this directory in place of the built-in one.")]
    public string UiDirectory { get; } = keys.Text("ui_config.dir");
    /// <summary>Begins and ends with a slash.</summary>
    [Setting("Path of the web UI.")]
    public string UiContentPath { get; } = keys.Text("ui_config.content_path").Trim('/') is { Length: > 0 } path ? $"/{path}/" : "/ui/";
    [Setting("URLs of dashboards that the UI links to, with placeholders.", Reloads = true)]
    public IReadOnlyDictionary<string, string> Dashboards { get; } = keys.Map("ui_config.dashboard_url_templates");
    [Setting("Provider of the UI's charts, such as `prometheus`.", Reloads = true)]
    public string MetricsProvider { get; } = keys.Text("ui_config.metrics_provider");
    [Setting("Scripts that register further providers of charts.", Reloads = true)]
    public IReadOnlyList<string> MetricsProviderFiles { get; } = keys.List("ui_config.metrics_provider_files");
    [Setting("Options for the provider, as a JSON object.", Reloads = true)]
    public string MetricsOptionsJson { get; } = keys.Text("ui_config.metrics_provider_options_json");
    /// <summary>Where the UI's metrics come from.</summary>
    public MetricsProxySettings MetricsProxy { get; } = new(keys);

    /// <summary>A header that cannot be sent would make every answer fail. Line breaks are allowed and become spaces: a heredoc always ends in one.</summary>
    private static SortedList<string, string> ReadResponseHeaders(ConfigReader keys)
    {
        var headers = new SortedList<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in keys.Map("http_config.response_headers"))
        {
            if (ProblemOf(name, value) is { } problem)
                keys.Warnings.Ignore($"http_config.response_headers: {GoQuote.Quote(name)} is ignored: {problem}");
            else
                headers.Add(name, value);
        }

        return headers;
    }

    private static string? ProblemOf(string name, string value)
    {
        if (name.Length == 0 || name.AsSpan().ContainsAnyExcept(s_headerNameChars))
            return "invalid header name";
        if (name.ToUpperInvariant() is "CONTENT-LENGTH" or "TRANSFER-ENCODING")
            return "it is different for each answer";
        return value.Any(static c => char.IsControl(c) && c is not ('\r' or '\n' or '\t')) ? "its value has a control character" : null;
    }
}

/// <summary>Time-outs of the HTTP API (http-core 1.1). Zero or less means none.</summary>
/// <param name="ReadHeader">For the head of a request.</param>
/// <param name="Read">For head and body together.</param>
/// <param name="Write">From the end of the head to the end of the answer.</param>
/// <param name="Idle">Between two requests of a connection.</param>
public sealed record HttpTimeouts(TimeSpan ReadHeader, TimeSpan Read, TimeSpan Write, TimeSpan Idle)
{
    internal static HttpTimeouts? Of(ConfigReader keys)
    {
        var all = new HttpTimeouts(Limit("http_config.read_header_timeout"), Limit("http_config.read_timeout"),
            Limit("http_config.write_timeout"), Limit("http_config.idle_timeout"));
        return all is { ReadHeader.Ticks: <= 0, Read.Ticks: <= 0, Write.Ticks: <= 0, Idle.Ticks: <= 0 } ? null : all;

        TimeSpan Limit(string key)
        {
            TimeSpan limit = keys.Duration(key);
            if (limit < TimeSpan.Zero)
                keys.Advise($"{key} is negative, so there is no such time-out. Set a positive time, or \"0s\" for none");
            return limit;
        }
    }
}

/// <summary>Where the UI's metrics come from.</summary>
public sealed class MetricsProxySettings(ConfigReader keys)
{
    [Setting("URL of the store to which the agent passes the UI's queries for metrics.", Reloads = true)]
    public string BaseUrl { get; } = keys.Text("ui_config.metrics_proxy.base_url");
    [Setting("Headers added to the UI's queries for metrics.", Type = ConfigType.BlockList, Reloads = true)]
    public IReadOnlyList<KeyValuePair<string, string>> AddHeaders { get; } =
        [.. keys.Items("ui_config.metrics_proxy.add_headers").Select(static header => KeyValuePair.Create(header.Text("name"), header.Text("value")))];
    [Setting("Paths that may be asked at `base_url`; empty means all, or with `prometheus` its two query paths.", Reloads = true)]
    public IReadOnlyList<string> PathAllowlist { get; } = keys.List("ui_config.metrics_proxy.path_allowlist") is { Count: > 0 } paths ? paths
        : keys.Text("ui_config.metrics_provider") == "prometheus" ? ["/api/v1/query", "/api/v1/query_range"] : [];
}
