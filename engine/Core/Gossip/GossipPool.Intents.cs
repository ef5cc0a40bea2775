using Praetor.Core.Codec;

namespace Praetor.Core.Gossip;

/// <summary>Joining, leaving and removal, as operators see it (gossip-raft 3).</summary>
public sealed partial class GossipPool
{
    private const int MaxEarlyIntents = 4096;
    private const int DirectFarewells = 64;

    /// <summary>About as many members exchange their state with one that returns.</summary>
    private const int ReturnExchanges = 8;

    private readonly Dictionary<string, (GossipMessage Kind, ulong Time, long AtUs)> _earlyIntents = new(StringComparer.Ordinal);
    private LamportClock _memberClock;

    /// <summary>True if other members report that a member unknown to this node has left. Such reports are kept for some minutes.</summary>
    public bool HasLeft(string name) => _earlyIntents.TryGetValue(name, out var early) && early.Kind == GossipMessage.LeaveIntent;

    /// <summary>First phase of leaving: announces it to all members. The second phase is <see cref="FinishLeave"/>.</summary>
    public void Leave(long nowUs, GossipEffects effects)
    {
        _isLeaving = true;
        _self.IntentTime = _memberClock.Increment();
        _self.SetStatus(MemberStatus.Leaving, nowUs);
        effects.Touched.Add(_self.Name);
        TellIntent(GossipMessage.LeaveIntent, _self.IntentTime, _self, prune: false);
    }

    /// <summary>Second phase of leaving: declares this node as left, through the broadcast queue and directly to some members.</summary>
    public void FinishLeave(long nowUs, GossipEffects effects)
    {
        Dead(nowUs, _self, _self.Incarnation, _self.Name, effects);
        _drawn.Clear();
        _peers.Draw(_random, DirectFarewells, _drawn, _self, static (peer, self) => peer != self && peer.IsUp);
        foreach (Peer peer in _drawn)
        {
            PacketWriter packet = PacketFor(MemberMark.Of(peer), effects);
            packet.Accuse(GossipMessage.Dead, _self.Incarnation, _self.NameBytes, _self.NameBytes);
            effects.Commit(peer.EndPoint, packet.Length);
        }
    }

    /// <summary>Marks a failed member as left; with <paramref name="prune"/> also removes it. False if the name is unknown.</summary>
    public bool ForceLeave(long nowUs, string name, bool prune, GossipEffects effects)
    {
        if (!_peers.TryFind(name, out Peer? peer))
            return false;
        if (peer == _self)
            RefuteLeave();
        else
            TakeLeaveIntent(nowUs, peer, _memberClock.Increment(), prune, effects);
        return true;
    }

    private void OnIntent(long nowUs, GossipMessage kind, ReadOnlySpan<byte> body, GossipEffects effects)
    {
        var reader = new FieldReader(body);
        ulong time = GossipFields.Serial(ref reader);
        ReadOnlySpan<byte> name = GossipFields.Name(ref reader);
        bool prune = reader.Bool();
        Intent(nowUs, kind, time, name, prune, isRumour: true, effects);
    }

    private void Intent(long nowUs, GossipMessage kind, ulong time, ReadOnlySpan<byte> name, bool prune, bool isRumour, GossipEffects effects)
    {
        _memberClock.Witness(time);
        if (_peers.Find(name) is not { } peer)
        {
            RememberEarly(nowUs, kind, time, GossipFields.Text(name), prune, isRumour);
            return;
        }

        if (peer == _self)
        {
            // Only this node decides when it joined. Refute the forced leave even if others report this node alive with the time of that
            // leave. A member that repeats an old one has missed the refutation, so repeat that.
            if (kind != GossipMessage.LeaveIntent)
                return;
            if (!_memberClock.IsLater(_self.IntentTime, time))
                RefuteLeave();
            else if (!_isLeaving)
                TellIntent(GossipMessage.JoinIntent, _self.IntentTime, _self, prune: false);
            return;
        }

        if (!_memberClock.IsLater(time, peer.IntentTime))
            return;
        if (kind == GossipMessage.LeaveIntent)
        {
            TakeLeaveIntent(nowUs, peer, time, prune, effects, isRumour);
            return;
        }

        peer.IntentTime = time;
        if (peer.Status == MemberStatus.Leaving)
        {
            peer.SetStatus(MemberStatus.Alive, nowUs);
            effects.Touched.Add(peer.Name);
        }

        if (isRumour)
            TellIntent(kind, time, peer, prune: false);
    }

    private void TakeLeaveIntent(long nowUs, Peer peer, ulong time, bool prune, GossipEffects effects, bool isRumour = true)
    {
        peer.IntentTime = time;
        if (isRumour)
            TellIntent(GossipMessage.LeaveIntent, time, peer, prune);
        peer.Prune |= prune;
        switch (peer.Status)
        {
            case MemberStatus.Alive:
                peer.SetStatus(MemberStatus.Leaving, nowUs);
                effects.Touched.Add(peer.Name);
                break;
            case MemberStatus.Failed:
                peer.SetStatus(MemberStatus.Left, nowUs);
                effects.Change(MemberChangeKind.Left, peer.Snapshot());
                break;
        }

        if (prune && peer.Status == MemberStatus.Left)
            Erase(peer, effects);
    }

    /// <summary>Remembers an intent that arrived before its member did.</summary>
    private void RememberEarly(long nowUs, GossipMessage kind, ulong time, string name, bool prune, bool isRumour)
    {
        if (_earlyIntents.TryGetValue(name, out var known) ? !_memberClock.IsLater(time, known.Time) : _earlyIntents.Count >= MaxEarlyIntents)
            return;
        _earlyIntents[name] = (kind, time, nowUs);
        if (!isRumour)
            return;
        byte[] bytes = System.Text.Encoding.UTF8.GetBytes(name);
        Tell(RumourSubject.Intent, name, PacketWriter.Rumour((kind, time, bytes, prune),
            static (ref PacketWriter writer, (GossipMessage Kind, ulong Time, byte[] Name, bool Prune) told) => writer.Intent(told.Kind, told.Time, told.Name, told.Prune)));
    }

    private void RefuteLeave()
    {
        if (!_isLeaving)
            TellJoin();
    }

    private void TellJoin()
    {
        _self.IntentTime = _memberClock.Increment();
        TellIntent(GossipMessage.JoinIntent, _self.IntentTime, _self, prune: false);
    }

    private void TellIntent(GossipMessage kind, ulong time, Peer peer, bool prune) =>
        Tell(RumourSubject.Intent, peer.Name, PacketWriter.Rumour((kind, time, peer, prune),
            static (ref PacketWriter writer, (GossipMessage Kind, ulong Time, Peer Peer, bool Prune) told) =>
                writer.Intent(told.Kind, told.Time, told.Peer.NameBytes, told.Prune)));

    private void CameBack(long nowUs, Peer peer, GossipEffects effects)
    {
        // The member may have restarted and know only a part of the pool. A few others send it their state at once.
        if (peer.Status is MemberStatus.Failed or MemberStatus.Left && _random.Next(_peers.UpCount) < ReturnExchanges)
            PushPull(peer, effects);
        peer.Prune = false;
        peer.SetStatus(MemberStatus.Alive, nowUs);
        if (_earlyIntents.Remove(peer.Name, out var early) && _memberClock.IsLater(early.Time, peer.IntentTime))
        {
            peer.IntentTime = early.Time;
            if (early.Kind == GossipMessage.LeaveIntent)
                peer.SetStatus(MemberStatus.Leaving, nowUs);
        }

        effects.Change(MemberChangeKind.Joined, peer.Snapshot());
    }

    private void WentAway(long nowUs, Peer peer, bool hasLeft, GossipEffects effects)
    {
        if (peer.Status == MemberStatus.Left)
            return;
        bool onPurpose = hasLeft || peer.Status == MemberStatus.Leaving;
        peer.SetStatus(onPurpose ? MemberStatus.Left : MemberStatus.Failed, nowUs);
        effects.Change(onPurpose ? MemberChangeKind.Left : MemberChangeKind.Failed, peer.Snapshot());
        if (onPurpose && peer.Prune && peer != _self)
            Erase(peer, effects);
    }

    private void Reap(long nowUs, GossipEffects effects)
    {
        foreach (Peer peer in _peers.Gone.Where(peer => nowUs - peer.GoneSinceUs >= KeptUs(peer) && peer != _self).ToList())
            Erase(peer, effects);
        foreach ((string name, (GossipMessage Kind, ulong Time, long AtUs) early) in _earlyIntents)
        {
            // A dictionary allows removing entries while it is enumerated.
            if (nowUs - early.AtUs >= Us(_profile.RecentIntentMs))
                _earlyIntents.Remove(name);
        }
    }

    private long KeptUs(Peer peer)
    {
        if (peer.Status == MemberStatus.Left)
            return Us(_profile.TombstoneTimeoutMs);
        return peer.Tags.TryGetValue("rc_tm", out string? own) && GoDuration.TryParse(own, out long keptNanoseconds, out _) ? keptNanoseconds / 1000 : Us(_profile.ReconnectTimeoutMs);
    }

    private void Erase(Peer peer, GossipEffects effects)
    {
        EndSuspicion(peer);
        _peers.Remove(peer);
        _probeOrder.Remove(peer);
        if (_probe?.Target == peer)
            _probe = null;
        _coordinates.Forget(peer.Name);
        effects.Change(MemberChangeKind.Reaped, peer.Snapshot());
    }
}
