namespace Praetor.Runtime.Mesh.Local;

/// <summary>The place of one certificate in the gauges, for a service or a proxy. Thread-safe.</summary>
/// <param name="service">Name of its service.</param>
/// <param name="gauges">The gauges. Optional.</param>
public sealed class LeafGauge(string service, LeafGauges? gauges) : IDisposable
{
    /// <summary>Name of its service.</summary>
    public string Service => service;

    /// <summary>Guarded by the lock of the gauges.</summary>
    internal (DateTimeOffset End, bool HasFailed) Shown { get; set; }

    /// <summary>Guarded by the lock of the gauges. An attempt may end after its certificate was dropped.</summary>
    internal bool IsRemoved { get; set; }

    /// <summary>Shows the end of the certificate in use, and how the last attempt has ended.</summary>
    public void Show(DateTimeOffset end, bool hasFailed) => gauges?.Set(this, end, hasFailed);

    /// <summary>Takes it out of the gauges.</summary>
    public void Dispose() => gauges?.Remove(this);
}
