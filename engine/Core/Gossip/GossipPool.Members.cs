using System.Net;
using Praetor.Core.Codec;

namespace Praetor.Core.Gossip;

/// <summary>
/// State of the members: alive, suspect, dead (gossip-raft 2; SWIM, section 4.2). Only a member itself raises its incarnation.
/// </summary>
public sealed partial class GossipPool
{
    /// <summary>
    /// Maximum number of members, including failed and left ones. Far beyond any real pool; it limits the memory and work that forged
    /// members can cause.
    /// </summary>
    internal const int MaxMembers = 30_000;

    // Limit on new members that no join has asked for: one each 10 ms, with a burst of 1,000, or the size of the pool if that is more. It
    // admits a thousand agents that start together and keeps a flood of forged members small. The next exchange adds those left out.
    private const int MinNewcomerBurst = 1000;
    private const int NewcomerIntervalMs = 10;

    // About this many members notify one that is reported dead or left. In a small pool all of them do.
    private const int CallersOfTheGone = 1000;

    private long _newcomersPaidUs = long.MinValue;
    private readonly List<Peer> _suspects = [];

    /// <summary>Changes this node's tags and announces them.</summary>
    /// <exception cref="ArgumentException">The tags are longer than 512 bytes.</exception>
    public void SetTags(long nowUs, IReadOnlyDictionary<string, string> tags, GossipEffects effects)
    {
        byte[] meta = EncodeTags(tags);
        _identity = _identity with { Tags = tags };
        if (meta.AsSpan().SequenceEqual(_self.Facts.Meta))
            return;
        _self.SetFacts(new PeerFacts(_self.EndPoint, meta));
        _self.Incarnation = SerialNumber.Next(_self.Incarnation);
        TellAlive(_self);
        effects.Change(MemberChangeKind.Updated, _self.Snapshot());
        _ = nowUs;
    }

    private void OnAlive(long nowUs, ReadOnlySpan<byte> body, GossipEffects effects)
    {
        var reader = new FieldReader(body);
        ulong incarnation = GossipFields.Serial(ref reader);
        ReadOnlySpan<byte> name = GossipFields.Name(ref reader);
        // Most rumours are already known. Drop them without any cost.
        if (_peers.Find(name) is { IsUp: true, Former: null } known && known != _self
            && !SerialNumber.IsNewer(incarnation, known.Incarnation))
            return;
        IPEndPoint endPoint = GossipFields.EndPoint(ref reader);
        byte[] meta = GossipFields.Meta(ref reader);
        Alive(nowUs, name, incarnation, new PeerFacts(endPoint, meta), Arrival.Unasked, effects);
    }

    private void OnSuspect(long nowUs, ReadOnlySpan<byte> body, GossipEffects effects)
    {
        if (TryReadAccusation(body, out Peer? peer, out ulong incarnation, out ReadOnlySpan<byte> from))
            Suspect(nowUs, peer!, incarnation, NameOf(from), effects);
    }

    private void OnDead(long nowUs, ReadOnlySpan<byte> body, GossipEffects effects)
    {
        if (TryReadAccusation(body, out Peer? peer, out ulong incarnation, out ReadOnlySpan<byte> from))
            Dead(nowUs, peer!, incarnation, NameOf(from), effects);
    }

    private bool TryReadAccusation(ReadOnlySpan<byte> body, out Peer? peer, out ulong incarnation, out ReadOnlySpan<byte> from)
    {
        var reader = new FieldReader(body);
        incarnation = GossipFields.Serial(ref reader);
        peer = _peers.Find(GossipFields.Name(ref reader));
        from = GossipFields.Name(ref reader);
        return peer is not null;
    }

    /// <summary>Returns the name as a string, without allocating for a known member.</summary>
    private string NameOf(ReadOnlySpan<byte> name) => _peers.Find(name)?.Name ?? GossipFields.Text(name);

    private void Alive(long nowUs, ReadOnlySpan<byte> name, ulong incarnation, PeerFacts facts, Arrival arrival, GossipEffects effects)
    {
        Peer? peer = _peers.Find(name);
        if (peer == _self)
        {
            AliveElsewhere(incarnation, facts, effects);
            return;
        }

        bool isBack = FormerOwnerOf(nowUs, peer) is { } former && SerialNumber.IsNewer(incarnation, former.Incarnation)
            && former.Facts.Id == facts.Id;
        if (peer is not null && !isBack && !SerialNumber.IsNewer(incarnation, peer.Incarnation)
            && (peer.IsUp || GossipFields.Same(peer.EndPoint, facts.EndPoint)))
            return;
        string text = peer?.Name ?? GossipFields.Text(name);
        SortedList<string, string> tags = facts.Tags;
        string? refusal = MergeRules.NotAdmitted(_identity, text, tags) ?? PoolClusters.NotAdmitted(_identity, text, tags)
            ?? MergeRules.NotAdmittedFrom(_identity, text, facts.EndPoint.Address)
            ?? MergeRules.TakenId(_identity, _peers, text, peer, tags)
            ?? (peer is { IsUp: false } && IsSameNode(peer, facts) ? PoolClusters.Namesake(_peers, text, tags, peer.AnsweredUs) : null);
        if (refusal is not null)
        {
            _drops[(int)GossipDrop.NotAdmitted]++;
            effects.Notes.Add(new GossipNote(GossipNoteKind.NotAdmitted, text, refusal));
            return;
        }

        bool isNews = peer is not null || !arrival.IsOldNews;
        if (peer is null)
            peer = TryAddPeer(nowUs, text, facts, arrival.IsAskedFor, effects);
        else if (!GossipFields.Same(peer.EndPoint, facts.EndPoint) && !isBack && !MayMove(peer, facts))
        {
            peer.Heir = facts;
            effects.Notes.Add(new GossipNote(GossipNoteKind.Conflict, peer.Name, $"Mine: {peer.EndPoint} Theirs: {facts.EndPoint}"));
            return;
        }
        else if (isBack)
            peer.Former = null;
        else if (peer.Status == MemberStatus.Failed && peer.Id.Length > 0 && !IsSameNode(peer, facts))
            peer.Former = new FormerOwner(peer.Facts, peer.Incarnation, peer.StateSinceUs + Us(_profile.DeadReclaimMs));

        if (peer is not null)
            TakeAlive(nowUs, peer, incarnation, facts, isNews, effects);
    }

    /// <summary>
    /// Another member reports this node's name. Either this concerns an earlier run of this node, which is refuted, or another node has the
    /// same name. Two such nodes would refute each other forever, so the conflict is logged on both for the operator.
    /// </summary>
    private void AliveElsewhere(ulong incarnation, PeerFacts facts, GossipEffects effects)
    {
        if (!GossipFields.Same(facts.EndPoint, _self.EndPoint) && !IsSameNode(_self, facts))
            effects.Notes.Add(new GossipNote(GossipNoteKind.Conflict, _self.Name, $"Mine: {_self.EndPoint} Theirs: {facts.EndPoint}. Names must be unique!"));
        else if (SerialNumber.IsNewer(incarnation, _self.Incarnation) || (incarnation == _self.Incarnation && !Same(facts, _self.Facts)))
            Refute(incarnation, effects);
    }

    private Peer? TryAddPeer(long nowUs, string name, PeerFacts facts, bool isAskedFor, GossipEffects effects)
    {
        if (_peers.Count >= MaxMembers || (!isAskedFor && !MayComeUnasked(nowUs)))
        {
            _drops[(int)GossipDrop.TooManyMembers]++;
            effects.Notes.Add(new GossipNote(GossipNoteKind.TooManyMembers, name, ""));
            return null;
        }

        var peer = new Peer(name, facts);
        _peers.Add(peer);
        _probeOrder.Insert(peer);
        return peer;
    }

    /// <summary>
    /// True if another unsolicited member may be added. Each one uses one interval of the rate limit, within the allowed burst.
    /// </summary>
    private bool MayComeUnasked(long nowUs)
    {
        long burstUs = Math.Max(MinNewcomerBurst, _peers.Count) * Us(NewcomerIntervalMs);
        long paidUs = Math.Max(_newcomersPaidUs, nowUs - burstUs) + Us(NewcomerIntervalMs);
        if (paidUs > nowUs)
            return false;
        _newcomersPaidUs = paidUs;
        return true;
    }

    /// <summary>
    /// True if a member's name may move to another address: once its owner has left or failed. The same node id is the same node. It
    /// may move as soon as its old address stops answering.
    /// </summary>
    private static bool MayMove(Peer peer, PeerFacts facts) => !peer.IsUp || (peer.State == SwimState.Suspect && IsSameNode(peer, facts));

    /// <summary>A member that was only paused or cut off must not lose its name to a newcomer, so for a while it gets it back.</summary>
    private static FormerOwner? FormerOwnerOf(long nowUs, Peer? peer)
    {
        if (nowUs >= peer?.Former?.UntilUs)
            peer!.Former = null;
        return peer?.Former;
    }

    private static bool IsSameNode(Peer peer, PeerFacts facts) =>
        peer.Id.Length > 0 && peer.Id == facts.Id;

    private void TakeAlive(long nowUs, Peer peer, ulong incarnation, PeerFacts facts, bool isNews, GossipEffects effects)
    {
        bool isChanged = !Same(facts, peer.Facts);
        bool wasGone = !peer.IsUp;
        EndSuspicion(peer);
        peer.Incarnation = incarnation;
        if (isChanged)
            _peers.SetFacts(peer, facts);
        _peers.TakeId(peer);
        if (peer.State != SwimState.Alive)
            _peers.SetState(peer, SwimState.Alive, nowUs);
        _probeOrder.Append(peer);
        if (isNews)
            TellAlive(peer);
        if (wasGone)
            CameBack(nowUs, peer, effects);
        else if (isChanged)
            effects.Change(MemberChangeKind.Updated, peer.Snapshot());
    }

    private void Suspect(long nowUs, Peer peer, ulong incarnation, string from, GossipEffects effects)
    {
        if (SerialNumber.IsNewer(peer.Incarnation, incarnation))
            return;
        if (peer.Suspicion is { } suspicion)
        {
            if (suspicion.Confirm(from))
                TellAccusation(GossipMessage.Suspect, peer, incarnation, from);
            return;
        }

        if (peer.State != SwimState.Alive)
            return;
        if (peer == _self)
        {
            Refute(incarnation, effects);
            return;
        }

        peer.Incarnation = incarnation;
        _peers.SetState(peer, SwimState.Suspect, nowUs);
        int members = _peers.UpCount;
        int wanted = _profile.SuspicionMult - 2;
        // Too few members to confirm a suspicion.
        if (members - 2 < wanted)
            wanted = 0;
        long minUs = _profile.SuspicionMinUs(members);
        peer.Suspicion = new Suspicion(from, wanted, minUs, minUs * _profile.SuspicionMaxTimeoutMult, nowUs);
        _suspects.Add(peer);
        effects.Suspects.Add(peer.Snapshot());
        TellAccusation(GossipMessage.Suspect, peer, incarnation, from);
    }

    private void TickSuspicions(long nowUs, GossipEffects effects)
    {
        for (int i = _suspects.Count - 1; i >= 0; i--)
        {
            Peer peer = _suspects[i];
            if (nowUs < peer.Suspicion!.DeadlineUs)
                continue;
            // In a large pool, a rumour sometimes misses a member. If this node missed a refutation, it would declare an alive member dead.
            // Without enough confirmations, it first asks the suspect itself.
            if (peer.Suspicion.IsDoubtful)
            {
                peer.Suspicion.BeginLastCheck(nowUs + Us(_profile.ProbeIntervalMs));
                AskLast(peer, effects);
                continue;
            }

            if (peer.Suspicion.IsUnconfirmed)
                effects.Count(GossipFigureKind.DegradedTimeout);
            effects.Notes.Add(new GossipNote(GossipNoteKind.DeclaredFailed, peer.Name, $"{peer.Suspicion.Confirmations} peer confirmations"));
            Dead(nowUs, peer, peer.Incarnation, _self.Name, effects);
        }
    }

    /// <summary>Ends a suspicion, because the suspect has answered the last check.</summary>
    private void Acquit(long nowUs, Peer peer)
    {
        if (peer.Suspicion is null)
            return;
        EndSuspicion(peer);
        _peers.SetState(peer, SwimState.Alive, nowUs);
    }

    private void Dead(long nowUs, Peer peer, ulong incarnation, string from, GossipEffects effects)
    {
        if (peer == _self && !_isLeaving)
        {
            RefuteDeath(incarnation, effects);
            return;
        }

        if (SerialNumber.IsNewer(peer.Incarnation, incarnation) || !peer.IsUp)
            return;

        EndSuspicion(peer);
        peer.Incarnation = incarnation;
        bool hasLeft = from == peer.Name;
        _peers.SetState(peer, hasLeft ? SwimState.Left : SwimState.Dead, nowUs);
        TellAccusation(GossipMessage.Dead, peer, incarnation, from);
        WentAway(nowUs, peer, hasLeft, effects);
        // The rumour may be wrong or forged, and members that have left no longer receive gossip. Therefore some members notify the subject
        // directly.
        if (peer != _self && _random.NextDouble() * _peers.UpCount < CallersOfTheGone)
            CallGone(peer, incarnation, peer.Facts, effects);
        // If the node that was refused the name still lives, it refutes this, and has the name.
        if (peer.Heir is { } heir && !GossipFields.Same(heir.EndPoint, peer.EndPoint))
            CallGone(peer, incarnation, heir, effects);
        peer.Heir = null;
    }

    private void EndSuspicion(Peer peer)
    {
        if (peer.Suspicion is null)
            return;
        peer.Suspicion = null;
        _suspects.Remove(peer);
    }

    /// <summary>Announces that this node is alive, with a higher incarnation than the accusation.</summary>
    private void Refute(ulong accusedIncarnation, GossipEffects effects)
    {
        if (_isLeaving)
            return;
        _self.Incarnation = SerialNumber.Next(SerialNumber.Newest(_self.Incarnation, accusedIncarnation));
        AddToScore(1);
        TellAlive(_self);
        effects.Notes.Add(new GossipNote(GossipNoteKind.Refuted, _self.Name, ""));
    }

    /// <summary>
    /// Refutes that this node is dead or has left, including an intent to leave that others may have received. Its catalog entries may be
    /// gone, too.
    /// </summary>
    private void RefuteDeath(ulong accusedIncarnation, GossipEffects effects)
    {
        // The accuser refers to an older incarnation, so it has missed the current one. Send that again.
        if (SerialNumber.IsNewer(_self.Incarnation, accusedIncarnation))
            TellAlive(_self);
        else
            Refute(accusedIncarnation, effects);
        TellJoin();
        effects.WasHeldDead = true;
    }

    private void TellAlive(Peer peer) =>
        Tell(RumourSubject.Member, peer.Name, PacketWriter.Rumour(peer, static (ref PacketWriter writer, Peer told) => writer.Alive(told)));

    private void TellAccusation(GossipMessage kind, Peer peer, ulong incarnation, string from) =>
        Tell(RumourSubject.Member, peer.Name, PacketWriter.Rumour((kind, peer, incarnation, from),
            static (ref PacketWriter writer, (GossipMessage Kind, Peer Peer, ulong Incarnation, string From) told) =>
                writer.Accuse(told.Kind, told.Incarnation, told.Peer.NameBytes, System.Text.Encoding.UTF8.GetBytes(told.From))));

    private static bool Same(PeerFacts left, PeerFacts right) =>
        GossipFields.Same(left.EndPoint, right.EndPoint) && left.Meta.AsSpan().SequenceEqual(right.Meta);

    /// <summary>How the report of a member that may be unknown has arrived.</summary>
    /// <param name="IsAskedFor">True in the answer to a join, to which the limit on new members does not apply.</param>
    /// <param name="IsOldNews">True if the rest of the pool knows the member, so that no rumour is needed.</param>
    private readonly record struct Arrival(bool IsAskedFor, bool IsOldNews)
    {
        public static Arrival Unasked => default;
    }
}
