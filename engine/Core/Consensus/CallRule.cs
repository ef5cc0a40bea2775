namespace Praetor.Core.Consensus;

/// <summary>The server to blame if a follower hears its leader, but cannot call it.</summary>
public enum CallFault : byte
{
    /// <summary>The calls work.</summary>
    None,

    /// <summary>The follower. Its agents leave it.</summary>
    Follower,

    /// <summary>The leader. It gives way.</summary>
    Leader,
}

/// <summary>
/// Judges the way from a follower to its leader. Heartbeats are short and use old connections, so they pass a wrong MTU or a firewall
/// that stops writes. The follower probes the leader, and asks the other voters to do so, too. Pure.
/// </summary>
public static class CallRule
{
    /// <summary>The time in which a probe of the leader must succeed.</summary>
    public const int ProbeMs = 2000;

    /// <summary>The time for the answer of another voter, which includes its own probe.</summary>
    public const int WitnessMs = ProbeMs + 1000;

    /// <summary>The pause between two looks at the calls.</summary>
    public const int PauseMs = 500;

    /// <summary>
    /// Judges a follower whose probe has failed. The leader is to blame only if the voters that cannot call it are a majority, and can be
    /// called themselves. So a fault that all links share causes no election.
    /// </summary>
    /// <param name="servers">The configuration.</param>
    /// <param name="followerId">The follower.</param>
    /// <param name="witnesses">The number of other voters that have answered that their probe has failed, too.</param>
    public static CallFault Blame(ClusterConfiguration servers, string followerId, int witnesses)
    {
        int failing = witnesses + (servers.IsVoter(followerId) ? 1 : 0);
        return failing >= servers.Majority ? CallFault.Leader : CallFault.Follower;
    }

    /// <summary>A leader that is blamed gets one round to give way. It stays if the others cannot elect.</summary>
    /// <param name="now">The result of this round.</param>
    /// <param name="before">That of the last round under the same leader.</param>
    public static bool SendsAgentsAway(CallFault now, CallFault before) =>
        now == CallFault.Follower || (now == CallFault.Leader && before != CallFault.None);
}
