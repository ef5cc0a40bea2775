namespace Praetor.Api.Config.Schema;

/// <summary>Which keys may change while the agent runs (config 4). Pure.</summary>
internal static partial class ReloadableKeys
{
    /// <summary>Keys, each with all that is below it. Those written here have no property.</summary>
    private static readonly string[] s_keys =
    [
        .. Declared(), "limits.state", "cache", "dns_config.prefer_namespace", "acl.tokens.managed_service_provider",
    ];

    /// <summary>Whether a key may change.</summary>
    public static bool Contains(string path) => Array.Exists(s_keys, key =>
        path.StartsWith(key, StringComparison.Ordinal) && (path.Length == key.Length || path[key.Length] == '.'));

    /// <summary>Keys that differ between two configurations and take effect at the next start only; in order of their names.</summary>
    public static IReadOnlyList<string> Pending(ConfigValue running, ConfigValue loaded)
    {
        var pending = new SortedSet<string>(StringComparer.Ordinal);
        Compare("", running, loaded, pending);
        return [.. pending];
    }

    /// <summary>The keys in effect after a reload: the loaded ones where they may change, else those of the start.</summary>
    public static ConfigValue InEffect(ConfigValue running, ConfigValue loaded) => Merge("", running, loaded);

    private static ConfigValue Merge(string path, ConfigValue running, ConfigValue loaded)
    {
        if (running.Kind != ConfigKind.Object && loaded.Kind != ConfigKind.Object)
            return Contains(path) ? loaded : running;
        var merged = ConfigValue.NewObject();
        foreach ((string name, _) in running.Members.Concat(loaded.Members))
        {
            string key = path.Length == 0 ? name : $"{path}.{name}";
            if (merged.Find(name) is not null)
                continue;
            ConfigValue value = Merge(key, running.Find(name) ?? ConfigValue.Null, loaded.Find(name) ?? ConfigValue.Null);
            if (value is not ({ Kind: ConfigKind.Null } or { Kind: ConfigKind.Object, Members.Count: 0 }))
                merged.Set(name, value);
        }

        return merged;
    }

    private static void Compare(string path, ConfigValue running, ConfigValue loaded, SortedSet<string> pending)
    {
        foreach (string name in running.Members.Concat(loaded.Members).Select(static member => member.Key).Distinct(StringComparer.Ordinal))
        {
            string key = path.Length == 0 ? name : $"{path}.{name}";
            ConfigValue one = running.Find(name) ?? ConfigValue.Null;
            ConfigValue other = loaded.Find(name) ?? ConfigValue.Null;
            if (one.Kind == ConfigKind.Object || other.Kind == ConfigKind.Object)
                Compare(key, one, other, pending);
            else if (!Contains(key) && one.ToString() != other.ToString())
                pending.Add(key);
        }
    }
}
