using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Core.Codec;

namespace Praetor.Api.Manual.Generator;

/// <summary>What a <c>Setting</c> attribute declares, as the generator has passed it on.</summary>
/// <param name="Key">Its key; <c>a.{b,c}</c> stands for several.</param>
/// <param name="Members">The way from <see cref="AgentConfig"/> to its value; empty if it has no value of its own.</param>
/// <param name="Default">Words for its default; empty if its value tells it.</param>
/// <param name="Help">Its sentence.</param>
internal sealed record DeclaredSetting(string Key, string Members, string Default, string Help)
{
    public static IReadOnlyList<DeclaredSetting> All { get; } =
    [
        .. AgentSchema.Help.Split('\n').Order(StringComparer.Ordinal).Select(static line => line.Split('\t'))
            .Select(static cells => new DeclaredSetting(cells[0], cells[1], cells[2], cells[3])),
    ];

    /// <summary>The type of its property; null if it has none.</summary>
    public Type? Type => Members.Length == 0 ? null
        : Members.Split('.').Aggregate(typeof(AgentConfig), static (type, name) => type.GetProperty(name)!.PropertyType);

    /// <summary>Returns its value as it was read, before a getter could change it.</summary>
    public string ValueIn(AgentConfig config) => Members.Length == 0 ? "" : Show(Members.Split('.').Aggregate<string, object?>(config,
        static (owner, name) => owner?.GetType().GetField($"<{name}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic)
            is { } field ? field.GetValue(owner) : owner?.GetType().GetProperty(name)!.GetValue(owner)));

    public static ConfigField FieldOf(string key) => key.Split('.').Aggregate(
        new ConfigField("", ConfigType.Block, AgentSchema.Root), static (outer, name) => outer.Block!.Find(name)!);

    private static string Show(object? value) => value switch
    {
        null or byte[] => "",
        string text => text,
        bool flag => flag ? "true" : "false",
        TimeSpan time => Regex.Replace(GoDuration.Format(GoDuration.FromTimeSpan(time)), "(?<=h)0m0s$|(?<=m)0s$", ""),
        IEnumerable list => string.Join(',', list.Cast<object>().Select(Show)),
        IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
        _ => value.ToString() ?? "",
    };
}
