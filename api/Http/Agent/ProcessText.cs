using System.Diagnostics;
using Praetor.Runtime.Telemetry;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Agent;

/// <summary>Metrics of the process, under the names that all Prometheus client libraries use. Read from the system for each answer.</summary>
internal static class ProcessText
{
    private static readonly Lazy<double> s_startSeconds = new(ReadStartSeconds, LazyThreadSafetyMode.PublicationOnly);

    /// <summary>Adds it to an answer.</summary>
    public static void Write(PooledBuffer text)
    {
        (long residentBytes, long virtualBytes) = ProcessUsage.MemoryBytes();
        PrometheusText.WriteSingle(text, "process_cpu_seconds_total", MetricKind.Counter, Environment.CpuUsage.TotalTime.TotalSeconds);
        if (HandleReserve.LimitOfProcess() is < int.MaxValue and var max)
            WriteGauge(text, "process_max_fds", max);
        if (ProcessUsage.OpenHandles() is { } open)
            WriteGauge(text, "process_open_fds", open);
        WriteGauge(text, "process_resident_memory_bytes", residentBytes);
        WriteGauge(text, "process_start_time_seconds", s_startSeconds.Value);
        WriteGauge(text, "process_time_seconds", TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() / 1000.0);
        WriteGauge(text, "process_virtual_memory_bytes", virtualBytes);
    }

    private static void WriteGauge(PooledBuffer text, string name, double value) =>
        PrometheusText.WriteSingle(text, name, MetricKind.Gauge, value);

    private static double ReadStartSeconds()
    {
        using var process = Process.GetCurrentProcess();
        return (process.StartTime.ToUniversalTime() - DateTime.UnixEpoch).TotalSeconds;
    }
}
