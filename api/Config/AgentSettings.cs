using Praetor.Api.Config.Schema;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Identities;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Api.Config;

/// <summary>Log (config 5.9).</summary>
public sealed class LogSettings(ConfigReader keys)
{
    /// <summary>Checked when the agent starts.</summary>
    public string Level { get; } = keys.Text("log_level", "INFO");
    public bool Json { get; } = keys.Flag("log_json");
    public string File { get; } = keys.Text("log_file");
    public TimeSpan RotateDuration { get; } = keys.Duration("log_rotate_duration", TimeSpan.FromHours(24));
    /// <summary>0 means no limit.</summary>
    public long RotateBytes { get; } = keys.Long("log_rotate_bytes");
    /// <summary>0 keeps all files, -1 keeps none.</summary>
    public int RotateMaxFiles { get; } = keys.Integer("log_rotate_max_files");
    public bool Syslog { get; } = keys.Flag("enable_syslog");
    public string SyslogFacility { get; } = keys.Text("syslog_facility", "LOCAL0");
    /// <summary>The file with its rotation.</summary>
    public LogFile ToFile => new(File, RotateDuration, RotateBytes, RotateMaxFiles, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead);
}

/// <summary>How checks run (config 5.1).</summary>
public sealed class CheckSettings(ConfigReader keys)
{
    /// <summary>Scripts may come from files and over HTTP.</summary>
    public bool ScriptsFromRemote { get; } = keys.Flag("enable_script_checks");
    /// <summary>Scripts may come from files.</summary>
    public bool ScriptsFromFiles { get; } = keys.Flag("enable_local_script_checks", keys.Flag("enable_script_checks"));
    public TimeSpan UpdateInterval { get; } = keys.Duration("check_update_interval", TimeSpan.FromMinutes(5));
    public int OutputMaxSizeBytes { get; } = keys.Integer("check_output_max_size", 4096);
    public bool DiscardOutput { get; } = keys.Flag("discard_check_output");
    public bool AgentTls { get; } = keys.Flag("enable_agent_tls_for_checks");
    /// <summary>The engine of Docker checks; empty for the default.</summary>
    public string DockerHost { get; } = keys.Host.Variable("DOCKER_HOST") ?? "";
}

/// <summary>Mesh and peering (config 5.10).</summary>
public sealed class MeshSettings(ConfigReader keys)
{
    /// <summary>Default of <see cref="DrainTime"/>.</summary>
    public static readonly TimeSpan DefaultDrainTime = TimeSpan.FromSeconds(10);

    /// <summary>Default of <see cref="TcpIdleTimeout"/>.</summary>
    public static readonly TimeSpan DefaultTcpIdleTimeout = TimeSpan.FromHours(1);

    public bool ConnectEnabled { get; } = keys.Flag("connect.enabled", true) || keys.Flag("auto_encrypt.allow_tls") || keys.Flag("auto_config.enabled") || keys.Flag("auto_config.authorization.enabled");
    /// <summary>Who runs the sidecars and gateways that are registered here: built-in or external.</summary>
    public string Proxy { get; } = keys.Text("connect.proxy", "external");
    public bool RunsProxies => ConnectEnabled && Proxy == "built-in";
    /// <summary>Directories with the files and sockets that proxies inside the agent may use.</summary>
    public IReadOnlyList<string> ProxyPaths { get; } = keys.List("connect.proxy_paths");
    /// <summary>How long the connections of a proxy that ends may go on; zero if the agent runs none.</summary>
    public TimeSpan DrainTime { get => RunsProxies ? field : TimeSpan.Zero; } = keys.Duration("connect.drain_time", DefaultDrainTime);
    /// <summary>How long the sockets of proxies wait for the next agent. Zero closes them at a stop.</summary>
    public TimeSpan HandoverTime { get; } = keys.Duration("connect.handover_time", TimeSpan.FromSeconds(5));
    /// <summary>How long a TCP session of a proxy may be without a byte; zero for no limit.</summary>
    public TimeSpan TcpIdleTimeout { get; } = keys.Duration("connect.tcp_idle_timeout", DefaultTcpIdleTimeout);
    /// <summary>Proxies renew their certificates within this time after a change of the root.</summary>
    public TimeSpan RootChangeSpread { get; } = keys.Duration("connect.test_ca_leaf_root_change_spread", RenewalTimes.Window);
    /// <summary>Empty means consul.</summary>
    public string CaProvider { get; } = keys.Text("connect.ca_provider");
    /// <summary>Directories with the files that settings for Vault may name, beside /run/secrets.</summary>
    public IReadOnlyList<string> VaultPaths { get; } = keys.List("connect.vault_paths");
    /// <summary>True if a read of the authority's settings shows their secrets.</summary>
    public bool RevealsCaSecrets { get; } = keys.Flag("connect.reveal_ca_secrets");
    /// <summary>config_entries.bootstrap.</summary>
    public IReadOnlyList<ConfigEntry> Entries { get; } = BootstrapEntries.Of(keys);
    /// <summary>Settings of the certificate authority, as clients of the HTTP API know them. Secret.</summary>
    public byte[] CaSettings { get; } = AuthoritySettings.FromFile(keys.Root.FindPath("connect.ca_config") is { } given ? ConfigBlockValues.ToJson(given) as SortedList<string, object?> : null);
    /// <summary>Most updates that all streams of xDS send in a second.</summary>
    public double XdsMaxPerSecond { get; } = keys.Number("xds.update_max_per_second", 250);
    /// <summary>True if servers share the streams of xDS evenly.</summary>
    public bool BalancesXds { get; } = keys.Flag("performance.enable_xds_load_balancing", true);
    public bool PeeringEnabled { get; } = keys.Flag("peering.enabled", true);
    /// <summary>Imported instances turn critical this long after the last contact with their peer; zero for never.</summary>
    public TimeSpan PeerCriticalAfter { get; } = keys.Duration("peering.critical_after");
    /// <summary>The network of virtual IPv4 addresses; null keeps that of the datacenter.</summary>
    public VirtualRange? VirtualRange4 { get; } = RangeOf(keys, "virtual_ip_cidr_v4", isIPv6: false);
    /// <summary>The same for IPv6.</summary>
    public VirtualRange? VirtualRange6 { get; } = RangeOf(keys, "virtual_ip_cidr_v6", isIPv6: true);

    private static VirtualRange? RangeOf(ConfigReader keys, string key, bool isIPv6)
    {
        try
        {
            return keys.Text($"connect.{key}") is { Length: > 0 } text ? VirtualRange.Parse(text, isIPv6) : null;
        }
        catch (FormatException wrong)
        {
            keys.Report($"invalid {key}: {wrong.Message}");
            return null;
        }
    }
}

/// <summary>How metrics are kept, and where they are sent (config 5.11).</summary>
public sealed class TelemetrySettings(ConfigReader keys)
{
    public string Prefix { get; } = keys.Text("telemetry.metrics_prefix", "consul");
    /// <summary>Names to keep (+) or to drop (-).</summary>
    public IReadOnlyList<string> Filters { get; } = [.. keys.List("telemetry.prefix_filter").Where(static rule => rule.Length > 0 && rule[0] is '+' or '-')];
    /// <summary>Names without a filter are kept.</summary>
    public bool FilterDefault { get; } = keys.Flag("telemetry.filter_default", true);
    public bool DisableHostName { get; } = keys.Flag("telemetry.disable_hostname");
    public bool OfHost { get; } = keys.Flag("telemetry.enable_host_metrics");
    /// <summary>Zero means off.</summary>
    public TimeSpan PrometheusRetention { get; } = keys.Duration("telemetry.prometheus_retention_time");
    /// <summary>host:port, over UDP.</summary>
    public string StatsdAddress { get; } = keys.Text("telemetry.statsd_address");
    /// <summary>host:port, over TCP.</summary>
    public string StatsiteAddress { get; } = keys.Text("telemetry.statsite_address");
    /// <summary>host:port or unix:///path.</summary>
    public string DogstatsdAddress { get; } = keys.Text("telemetry.dogstatsd_addr");
    public IReadOnlyList<string> DogstatsdTags { get; } = keys.List("telemetry.dogstatsd_tags");
    /// <summary>The agent starts even if an address cannot be used yet.</summary>
    public bool RetryFailedConnection { get; } = keys.Flag("telemetry.retry_failed_connection", true);
    /// <summary>Metrics should go to Circonus.</summary>
    public bool HasCirconus { get; } = keys.Text("telemetry.circonus_api_token").Length > 0 || keys.Text("telemetry.circonus_submission_url").Length > 0;
    public TraceSettings Traces { get; } = new(keys);
    /// <summary>The expiry of certificates is measured and logged.</summary>
    public bool WatchesCertificates { get; } = keys.Flag("telemetry.certificate.enabled", true);
    public ExpiryThresholds Expiry { get; } = new(
        Days(keys, "critical", ExpiryThresholds.Default.CriticalDays), Days(keys, "warning", ExpiryThresholds.Default.WarningDays),
        Days(keys, "info", ExpiryThresholds.Default.InfoDays), keys.Flag("telemetry.certificate.exclude_auto_renewable"));

    private static int Days(ConfigReader keys, string level, int unset)
    {
        string path = $"telemetry.certificate.{level}_threshold_days";
        int days = keys.Integer(path, unset);
        if (days < 0)
            keys.Report($"{path} cannot be {days}. Must be greater than or equal to zero");
        return days;
    }
}

/// <summary>Which requests are traced, and where their spans are sent (config 5.11).</summary>
public sealed class TraceSettings
{
    /// <summary>Reads the keys. Errors quote no value, because URL and headers can hold secrets.</summary>
    public TraceSettings(ConfigReader keys)
    {
        string endpoint = keys.Text("telemetry.traces.endpoint");
        if (Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? url) && url is { Scheme: "http" or "https", UserInfo: "" }
            && GoAddress.Ambiguity(endpoint) is null)
            Endpoint = url.AbsolutePath == "/" ? new Uri(url, "/v1/traces" + url.Query) : url;
        else if (endpoint.Length > 0)
            keys.Report("telemetry.traces.endpoint must be a URL that begins with http:// or https:// and names no user");
        Headers = keys.Map("telemetry.traces.headers");
        if (Headers.Values.Any(static value => value.AsSpan().ContainsAnyExceptInRange(' ', '~')))
            keys.Report("telemetry.traces.headers must be printable ASCII");
        SampleRatio = keys.Number("telemetry.traces.sample_ratio", 0.01);
        if (SampleRatio is not (>= 0 and <= 1))
            keys.Report("telemetry.traces.sample_ratio must be between 0 and 1");
        MaxPerSecond = keys.Integer("telemetry.traces.max_per_second", 100);
        if (MaxPerSecond < 1)
            keys.Report("telemetry.traces.max_per_second must be at least 1");
    }

    /// <summary>URL of the collector; null while traces are off.</summary>
    public Uri? Endpoint { get; }
    /// <summary>Headers for the collector. Secret.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; }
    public double SampleRatio { get; }
    public int MaxPerSecond { get; }
}

/// <summary>Services, checks and watches that files define, in order of the sources (config 5.12).</summary>
public sealed class RegistrationSettings(ConfigReader keys)
{
    /// <summary>Services with their checks.</summary>
    public IReadOnlyList<ServiceDefinition> Services { get; } = [.. keys.Items("services").Select(block => ServiceBlock.Read(block, keys))];
    /// <summary>Checks of the node, and checks that name their service.</summary>
    public IReadOnlyList<CheckSpec> Checks { get; } = [.. keys.Items("checks").Select(block => CheckBlock.Read(block, keys))];
    /// <summary>Watches. They are validated when they start.</summary>
    public IReadOnlyList<ConfigValue> Watches { get; } = keys.Items("watches");
}
