using System.Net;
using Praetor.Core.Gossip.Coordinates;

namespace Praetor.Core.Gossip;

/// <summary>
/// One node's part in a gossip pool: failure detection (SWIM with Lifeguard), membership and user events, as a state machine. Each method
/// is an event: it gets the time (microseconds of a steady clock), changes the state and adds effects for the shell. Pure: no I/O and no
/// clock; randomness comes from the given generator. Not thread-safe.
/// </summary>
/// <remarks>Das, Gupta, Motivala: SWIM (DSN 2002); Dadgar, Phillips, Currey: Lifeguard (arXiv 1707.00788); the times are those of Consul
/// (gossip-raft 1.1, 2, 3).</remarks>
public sealed partial class GossipPool
{
    private const long Never = long.MaxValue;

    private readonly GossipProfile _profile;
    private readonly Random _random;
    private readonly PeerTable _peers;
    private readonly BroadcastQueue _rumours;
    private readonly Peer _self;
    private readonly long[] _drops = new long[Enum.GetValues<GossipDrop>().Length];
    private GossipIdentity _identity;
    private long _nextGossipUs;
    private long _nextPushPullUs;
    private long _nextReapUs;
    private long _nextReconnectUs;
    private bool _isLeaving;

    /// <summary>Creates a pool with this node only. Call <see cref="Start"/> first.</summary>
    /// <exception cref="ArgumentException">The tags are longer than 512 bytes.</exception>
    public GossipPool(GossipIdentity identity, GossipProfile profile, Random random)
        : this(identity, profile, random, new PeerTable(), new ProbeOrder(random, Us(profile.GossipToTheDeadMs)))
    {
    }

    /// <summary>Creates a pool that already knows the members in <paramref name="peers"/>.</summary>
    internal GossipPool(GossipIdentity identity, GossipProfile profile, Random random, PeerTable peers, ProbeOrder probeOrder)
    {
        _peers = peers;
        _probeOrder = probeOrder;
        _identity = identity;
        _profile = profile;
        _random = random;
        _rumours = new BroadcastQueue(identity.Name);
        _coordinates = new CoordinateEstimator(random);
        _self = new Peer(identity.Name, new PeerFacts(identity.EndPoint, EncodeTags(identity.Tags))) { Incarnation = (ulong)identity.FirstIncarnation };
    }

    /// <summary>This node's name.</summary>
    public string Name => _self.Name;

    /// <summary>All members in no particular order, including failed and left ones. Returns a new list.</summary>
    public IReadOnlyList<Member> Members => [.. _peers.All.Select(static peer => peer.Snapshot())];

    /// <summary>Number of alive members, including this node.</summary>
    public int UpCount => _peers.UpCount;

    /// <summary>Lifeguard's local health score: 0 (healthy) to 7.</summary>
    public int HealthScore => _score;

    /// <summary>Logical clock of membership.</summary>
    public ulong MemberTime => _memberClock.Time;

    /// <summary>Logical clock of user events.</summary>
    public ulong EventTime => _eventClock.Time;

    /// <summary>Number of rumours in the broadcast queue.</summary>
    public int QueuedRumours => _rumours.Count;

    /// <summary>This node's network coordinate.</summary>
    public Coordinate Coordinate => _coordinates.Current;

    /// <summary>The coordinates of alive members, as far as this node has received them. Returns a new list.</summary>
    public IReadOnlyList<(string Name, Coordinate Coordinate)> Coordinates =>
        [.. _peers.All.Where(static peer => peer.IsUp).Select(peer => (peer.Name, peer == _self ? _coordinates.Current : peer.Coordinate))
            .Where(static known => known.Item2 is not null).Select(static known => (known.Name, known.Item2!))];

    /// <summary>Next time at which <see cref="Tick"/> must be called, in microseconds.</summary>
    public long NextTickUs
    {
        get
        {
            long next = Math.Min(Math.Min(_nextPushPullUs, _nextReapUs), Math.Min(_nextReconnectUs, NextProbeEventUs));
            if (!_rumours.IsEmpty && _peers.Count > 1)
                next = Math.Min(next, _nextGossipUs);
            foreach (Peer suspect in _suspects)
                next = Math.Min(next, suspect.Suspicion!.DeadlineUs);
            return next;
        }
    }

    /// <summary>Number of members that this node suspects.</summary>
    internal int SuspectCount => _suspects.Count;

    /// <summary>The member with a name; null if it is unknown.</summary>
    public Member? Find(string name) => _peers.TryFind(name, out Peer? peer) ? peer.Snapshot() : null;

    /// <summary>Number of dropped packets or messages, by reason.</summary>
    public long Drops(GossipDrop reason) => _drops[(int)reason];

    /// <summary>Starts this node, as the only member.</summary>
    public void Start(long nowUs, GossipEffects effects)
    {
        _peers.Add(_self);
        _peers.TakeId(_self);
        _probeOrder.Append(_self);
        _peers.SetState(_self, SwimState.Alive, nowUs);
        _self.SetStatus(MemberStatus.Alive, nowUs);
        effects.Change(MemberChangeKind.Joined, _self.Snapshot());
        _self.IntentTime = _memberClock.Increment();
        _eventClock.Increment();
        _nextGossipUs = nowUs + Stagger(_profile.GossipIntervalMs);
        _nextProbeUs = nowUs + Stagger(_profile.ProbeIntervalMs);
        _nextPushPullUs = nowUs + _random.NextInt64(_profile.PushPullUs(_peers.UpCount) + 1);
        _nextReapUs = nowUs + Us(_profile.ReapIntervalMs);
        _nextReconnectUs = nowUs + Stagger(_profile.ReconnectIntervalMs) + Us(_profile.ReconnectIntervalMs);
    }

    /// <summary>Executes all due work. Calling it early has no effect.</summary>
    public void Tick(long nowUs, GossipEffects effects)
    {
        TickSuspicions(nowUs, effects);
        TickProbes(nowUs, effects);
        if (nowUs >= _nextGossipUs && !_rumours.IsEmpty)
        {
            _nextGossipUs = nowUs + Us(_profile.GossipIntervalMs);
            Gossip(nowUs, effects);
        }

        if (nowUs >= _nextPushPullUs)
        {
            _nextPushPullUs = nowUs + _profile.PushPullUs(_peers.UpCount);
            PushPull(effects);
        }

        if (nowUs >= _nextReapUs)
        {
            _nextReapUs = nowUs + Us(_profile.ReapIntervalMs);
            Reap(nowUs, effects);
        }

        if (nowUs >= _nextReconnectUs)
        {
            _nextReconnectUs = nowUs + Us(_profile.ReconnectIntervalMs);
            Reconnect(effects);
        }
    }

    /// <summary>Handles a packet, whatever its content.</summary>
    public void ReceivePacket(long nowUs, IPEndPoint from, ReadOnlySpan<byte> packet, GossipEffects effects)
    {
        if (!PacketReader.IsKnownVersion(packet))
        {
            _drops[(int)GossipDrop.UnknownVersion]++;
            return;
        }

        try
        {
            var reader = new PacketReader(packet[1..]);
            var sender = new PacketSender(from, MemberMark.None, MeansAnother: false);
            while (reader.TryNext(out GossipMessage kind, out ReadOnlySpan<byte> body))
            {
                if (kind == GossipMessage.Marks)
                    sender = SenderOf(from, body, reader);
                // A ping for another member is not answered either, but the log names it.
                else if (!sender.MeansAnother || kind == GossipMessage.Ping)
                    Receive(nowUs, sender, kind, body, effects);
            }
        }
        catch (InvalidDataException)
        {
            _drops[(int)GossipDrop.Malformed]++;
        }
    }

    private PacketSender SenderOf(IPEndPoint from, ReadOnlySpan<byte> marks, PacketReader rest)
    {
        (uint addressee, uint sender) = GossipFields.Marks(marks);
        bool isMeant = addressee == MemberMark.None || addressee == MemberMark.Of(_self) || (IsUnattached && MissesThisName(rest));
        return new PacketSender(from, sender, MeansAnother: !isMeant);
    }

    /// <summary>True for the call that a pool sends to the address of a dead member with this node's name.</summary>
    private bool MissesThisName(PacketReader packet) =>
        packet.TryNext(out GossipMessage kind, out ReadOnlySpan<byte> body) && kind == GossipMessage.Dead
        && TryReadAccusation(body, out Peer? accused, out _, out _) && accused == _self;

    private void Receive(long nowUs, PacketSender from, GossipMessage kind, ReadOnlySpan<byte> body, GossipEffects effects)
    {
        switch (kind)
        {
            case GossipMessage.Ping:
                OnPing(from, body, effects);
                break;
            case GossipMessage.PingRequest:
                OnPingRequest(nowUs, from, body, effects);
                break;
            case GossipMessage.Ack:
                OnAck(nowUs, body, effects);
                break;
            case GossipMessage.Nack:
                OnNack(body);
                break;
            case GossipMessage.Alive:
                effects.Count(GossipFigureKind.Alive);
                OnAlive(nowUs, body, effects);
                break;
            case GossipMessage.Suspect:
                effects.Count(GossipFigureKind.Suspect);
                OnSuspect(nowUs, body, effects);
                break;
            case GossipMessage.Dead:
                effects.Count(GossipFigureKind.Dead);
                OnDead(nowUs, body, effects);
                break;
            case GossipMessage.JoinIntent or GossipMessage.LeaveIntent:
                OnIntent(nowUs, kind, body, effects);
                break;
            case GossipMessage.UserEvent:
                OnUserEvent(body, effects);
                break;
            default:
                _drops[(int)GossipDrop.UnknownMessage]++;
                break;
        }
    }

    /// <summary>Sends queued rumours to a few members (SWIM, section 4.1).</summary>
    private void Gossip(long nowUs, GossipEffects effects)
    {
        _drawn.Clear();
        _peers.Draw(_random, _profile.GossipNodes, _drawn, (Pool: this, Now: nowUs), static (peer, state) => state.Pool.IsToldRumours(peer, state.Now));
        foreach (Peer peer in _drawn)
        {
            if (_rumours.IsEmpty)
                break;
            PacketWriter packet = PacketFor(MemberMark.Of(peer), effects);
            Finish(peer.EndPoint, ref packet, effects);
        }
    }

    private bool IsToldRumours(Peer peer, long nowUs) =>
        peer != _self && (peer.IsUp || (peer.State == SwimState.Dead && nowUs - peer.StateSinceUs < Us(_profile.GossipToTheDeadMs)));

    /// <summary>Begins a packet that only the member with this mark takes.</summary>
    private PacketWriter PacketFor(uint addressee, GossipEffects effects)
    {
        var packet = new PacketWriter(effects.Reserve(_profile.MaxPacketBytes));
        packet.Marks(addressee, MemberMark.Of(_self));
        return packet;
    }

    /// <summary>Fills the rest of a packet with rumours and sends it.</summary>
    private void Finish(IPEndPoint to, ref PacketWriter packet, GossipEffects effects)
    {
        packet.Advance(_rumours.Fill(packet.Rest, _profile.Retransmits(_peers.UpCount)));
        effects.Commit(to, packet.Length);
    }

    private void Tell(RumourSubject subject, string name, byte[] message) => _rumours.Add(subject, name, message, _peers.Count);

    private long Stagger(int periodMs) => _random.NextInt64(Us(periodMs) + 1);

    private static long Us(long ms) => ms * 1000;

    private static byte[] EncodeTags(IReadOnlyDictionary<string, string> tags)
    {
        byte[] meta = TagCodec.Encode(tags);
        return meta.Length <= TagCodec.MaxBytes ? meta : throw new ArgumentException($"Encoded length of tags exceeds limit of {TagCodec.MaxBytes} bytes", nameof(tags));
    }

    /// <summary>The origin of a packet, as far as it tells.</summary>
    private readonly record struct PacketSender(IPEndPoint EndPoint, uint Mark, bool MeansAnother);
}

/// <summary>Reason why a packet or message was dropped.</summary>
public enum GossipDrop
{
    /// <summary>The packet has another protocol version.</summary>
    UnknownVersion,

    /// <summary>The message is malformed.</summary>
    Malformed,

    /// <summary>The message type comes from a later version.</summary>
    UnknownMessage,

    /// <summary>The member is not admitted to this pool.</summary>
    NotAdmitted,

    /// <summary>The probe is for another node.</summary>
    WrongTarget,

    /// <summary>Too many indirect probes run at once.</summary>
    TooManyRelays,

    /// <summary>There are too many members, or too many intents of unknown ones.</summary>
    TooManyMembers,
}
