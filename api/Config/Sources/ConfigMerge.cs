using Praetor.Api.Config.Schema;
namespace Praetor.Api.Config.Sources;

/// <summary>Lays one canonical source over another (config 1): scalars replace, lists append, maps overlay, blocks merge key by key. Pure.</summary>
internal static class ConfigMerge
{
    /// <summary>The result of laying <paramref name="later"/> over <paramref name="earlier"/>; neither is changed.</summary>
    public static ConfigValue Merge(ConfigValue earlier, ConfigValue later, ConfigBlock block) =>
        Overlay(earlier, later, (key, before, value) => MergeField(before, value, block.Find(key)!));

    /// <summary>Merges objects without a schema key by key, at every depth.</summary>
    public static ConfigValue Deep(ConfigValue earlier, ConfigValue later) =>
        earlier.Kind == ConfigKind.Object && later.Kind == ConfigKind.Object
            ? Overlay(earlier, later, static (_, before, value) => Deep(before, value))
            : later;

    private static ConfigValue MergeField(ConfigValue earlier, ConfigValue later, ConfigField field) => field.Type switch
    {
        ConfigType.Block => Merge(earlier, later, field.Block!),
        ConfigType.StringList or ConfigType.BlockList or ConfigType.OpaqueList => ConfigValue.OfList(earlier.Items.Concat(later.Items)),
        ConfigType.OpaqueMap when field.Name == BackupSettings.Stanza => Deep(earlier, later),
        ConfigType.StringMap or ConfigType.ListMap or ConfigType.BlockMap or ConfigType.OpaqueMap =>
            Overlay(earlier, later, static (_, _, value) => value),
        _ => later,
    };

    private static ConfigValue Overlay(ConfigValue earlier, ConfigValue later, Func<string, ConfigValue, ConfigValue, ConfigValue> ifInBoth)
    {
        var merged = ConfigValue.OfMembers(earlier.Members);
        foreach (var (key, value) in later.Members)
            merged.Set(key, merged.Find(key) is { } before ? ifInBoth(key, before, value) : value);
        return merged;
    }
}
