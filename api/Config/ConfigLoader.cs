using System.Net;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Config;

/// <summary>Loads the agent's configuration. Entry of this room.</summary>
public static class ConfigLoader
{
    /// <summary>The top-level keys that say who the agent is, where it listens for clients, and whom it lets in.</summary>
    private static readonly HashSet<string> s_listenerKeys =
    [
        "addresses", "alt_domain", "auto_config", "auto_encrypt", "auto_reload_config", "ca_file", "ca_path", "cert_file", "client_addr",
        "data_dir", "domain", "http_config", "key_file", "limits", "log_json", "log_level", "pid_file", "ports", "tls", "tls_cipher_suites",
        "tls_min_version", "unix_sockets", "verify_incoming", "verify_incoming_https", "datacenter", "node_name",
    ];

    /// <summary>Reads all sources, merges and validates them. No file stays open.</summary>
    public static ConfigLoad Load(ConfigInput input, HostFacts host)
    {
        var warnings = new ConfigWarnings();
        AgentConfig? config = null;
        var error = ConfigSources.Merge(input, warnings, out var merged);
        FormerConsul.Translate(merged, warnings);
        error ??= Read(new ConfigReader(merged, input.DevMode, host, warnings), out config);
        return new ConfigLoad(error is null ? config : null, error, [.. input.FlagWarnings, .. warnings.Texts]);
    }

    /// <summary>Reads only the settings of the listeners for clients (cli 7.5). Other keys cannot make it fail.</summary>
    public static ConfigLoad LoadListeners(ConfigInput input, HostFacts host)
    {
        if (ConfigSources.Merge(input with { OnlyKeys = s_listenerKeys }, [], out ConfigValue merged) is { } unreadable)
            return new ConfigLoad(null, unreadable, []);
        // No listener needs the address of the node, so none is looked for.
        merged.Set("bind_addr", ConfigValue.Of(Core.Hosts.Loopback4));
        var keys = new ConfigReader(merged, input.DevMode, host, []);
        var ports = new PortSettings(keys);
        string? error = AddressSettings.Read(keys, ports, out AddressSettings? addresses);
        AgentConfig? config = error is null ? new AgentConfig(keys, ports, addresses!) : null;
        // A network that is left out could leave the list empty, which allows all.
        if (keys.BadNetwork("http_config.allow_write_http_from") is { } network)
            keys.Report($"allow_write_http_from: invalid cidr: {network}");
        error ??= keys.Errors.Count > 0 ? MultiError.Of(keys.Errors) : null;
        return new ConfigLoad(error is null ? config : null, error, []);
    }

    /// <summary>Reads only the stanza kubernetes, for a sync without an agent. Returns null or the error.</summary>
    public static string? LoadKubernetes(ConfigInput input, ConfigWarnings warnings, out KubernetesSettings settings)
    {
        string? error = ConfigSources.Merge(input with { UsedKeys = ["kubernetes"] }, warnings, out ConfigValue merged);
        var keys = new ConfigReader(merged, devMode: false, new HostFacts("", static () => []), []);
        settings = new KubernetesSettings(keys);
        return error ?? (keys.Errors.Count > 0 ? MultiError.Of(keys.Errors) : null);
    }

    /// <summary>Returns the defaults, on a host without a name. Nothing is read.</summary>
    public static AgentConfig Empty()
    {
        var keys = new ConfigReader(ConfigValue.NewObject(), devMode: false, new HostFacts("", static () => []), []);
        var ports = new PortSettings(keys);
        return new AgentConfig(keys, ports, new AddressSettings(keys, ports, IPAddress.Any, IPAddress.Any, IPAddress.Any, []));
    }

    /// <summary>The configuration that is in effect when an agent that started with one has reloaded another.</summary>
    internal static AgentConfig AfterReload(AgentConfig running, AgentConfig loaded)
    {
        var keys = new ConfigReader(ReloadableKeys.InEffect(running.Keys.Root, loaded.Keys.Root), running.DevMode, running.Keys.Host, []);
        _ = AddressSettings.Read(keys, running.Ports, out AddressSettings? addresses);
        // An automatic reload leaves out changes of security settings, so the keys do not tell which of those apply.
        return new AgentConfig(keys, running.Ports, addresses ?? running.Addresses)
        {
            NodeId = running.NodeId,
            DataDirectory = running.DataDirectory,
            Tls = loaded.Tls,
        };
    }

    /// <summary>Operators know the errors in this order (config 7). Bad values are collected meanwhile, and reported together before the last rules.</summary>
    private static string? Read(ConfigReader keys, out AgentConfig? config)
    {
        config = null;
        AddressSettings? addresses = null;
        var ports = new PortSettings(keys);
        if ((ports.Check(keys) ?? AddressSettings.Read(keys, ports, out addresses) ?? ConfigRules.CheckKeys(keys)) is { } early)
            return early;
        config = new AgentConfig(keys, ports, addresses!);
        var rules = new ConfigRules(config);
        if (rules.CheckMeaning() is { } error)
            return error;
        TlsSettings.ReportValues(keys);
        rules.ReportModes();
        return keys.Errors.Count > 0 ? MultiError.Of(keys.Errors) : rules.CheckLast();
    }
}
