using Praetor.Api.Config.Schema;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Identities;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Telemetry;

namespace Praetor.Api.Config;

/// <summary>Log (config 5.9).</summary>
public sealed class LogSettings(ConfigReader keys)
{
    [Setting("`trace`, `debug`, `info`, `warn` or `error`, in any case.", Reloads = true)]
    public string Level { get; } = keys.Text("log_level", "INFO");
    [Setting("Writes each line of the log as a JSON object.")]
    public bool Json { get; } = keys.Flag("log_json");
    [Setting("File that also gets the log; a path that ends with `/` means `consul.log` there.")]
    public string File { get; } = keys.Text("log_file");
    [Setting("Age at which `log_file` is rotated.")]
    public TimeSpan RotateDuration { get; } = keys.Duration("log_rotate_duration", TimeSpan.FromHours(24));
    [Setting("Size at which `log_file` is rotated; 0 means no limit.")]
    public long RotateBytes { get; } = keys.Long("log_rotate_bytes");
    [Setting("Rotated files to keep; 0 keeps all, -1 keeps none.")]
    public int RotateMaxFiles { get; } = keys.Integer("log_rotate_max_files");
    [Setting("Sends the log to syslog, too.")]
    public bool Syslog { get; } = keys.Flag("enable_syslog");
    [Setting("Facility of the lines for syslog.")]
    public string SyslogFacility { get; } = keys.Text("syslog_facility", "LOCAL0");
    /// <summary>The file with its rotation.</summary>
    public LogFile ToFile => new(File, RotateDuration, RotateBytes, RotateMaxFiles, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead);
}

/// <summary>How checks run (config 5.1).</summary>
public sealed class CheckSettings(ConfigReader keys)
{
    [Setting("Allows checks that run programs, also if registered over HTTP.", Shown = "EnableRemoteScriptChecks")]
    public bool ScriptsFromRemote { get; } = keys.Flag("enable_script_checks");
    [Setting("Allows checks that run programs, if configuration files define them.", Default = "`enable_script_checks`",
        Shown = "EnableLocalScriptChecks")]
    public bool ScriptsFromFiles { get; } = keys.Flag("enable_local_script_checks", keys.Flag("enable_script_checks"));
    [Setting("How long a change of a check's output alone may wait for the catalog.", Shown = "CheckUpdateInterval")]
    public TimeSpan UpdateInterval { get; } = keys.Duration("check_update_interval", TimeSpan.FromMinutes(5));
    [Setting("Bytes of a check's output that are kept.", Shown = "CheckOutputMaxSize")]
    public int OutputMaxSizeBytes { get; } = keys.Integer("check_output_max_size", new CheckRunnerOptions().OutputMaxSizeBytes);
    [Setting("Keeps no output of checks, which saves writes.", Reloads = true, Shown = "DiscardCheckOutput")]
    public bool DiscardOutput { get; } = keys.Flag("discard_check_output");
    [Setting("Checks use the agent's CAs and certificate.", Shown = "EnableAgentTLSForChecks")]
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

    [Setting("Turns on the mesh; `auto_encrypt.allow_tls` and `auto_config` force it on.", Shown = "ConnectEnabled")]
    public bool ConnectEnabled { get; } = keys.Flag("connect.enabled", true) || keys.Flag("auto_encrypt.allow_tls") || keys.Flag("auto_config.enabled") || keys.Flag("auto_config.authorization.enabled");
    [Setting("Who runs the sidecars and gateways of this agent: `built-in` or `external`.")]
    public string Proxy { get; } = keys.Text("connect.proxy", "external");
    public bool RunsProxies => ConnectEnabled && Proxy == "built-in";
    [Setting("Directories with the files and sockets that built-in proxies may use.")]
    public IReadOnlyList<string> ProxyPaths { get; } = keys.List("connect.proxy_paths");
    /// <summary>How long the connections of a proxy that ends may go on; zero if the agent runs none.</summary>
    [Setting("How long the connections of a built-in proxy that ends may go on.")]
    public TimeSpan DrainTime { get => RunsProxies ? field : TimeSpan.Zero; } = keys.Duration("connect.drain_time", DefaultDrainTime);
    [Setting("How long the sockets of built-in proxies wait for the next agent; 0 closes them at a stop.")]
    public TimeSpan HandoverTime { get; } = keys.Duration("connect.handover_time", TimeSpan.FromSeconds(5));
    [Setting("How long a TCP session of a proxy may be silent; 0 means no limit.")]
    public TimeSpan TcpIdleTimeout { get; } = keys.Duration("connect.tcp_idle_timeout", DefaultTcpIdleTimeout);
    [Setting("Proxies renew their certificates within this time after a change of the root.")]
    public TimeSpan RootChangeSpread { get; } = keys.Duration("connect.test_ca_leaf_root_change_spread", RenewalTimes.Window);
    [Setting("Who signs the mesh's certificates: `consul` (also if empty) or `vault`.", Shown = "ConnectCAProvider")]
    public string CaProvider { get; } = keys.Text("connect.ca_provider");
    [Setting("Directories with the files that settings for Vault may name, beside `/run/secrets`.")]
    public IReadOnlyList<string> VaultPaths { get; } = keys.List("connect.vault_paths");
    [Setting("Shows the secrets in the CA's settings to tokens with `operator:write`.")]
    public bool RevealsCaSecrets { get; } = keys.Flag("connect.reveal_ca_secrets");
    [Setting("config_entries.bootstrap", "Config entries that the leader creates if they do not exist.", Type = ConfigType.OpaqueList,
        Reloads = true)]
    public IReadOnlyList<ConfigEntry> Entries { get; } = BootstrapEntries.Of(keys);
    /// <summary>Settings of the certificate authority, as clients of the HTTP API know them. Secret.</summary>
    [Setting("Settings of the CA provider.", Type = ConfigType.OpaqueMap)]
    public byte[] CaSettings { get; } = AuthoritySettings.FromFile(keys.Root.FindPath("connect.ca_config") is { } given ? ConfigBlockValues.ToJson(given) as SortedList<string, object?> : null);
    [Setting("Most updates that all Envoys together get in a second.", Reloads = true)]
    public double XdsMaxPerSecond { get; } = keys.Number("xds.update_max_per_second", 250);
    [Setting("Servers share the streams of Envoys evenly.")]
    public bool BalancesXds { get; } = keys.Flag("performance.enable_xds_load_balancing", true);
    [Setting("Allows peering with other clusters.", Shown = "PeeringEnabled")]
    public bool PeeringEnabled { get; } = keys.Flag("peering.enabled", true);
    [Setting("Imported instances turn critical this long after the last contact with their peer; 0 means never.")]
    public TimeSpan PeerCriticalAfter { get; } = keys.Duration("peering.critical_after");
    /// <summary>The network of virtual IPv4 addresses; null keeps that of the datacenter.</summary>
    [Setting("connect.virtual_ip_cidr_v4", "Network of the virtual IPv4 addresses of services.",
        Default = "unchanged; at first `240.0.0.0/4`")]
    public VirtualRange? VirtualRange4 { get; } = RangeOf(keys, "virtual_ip_cidr_v4", isIPv6: false);
    [Setting("connect.virtual_ip_cidr_v6", "Network of the virtual IPv6 addresses of services.",
        Default = "unchanged; at first `2000::/3`")]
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
    [Setting("First part of the name of each metric.")]
    public string Prefix { get; } = keys.Text("telemetry.metrics_prefix", new MetricOptions().Prefix);
    [Setting("Prefixes of metrics to keep (`+name`) or to drop (`-name`); the longest match decides.", Reloads = true)]
    public IReadOnlyList<string> Filters { get; } = [.. keys.List("telemetry.prefix_filter").Where(static rule => rule.Length > 0 && rule[0] is '+' or '-')];
    [Setting("Keeps the metrics that no filter matches.")]
    public bool FilterDefault { get; } = keys.Flag("telemetry.filter_default", new MetricOptions().KeepsByDefault);
    [Setting("Leaves the host's name out of the names of gauges.")]
    public bool DisableHostName { get; } = keys.Flag("telemetry.disable_hostname");
    [Setting("Adds the `host.*` gauges of memory, processor and disk.")]
    public bool OfHost { get; } = keys.Flag("telemetry.enable_host_metrics");
    [Setting("Above 0, turns on the Prometheus format, which keeps an idle series this long.")]
    public TimeSpan PrometheusRetention { get; } = keys.Duration("telemetry.prometheus_retention_time");
    [Setting("`host:port` of a statsd daemon, over UDP.")]
    public string StatsdAddress { get; } = keys.Text("telemetry.statsd_address");
    [Setting("`host:port` of a statsite daemon, over TCP.")]
    public string StatsiteAddress { get; } = keys.Text("telemetry.statsite_address");
    [Setting("`host:port` or `unix:///path` of a DogStatsD daemon.")]
    public string DogstatsdAddress { get; } = keys.Text("telemetry.dogstatsd_addr");
    [Setting("Tags added to each metric for DogStatsD.")]
    public IReadOnlyList<string> DogstatsdTags { get; } = keys.List("telemetry.dogstatsd_tags");
    [Setting("The agent starts even if a daemon for metrics cannot be reached yet.")]
    public bool RetryFailedConnection { get; } = keys.Flag("telemetry.retry_failed_connection", true);
    public TraceSettings Traces { get; } = new(keys);
    [Setting("Measures and logs when certificates end.")]
    public bool WatchesCertificates { get; } = keys.Flag("telemetry.certificate.enabled", true);
    [Setting("telemetry.certificate.critical_threshold_days", "With fewer days left, an error is logged.", Part = "CriticalDays")]
    [Setting("telemetry.certificate.warning_threshold_days", "With fewer days left, a warning is logged.", Part = "WarningDays")]
    [Setting("telemetry.certificate.info_threshold_days", "With fewer days left, a note is logged.", Part = "InfoDays")]
    [Setting("telemetry.certificate.exclude_auto_renewable", "Logs no certificate that renews itself.", Part = "ExcludesRenewable")]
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
    [Setting("telemetry.traces.endpoint", "URL of an OTLP collector, which turns [traces](../Guides/traces.md) on.")]
    public Uri? Endpoint { get; }
    [Setting("telemetry.traces.headers", "Secret headers for the collector, such as `Authorization`.")]
    public IReadOnlyDictionary<string, string> Headers { get; }
    [Setting("telemetry.traces.sample_ratio", "Share of the requests without `traceparent` that are traced, from 0 to 1.")]
    public double SampleRatio { get; }
    [Setting("telemetry.traces.max_per_second", "Most requests that this agent traces in a second.")]
    public int MaxPerSecond { get; }
}

/// <summary>Services, checks and watches that files define, in order of the sources (config 5.12).</summary>
public sealed class RegistrationSettings(ConfigReader keys)
{
    [Setting("Services of this node with their checks; a block `service` adds one.", Type = ConfigType.BlockList, Reloads = true)]
    public IReadOnlyList<ServiceDefinition> Services { get; } = [.. keys.Items("services").Select(block => ServiceBlock.Read(block, keys))];
    [Setting("Checks of this node, or of the service that they name; a block `check` adds one.", Type = ConfigType.BlockList,
        Reloads = true)]
    public IReadOnlyList<CheckSpec> Checks { get; } = [.. keys.Items("checks").Select(block => CheckBlock.Read(block, keys))];
    /// <summary>Watches. They are validated when they start.</summary>
    [Setting("Queries whose changes run a program or call a URL.", Type = ConfigType.OpaqueList, Reloads = true)]
    public IReadOnlyList<ConfigValue> Watches { get; } = keys.Items("watches");
}
