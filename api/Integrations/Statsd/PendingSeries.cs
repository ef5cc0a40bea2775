using Praetor.Runtime.Telemetry;

namespace Praetor.Api.Integrations.Statsd;

/// <summary>
/// The measurements of one series since the last send, in bounded memory: a counter's sum, a gauge's last value, or a uniform sample of a
/// timer's values. Not thread-safe.
/// </summary>
internal sealed class PendingSeries(MetricKind kind)
{
    /// <summary>Lines of one timer in a send. Longer bursts overflow the receive buffer of a daemon, which drops them unseen.</summary>
    public const int MaxSamples = 128;

    private readonly List<double> _values = [];

    /// <summary>Number of measurements.</summary>
    public long Count { get; private set; }

    /// <summary>Number of lines to send.</summary>
    public int Lines => _values.Count;

    /// <summary>Adds a measurement.</summary>
    public void Add(double value)
    {
        Count++;
        if (_values.Count < (kind == MetricKind.Sample ? MaxSamples : 1))
            _values.Add(value);
        else if (kind != MetricKind.Sample)
            _values[0] = kind == MetricKind.Counter ? _values[0] + value : value;
        else if (Random.Shared.NextInt64(Count) is var slot and < MaxSamples)
            _values[(int)slot] = value;
    }

    /// <summary>The value of a line.</summary>
    public double ValueOf(int line) => _values[line];

    /// <summary>Number of measurements that a line stands for. The weights add up to the exact count.</summary>
    public long WeightOf(int line) => (Count / Lines) + (line < Count % Lines ? 1 : 0);
}
