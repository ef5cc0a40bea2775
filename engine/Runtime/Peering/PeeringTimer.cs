using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Praetor.Runtime.Peering;

/// <summary>Measures one operation until it is disposed (datacenters 6.8).</summary>
internal sealed class PeeringTimer(Meter meter, string operation) : IDisposable
{
    private readonly long _started = Stopwatch.GetTimestamp();

    /// <summary>The meter returns the same histogram for the same name.</summary>
    // Timer peering.{generate_token,establish,exchange_secret,read,list,delete}: That operation on a peering.
    public void Dispose() => meter.CreateHistogram<double>($"peering.{operation}", "ms").Record(Stopwatch.GetElapsedTime(_started).TotalMilliseconds);
}
