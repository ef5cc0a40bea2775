namespace Praetor.Core.Gossip;

/// <summary>
/// Keeps the pools of two clusters apart that have the same datacenter name. If they were joined by mistake, client agents could read and
/// write in the wrong cluster. Pure.
/// </summary>
public static class PoolClusters
{
    /// <summary>Tag of a server with the id of its cluster. Consul has no such tag, and its clients ignore it.</summary>
    public const string Tag = "cluster";

    /// <summary>
    /// Returns the reason why a server refuses another one of its datacenter: they belong to different clusters. Null if it is admitted. In the LAN pool this
    /// matters if a client agent was joined to both clusters and reports each to the other; in the WAN pool, if two datacenters have the same name. Requests
    /// for it would go to one or the other (datacenters 8).
    /// </summary>
    internal static string? NotAdmitted(GossipIdentity self, string name, IReadOnlyDictionary<string, string> tags)
    {
        if (!self.Tags.TryGetValue(Tag, out string? own) || !tags.TryGetValue(Tag, out string? theirs) || own == theirs)
            return null;
        string datacenter = self.Tags.GetValueOrDefault("dc", "");
        return self.Pool == PoolKind.Lan ? $"Member '{name}' is a server of another cluster than this one"
            : tags.GetValueOrDefault("dc", "") == datacenter ? $"Member '{name}' is a server of another cluster whose datacenter is also called '{datacenter}'"
            : null;
    }

    /// <summary>
    /// Returns the reason why a server is refused because all living servers with its datacenter's name belong to another cluster, or
    /// null. A third datacenter asks this in the WAN pool, and every member if a server returns. Its cluster was not replaced by
    /// one that was already alive when it last answered. The time of its failure would not do: that is found long after it has stopped.
    /// </summary>
    /// <param name="known">The pool.</param>
    /// <param name="name">Name of the server.</param>
    /// <param name="tags">Its tags.</param>
    /// <param name="answeredUs">When it last answered; 0 for one that joins.</param>
    /// <param name="remote">What a joining server knows. Optional.</param>
    internal static string? Namesake(
        PeerTable known, string name, IReadOnlyDictionary<string, string> tags, long answeredUs = 0, PoolState? remote = null)
    {
        if (!tags.TryGetValue(Tag, out string? theirs) || !tags.TryGetValue("dc", out string? datacenter))
            return null;
        string? refusal = null;
        foreach (Peer peer in known.All)
        {
            if (!peer.IsUp || peer.Name == name || peer.Tags.GetValueOrDefault("dc") != datacenter || !peer.Tags.TryGetValue(Tag, out string? cluster))
                continue;
            if (cluster == theirs || peer.StateSinceUs < answeredUs)
                return null;
            if (remote?.Peers.Any(state => HasReplaced(state, known, peer, theirs)) == true)
                continue;
            refusal = $"Member '{name}' and member '{peer.Name}' are servers of different clusters whose datacenters are both called '{datacenter}'";
        }

        return refusal;
    }

    /// <summary>True for a server of a cluster with a peer's name and address. It answers the probes, so that peer never fails.</summary>
    private static bool HasReplaced(PeerState state, PeerTable known, Peer peer, string cluster) =>
        state is { IsUnchanged: false, State: SwimState.Alive } && known.Find(state.Name) == peer
        && peer.EndPoint.Equals(state.Facts.EndPoint) && state.Facts.Tags.GetValueOrDefault(Tag) == cluster;

    /// <summary>
    /// Returns the reason why two LAN pools must not merge, or null. They must not if both have alive servers, and no cluster has servers
    /// in both. A single shared server is enough to merge them, so a forged member cannot separate a pool. Servers that both sides know by
    /// the same name and address are ignored: such a server may have been emptied and joined a new cluster with the others.
    /// </summary>
    internal static string? Refusal(PeerTable known, PoolState remote)
    {
        HashSet<string>? clusters = null;
        HashSet<Peer>? replaced = null;
        string newcomer = "";
        foreach (PeerState state in remote.Peers)
        {
            if (state.State is SwimState.Dead or SwimState.Left || state.Status is MemberStatus.Left or MemberStatus.Failed)
                continue;
            Peer? peer = known.Find(state.Name) is { IsUp: true } up ? up : null;
            bool isKnown = peer is not null && peer.Facts.Meta.AsSpan().SequenceEqual(state.Facts.Meta);
            if (!(isKnown ? peer!.Facts : state.Facts).Tags.TryGetValue(Tag, out string? cluster))
                continue;
            if (isKnown)
                return null;
            if (peer is not null && peer.EndPoint.Equals(state.Facts.EndPoint))
            {
                (replaced ??= []).Add(peer);
                continue;
            }

            newcomer = GossipFields.Text(state.Name);
            (clusters ??= []).Add(cluster);
        }

        if (clusters is null)
            return null;
        Peer? own = null;
        foreach (Peer peer in known.All)
        {
            if (!peer.IsUp || !peer.Tags.TryGetValue(Tag, out string? cluster) || replaced?.Contains(peer) == true)
                continue;
            if (clusters.Contains(cluster))
                return null;
            own = peer;
        }

        return own is null ? null : $"Member '{newcomer}' and member '{own.Name}' are servers of different clusters, which are never merged. "
            + "To move a server, stop it, move its data directory away (it may be the last copy of its cluster), and start it without "
            + "bootstrap";
    }
}
