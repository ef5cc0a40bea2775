namespace Praetor.Runtime.Server;

/// <summary>Where a write comes from. That decides which checks <see cref="ServerWrites"/> applies.</summary>
public enum WriteOrigin
{
    /// <summary>A request, or work that any server may send to the leader. Its sender can cope with a refusal.</summary>
    Client,

    /// <summary>A decision of this leader.</summary>
    Duty,

    /// <summary>What this leader copies from the primary datacenter or from a peer. A full secondary must still take a deny.</summary>
    Replication,

    /// <summary>What a move copies from Consul.</summary>
    Import,
}

/// <summary>What a write passes before it enters the log, in this order.</summary>
[Flags]
internal enum WriteChecks
{
    None = 0,

    /// <summary>It waits until the first duties of a new cluster are done.</summary>
    SetUp = 1,

    /// <summary>The limits of the state, and of the memory, may refuse it.</summary>
    Limits = 2,

    /// <summary>A copy of Consul's state takes only the commands that a move needs.</summary>
    Copy = 4,

    /// <summary>It gets the leader's time, and waits for the history and for its feature level. Not on a copy.</summary>
    Level = 8,
}
