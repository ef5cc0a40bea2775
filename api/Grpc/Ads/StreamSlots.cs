using System.Diagnostics.Metrics;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>Keeps the streams of proxies from the catalog within one server's share (dataplane 2.5). Thread-safe.</summary>
internal sealed class StreamSlots : IDisposable
{
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(1);

    private readonly Duties _duties;
    private readonly Func<XdsCapacity> _measure;
    private readonly TimeProvider _time;
    private readonly Counter<long> _drained;
    private readonly ITimer _timer;
    private readonly Lock _gate = new();
    private readonly HashSet<Slot> _taken = [];
    private XdsCapacity _capacity;
    private long _measuredAt;
    private long? _drainedUs;
    private bool _isDisposed;

    /// <param name="measure">Counts proxies and servers. It is called only while there are streams, and by one thread at a time.</param>
    /// <param name="time">Clock.</param>
    /// <param name="meter">Gets the metrics.</param>
    public StreamSlots(Func<XdsCapacity> measure, TimeProvider time, Meter meter)
    {
        _duties = new Duties(time);
        // Counter: Streams of Envoys that were closed to move them to other servers.
        (_measure, _time, _drained) = (measure, time, meter.CreateCounter<long>("xds.server.streamDrained"));
        _timer = _duties.Timer("xDS slots", Check);
        // Gauge: This server's share of the streams of Envoys; NaN without a limit.
        meter.CreateObservableGauge("xds.server.idealStreamsMax", () => _capacity.Limit ?? double.NaN);
    }

    /// <summary>Returns a slot, or null if the server has enough streams.</summary>
    /// <param name="drained">Called on any thread when the stream has lost its slot.</param>
    public Slot? Take(Action drained)
    {
        lock (_gate)
        {
            // The proxy that asks may have been registered since the last check.
            if (_taken.Count == 0 || !_capacity.Admits(_taken.Count))
                Measure();
            if (!_capacity.Admits(_taken.Count))
                return null;
            if (_taken.Count == 0 && !_isDisposed)
                _timer.Change(s_checkInterval, Timeout.InfiniteTimeSpan);
            var slot = new Slot(drained);
            _taken.Add(slot);
            return slot;
        }
    }

    public void Leave(Slot slot)
    {
        lock (_gate)
            _taken.Remove(slot);
    }

    public void Dispose()
    {
        lock (_gate)
            _isDisposed = true;
        _duties.Dispose();
    }

    private void Measure() => (_capacity, _measuredAt) = (_measure(), _time.GetTimestamp());

    private void Check()
    {
        lock (_gate)
        {
            if (_taken.Count == 0 || _isDisposed)
                return;
            if (_time.GetElapsedTime(_measuredAt) >= s_checkInterval / 2)
                Measure();
            long nowUs = _time.GetElapsedTime(0).Ticks / TimeSpan.TicksPerMicrosecond;
            if (_capacity.DrainAt(_taken.Count, nowUs, _drainedUs) <= nowUs)
            {
                Slot slot = _taken.ElementAt(Random.Shared.Next(_taken.Count));
                _taken.Remove(slot);
                _drainedUs = nowUs;
                _drained.Add(1);
                slot.Drain();
            }

            long? nextUs = _capacity.DrainAt(_taken.Count, nowUs, _drainedUs);
            _timer.Change(nextUs is { } at ? TimeSpan.FromMicroseconds(at - nowUs + 999) : s_checkInterval, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>The place of one stream.</summary>
    internal sealed class Slot(Action drained)
    {
        private volatile bool _isDrained;

        public bool IsDrained => _isDrained;

        public void Drain()
        {
            _isDrained = true;
            drained();
        }
    }
}
