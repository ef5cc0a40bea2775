namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>The profiles in the shared files of AWS, <c>config</c> and <c>credentials</c>.</summary>
internal sealed class AwsProfiles
{
    private static readonly char[] s_space = [' ', '\t'];

    private readonly Dictionary<string, Dictionary<string, string>> _profiles = new(StringComparer.Ordinal);

    /// <summary>Reads the texts of both files. A setting in <paramref name="credentials"/> replaces that of the same profile.</summary>
    public AwsProfiles(string config, string credentials)
    {
        Read(config, isConfig: true);
        Read(credentials, isConfig: false);
    }

    /// <summary>The settings of a profile, without empty ones; null if no file has it.</summary>
    public IReadOnlyDictionary<string, string>? Find(string name) => _profiles.GetValueOrDefault(name);

    private void Read(string text, bool isConfig)
    {
        Dictionary<string, string>? profile = null;
        var nestedBelow = int.MaxValue;
        foreach (var raw in text.Split('\r', '\n'))
        {
            var line = raw.Trim();
            var indent = raw.Length - raw.TrimStart().Length;
            if (line.Length == 0 || line[0] is '#' or ';')
                continue;
            if (line[0] == '[')
            {
                (profile, nestedBelow) = (Open(line[1..].Split(']')[0].Trim(), isConfig), int.MaxValue);
                continue;
            }

            var separator = line.AsSpan().IndexOfAny('=', ':');
            if (profile is null || separator <= 0 || indent > nestedBelow)
                continue;
            var (key, value) = (line[..separator].TrimEnd(), line[(separator + 1)..]);
            // A command keeps its quotes and signs for the shell.
            value = key.Equals("credential_process", StringComparison.OrdinalIgnoreCase) ? value.Trim() : Unquote(WithoutComment(value));
            // A key without a value, such as "s3 =", begins indented settings for one service.
            nestedBelow = value.Length == 0 ? indent : int.MaxValue;
            if (value.Length > 0)
                profile[key] = value;
        }
    }

    /// <summary>The profile that a section belongs to; null for other sections, such as <c>[sso-session x]</c>.</summary>
    private Dictionary<string, string>? Open(string section, bool isConfig)
    {
        if (isConfig && section != "default")
        {
            if (section.Split(s_space, 2, StringSplitOptions.TrimEntries) is not ["profile", var name])
                return null;
            section = Unquote(name);
        }

        _profiles.TryAdd(section, new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase));
        return _profiles[section];
    }

    private static string WithoutComment(string value)
    {
        for (var at = 1; at < value.Length; at++)
        {
            if (value[at] is '#' or ';' && char.IsWhiteSpace(value[at - 1]))
                return value[..at].Trim();
        }

        return value.Trim();
    }

    private static string Unquote(string value) => value is ['"', .., '"'] or ['\'', .., '\''] ? value[1..^1] : value;
}
