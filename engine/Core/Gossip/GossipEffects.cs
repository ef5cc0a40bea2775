using System.Net;

namespace Praetor.Core.Gossip;

/// <summary>Kind of a membership change.</summary>
public enum MemberChangeKind
{
    /// <summary>The member is alive, for the first time or again.</summary>
    Joined,

    /// <summary>Its tags or its address have changed.</summary>
    Updated,

    /// <summary>It has left on purpose.</summary>
    Left,

    /// <summary>It no longer answers.</summary>
    Failed,

    /// <summary>It was removed from the member list.</summary>
    Reaped,
}

/// <summary>A change of the member list.</summary>
public readonly record struct MemberChange(MemberChangeKind Kind, Member Member);

/// <summary>A user event, delivered at most once per node (gossip-raft 3).</summary>
/// <param name="Time">Logical time.</param>
/// <param name="Name">Name.</param>
/// <param name="Payload">Payload from the sender.</param>
public sealed record PoolEvent(ulong Time, string Name, ReadOnlyMemory<byte> Payload);

/// <summary>An exchange to make. Report its outcome with the token.</summary>
public readonly record struct WantedExchange(long Token, IPEndPoint To, byte[] Request, int TimeoutMs);

/// <summary>Result of <see cref="GossipPool.Join"/>: null or the reason of the failure.</summary>
public readonly record struct JoinEnd(long Token, string? Error);

/// <summary>Kind of a log message for operators.</summary>
public enum GossipNoteKind
{
    /// <summary>A probe failed.</summary>
    Suspected,

    /// <summary>A suspicion ended, and the member counts as failed.</summary>
    DeclaredFailed,

    /// <summary>This node refuted a false report about itself.</summary>
    Refuted,

    /// <summary>Two nodes use the same name.</summary>
    Conflict,

    /// <summary>Too many new members appeared at once.</summary>
    TooManyMembers,

    /// <summary>A member answers over TCP but not over UDP.</summary>
    StreamOnly,

    /// <summary>A probe for another node arrived here.</summary>
    WrongTarget,

    /// <summary>A member was not admitted.</summary>
    NotAdmitted,

    /// <summary>An exchange failed.</summary>
    ExchangeFailed,

    /// <summary>The exchange of another node was refused with a reason.</summary>
    ExchangeRefused,

    /// <summary>An agent of another cluster answers at the remembered address of a member.</summary>
    Stranger,
}

/// <summary>A message for the log.</summary>
public readonly record struct GossipNote(GossipNoteKind Kind, string Name, string Detail);

/// <summary>Kind of a metric.</summary>
public enum GossipFigureKind
{
    /// <summary>Duration of a finished probe, in milliseconds.</summary>
    Probe,

    /// <summary>A probe began while this node was in poor health.</summary>
    DegradedProbe,

    /// <summary>A suspicion ended with fewer confirmations than wanted.</summary>
    DegradedTimeout,

    /// <summary>A message reported a member as alive.</summary>
    Alive,

    /// <summary>A message reported a member as suspect.</summary>
    Suspect,

    /// <summary>A message reported a member as dead.</summary>
    Dead,
}

/// <summary>A measured value.</summary>
/// <param name="Kind">Kind of the metric.</param>
/// <param name="Value">Milliseconds for durations, 1 for counters.</param>
public readonly record struct GossipFigure(GossipFigureKind Kind, double Value);

/// <summary>A packet to send: a range of <see cref="GossipEffects.Bytes"/>.</summary>
public readonly record struct OutgoingPacket(IPEndPoint To, int Offset, int Length);

/// <summary>
/// Requests of the pool to its shell. They accumulate over any number of events. The shell executes them in any order and clears them.
/// Lists and bytes are reused.
/// </summary>
public sealed class GossipEffects
{
    private byte[] _bytes = new byte[16 * 1024];
    private int _used;

    /// <summary>Packets to send. They may be lost.</summary>
    public List<OutgoingPacket> Packets { get; } = [];

    /// <summary>Exchanges to make.</summary>
    public List<WantedExchange> Exchanges { get; } = [];

    /// <summary>Joins that have ended.</summary>
    public List<JoinEnd> Joins { get; } = [];

    /// <summary>Names of the members that have answered <see cref="GossipPool.Reach"/>.</summary>
    public List<string> Reached { get; } = [];

    /// <summary>The members that have come under suspicion, by this node's probe or by a rumour.</summary>
    public List<Member> Suspects { get; } = [];

    /// <summary>Changes of the member list, in order.</summary>
    public List<MemberChange> Changes { get; } = [];

    /// <summary>
    /// Names whose entry in the member list has changed; a name may occur twice. This includes status changes that are no
    /// <see cref="Changes"/>, such as alive to leaving.
    /// </summary>
    public List<string> Touched { get; } = [];

    /// <summary>True if other members considered this node failed or left. Its registrations may then be gone.</summary>
    public bool WasHeldDead { get; internal set; }

    /// <summary>User events to deliver, in order.</summary>
    public List<PoolEvent> Events { get; } = [];

    /// <summary>Messages for the log.</summary>
    public List<GossipNote> Notes { get; } = [];

    /// <summary>Metrics, in order.</summary>
    public List<GossipFigure> Figures { get; } = [];

    /// <summary>The bytes of a packet.</summary>
    public ReadOnlySpan<byte> Bytes(in OutgoingPacket packet) => _bytes.AsSpan(packet.Offset, packet.Length);

    /// <summary>Removes all effects.</summary>
    public void Clear()
    {
        _used = 0;
        Touched.Clear();
        WasHeldDead = false;
        Packets.Clear();
        Exchanges.Clear();
        Joins.Clear();
        Reached.Clear();
        Suspects.Clear();
        Changes.Clear();
        Events.Clear();
        Notes.Clear();
        Figures.Clear();
    }

    internal void Count(GossipFigureKind kind) => Figures.Add(new GossipFigure(kind, 1));

    internal void Change(MemberChangeKind kind, Member member)
    {
        Touched.Add(member.Name);
        Changes.Add(new MemberChange(kind, member));
    }

    internal Span<byte> Reserve(int length)
    {
        if (_bytes.Length - _used < length)
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, _used + length));
        return _bytes.AsSpan(_used, length);
    }

    internal void Commit(IPEndPoint to, int length)
    {
        Packets.Add(new OutgoingPacket(to, _used, length));
        _used += length;
    }
}
