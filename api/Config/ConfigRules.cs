using System.Globalization;
using System.Net;
using System.Text;
using Praetor.Api.Config.Schema;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Api.Config;

/// <summary>
/// Rules for the settings taken together. They stand in the order in which operators know the errors (config 7): each method gives the errors one by one,
/// null where a rule holds, and the first error ends the check.
/// </summary>
internal sealed class ConfigRules(AgentConfig config)
{
    /// <summary>The first error of files that are only a part of a configuration.</summary>
    public const string NoDataDirectory = "data_dir cannot be empty";

    private const int SupportedRaftProtocol = 3;
    private const int MaxLabelLength = 63;
    private const int MaxDatacenterNames = 256;
    private const int FileDescriptorReserve = 20;

    private readonly ConfigReader _keys = config.Keys;

    /// <summary>Rules for single keys that hold before any group of settings is read.</summary>
    public static string? CheckKeys(ConfigReader keys) => First(KeyErrors(keys));

    /// <summary>-dev needs no data directory.</summary>
    public static string? CheckDataDirectoryGiven(ConfigReader keys) =>
        !keys.DevMode && keys.Text("data_dir").Length == 0 ? NoDataDirectory : null;

    /// <summary>Reports unknown modes with the other bad values.</summary>
    public void ReportModes()
    {
        if (config.Limits.RequestMode is var mode and not ("disabled" or "permissive" or "enforcing"))
            _keys.Report($"limits.request_limits.mode: invalid mode: {Quoted(mode)}");
        if (config.Limits.State.MemoryPercent is > 99 and var percent)
            _keys.Report($"limits.state.memory_percent cannot be {percent}. Must be between 0 and 99");
        if (config.Dns.RecursorStrategy is var strategy and not ("sequential" or "random"))
            _keys.Report($"dns_config.recursor_strategy: invalid strategy: {Quoted(strategy)}");
    }

    /// <summary>Names consist of few characters.</summary>
    public static string? CheckName(string key, string value, bool canBeEmpty)
    {
        if (value.Length == 0)
            return canBeEmpty ? null : $"{key} cannot be empty";
        return value.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_')
            ? null
            : $"{key} can only contain lowercase alphanumeric, - or _ characters. received: {Quoted(value)}";
    }

    /// <summary>The rules that come before the bad values are reported.</summary>
    public string? CheckMeaning() => First(IdentityErrors().Concat(DnsErrors()).Concat(BootstrapErrors()).Concat(LimitErrors()).Concat(FederationErrors()).Concat(StoreErrors()))
        ?? CheckDuplicateListeners();

    /// <summary>The rules that come last, and the warnings if all of them hold.</summary>
    public string? CheckLast()
    {
        if (First(DefinitionErrors().Concat(ClientErrors())) is { } error)
            return error;
        Warn();
        return null;
    }

    private static string? First(IEnumerable<string?> errors) => errors.FirstOrDefault(static error => error is not null);

    private static IEnumerable<string?> KeyErrors(ConfigReader keys)
    {
        var multiplier = RaftSettings.MultiplierOf(keys);
        if (multiplier is < 1 or > RaftSettings.MaxMultiplier)
            yield return $"performance.raft_multiplier cannot be {multiplier}. Must be between 1 and {RaftSettings.MaxMultiplier}";
        yield return BootstrapEntries.FindError(keys);
        if (keys.BadNetwork("http_config.allow_write_http_from") is { } client)
            yield return $"allow_write_http_from: invalid cidr: {GoAddress.Explained(client)}";
        foreach (var path in new[] { "serf_lan_allowed_cidrs", "serf_wan_allowed_cidrs" })
        {
            if (keys.BadNetwork(path) is { } member)
                yield return $"{path}: invalid CIDR address: {GoAddress.Explained(member)}";
        }

        yield return TlsSettings.CheckPlacement(keys);
        var rate = keys.Number("cache.entry_fetch_rate", double.PositiveInfinity);
        if (rate <= 0)
            yield return $"cache.entry_fetch_rate must be strictly positive, was: {GoText.Float(rate)}";
        var burst = keys.Integer("cache.entry_fetch_max_burst", 2);
        if (burst <= 0)
            yield return $"cache.entry_fetch_max_burst must be strictly positive, was: {burst}";
    }

    private IEnumerable<string?> IdentityErrors()
    {
        var protocol = _keys.Integer("raft_protocol", SupportedRaftProtocol);
        if (protocol != SupportedRaftProtocol)
            yield return $"raft_protocol version {protocol} is not supported by this version of Consul";
        yield return CheckName("datacenter", config.Datacenter, canBeEmpty: false);
        yield return CheckDataDirectoryGiven(_keys);
        yield return First(UiRules.Errors(_keys, config.Http.UiContentPath));
        if (!config.DevMode && File.Exists(config.DataDirectory))
            yield return $"data_dir {Quoted(config.DataDirectory)} is not a directory";
        if (config.NodeName.Length == 0)
            yield return "node_name cannot be empty";
        WarnOfNames();
        if (config is { LocalityZone.Length: > 0, LocalityRegion.Length: 0 })
            yield return "locality is invalid: zone cannot be set without region";
        if (_keys.Text("segment").Length > 0 || _keys.Items("segments").Count > 0)
            yield return "Network segments are not supported in this version of Consul";
    }

    private void WarnOfNames()
    {
        if (!config.NodeName.All(static c => char.IsAsciiLetterOrDigit(c) || c == '-'))
            _keys.Advise($"Node name {Quoted(config.NodeName)} cannot be looked up in DNS: use only letters, digits and dashes");
        else if (config.NodeName.Length > MaxLabelLength)
            _keys.Advise($"Node name {Quoted(config.NodeName)} cannot be looked up in DNS: use at most {MaxLabelLength} bytes");
        if (config.Datacenter.Length > MaxLabelLength || config.Datacenter.Contains('_') || config.Datacenter is not ([not '-', .., not '-'] or [not '-']))
        {
            _keys.Advise($"Datacenter {Quoted(config.Datacenter)} is not a DNS label, which the names in certificates need: "
                + $"use at most {MaxLabelLength} lower-case letters, digits and inner dashes");
        }
    }

    private IEnumerable<string?> DnsErrors()
    {
        if (config.Addresses.Dns.Any(static listener => listener.SocketPath is not null))
            yield return "DNS address cannot be a unix socket";
        if (config.Addresses.Recursors.Any(static recursor => AddressSettings.IsAnyText(HostOf(recursor))))
            yield return "DNS recursor address cannot be 0.0.0.0, :: or [::]";
        string[] reserved = ["service", "connect", "node", "query", "addr", config.Datacenter];
        if (reserved.Any(label => config.Dns.AltDomain.StartsWith(label + ".", StringComparison.OrdinalIgnoreCase)))
            yield return $"alt_domain cannot start with {{{string.Join(',', reserved)}}}";
    }

    /// <summary>Host part of host:port, [v6]:port or a bare host.</summary>
    private static string HostOf(string recursor)
    {
        if (recursor.StartsWith('['))
            return recursor[..(recursor.IndexOf(']', StringComparison.Ordinal) + 1)];
        return recursor.Count(static c => c == ':') == 1 ? recursor.Split(':')[0] : recursor;
    }

    private IEnumerable<string?> BootstrapErrors()
    {
        var expect = config.BootstrapExpect;
        if (_keys.Integer("bootstrap_expect") == 1)
            _keys.Advise("BootstrapExpect is set to 1; this is the same as Bootstrap mode.");
        if (config is { Bootstrap: true, Server: false })
            yield return "'bootstrap = true' requires 'server = true'";
        if (expect < 0)
            yield return $"bootstrap_expect cannot be {expect}. Must be greater than or equal to zero";
        if (expect > 0 && !config.Server)
            yield return "'bootstrap_expect > 0' requires 'server = true'";
        if (expect > 0 && config.DevMode)
            yield return "'bootstrap_expect > 0' not allowed in dev mode";
        if (expect > 0 && config.Bootstrap)
            yield return "'bootstrap_expect > 0' and 'bootstrap = true' are mutually exclusive";
    }

    private IEnumerable<string?> LimitErrors()
    {
        yield return First(config.Addresses.Http.Concat(config.Addresses.Https).Select(CheckSocketPath));
        if (config.Checks.OutputMaxSizeBytes < 1)
            yield return "check_output_max_size must be positive, to discard check output use the discard_check_output flag";
        yield return CheckNotNegative("autopilot.max_trailing_logs", config.Autopilot.MaxTrailingLogs);
        // Both names must fit into the tags of a member.
        if (config.Datacenter.Length + config.PrimaryDatacenter.Length > MaxDatacenterNames)
            yield return $"datacenter and primary_datacenter cannot have more than {MaxDatacenterNames} characters together";
        yield return CheckName("primary_datacenter", _keys.Text("primary_datacenter").ToLowerInvariant(), canBeEmpty: true);
        if (config is { DevMode: false, Http: { UiEnabled: true, UiDirectory.Length: > 0 } })
        {
            yield return "Both the ui_config.enabled and ui_config.dir (or -ui and -ui-dir) were specified, please provide only one.\n"
                + "ui_config.enabled serves the built-in web UI, and ui_config.dir serves your own files.";
        }

        yield return CheckNotNegative("dns_config.udp_answer_limit", config.Dns.UdpAnswerLimit);
        yield return CheckNotNegative("dns_config.a_record_limit", config.Dns.ARecordLimit);
        if (MetadataRules.NodeError(config.NodeMeta) is { } metaError)
            yield return $"node_meta invalid: {metaError}";
        string? keyError = null;
        if (config.EncryptKey.Length > 0)
            Base64Prefix.Decode(Encoding.UTF8.GetBytes(config.EncryptKey), message => keyError = $"encrypt has invalid key: {message}");
        yield return keyError;
    }

    private static string? CheckSocketPath(ListenAddress listener)
    {
        try
        {
            _ = listener.ToEndPoint();
            return null;
        }
        catch (ArgumentException)
        {
            return $"the path of the socket {listener.ToUri()} is empty or too long";
        }
    }

    private static string? CheckNotNegative(string key, int value) => value < 0 ? $"{key} cannot be {value}. Must be greater than or equal to zero" : null;

    private IEnumerable<string?> FederationErrors()
    {
        if (config.Cluster.FederatesThroughGateways)
        {
            if (!config.Server)
                yield return "'connect.enable_mesh_gateway_wan_federation = true' requires 'server = true'";
            if (config.NodeName.Contains('/'))
                yield return "'connect.enable_mesh_gateway_wan_federation = true' requires 'node_name' defined without '/' characters";
            if (_keys.Items("retry_join_wan").Count > 0)
                yield return "'retry_join_wan' is incompatible with 'connect.enable_mesh_gateway_wan_federation = true'";
        }

        if (_keys.Items("primary_gateways").Count > 0 && !config.Server)
            yield return "'primary_gateways' requires 'server = true'";
        if (_keys.Items("primary_gateways").Count > 0 && config.PrimaryDatacenter == config.Datacenter)
            yield return "'primary_gateways' should only be configured in a secondary datacenter";
    }

    private IEnumerable<string?> StoreErrors()
    {
        var oldStore = Path.Join(config.DataDirectory, "mdb");
        if (config.Server && config.DataDirectory.Length > 0 && Directory.Exists(oldStore))
            yield return $"CRITICAL: Deprecated data folder found at {Quoted(oldStore)}! Its format is far too old to be read.";
        if (_keys.Text("raft_logstore.backend", "default") is not ("default" or "boltdb" or "wal"))
            yield return "raft_logstore.backend must be one of 'boltdb' or 'wal'";
        var segmentMb = _keys.Integer("raft_logstore.wal.segment_size_mb", 64);
        if (segmentMb < 1)
            yield return "raft_logstore.wal.segment_size_mb cannot be less than 1MB";
        if (segmentMb > 1024)
            yield return "raft_logstore.wal.segment_size_mb cannot be greater than 1024 (1GiB)";
    }

    private string? CheckDuplicateListeners()
    {
        var used = new Dictionary<string, string>(StringComparer.Ordinal);
        var addresses = config.Addresses;
        List<(string, string)> all =
        [
            .. addresses.Dns.Select(static listener => ("DNS", listener.ToString())),
            .. addresses.Http.Select(static listener => ("HTTP", listener.ToString())),
            .. addresses.Https.Select(static listener => ("HTTPS", listener.ToString())),
            ("RPC Advertise", addresses.RpcAdvertise.ToString()),
            ("Serf Advertise LAN", new IPEndPoint(addresses.Advertise, config.Ports.SerfLan).ToString()),
        ];
        if (config.Ports.SerfWan > 0)
            all.Add(("Serf Advertise WAN", new IPEndPoint(addresses.AdvertiseWan, config.Ports.SerfWan).ToString()));
        foreach (var (name, address) in all)
        {
            if (!used.TryAdd(address, name))
                return $"{name} address {address} already configured for {used[address]}";
        }

        return null;
    }

    private IEnumerable<string?> DefinitionErrors()
    {
        foreach (var service in config.Registrations.Services)
        {
            if (ServiceBlock.Validate(service) is { } error)
                yield return $"service {Quoted(service.Service.Name)}: {error}";
        }

        foreach (var check in config.Registrations.Checks)
        {
            if (CheckRules.Validate(check) is { } error)
                yield return $"check {Quoted(check.Name)}: {error}";
        }
    }

    private IEnumerable<string?> ClientErrors()
    {
        if (config.Mesh.CaProvider is not ("" or "consul" or "vault" or "aws-pca"))
            yield return $"{config.Mesh.CaProvider} is not a valid CA provider";
        if (config.Mesh.Proxy is not ("built-in" or "external"))
            yield return "connect.proxy must be \"built-in\" or \"external\"";
        if (!config.Mesh.ProxyPaths.All(Path.IsPathFullyQualified))
            yield return "connect.proxy_paths must be absolute paths";
        if (!config.Mesh.VaultPaths.All(Path.IsPathFullyQualified))
            yield return "connect.vault_paths must be absolute paths";
        if (config.Mesh.DrainTime.TotalHours is < 0 or > 24)
            yield return "connect.drain_time must be between 0s and 24h";
        if (config.Mesh.HandoverTime.TotalMinutes is < 0 or > 10)
            yield return "connect.handover_time must be between 0s and 10m";
        if (config.Mesh.TcpIdleTimeout < TimeSpan.Zero)
            yield return "connect.tcp_idle_timeout must not be negative";
        if (config is { Server: true, Enrollment.AutoEncrypt: true })
            yield return "auto_encrypt.tls can only be used on a client.";
        if (config is { Server: false, Enrollment.AllowsAutoEncrypt: true })
            yield return "auto_encrypt.allow_tls can only be used on a server.";
        if (config.Server && config.Cluster.AdvertiseReconnectTimeout > TimeSpan.Zero)
            yield return "advertise_reconnect_timeout can only be used on a client";
        var connections = config.Limits.HttpMaxConnsPerClient;
        if (connections > 0 && FileDescriptorLimit() is { } limit && limit < connections + FileDescriptorReserve)
            yield return $"system allows a max of {limit} file descriptors, but limits.http_max_conns_per_client: {connections} needs at least {connections + FileDescriptorReserve}";
        yield return First(config.Enrollment.Errors(config));
    }

    /// <summary>The soft limit on open files; null where the system does not publish it.</summary>
    private static long? FileDescriptorLimit()
    {
        const string Limits = "/proc/self/limits";
        if (!OperatingSystem.IsLinux() || !File.Exists(Limits))
            return null;
        var line = File.ReadLines(Limits).FirstOrDefault(static line => line.StartsWith("Max open files", StringComparison.Ordinal)) ?? "";
        return line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, _, _, var soft, ..] && long.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) ? limit : null;
    }

    private void Warn()
    {
        var expect = config.BootstrapExpect;
        if (config.Server && expect == 2)
            _keys.Advise("bootstrap_expect = 2: the cluster stops when either server fails. Run 3 servers");
        if (config.Server && expect > 2 && expect % 2 == 0)
            _keys.Advise($"bootstrap_expect is even number: {expect} servers survive no more failures than {expect - 1}");
        if (config is { Server: true, Bootstrap: true })
            _keys.Advise("bootstrap = true: do not enable unless necessary");
        if (config.Server && expect > 1)
            _keys.Advise($"bootstrap_expect > 0: expecting {expect} servers");
        if (AuthoritySettings.ClusterIdOf(config.Mesh.CaSettings) is null)
            _keys.Warnings.Ignore("connect.ca_config.cluster_id is not a UUID and is ignored");
        // A blocking query may wait a sixteenth longer than it asks for.
        if (config.Http.Timeouts is { Write.Ticks: > 0 } timeouts && timeouts.Write <= config.MaxQueryTime * (17.0 / 16))
            _keys.Advise("http_config.write_timeout leaves no room for max_query_time: blocking queries that wait longer are cut off");
        if (!config.Server && _keys.Flag("rpc.enable_streaming"))
            _keys.Warnings.NoEffect("rpc.enable_streaming", "rpc.enable_streaming = true has no effect when not running in server mode");
        if (config is { Checks.ScriptsFromRemote: true, Acl.Enabled: false, Http.AllowWriteFrom.Count: 0 })
        {
            _keys.Advise("enable_script_checks is DANGEROUS here: anyone who reaches the HTTP API can run commands on this machine. "
                + "Use enable_local_script_checks, or restrict callers with ACLs or http_config.allow_write_http_from");
        }

        if (config is { Server: true, Acl.Enabled: true } && !IPAddress.IsLoopback(config.Addresses.Bind) && !(config.Tls.InternalRpc.VerifyIncoming && config.Tls.VerifyServerHostname))
        {
            _keys.Advise("acl.enabled protects the server port only with tls.internal_rpc.verify_incoming and "
                + "tls.internal_rpc.verify_server_hostname: "
                + "without them, any program that can connect to it can act as a server, and needs no token");
        }

        WarnOfHosts();
        foreach (var rule in _keys.List("telemetry.prefix_filter"))
        {
            if (rule.Length == 0)
                _keys.Warnings.Ignore("Cannot have empty filter rule in prefix_filter");
            else if (rule[0] is not ('+' or '-'))
                _keys.Warnings.Ignore($"Filter rule must begin with either '+' or '-': {Quoted(rule)}");
        }
    }

    /// <summary>Where a key takes host names, a mistyped address passes as one (config 3).</summary>
    private void WarnOfHosts()
    {
        foreach (var key in (string[])["retry_join", "retry_join_wan", "primary_gateways", "recursors", "auto_config.server_addresses"])
        {
            // An address to join may begin with the name of a node. A line for a cloud has no host.
            foreach (var text in _keys.List(key).Where(static text => !text.Contains('=')))
            {
                var address = text[(text.IndexOf('/') + 1)..];
                if (GoAddress.Ambiguity(address) is { } reason)
                    _keys.Warnings.Ignore($"{key}: an address is not used: {reason}");
                else
                    WarnOf(key, address);
            }
        }

        string[] others =
        [
            "telemetry.statsd_address", "telemetry.statsite_address", "telemetry.dogstatsd_addr", "telemetry.traces.endpoint",
            "ui_config.metrics_proxy.base_url", "connect.ca_config.address", "connect.ca_config.Address",
        ];
        foreach (var key in others)
            WarnOf(key, _keys.Text(key));
        foreach (var service in config.Registrations.Services)
            WarnOf($"service {Quoted(service.Service.Name)}", service.Service.Address);
        foreach (var check in config.Registrations.Checks.Concat(config.Registrations.Services.SelectMany(static each => each.Checks)))
            WarnOf($"check {Quoted(check.Name)}", check.Http, check.Tcp, check.Udp, check.Grpc, check.H2Ping);

        void WarnOf(string place, params string[] texts)
        {
            foreach (var doubt in texts.Select(static text => GoAddress.Doubt(text)).OfType<string>())
                _keys.Advise($"{place}: {doubt}");
        }
    }

    private static string Quoted(string text) => GoQuote.Quote(text);
}
