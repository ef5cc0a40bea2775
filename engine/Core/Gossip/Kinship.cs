namespace Praetor.Core.Gossip;

/// <summary>
/// Decides whether the other side of an exchange belongs to the pool that this node knows, or has only taken over an address
/// (gossip-raft 3.2). A join skips it: its address comes from the configuration or an operator. Pure.
/// It is virtual so that the simulator can show what happens without it.
/// </summary>
internal class Kinship
{
    /// <summary>True if the two sides have a cluster, a server or one of themselves in common.</summary>
    /// <param name="known">The members that this node knows or remembers.</param>
    /// <param name="self">This node.</param>
    /// <param name="remote">What the other side knows.</param>
    /// <param name="isUnattached">True if the side that was called is blank and alone. Its name and address suffice.</param>
    public virtual bool Holds(PeerTable known, Peer self, PoolState remote, bool isUnattached)
    {
        known.TryFind(remote.Sender, out Peer? sender);
        bool wereAcquainted = remote.Peers.Any(state => IsRenamed(known, self, remote.Sender, state));
        foreach (PeerState state in remote.Peers)
        {
            bool isSelf = state.Name.AsSpan().SequenceEqual(self.NameBytes);
            Peer? peer = isSelf ? self : known.Find(state.Name);
            if (peer is null)
                continue;
            if (HasPlaceOf(peer, state) && (isUnattached || (peer.Facts.IsServer && state.Facts.IsServer)))
                return true;
            if (!isSelf && peer != sender)
                continue;
            // Files of release 0.5.0 have only names.
            if (!isSelf && peer.Id.Length == 0)
                return true;
            if (peer.Id != state.Facts.Id)
                continue;
            if (isSelf ? state.State is SwimState.Alive or SwimState.Suspect : peer.IsUp)
                return true;
            wereAcquainted = true;
        }

        // A member that was gone may have been moved to another cluster meanwhile.
        HashSet<string> ours = ClustersOf(known.All.Select(static peer => peer.Facts));
        HashSet<string> theirs = ClustersOf(remote.Peers.Select(static state => state.Facts));
        return ours.Count > 0 && theirs.Count > 0 ? ours.Overlaps(theirs) : wereAcquainted;
    }

    /// <summary>True if one side has returned under a new name, and the other side misses its node id at its address.</summary>
    private static bool IsRenamed(PeerTable known, Peer self, string sender, PeerState state)
    {
        bool IsSameNode(Peer peer) => peer.Id.Length > 0 && HasPlaceOf(peer, state) && peer.Id == state.Facts.Id;
        if (state.State == SwimState.Dead)
            return IsSameNode(self);
        return GossipFields.Text(state.Name) == sender && known.Gone.Any(IsSameNode);
    }

    /// <summary>A server that was rebuilt has a new node id, and may have a new cluster.</summary>
    private static bool HasPlaceOf(Peer peer, PeerState state) => GossipFields.Same(peer.EndPoint, state.Facts.EndPoint);

    private static HashSet<string> ClustersOf(IEnumerable<PeerFacts> members) =>
        [.. members.Select(static facts => facts.Tags.GetValueOrDefault(PoolClusters.Tag)).OfType<string>()];
}
