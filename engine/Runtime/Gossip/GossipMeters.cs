using System.Diagnostics;
using System.Diagnostics.Metrics;
using Praetor.Core.Gossip;

namespace Praetor.Runtime.Gossip;

/// <summary>Metrics of all pools (config 8). The label "network" identifies the pool. Thread-safe.</summary>
public sealed class GossipMeters
{
    /// <summary>A member that returns within this time after a failure counts as flapping.</summary>
    private static readonly TimeSpan s_flapTime = TimeSpan.FromSeconds(60);

    /// <summary>Maximum number of event names and failed members to keep, because any host can invent names.</summary>
    private const int MaxNames = 1024;

    private readonly Meter _meter;
    private readonly Counter<long> _sent;
    private readonly Counter<long> _received;
    private readonly Counter<long> _exchanges;
    private readonly Counter<long> _exchanged;
    private readonly Counter<long> _accepted;
    private readonly Counter<long> _events;
    private readonly Counter<long> _flapped;
    private readonly Counter<long>[] _figures;
    private readonly Counter<long>?[] _changes;
    private readonly Histogram<double> _probes;
    private readonly Histogram<double> _rounds;
    private readonly Histogram<double> _pushPulls;
    private readonly Histogram<long> _messagesSent;
    private readonly Histogram<long> _messagesReceived;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Counter<long>> _byEvent = new(StringComparer.Ordinal);
    private readonly Dictionary<(PoolKind, string), long> _failedAt = [];
    private readonly long[] _localBytes = new long[3];
    private readonly long[] _remoteBytes = new long[3];

    /// <summary>Creates the instruments in a meter.</summary>
    public GossipMeters(Meter meter)
    {
        Counter<long> Counter(string name, string? unit = null) => meter.CreateCounter<long>(name, unit);
        _meter = meter;
        _sent = Counter("memberlist.udp.sent", "bytes"); // Counter [network]: Bytes of gossip sent by UDP.
        _received = Counter("memberlist.udp.received", "bytes"); // Counter [network]: Bytes of gossip received by UDP.
        _exchanges = Counter("memberlist.tcp.connect"); // Counter [network]: Gossip exchanges by TCP that this agent began.
        _exchanged = Counter("memberlist.tcp.sent", "bytes"); // Counter [network]: Bytes of gossip sent by TCP.
        _accepted = Counter("memberlist.tcp.accept"); // Counter [network]: Gossip connections by TCP that it accepted.
        _events = Counter("serf.events"); // Counter [network]: Events received by gossip.
        _flapped = Counter("serf.member.flap"); // Counter [network]: Members that were back within a minute of failing.
        // Counter memberlist.degraded.probe [network]: Probes that began while this agent was in poor health.
        // Counter memberlist.degraded.timeout [network]: Suspicions that ended with fewer confirmations than wanted.
        // Counter memberlist.msg.{alive,suspect,dead} [network]: Messages that reported a member in that state.
        _figures = [null!, Counter("memberlist.degraded.probe"), Counter("memberlist.degraded.timeout"), Counter("memberlist.msg.alive"), Counter("memberlist.msg.suspect"), Counter("memberlist.msg.dead")];
        // Counter serf.member.{join,update,left,failed} [network]: Members that joined, changed, left or failed.
        _changes = [Counter("serf.member.join"), Counter("serf.member.update"), Counter("serf.member.left"), Counter("serf.member.failed"), null];
        _probes = meter.CreateHistogram<double>("memberlist.probeNode", "ms"); // Timer [network]: One probe of a member.
        _rounds = meter.CreateHistogram<double>("memberlist.gossip", "ms"); // Timer [network]: One round of gossip.
        // Timer [network]: Exchanging the whole list of members with another agent.
        _pushPulls = meter.CreateHistogram<double>("memberlist.pushPullNode", "ms");
        _messagesSent = meter.CreateHistogram<long>("serf.msgs.sent", "bytes"); // Sample [network]: Bytes of a gossip packet sent.
        // Sample [network]: Bytes of a gossip packet received.
        _messagesReceived = meter.CreateHistogram<long>("serf.msgs.received", "bytes");
    }

    internal void Watch(GossipLoop loop)
    {
        KeyValuePair<string, object?> network = Network(loop.Kind);
        // Gauge [network]: 0 while this agent's probes are answered in time; higher is worse.
        _meter.CreateObservableGauge("memberlist.health.score", () => new Measurement<long>(loop.Status.HealthScore, network));
        // Gauge [network, node_state]: Members that are alive, leaving, left or failed.
        _meter.CreateObservableGauge("memberlist.node.instances", () => CountByState(loop, network));
        // Gauge [network]: Messages that wait to be gossiped.
        _meter.CreateObservableGauge("memberlist.queue.broadcasts", () => new Measurement<long>(loop.Status.QueuedRumours, network));
        // Gauge [network]: Bytes that this agent sent in its last gossip exchange by TCP.
        _meter.CreateObservableGauge("memberlist.size.local", () => new Measurement<long>(Volatile.Read(ref _localBytes[(int)loop.Kind]), network));
        // Gauge [network]: Bytes that this agent received in its last gossip exchange by TCP.
        _meter.CreateObservableGauge("memberlist.size.remote", () => new Measurement<long>(Volatile.Read(ref _remoteBytes[(int)loop.Kind]), network));
    }

    internal void Sent(PoolKind pool, int bytes)
    {
        _sent.Add(bytes, Network(pool));
        _messagesSent.Record(bytes, Network(pool));
    }

    internal void Received(PoolKind pool, int bytes)
    {
        _received.Add(bytes, Network(pool));
        _messagesReceived.Record(bytes, Network(pool));
    }

    internal void Accepted(PoolKind pool) => _accepted.Add(1, Network(pool));

    /// <summary>Counts an exchange with a request of this size.</summary>
    internal void Connected(PoolKind pool, int bytes)
    {
        _exchanges.Add(1, Network(pool));
        _exchanged.Add(bytes, Network(pool));
        Volatile.Write(ref _localBytes[(int)pool], bytes);
    }

    /// <summary>Counts an answer of this size.</summary>
    internal void Exchanged(PoolKind pool, long begun, int bytes)
    {
        _pushPulls.Record(Stopwatch.GetElapsedTime(begun).TotalMilliseconds, Network(pool));
        Volatile.Write(ref _remoteBytes[(int)pool], bytes);
    }

    /// <summary>Records the duration of a round.</summary>
    internal void Ticked(PoolKind pool, long begun) => _rounds.Record(Stopwatch.GetElapsedTime(begun).TotalMilliseconds, Network(pool));

    internal void Seen(PoolKind pool, GossipFigure figure)
    {
        if (figure.Kind == GossipFigureKind.Probe)
            _probes.Record(figure.Value, Network(pool));
        else
            _figures[(int)figure.Kind].Add(1, Network(pool));
    }

    internal void Happened(PoolKind pool, PoolEvent happened)
    {
        _events.Add(1, Network(pool));
        Counter<long>? named;
        lock (_gate)
        {
            // Counter serf.events.* [network]: Events of one name, for at most 1,024 names.
            if (!_byEvent.TryGetValue(happened.Name, out named) && _byEvent.Count < MaxNames)
                _byEvent[happened.Name] = named = _meter.CreateCounter<long>($"serf.events.{happened.Name}");
        }

        named?.Add(1, Network(pool));
    }

    internal void Changed(PoolKind pool, in MemberChange change)
    {
        _changes[(int)change.Kind]?.Add(1, Network(pool));
        lock (_gate)
        {
            (PoolKind, string) who = (pool, change.Member.Name);
            if (change.Kind == MemberChangeKind.Joined && _failedAt.Remove(who, out long failedAt) && Stopwatch.GetElapsedTime(failedAt) < s_flapTime)
                _flapped.Add(1, Network(pool));
            else if (change.Kind == MemberChangeKind.Failed && _failedAt.Count < MaxNames)
                _failedAt[who] = Stopwatch.GetTimestamp();
            else if (change.Kind == MemberChangeKind.Reaped)
                _failedAt.Remove(who);
        }
    }

    private static KeyValuePair<string, object?> Network(PoolKind pool) => KeyValuePair.Create<string, object?>("network", pool == PoolKind.Wan ? "wan" : "lan");

    /// <summary>A state without members is 0. If it were left out, Prometheus would get its last count for the time of retention.</summary>
    private static Measurement<long>[] CountByState(GossipLoop loop, KeyValuePair<string, object?> network)
    {
        IReadOnlyList<Member> members = loop.Members;
        Measurement<long> Of(MemberStatus status, string name) =>
            new(members.Count(member => member.Status == status), KeyValuePair.Create<string, object?>("node_state", name), network);
        return
        [
            Of(MemberStatus.Alive, "alive"), Of(MemberStatus.Leaving, "leaving"), Of(MemberStatus.Left, "left"),
            Of(MemberStatus.Failed, "failed"),
        ];
    }
}
