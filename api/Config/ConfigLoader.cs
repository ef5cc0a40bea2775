using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Config;

/// <summary>Loads the agent's configuration. Entry of this room.</summary>
public static class ConfigLoader
{
    /// <summary>Reads all sources, merges and validates them. No file stays open.</summary>
    public static ConfigLoad Load(ConfigInput input, HostFacts host)
    {
        var warnings = new List<string>(input.FlagWarnings);
        AgentConfig? config = null;
        var error = ConfigSources.Merge(input, warnings, out var merged) ?? Read(new ConfigReader(merged, input.DevMode, host, warnings), out config);
        return new ConfigLoad(error is null ? config : null, error, warnings);
    }

    /// <summary>The configuration that is in effect when an agent that started with one has reloaded another.</summary>
    internal static AgentConfig AfterReload(AgentConfig running, AgentConfig loaded)
    {
        var keys = new ConfigReader(ReloadableKeys.InEffect(running.Keys.Root, loaded.Keys.Root), running.DevMode, running.Keys.Host, []);
        _ = AddressSettings.Read(keys, running.Ports, out AddressSettings? addresses);
        // An automatic reload leaves out changes of security settings, so the keys do not tell which of those apply.
        return new AgentConfig(keys, running.Ports, addresses ?? running.Addresses) { NodeId = running.NodeId, Tls = loaded.Tls };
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
        ConfigRules.ReportModes(keys);
        return keys.Errors.Count > 0 ? ServiceRules.Combine(keys.Errors) : rules.CheckLast();
    }
}
