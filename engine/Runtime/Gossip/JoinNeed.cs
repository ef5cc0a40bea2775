using Praetor.Core.Gossip;

namespace Praetor.Runtime.Gossip;

/// <summary>What an agent lacks that has joined before, and may find by joining again (gossip-raft 3.2).</summary>
public enum JoinNeed
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>A client agent has no alive server.</summary>
    Server,

    /// <summary>A server has no alive peer.</summary>
    Peer,

    /// <summary>A server has no leader. The other servers may have formed a pool of their own.</summary>
    Leader,

    /// <summary>Another datacenter has no alive server, or none is known.</summary>
    Datacenter,
}

/// <summary>Decides when an agent joins again. Only alive members count: a failed one is known for days. Pure.</summary>
public static class JoinNeeds
{
    /// <summary>The need of a client agent that knows these servers.</summary>
    public static JoinNeed OfClient(IReadOnlyList<Member> servers) => servers.Any(IsAlive) ? JoinNeed.None : JoinNeed.Server;

    /// <summary>The need of a server that knows these servers of its datacenter.</summary>
    public static JoinNeed OfServer(IReadOnlyList<Member> servers, string ownName, bool hasLeader) =>
        !hasLeader ? JoinNeed.Leader : servers.Any(each => IsAlive(each) && each.Name != ownName) ? JoinNeed.None : JoinNeed.Peer;

    /// <summary>The need of a server with these members in its WAN pool.</summary>
    public static JoinNeed InWan(IReadOnlyList<Member> members, string ownDatacenter)
    {
        List<IGrouping<string, Member>> others =
            [.. members.GroupBy(static each => each.Tags.GetValueOrDefault("dc", "")).Where(servers => servers.Key != ownDatacenter)];
        return others.Count > 0 && others.TrueForAll(static servers => servers.Any(IsAlive)) ? JoinNeed.None : JoinNeed.Datacenter;
    }

    /// <summary>The need as the log states it.</summary>
    public static string Describe(JoinNeed need) => need switch
    {
        JoinNeed.Server => "No known Consul servers: all have left or failed",
        JoinNeed.Peer => "No other server is alive",
        JoinNeed.Leader => "No leader is known",
        _ => "A datacenter of the WAN pool has no alive server, or no other is known",
    };

    private static bool IsAlive(Member member) => member.Status == MemberStatus.Alive;
}
