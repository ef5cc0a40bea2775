using System.Diagnostics;
using Praetor.Api.Config.Schema;

namespace Praetor.Api.Config;

/// <summary>
/// Declares a key on the property that reads it. The property's type gives the type of the key, and its value in an empty configuration
/// the default. Only the generator reads this attribute: the condition keeps it out of the program.
/// </summary>
/// <param name="key">The path of the key; <c>a.{b,c}</c> declares several. Without it, the first text in the property's value.</param>
/// <param name="help">One sentence for operators, in Markdown.</param>
[Conditional("NEVER")]
[AttributeUsage(AttributeTargets.Property, AllowMultiple = true)]
internal sealed class SettingAttribute(string key, string help) : Attribute
{
    public SettingAttribute(string help) : this("", help)
    {
    }

    public string Key => key;

    public string Help => help;

    /// <summary>True if a reload applies a change.</summary>
    public bool Reloads { get; set; }

    /// <summary>The name in <see cref="DebugConfig"/>. Never give one to a secret.</summary>
    public string Shown { get; set; } = "";

    /// <summary>Of a property with several keys, the member that holds this one. A key without a member is a text.</summary>
    public string Part { get; set; } = "";

    /// <summary>What the key holds, where the property has another type.</summary>
    public ConfigType Type { get; set; }

    /// <summary>Words for a default that depends on other keys or on the machine.</summary>
    public string Default { get; set; } = "";
}
