using Praetor.Api.Config.Schema;
using Praetor.Core.Hcl;

namespace Praetor.Api.Config.Sources;

/// <summary>The text of one configuration source.</summary>
/// <param name="Name">Path of the file, or flags-N.hcl; used in errors.</param>
/// <param name="Format">hcl or json.</param>
/// <param name="Text">What it says.</param>
public sealed record ConfigSource(string Name, string Format, string Text)
{
    /// <summary>HCL.</summary>
    public const string Hcl = "hcl";

    /// <summary>JSON.</summary>
    public const string Json = "json";

    /// <summary>Adds a warning for each part of the text that <see cref="Parse(out ConfigValue)"/> drops (config 2.3).</summary>
    internal void WarnOfLosses(ConfigWarnings warnings)
    {
        foreach (string loss in HclLosses.In(Text))
            warnings.Ignore($"{Name}: {loss}");
        // The later value works, so the doctor has nothing to report.
        foreach (string replaced in HclLosses.ReplacedIn(Text))
            warnings.Advise($"{Name}: {replaced}");
    }

    /// <summary>Adds a warning for each top-level key of the parsed text that a command has no use for.</summary>
    internal void WarnOfOtherKeys(ConfigValue parsed, IReadOnlyList<string> used, ConfigWarnings warnings)
    {
        foreach ((string key, _) in parsed.Members)
        {
            if (!used.Contains(key, StringComparer.OrdinalIgnoreCase))
                warnings.Ignore($"{Name}: {key} is ignored, because this command reads only {string.Join(" and ", used)}");
        }
    }

    /// <summary>Reads the text into values.</summary>
    /// <returns>Null with the value, or the detail that follows <c>failed to parse NAME: </c>.</returns>
    internal string? Parse(out ConfigValue value) => Parse(out value, out _);

    /// <summary>The same, with the place of an error in HCL.</summary>
    internal string? Parse(out ConfigValue value, out HclException? cause)
    {
        cause = null;
        // JSON is accepted inside HCL sources.
        return Format == Json || Text.AsSpan().TrimStart().StartsWith("{")
            ? JsonConfigText.Parse(Text, out value)
            : (cause = HclConfigText.Parse(Text, out value))?.Message;
    }
}
