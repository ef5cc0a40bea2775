using System.Diagnostics.Metrics;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>The gauges of all certificates that an agent keeps current for services and proxies (config 8). Thread-safe.</summary>
public sealed class LeafGauges
{
    private readonly Lock _gate = new();
    private readonly HashSet<LeafGauge> _leaves = [];

    /// <summary>Adds the gauges. Where a service has several certificates, the worst counts.</summary>
    public void Observe(Meter meter, string datacenter, TimeProvider time)
    {
        // Gauge [datacenter, namespace, service]: Seconds until the first certificate of a service and its proxies ends.
        meter.CreateObservableGauge("leaf-certs.cert_expiry",
            () => Measure(datacenter, leaf => (long)(leaf.Shown.End - time.GetUtcNow()).TotalSeconds, sign: -1));
        // Gauge [datacenter, namespace, service]: 1 if the last renewal of a service's certificate failed, otherwise 0.
        meter.CreateObservableGauge("leaf-certs.cert_renewal_failure",
            () => Measure(datacenter, static leaf => leaf.Shown.HasFailed ? 1 : 0, sign: 1));
    }

    /// <summary>Sets the state of a certificate, and shows it until <see cref="Remove"/>.</summary>
    internal void Set(LeafGauge leaf, DateTimeOffset end, bool hasFailed)
    {
        lock (_gate)
        {
            leaf.Shown = (end, hasFailed);
            if (!leaf.IsRemoved)
                _leaves.Add(leaf);
        }
    }

    /// <summary>The certificate is no longer renewed.</summary>
    internal void Remove(LeafGauge leaf)
    {
        lock (_gate)
        {
            leaf.IsRemoved = true;
            _leaves.Remove(leaf);
        }
    }

    /// <summary>With the sign 1 the highest value of a service counts, with -1 the lowest.</summary>
    private Measurement<long>[] Measure(string datacenter, Func<LeafGauge, long> value, int sign)
    {
        var worst = new Dictionary<string, LeafGauge>(StringComparer.Ordinal);
        lock (_gate)
        {
            foreach (LeafGauge leaf in _leaves)
            {
                if (!worst.TryGetValue(leaf.Service, out LeafGauge? other) || sign * value(leaf) > sign * value(other))
                    worst[leaf.Service] = leaf;
            }

            var all = new Measurement<long>[worst.Count];
            int count = 0;
            foreach (LeafGauge leaf in worst.Values)
            {
                all[count++] = new Measurement<long>(value(leaf), KeyValuePair.Create<string, object?>("datacenter", datacenter),
                    KeyValuePair.Create<string, object?>("namespace", "default"),
                    KeyValuePair.Create<string, object?>("service", leaf.Service));
            }

            return all;
        }
    }
}
