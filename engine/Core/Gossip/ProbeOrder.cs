using System.Runtime.InteropServices;

namespace Praetor.Core.Gossip;

/// <summary>
/// The order of probes: a list that is shuffled after each pass, which limits the time between two probes of a member (SWIM, section 4.3).
/// </summary>
/// <param name="random">The pool's generator.</param>
/// <param name="keptUs">Time for which a dead or left member keeps its place.</param>
internal class ProbeOrder(Random random, long keptUs)
{
    private readonly List<Peer> _order = [];
    private int _next;

    /// <summary>Adds a new member at a random position, so that new members do not all wait for the end of a pass.</summary>
    public void Insert(Peer peer)
    {
        int place = random.Next(_order.Count + 1);
        _order.Insert(place, peer);
        peer.IsInProbeOrder = true;
        if (place < _next)
            _next++;
    }

    /// <summary>Adds a member at the end, unless it has a place.</summary>
    public void Append(Peer peer)
    {
        if (!peer.IsInProbeOrder)
            _order.Add(peer);
        peer.IsInProbeOrder = true;
    }

    public void Remove(Peer peer)
    {
        if (!peer.IsInProbeOrder)
            return;
        int place = _order.IndexOf(peer);
        _order.RemoveAt(place);
        peer.IsInProbeOrder = false;
        if (place < _next)
            _next--;
    }

    /// <summary>The next alive or suspect member other than <paramref name="self"/>; null if there is none.</summary>
    public virtual Peer? Next(long nowUs, Peer self)
    {
        for (int looked = 0; looked <= _order.Count; looked++)
        {
            if (_next >= _order.Count)
                BeginPass(nowUs);
            if (_order.Count == 0)
                return null;
            Peer peer = _order[_next++];
            if (peer != self && peer.IsUp)
                return peer;
        }

        return null;
    }

    private void BeginPass(long nowUs)
    {
        foreach (Peer peer in _order)
            peer.IsInProbeOrder = peer.IsUp || nowUs - peer.StateSinceUs <= keptUs;
        _order.RemoveAll(static peer => !peer.IsInProbeOrder);
        random.Shuffle(CollectionsMarshal.AsSpan(_order));
        _next = 0;
    }
}
