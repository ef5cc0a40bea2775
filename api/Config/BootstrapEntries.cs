using Praetor.Api.Config.Schema;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Api.Config;

/// <summary>Config entries in configuration files (config 5.4, mesh 3).</summary>
internal static class BootstrapEntries
{
    private const string Key = "config_entries.bootstrap";

    /// <summary>Parts of the refusals of kinds and fields that only Consul Enterprise has.</summary>
    private static readonly string[] s_enterprise =
        ["consul enterprise", "enterprise-only", "partition\"", "invalid config entry kind: control-plane-request-limit"];

    /// <summary>The entries that a new leader writes where they do not exist yet.</summary>
    public static IReadOnlyList<ConfigEntry> Of(ConfigReader keys) =>
        [.. keys.Items(Key).Select(static item => Read(item, out _)).OfType<ConfigEntry>()];

    /// <summary>The first entry that is wrong, with the reason. An entry that needs Consul Enterprise is only a warning.</summary>
    public static string? FindError(ConfigReader keys)
    {
        IReadOnlyList<ConfigValue> items = keys.Items(Key);
        for (int i = 0; i < items.Count; i++)
        {
            if (Read(items[i], out string reason) is not null)
                continue;
            if (!Array.Exists(s_enterprise, part => reason.Contains(part, StringComparison.OrdinalIgnoreCase)))
                return $"{Key}[{i}]: {reason}";
            keys.Warnings.Ignore($"{Key}[{i}] is not written: {reason.ReplaceLineEndings(" ").Trim()}");
        }

        return null;
    }

    /// <summary>Reads one entry. Returns null with the reason if it cannot be written.</summary>
    private static ConfigEntry? Read(ConfigValue document, out string refusal)
    {
        if (EntryKinds.Read(ConfigBlockValues.ToJson(document), DocumentSource.File, out refusal) is not { } entry)
            return null;
        refusal = EntryKinds.Refusal(entry) ?? "";
        return refusal.Length == 0 ? entry : null;
    }
}
