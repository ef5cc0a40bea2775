using System.Net;
using Praetor.Core.Codec;

namespace Praetor.Core.Gossip;

/// <summary>
/// Exchanges over streams: join, push-pull, and probes where UDP fails (gossip-raft 1.1, 2, 3.2).
/// </summary>
public sealed partial class GossipPool
{
    /// <summary>A node that learns a whole pool spreads only this many members: the last of the list, which may still be news.</summary>
    private const int SpreadOfWholePool = 32;

    private readonly Dictionary<long, Exchange> _exchanges = [];
    private long _lastToken;

    /// <summary>
    /// Joins the pool of any member at an address. <see cref="GossipEffects.Joins"/> reports the result with the returned token.
    /// </summary>
    public long Join(IPEndPoint seed, GossipEffects effects) =>
        Ask(new Exchange(ExchangePurpose.Join, seed, Peer: null), State(isJoin: true, withEvents: false), effects);

    /// <summary>Answers an exchange of another member.</summary>
    /// <returns>The answer, or the text of a refusal.</returns>
    public (byte[]? Answer, string? Refusal) ReceiveExchange(long nowUs, IPEndPoint from, ReadOnlySpan<byte> request, GossipEffects effects)
    {
        try
        {
            switch (PoolExchange.KindOf(request, out ReadOnlySpan<byte> body))
            {
                case ExchangeKind.State:
                    return AnswerState(nowUs, from, PoolExchange.Decode(body, _peers), effects);
                case ExchangeKind.Probe:
                    return AnswerProbe(body);
                default:
                    return (null, "an exchange of an unknown kind");
            }
        }
        catch (InvalidDataException malformed)
        {
            _drops[(int)GossipDrop.Malformed]++;
            return (null, malformed.Message);
        }
    }

    /// <summary>Handles the answer to an exchange that this node requested.</summary>
    public void ExchangeAnswered(long nowUs, long token, ReadOnlySpan<byte> answer, GossipEffects effects)
    {
        if (!_exchanges.Remove(token, out Exchange exchange))
            return;
        if (exchange.Purpose == ExchangePurpose.Probe)
        {
            if (_probe is { } probe && probe.StreamToken == token)
                probe.IsReachedByStream = true;
            return;
        }

        if (exchange.Purpose == ExchangePurpose.Reach)
        {
            OnReached(exchange.Peer!, effects);
            return;
        }

        string? error = TakeAnswer(nowUs, answer, exchange, effects);
        End(token, exchange, error, effects);
    }

    /// <summary>Handles the failure of an exchange that this node requested.</summary>
    public void ExchangeFailed(long token, string reason, GossipEffects effects)
    {
        if (_exchanges.Remove(token, out Exchange exchange))
            End(token, exchange, reason, effects);
    }

    private static void End(long token, in Exchange exchange, string? error, GossipEffects effects)
    {
        if (exchange.Purpose == ExchangePurpose.Join)
            effects.Joins.Add(new JoinEnd(token, error));
        else if (error is not null && exchange.Purpose == ExchangePurpose.PushPull)
            effects.Notes.Add(new GossipNote(GossipNoteKind.ExchangeFailed, exchange.Peer ?? exchange.To.ToString(), error));
    }

    private string? TakeAnswer(long nowUs, ReadOnlySpan<byte> answer, in Exchange exchange, GossipEffects effects)
    {
        try
        {
            if (PoolExchange.KindOf(answer, out ReadOnlySpan<byte> body) != ExchangeKind.State)
                return "an answer of another kind";
            PoolState remote = PoolExchange.Decode(body, _peers);
            if (exchange.Purpose != ExchangePurpose.Join && AsStranger(exchange, remote, effects) is { } stranger)
                return stranger;
            if (exchange.Purpose == ExchangePurpose.Introduction)
            {
                OnIntroduced(exchange, effects);
                return null;
            }

            // Another member may have taken over the address of the suspect.
            if (exchange.Purpose == ExchangePurpose.LastCheck && remote.Sender == exchange.Peer
                && _peers.TryFind(remote.Sender, out Peer? suspect))
                Acquit(nowUs, suspect);
            if (MergeRules.Refusal(_identity, _peers, remote) is { } refusal)
                return refusal;
            bool isJoin = exchange.Purpose is ExchangePurpose.Join or ExchangePurpose.Rejoin;
            if (isJoin && _peers.Count == 1)
            {
                _memberClock.Adopt(remote.MemberTime);
                _eventClock.Adopt(remote.EventTime);
            }

            Merge(nowUs, remote, isAskedFor: isJoin, effects);
            if (isJoin && _eventClock.IsLater(remote.EventTime, _seen.MinTime))
                _seen.MinTime = remote.EventTime;
            if (isJoin)
            {
                TellAlive(_self);
                TellJoin();
            }

            return null;
        }
        catch (InvalidDataException malformed)
        {
            _drops[(int)GossipDrop.Malformed]++;
            return malformed.Message;
        }
    }

    private (byte[]? Answer, string? Refusal) AnswerProbe(ReadOnlySpan<byte> body)
    {
        var reader = new FieldReader(body);
        ReadOnlySpan<byte> target = GossipFields.Name(ref reader);
        if (!target.SequenceEqual(_self.NameBytes))
            return (null, $"this is {_self.Name}, not {GossipFields.Text(target)}");
        bool isMeant = reader.AtEnd || reader.UInt() == MemberMark.Of(_self);
        return isMeant ? (PoolExchange.EncodeProbe(_self), null) : (null, $"this is another node with the name {_self.Name}");
    }

    private (byte[]? Answer, string? Refusal) AnswerState(long nowUs, IPEndPoint from, PoolState remote, GossipEffects effects)
    {
        string? refusal = MergeRules.NotAdmittedFrom(_identity, remote.Sender, from.Address)
            ?? MergeRules.Refusal(_identity, _peers, remote);
        if (refusal is null && !remote.IsJoin && !Kinship.Holds(_peers, _self, remote, IsUnattached))
            refusal = $"this is {_self.Name}, which has the address of a member, but is not of that cluster";
        if (refusal is not null)
        {
            effects.Notes.Add(new GossipNote(GossipNoteKind.ExchangeRefused, from.ToString(), refusal));
            return (null, refusal);
        }

        if (remote.Peers.Count == 0)
            return (Introduction(remote.Sender), null);

        // Reply with the state from before the merge; the other side already has its own.
        byte[] answer = PoolExchange.Encode(State(isJoin: IsUnattached, withEvents: !remote.IsJoin));
        Merge(nowUs, remote, isAskedFor: false, effects);
        return (answer, null);
    }

    private PoolState State(bool isJoin, bool withEvents, PeerState[]? peers = null) => new()
    {
        Pool = _identity.Pool,
        Sender = _self.Name,
        Datacenter = _identity.Tags.GetValueOrDefault("dc", ""),
        IsJoin = isJoin,
        MemberTime = _memberClock.Time,
        EventTime = _eventClock.Time,
        Peers = peers ?? PeerStates(),
        Events = withEvents ? [.. _seen.All()] : [],
    };

    private PeerState[] PeerStates()
    {
        var states = new PeerState[_peers.Count];
        for (int i = 0; i < states.Length; i++)
            states[i] = _peers[i].ToState();
        return states;
    }

    private void Merge(long nowUs, PoolState remote, bool isAskedFor, GossipEffects effects)
    {
        // A clock is one ahead of the last used time.
        _memberClock.Witness(Math.Max(remote.MemberTime, 1) - 1);
        _eventClock.Witness(Math.Max(remote.EventTime, 1) - 1);
        int known = _peers.Count;
        int oldNews = IsSmallPartOf(remote) ? remote.Peers.Count - SpreadOfWholePool : 0;
        for (int i = 0; i < remote.Peers.Count; i++)
            Merge(nowUs, remote.Sender, remote.Peers[i], new Arrival(isAskedFor, IsOldNews: i < oldNews), effects);
        // Rumours have missed this node, as they do when many members join at once. A large pool would wait minutes for the next exchange.
        if (_peers.Count > known)
            _nextPushPullUs = Math.Min(_nextPushPullUs, nowUs + Us(_profile.PushPullIntervalMs));
        // Others may reach a restarted member before it joins them. Their events are those that it had before the restart.
        if (known == 1 && remote.Events.Count > 0 && _eventClock.IsLater(remote.EventTime, _seen.MinTime))
            _seen.MinTime = remote.EventTime;
        foreach ((ulong time, byte[] name, byte[] payload) in remote.Events)
            Deliver(time, name, payload, isRumour: false, effects);
    }

    /// <summary>
    /// True if the other side knows all members that this node knows, and at least as many more. Otherwise two pools may be meeting, and
    /// this side learns of the other one only through this node.
    /// </summary>
    private bool IsSmallPartOf(PoolState remote)
    {
        if (remote.Peers.Count < 2 * _peers.Count)
            return false;
        int common = 0;
        foreach (PeerState state in remote.Peers)
        {
            if (_peers.Find(state.Name) is { } peer && peer != _self)
                common++;
        }

        return common == _peers.Count - 1;
    }

    /// <summary>
    /// Merges the state of another member. A reported death only counts as a suspicion, so that the member has time to refute it
    /// (gossip-raft 2).
    /// </summary>
    private void Merge(long nowUs, string sender, in PeerState state, Arrival arrival, GossipEffects effects)
    {
        if (state.IsUnchanged)
        {
            _memberClock.Witness(state.IntentTime);
            return;
        }

        Peer? peer = _peers.Find(state.Name);
        switch (state.State)
        {
            case SwimState.Alive:
                Alive(nowUs, state.Name, state.Incarnation, state.Facts, arrival, effects);
                break;
            case SwimState.Left when peer is not null:
                Dead(nowUs, peer, state.Incarnation, peer.Name, effects);
                break;
            case SwimState.Suspect or SwimState.Dead when peer is not null:
                Suspect(nowUs, peer, state.Incarnation, sender, effects);
                break;
        }

        if (state.Status == MemberStatus.None)
            return;
        GossipMessage intent = state.Status is MemberStatus.Leaving or MemberStatus.Left ? GossipMessage.LeaveIntent : GossipMessage.JoinIntent;
        Intent(nowUs, intent, state.IntentTime, state.Name, prune: false, isRumour: false, effects);
    }

    private void PushPull(GossipEffects effects)
    {
        _drawn.Clear();
        _peers.Draw(_random, 1, _drawn, _self, static (peer, self) => peer != self && peer.State == SwimState.Alive);
        if (_drawn.Count == 1)
            PushPull(_drawn[0], effects);
    }

    private void PushPull(Peer peer, GossipEffects effects) =>
        Ask(new Exchange(ExchangePurpose.PushPull, peer.EndPoint, peer.Name), State(isJoin: false, withEvents: true), effects);

    /// <summary>
    /// Draws a failed or left member. The probability keeps the whole pool at about one attempt per round for each of them.
    /// </summary>
    private Peer? DrawOneOfTheGone(Func<Peer, bool> isGone)
    {
        int gone = _peers.Gone.Count > 0 ? _peers.Gone.Count(isGone) : 0;
        if (gone == 0 || _random.NextDouble() > (double)gone / Math.Max(1, _peers.UpCount))
            return null;
        return _peers.Gone.Where(isGone).ElementAt(_random.Next(gone));
    }

    /// <summary>
    /// The short form of the state: this node, another member, and the servers, by which <see cref="PoolClusters"/> and
    /// <see cref="Gossip.Kinship"/> tell clusters apart.
    /// </summary>
    private PeerState[] Landmarks(Peer? other) =>
    [
        .. _peers.All.Where(peer => peer == _self || peer == other || peer.Tags.ContainsKey(PoolClusters.Tag))
            .Select(static peer => peer.ToState()),
    ];

    /// <summary>
    /// Asks a suspect directly, over a stream, before it is declared dead. A partition causes thousands of such checks, so the request
    /// is short.
    /// </summary>
    private void AskLast(Peer suspect, GossipEffects effects)
    {
        byte[] request = PoolExchange.Encode(State(isJoin: false, withEvents: false, Landmarks(suspect)));
        long token = ++_lastToken;
        _exchanges[token] = new Exchange(ExchangePurpose.LastCheck, suspect.EndPoint, suspect.Name);
        effects.Exchanges.Add(new WantedExchange(token, suspect.EndPoint, request, _profile.ProbeIntervalMs));
    }

    private long AskOverStream(ExchangePurpose purpose, Peer target, int timeoutMs, GossipEffects effects)
    {
        long token = ++_lastToken;
        _exchanges[token] = new Exchange(purpose, target.EndPoint, target.Name);
        effects.Exchanges.Add(new WantedExchange(token, target.EndPoint, PoolExchange.EncodeProbe(target), timeoutMs));
        return token;
    }

    private long Ask(Exchange exchange, PoolState state, GossipEffects effects)
    {
        long token = ++_lastToken;
        _exchanges[token] = exchange;
        effects.Exchanges.Add(new WantedExchange(token, exchange.To, PoolExchange.Encode(state), _profile.StreamTimeoutMs));
        return token;
    }

    private enum ExchangePurpose
    {
        Join,
        Introduction,
        Rejoin,
        PushPull,
        Reconnect,
        Probe,
        LastCheck,
        Reach,
    }

    /// <param name="Purpose">What follows from its answer.</param>
    /// <param name="To">The address.</param>
    /// <param name="Peer">Name of the member that is meant; null for any.</param>
    /// <param name="Memory">The members that <see cref="Recall"/> was given, if the address is theirs.</param>
    private readonly record struct Exchange(ExchangePurpose Purpose, IPEndPoint To, string? Peer, PeerTable? Memory = null);
}
