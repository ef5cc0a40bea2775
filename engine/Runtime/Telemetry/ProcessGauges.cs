using System.Diagnostics.Metrics;

namespace Praetor.Runtime.Telemetry;

/// <summary>What the process tells of its memory and threads (config 8), in the terms of this runtime: goroutines are threads of the pool and work that waits for one. It does not count single objects.</summary>
public static class ProcessGauges
{
    /// <summary>Adds the instruments to a meter.</summary>
    public static void Create(Meter meter, string version)
    {
        // Gauge: Bytes of the managed heap.
        meter.CreateObservableGauge("runtime.alloc_bytes", static () => GC.GetTotalMemory(forceFullCollection: false));
        // Gauge: Bytes of resident memory.
        meter.CreateObservableGauge("runtime.sys_bytes", static () => ProcessUsage.MemoryBytes().Resident);
        // Gauge: Threads of the pool, plus the work that waits for one.
        meter.CreateObservableGauge("runtime.num_goroutines", static () => ThreadPool.ThreadCount + ThreadPool.PendingWorkItemCount);
        // Gauge: Nanoseconds of all pauses of the garbage collector since the start.
        meter.CreateObservableGauge("runtime.total_gc_pause_ns", static () => (long)GC.GetTotalPauseDuration().TotalNanoseconds);
        // Gauge: Garbage collections since the start.
        meter.CreateObservableGauge("runtime.total_gc_runs", static () => (long)GC.CollectionCount(0));
        // Gauge version [version, pre_release]: Always 1; the label is the version of Consul that the agent reports.
        meter.CreateObservableGauge("version", () => new Measurement<long>(1, KeyValuePair.Create<string, object?>("version", version), KeyValuePair.Create<string, object?>("pre_release", "")));
    }
}
