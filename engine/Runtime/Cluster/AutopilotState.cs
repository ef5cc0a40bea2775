using Praetor.Core.Gossip;

namespace Praetor.Runtime.Cluster;

/// <summary>Autopilot's evaluation of a server.</summary>
/// <param name="Id">Node id.</param>
/// <param name="Name">Node name; empty if the server is unknown to gossip.</param>
/// <param name="Address">host:port of its RPC port.</param>
/// <param name="Status">Status in gossip.</param>
/// <param name="Version">Version of its release.</param>
/// <param name="Tags">Tags of the member.</param>
/// <param name="IsLeader">True for the leader.</param>
/// <param name="IsVoter">True if it counts for majorities.</param>
/// <param name="SinceContact">Time since its last message to the leader.</param>
/// <param name="LastTerm">Term of its last message.</param>
/// <param name="LastIndex">Last index known to be in its log.</param>
/// <param name="IsHealthy">True if it is alive, in contact, not far behind, and has no faults.</param>
/// <param name="StableSince">Time since which its health has not changed.</param>
public sealed record JudgedServer(string Id, string Name, string Address, MemberStatus Status, string Version, IReadOnlyDictionary<string, string> Tags, bool IsLeader, bool IsVoter,
    TimeSpan SinceContact, long LastTerm, long LastIndex, bool IsHealthy, DateTimeOffset StableSince)
{
    /// <summary>How long its health has not changed, on the monotonic clock.</summary>
    public TimeSpan StableFor { get; init; }

    /// <summary>How long it has said that it is leaving; null if it does not, or has fallen silent.</summary>
    public TimeSpan? LeavingFor { get; init; }

    /// <summary>True if it has lost its vote lately.</summary>
    public bool WasVoter { get; init; }

    /// <inheritdoc cref="Routing.DatacenterServer.IsDev"/>
    public bool IsDev => Tags.ContainsKey(Routing.DatacenterServer.DevTag);
}

/// <summary>Autopilot's evaluation of all servers. Immutable.</summary>
/// <param name="Servers">The servers, in the order of the configuration.</param>
public sealed record AutopilotState(IReadOnlyList<JudgedServer> Servers)
{
    /// <summary>The time of the evaluation on the monotonic clock.</summary>
    public TimeSpan At { get; init; }

    /// <summary>True if all servers are healthy.</summary>
    public bool IsHealthy => Servers.Count > 0 && Servers.All(static server => server.IsHealthy);

    /// <summary>Number of voters that may still fail: healthy voters minus the majority, at least 0.</summary>
    public int FailureTolerance
    {
        get
        {
            int voters = Servers.Count(static server => server.IsVoter);
            return Math.Max(0, Servers.Count(static server => server is { IsVoter: true, IsHealthy: true }) - ((voters / 2) + 1));
        }
    }
}
