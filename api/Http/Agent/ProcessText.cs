using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Praetor.Api.Http.Agent;

/// <summary>Metrics of the process, under the names that all Prometheus client libraries use. Read from the system for each answer.</summary>
internal static class ProcessText
{
    private const string Handles = "/proc/self/fd";
    private const string Limits = "/proc/self/limits";
    private const string HandleLimit = "Max open files";

    /// <summary>Adds it to an answer.</summary>
    public static void Write(StringBuilder text)
    {
        using var process = Process.GetCurrentProcess();
        Write(text, "process_cpu_seconds_total", "counter", process.TotalProcessorTime.TotalSeconds);
        if (OperatingSystem.IsLinux() && MaxHandles() is { } max)
            Write(text, "process_max_fds", "gauge", max);
        if (OperatingSystem.IsLinux() && Directory.Exists(Handles))
            Write(text, "process_open_fds", "gauge", Directory.EnumerateFileSystemEntries(Handles).Count());
        Write(text, "process_resident_memory_bytes", "gauge", process.WorkingSet64);
        Write(text, "process_start_time_seconds", "gauge", (process.StartTime.ToUniversalTime() - DateTime.UnixEpoch).TotalSeconds);
        Write(text, "process_time_seconds", "gauge", TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() / 1000.0);
        Write(text, "process_virtual_memory_bytes", "gauge", process.VirtualMemorySize64);
    }

    private static void Write(StringBuilder text, string name, string type, double value) => text.Append(CultureInfo.InvariantCulture,
        $"# HELP {name} {name}\n# TYPE {name} {type}\n{name} {value:R}\n");

    /// <summary>The soft limit; null where the system does not tell, or sets none.</summary>
    private static long? MaxHandles()
    {
        if (!File.Exists(Limits) || File.ReadLines(Limits).FirstOrDefault(static line => line.StartsWith(HandleLimit, StringComparison.Ordinal)) is not { } limit)
            return null;
        string soft = limit[HandleLimit.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0];
        return long.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out long handles) ? handles : null;
    }
}
