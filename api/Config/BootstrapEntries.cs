using Praetor.Api.Config.Schema;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Api.Config;

/// <summary>Config entries in configuration files (config 5.4, mesh 3).</summary>
internal static class BootstrapEntries
{
    private const string Key = "config_entries.bootstrap";

    /// <summary>The entries that a new leader writes where they do not exist yet.</summary>
    public static IReadOnlyList<ConfigEntry> Of(ConfigReader keys) =>
        [.. keys.Items(Key).Select(static item => Read(item, out _, out _)).OfType<ConfigEntry>()];

    /// <summary>The first entry that is wrong, with the reason. An entry that needs Consul Enterprise is only a warning.</summary>
    public static string? FindError(ConfigReader keys)
    {
        IReadOnlyList<ConfigValue> items = keys.Items(Key);
        for (int i = 0; i < items.Count; i++)
        {
            if (Read(items[i], out string reason, out bool needsEnterprise) is not null)
                continue;
            if (!needsEnterprise)
                return $"{Key}[{i}]: {reason}";
            keys.Warnings.Ignore($"{Key}[{i}] is not written: {reason.ReplaceLineEndings(" ").Trim()}");
        }

        return null;
    }

    /// <summary>Reads one entry. Returns null with the reason if it cannot be written.</summary>
    private static ConfigEntry? Read(ConfigValue document, out string refusal, out bool needsEnterprise)
    {
        var reader = new DocumentReader(DocumentSource.File);
        var problems = new EntryProblems();
        ConfigEntry? entry = EntryKinds.Read(ConfigBlockValues.ToJson(document), reader, out refusal);
        if (entry is not null)
            refusal = EntryKinds.Refusal(entry, problems) ?? "";
        needsEnterprise = reader.NeedsEnterprise || problems.NeedsEnterprise;
        return refusal.Length == 0 ? entry : null;
    }
}
