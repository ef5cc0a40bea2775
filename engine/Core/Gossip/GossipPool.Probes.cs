using System.Net;
using Praetor.Core.Codec;
using Praetor.Core.Gossip.Coordinates;

namespace Praetor.Core.Gossip;

/// <summary>
/// Failure detection: direct probes, then indirect ones and a probe over a stream (gossip-raft 2; SWIM, section 3.1; Lifeguard, section
/// IV-A).
/// </summary>
public sealed partial class GossipPool
{
    private const int MaxScore = 7;
    private const int MaxRelays = 1024;

    private readonly CoordinateEstimator _coordinates;
    private readonly ProbeOrder _probeOrder;
    private readonly List<Peer> _drawn = [];
    private readonly List<Relay> _relays = [];

    /// <summary>The sequence of the last call of <see cref="Reach"/> for each name that has not answered it.</summary>
    private readonly Dictionary<string, uint> _reaching = new(StringComparer.Ordinal);
    private Probe? _probe;
    private long _nextProbeUs;
    private uint _sequence;
    private int _score;

    private long NextProbeEventUs
    {
        get
        {
            long next = _probe is { } probe ? probe.NextUs : _peers.Count > 1 ? _nextProbeUs : Never;
            foreach (Relay relay in _relays)
                next = Math.Min(next, relay.NackAtUs);
            return next;
        }
    }

    /// <summary>
    /// Probes a member out of turn, in all three ways at once. An answer appears in <see cref="GossipEffects.Reached"/>. Silence has no
    /// effect on the pool.
    /// </summary>
    public void Reach(string name, GossipEffects effects)
    {
        if (!_peers.TryFind(name, out Peer? target))
            return;
        uint sequence = _reaching[name] = ++_sequence;
        PacketWriter packet = PacketFor(MemberMark.Of(target), effects);
        packet.Ping(sequence, target.NameBytes);
        Finish(target.EndPoint, ref packet, effects);
        AskHelpers(target, sequence, effects);
        AskOverStream(ExchangePurpose.Reach, target, _profile.StreamTimeoutMs, effects);
    }

    private void TickProbes(long nowUs, GossipEffects effects)
    {
        TickRelays(nowUs, effects);
        if (_probe is { } probe && nowUs >= probe.NextUs)
        {
            if (probe.IsHelped)
                EndProbe(nowUs, probe, effects);
            else
                AskForHelp(probe, effects);
        }

        if (_probe is null && nowUs >= _nextProbeUs && _peers.Count > 1)
            BeginProbe(nowUs, effects);
    }

    private void BeginProbe(long nowUs, GossipEffects effects)
    {
        _nextProbeUs = nowUs + Us(_profile.ProbeIntervalMs);
        CallTheDead(effects);
        if (_probeOrder.Next(nowUs, _self) is not { } target)
            return;
        if (FormerOwnerOf(nowUs, target) is { } former)
            CallGone(target, former.Incarnation, former.Facts, effects);
        if (_score > 0)
            effects.Count(GossipFigureKind.DegradedProbe);
        long deadlineUs = nowUs + (Us(_profile.ProbeIntervalMs) * (_score + 1));
        _probe = new Probe(target, ++_sequence, nowUs, Math.Min(deadlineUs, nowUs + Us(_profile.ProbeTimeoutMs)), deadlineUs);
        PacketWriter packet = PacketFor(MemberMark.Of(target), effects);
        // Put the suspicion into the same packet, before the probe, so that the suspect's answer carries its refutation (Lifeguard's buddy
        // system).
        if (target.State == SwimState.Suspect)
            packet.Accuse(GossipMessage.Suspect, target.Incarnation, target.NameBytes, _self.NameBytes);
        // The same for an old leave of a member that has returned.
        else if (target.Status == MemberStatus.Leaving)
            packet.Intent(GossipMessage.LeaveIntent, target.IntentTime, target.NameBytes, prune: false);
        packet.Ping(_sequence, target.NameBytes);
        Finish(target.EndPoint, ref packet, effects);
    }

    /// <summary>
    /// Sometimes notifies a dead member. After a partition, both sides find each other within seconds, although neither probes the other.
    /// </summary>
    private void CallTheDead(GossipEffects effects)
    {
        if (DrawOneOfTheGone(static peer => peer.State == SwimState.Dead) is { } dead)
            CallGone(dead, dead.Incarnation, dead.Facts, effects);
    }

    /// <summary>Notifies a member that it is considered dead. If it is alive, its answer refutes that.</summary>
    private void CallGone(Peer gone, ulong incarnation, PeerFacts at, GossipEffects effects)
    {
        PacketWriter packet = PacketFor(MemberMark.Of(gone.NameBytes, at), effects);
        packet.Accuse(GossipMessage.Dead, incarnation, gone.NameBytes, _self.NameBytes);
        packet.Ping(++_sequence, gone.NameBytes);
        Finish(at.EndPoint, ref packet, effects);
    }

    private void AskForHelp(Probe probe, GossipEffects effects)
    {
        probe.IsHelped = true;
        probe.NextUs = probe.DeadlineUs;
        probe.NacksDue = AskHelpers(probe.Target, probe.Sequence, effects);
        int timeoutMs = (int)Math.Max(1, (probe.DeadlineUs - probe.SentUs) / 1000);
        probe.StreamToken = AskOverStream(ExchangePurpose.Probe, probe.Target, timeoutMs, effects);
    }

    /// <summary>Asks other members to ping the target, and returns their number.</summary>
    private int AskHelpers(Peer target, uint sequence, GossipEffects effects)
    {
        _drawn.Clear();
        _peers.Draw(_random, _profile.IndirectChecks, _drawn, (Self: _self, Target: target), static (peer, state) =>
            peer != state.Self && peer != state.Target && peer.State == SwimState.Alive);
        foreach (Peer helper in _drawn)
        {
            PacketWriter packet = PacketFor(MemberMark.Of(helper), effects);
            packet.PingRequest(sequence, target.NameBytes, target.EndPoint);
            Finish(helper.EndPoint, ref packet, effects);
        }

        return _drawn.Count;
    }

    private void EndProbe(long nowUs, Probe probe, GossipEffects effects)
    {
        _probe = null;
        Timed(nowUs, probe, effects);
        if (probe.IsReachedByStream)
        {
            effects.Notes.Add(new GossipNote(GossipNoteKind.StreamOnly, probe.Target.Name, ""));
            return;
        }

        // If the helpers answered but the target did not, the target is probably dead. Silent helpers mean that this node itself has a
        // problem.
        AddToScore(probe.NacksDue > 0 ? probe.NacksDue - probe.Nacks : 1);
        if (!probe.Target.IsUp)
            return;
        effects.Notes.Add(new GossipNote(GossipNoteKind.Suspected, probe.Target.Name, ""));
        Suspect(nowUs, probe.Target, probe.Target.Incarnation, _self.Name, effects);
    }

    private void OnPing(PacketSender from, ReadOnlySpan<byte> body, GossipEffects effects)
    {
        var reader = new FieldReader(body);
        uint sequence = GossipFields.Sequence(ref reader);
        ReadOnlySpan<byte> target = GossipFields.Name(ref reader);
        if (from.MeansAnother || !target.SequenceEqual(_self.NameBytes))
        {
            _drops[(int)GossipDrop.WrongTarget]++;
            effects.Notes.Add(new GossipNote(GossipNoteKind.WrongTarget, GossipFields.Text(target), from.EndPoint.ToString()));
            return;
        }

        PacketWriter packet = PacketFor(from.Mark, effects);
        packet.Ack(sequence, _coordinates.Current);
        // The sender is alive but considered dead. The rumour about its death is no longer spreading, so notify it here; otherwise it would
        // learn of it only in the next exchange.
        if (_peers.FindGone(from.EndPoint) is { } asker)
            packet.Accuse(GossipMessage.Dead, asker.Incarnation, asker.NameBytes, _self.NameBytes);
        Finish(from.EndPoint, ref packet, effects);
    }

    private void OnPingRequest(long nowUs, PacketSender from, ReadOnlySpan<byte> body, GossipEffects effects)
    {
        var reader = new FieldReader(body);
        uint sequence = GossipFields.Sequence(ref reader);
        ReadOnlySpan<byte> target = GossipFields.Name(ref reader);
        IPEndPoint endPoint = GossipFields.EndPoint(ref reader);
        // Send packets only to known members. Otherwise a request could direct this node's packets at any address.
        if (_peers.Find(target) is not { } peer || !GossipFields.Same(peer.EndPoint, endPoint))
        {
            _drops[(int)GossipDrop.WrongTarget]++;
            return;
        }

        if (_relays.Count >= MaxRelays)
        {
            _drops[(int)GossipDrop.TooManyRelays]++;
            return;
        }

        _relays.Add(new Relay(++_sequence, from, sequence, nowUs + Us(_profile.ProbeTimeoutMs), nowUs + Us(_profile.ProbeIntervalMs)));
        PacketWriter packet = PacketFor(MemberMark.Of(peer), effects);
        packet.Ping(_sequence, target);
        Finish(peer.EndPoint, ref packet, effects);
    }

    private void OnAck(long nowUs, ReadOnlySpan<byte> body, GossipEffects effects)
    {
        var reader = new FieldReader(body);
        uint sequence = GossipFields.Sequence(ref reader);
        if (_probe is { } probe && probe.Sequence == sequence)
        {
            // An indirect answer took another path, so its time is no measurement.
            if (!probe.IsHelped && Coordinate.TryDecode(reader.Rest, out Coordinate? coordinate))
            {
                probe.Target.Coordinate = coordinate;
                _coordinates.Update(probe.Target.Name, coordinate, (nowUs - probe.SentUs) / 1e6);
            }

            _probe = null;
            probe.Target.AnsweredUs = nowUs;
            Timed(nowUs, probe, effects);
            AddToScore(-1);
            return;
        }

        foreach ((string name, uint awaited) in _reaching)
        {
            if (awaited == sequence)
                OnReached(name, effects);
        }

        for (int i = 0; i < _relays.Count; i++)
        {
            if (_relays[i].Sequence != sequence)
                continue;
            Answer(_relays[i], isNack: false, effects);
            _relays.RemoveAt(i);
            return;
        }
    }

    private void OnReached(string name, GossipEffects effects)
    {
        if (_reaching.Remove(name))
            effects.Reached.Add(name);
    }

    private void OnNack(ReadOnlySpan<byte> body)
    {
        var reader = new FieldReader(body);
        if (_probe is { } probe && probe.Sequence == GossipFields.Sequence(ref reader) && probe.Nacks < probe.NacksDue)
            probe.Nacks++;
    }

    private void TickRelays(long nowUs, GossipEffects effects)
    {
        for (int i = _relays.Count - 1; i >= 0; i--)
        {
            Relay relay = _relays[i];
            if (nowUs < relay.NackAtUs)
                continue;
            // After the nack, the relay still forwards a late ack.
            if (relay.NackAtUs < relay.EndUs)
            {
                Answer(relay, isNack: true, effects);
                _relays[i] = relay with { NackAtUs = relay.EndUs };
            }
            else
            {
                _relays.RemoveAt(i);
            }
        }
    }

    private void Answer(in Relay relay, bool isNack, GossipEffects effects)
    {
        PacketWriter packet = PacketFor(relay.AskedBy.Mark, effects);
        if (isNack)
            packet.Nack(relay.AskedSequence);
        else
            packet.Ack(relay.AskedSequence, _coordinates.Current);
        Finish(relay.AskedBy.EndPoint, ref packet, effects);
    }

    private static void Timed(long nowUs, Probe probe, GossipEffects effects) => effects.Figures.Add(new GossipFigure(GossipFigureKind.Probe, (nowUs - probe.SentUs) / 1000.0));

    private void AddToScore(int delta) => _score = Math.Clamp(_score + delta, 0, MaxScore);

    /// <summary>A running probe.</summary>
    private sealed class Probe(Peer target, uint sequence, long sentUs, long helpAtUs, long deadlineUs)
    {
        public Peer Target { get; } = target;

        public uint Sequence { get; } = sequence;

        public long SentUs { get; } = sentUs;

        public long DeadlineUs { get; } = deadlineUs;

        public long NextUs { get; set; } = helpAtUs;

        public bool IsHelped { get; set; }

        public int NacksDue { get; set; }

        public int Nacks { get; set; }

        public long StreamToken { get; set; }

        public bool IsReachedByStream { get; set; }
    }

    /// <summary>A probe on behalf of another member.</summary>
    private readonly record struct Relay(uint Sequence, PacketSender AskedBy, uint AskedSequence, long NackAtUs, long EndUs);
}
