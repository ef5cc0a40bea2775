using Praetor.Api.Config.Schema;
using Praetor.Core.Codec;

namespace Praetor.Api.Config;

/// <summary>A file that lines are appended to, and that is renamed when it is too old or too large.</summary>
/// <param name="Path">Where it is.</param>
/// <param name="RotateDuration">Greatest age; zero means no limit.</param>
/// <param name="RotateBytes">Greatest size; 0 means no limit.</param>
/// <param name="RotateMaxFiles">Renamed files that stay; 0 keeps all files, -1 keeps none.</param>
/// <param name="Mode">Rights of a new file.</param>
public sealed record LogFile(string Path, TimeSpan RotateDuration, long RotateBytes, int RotateMaxFiles, UnixFileMode Mode);

/// <summary>The audit log, with the keys of Consul Enterprise. Off by default.</summary>
public sealed class AuditSettings
{
    private const int DefaultMode = 0b110_000_000, MaxMode = 0b111_111_111;

    /// <summary>Reads the keys. Faults are warnings, because Consul without Enterprise starts with any sinks.</summary>
    public AuditSettings(ConfigReader keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        List<LogFile> sinks = [];
        foreach ((string name, ConfigValue sink) in keys.Root.FindPath("audit.sink")?.Members ?? [])
        {
            if (Read(sink, out string problem) is { } file)
                sinks.Add(file);
            else
                keys.Warnings.Ignore($"audit.sink[{name}] is ignored: {problem}");
        }

        (Sinks, Enabled) = (sinks, keys.Flag("audit.enabled") && sinks.Count > 0);
        if (keys.Flag("audit.enabled") && !Enabled)
            keys.Warnings.NoEffect("audit.enabled", "audit.enabled has no effect: without a usable audit.sink no audit log is written");
    }

    [Setting("audit.enabled", "Writes each HTTP request to the audit log, which needs a sink.")]
    public bool Enabled { get; }

    [Setting("audit.sink", "Files of the audit log, by name; each needs `path`, and `rotate_duration` or `rotate_bytes`.",
        Type = ConfigType.BlockMap)]
    public IReadOnlyList<LogFile> Sinks { get; }

    private static LogFile? Read(ConfigValue sink, out string problem)
    {
        string Text(string key, string unset = "") => sink.Find(key)?.AsString ?? unset;
        long Number(string key) => (long)(sink.Find(key)?.AsNumber ?? 0);
        List<string> problems = [];
        foreach ((string key, string only) in new[] { ("type", "file"), ("format", "json"), ("delivery_guarantee", "best-effort") })
        {
            if (Text(key, only) != only)
                problems.Add($"{key} must be \"{only}\"");
        }

        long nanoseconds = 0;
        if (Text("rotate_duration") is { Length: > 0 } text && !GoDuration.TryParse(text, out nanoseconds, out _))
            problems.Add("rotate_duration must be a duration such as \"24h\"");
        else if (nanoseconds <= 0 && Number("rotate_bytes") <= 0)
            problems.Add("rotate_duration or rotate_bytes must be set");
        if (Text("path").Length == 0)
            problems.Add("path must be set");
        int mode = Text("mode").Length == 0 ? DefaultMode : 0;
        foreach (char digit in Text("mode"))
            mode = digit is >= '0' and <= '7' && mode <= MaxMode ? (mode * 8) + digit - '0' : int.MaxValue;
        if (mode > MaxMode)
            problems.Add("mode must be an octal number such as \"0600\"");
        problem = string.Join("; ", problems);
        int files = (int)Math.Clamp(Number("rotate_max_files"), -1, int.MaxValue);
        return problems.Count > 0
            ? null
            : new LogFile(Text("path"), GoDuration.ToTimeSpan(nanoseconds), Number("rotate_bytes"), files, (UnixFileMode)mode);
    }
}
