using System.Net;

namespace Praetor.Core.Gossip;

/// <summary>Rules for admitting members to a pool (gossip-raft 3.2). Pure.</summary>
internal static class MergeRules
{
    /// <summary>Returns the reason why the two sides of an exchange must not merge; null if they may.</summary>
    public static string? Refusal(GossipIdentity self, PeerTable known, PoolState remote)
    {
        if (remote.Pool != self.Pool)
            return $"this is the {self.Pool} pool of {self.Name}, not the {remote.Pool} pool";
        foreach (PeerState state in remote.Peers)
        {
            if (state.IsUnchanged)
                continue;
            if (state.State is SwimState.Dead or SwimState.Left || state.Status is MemberStatus.Left or MemberStatus.Failed)
                continue;
            Peer? peer = known.Find(state.Name);
            // A known member with the same tags was already admitted.
            if (peer is { IsUp: true } && peer.Facts.Meta.AsSpan().SequenceEqual(state.Facts.Meta))
                continue;
            string name = GossipFields.Text(state.Name);
            SortedList<string, string> tags = state.Facts.Tags;
            // Check only the sender's node id and cluster. Otherwise one forged member could prevent all others from joining. Each member is checked
            // individually when it is added.
            string? ofSender = name == remote.Sender ? OfSender(self, known, remote, peer, tags) : null;
            if ((NotAdmitted(self, name, tags) ?? ofSender) is { } refusal)
                return refusal;
        }

        return self.Pool == PoolKind.Lan ? PoolClusters.Refusal(known, remote) : null;
    }

    private static string? OfSender(GossipIdentity self, PeerTable known, PoolState remote, Peer? peer, SortedList<string, string> tags) =>
        self.Pool == PoolKind.Wan
            ? PoolClusters.NotAdmitted(self, remote.Sender, tags) ?? PoolClusters.Namesake(known, remote.Sender, tags, remote: remote)
            : TakenId(self, known, remote.Sender, peer, tags);

    /// <summary>Returns the reason why a single member is not admitted; null if it is.</summary>
    public static string? NotAdmitted(GossipIdentity self, string name, IReadOnlyDictionary<string, string> tags)
    {
        if (self.Pool == PoolKind.Wan)
            return tags.GetValueOrDefault("role") == "consul" ? null : $"Member '{name}' is not a server";
        string datacenter = tags.GetValueOrDefault("dc", "");
        return datacenter == self.Tags.GetValueOrDefault("dc", "") ? null : $"Member '{name}' part of wrong datacenter '{datacenter}'";
    }

    /// <summary>Returns the reason why no member may use an address; null if it is allowed (gossip-raft 2).</summary>
    public static string? NotAdmittedFrom(GossipIdentity self, string name, IPAddress address) =>
        self.AllowedNetworks.Count == 0 || self.AllowedNetworks.Any(network => network.Contains(address)) ? null : $"Member '{name}' has IP address '{address}', which is not in an allowed network";

    /// <summary>
    /// Returns the reason to refuse a member whose node id belongs to another alive member; null if it is accepted. A member may keep its
    /// previous id, even if another one has taken it in the meantime.
    /// </summary>
    public static string? TakenId(GossipIdentity self, PeerTable known, string name, Peer? peer, IReadOnlyDictionary<string, string> tags)
    {
        string id = tags.GetValueOrDefault("id", "");
        if (self.Pool != PoolKind.Lan || peer?.Id == id || known.HolderOf(id) is not { } holder || holder == peer || holder.Status == MemberStatus.Left)
            return null;
        return $"Member '{name}' has conflicting node ID '{id}' with {(holder.Name == self.Name ? "this agent's ID" : $"member '{holder.Name}'")}";
    }
}
