using Microsoft.CodeAnalysis;

namespace Praetor.Generators;

/// <summary>One key of the agent's configuration, or several that differ as in <c>a.{b,c}</c>.</summary>
internal sealed class Setting(string key, string help, Location location)
{
    public string Key { get; } = key;

    public string Help { get; } = help;

    public Location Location { get; } = location;

    /// <summary>The members from AgentConfig to its value; empty if it has no value of its own.</summary>
    public string Path { get; set; } = "";

    /// <summary>The name of a ConfigType, or Size.</summary>
    public string Type { get; set; } = "";

    public bool Reloads { get; set; }

    public string Default { get; set; } = "";

    /// <summary>Its name in DebugConfig; empty for none.</summary>
    public string Shown { get; set; } = "";

    /// <summary>The method of DebugConfig that converts its value; empty if none is needed.</summary>
    public string Converter { get; set; } = "";

    public IEnumerable<string> Keys => Key.Split('{', '}') is { Length: 3 } parts
        ? parts[1].Split(',').Select(choice => parts[0] + choice + parts[2])
        : [Key];
}
