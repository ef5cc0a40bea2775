using System.Net;
using Praetor.Core.Codec;

namespace Praetor.Core.Gossip;

/// <summary>
/// Calls at addresses that are only remembered: those of failed members, and those of the previous run (gossip-raft 3.2). Each begins
/// with a state without members, which asks for an introduction. So a stranger at the address learns nothing that it could merge.
/// </summary>
public sealed partial class GossipPool
{
    /// <summary>The members of the previous run, until this node has found a pool.</summary>
    private PeerTable? _remembered;

    internal Kinship Kinship { get; init; } = new();

    private bool IsUnattached => _peers.Count == 1 && _identity.IsBlank;

    /// <summary>Joins the addresses of these members, where the pool that they belonged to still answers.</summary>
    public void Recall(IReadOnlyList<Member> remembered, GossipEffects effects)
    {
        PeerTable memory = _remembered = new();
        foreach (Member member in remembered.DistinctBy(static member => member.Name))
        {
            var endPoint = new IPEndPoint(GoAddress.Parse(member.Addr), member.Port);
            memory.Add(new Peer(member.Name, new PeerFacts(endPoint, TagCodec.Encode(member.Tags))));
        }

        foreach (Peer peer in memory.All)
            AskForIntroduction(peer, memory, effects);
    }

    private void Reconnect(GossipEffects effects)
    {
        if (_peers.Count > 1)
            _remembered = null;
        // The first try may be refused for a while, as when the former name of this node still counts as alive.
        if (_remembered is { Count: > 0 } memory && _self.Status == MemberStatus.Alive)
            AskForIntroduction(memory[_random.Next(memory.Count)], memory, effects);
        if (DrawOneOfTheGone(static peer => peer.Status == MemberStatus.Failed) is { } failed)
            AskForIntroduction(failed, memory: null, effects);
    }

    private void AskForIntroduction(Peer peer, PeerTable? memory, GossipEffects effects)
    {
        var exchange = new Exchange(ExchangePurpose.Introduction, peer.EndPoint, peer.Name, memory);
        Ask(exchange, State(isJoin: true, withEvents: false, peers: []), effects);
    }

    private byte[] Introduction(string asker)
    {
        _peers.TryFind(asker, out Peer? known);
        return PoolExchange.Encode(State(isJoin: IsUnattached, withEvents: false, Landmarks(known)));
    }

    private void OnIntroduced(in Exchange asked, GossipEffects effects)
    {
        bool isJoin = asked.Memory is not null;
        ExchangePurpose purpose = isJoin ? ExchangePurpose.Rejoin : ExchangePurpose.Reconnect;
        // A restarted node calls all members at once. After the first answer it knows the pool, and must not send that to each of them.
        bool isInPool = isJoin && _peers.TryFind(asked.Peer!, out Peer? peer) && peer.IsUp;
        Ask(asked with { Purpose = purpose }, State(isJoin, withEvents: !isJoin, isInPool ? Landmarks(null) : null), effects);
    }

    /// <summary>Returns why the sender of an answer is not the one that was meant, or null.</summary>
    private string? AsStranger(in Exchange exchange, PoolState remote, GossipEffects effects)
    {
        if (Kinship.Holds(exchange.Memory ?? _peers, _self, remote, isUnattached: remote.IsJoin))
            return null;
        string reason = $"{exchange.To} now belongs to {GoQuote.Name(remote.Sender)}, which is not of this cluster";
        // A failed member is called for days, so the log has each stranger once.
        if (exchange.Purpose == ExchangePurpose.Introduction && (exchange.Memory ?? _peers).TryFind(exchange.Peer!, out Peer? meant)
            && meant.Stranger != remote.Sender)
        {
            meant.Stranger = remote.Sender;
            effects.Notes.Add(new GossipNote(GossipNoteKind.Stranger, meant.Name, reason));
        }

        return reason;
    }
}
