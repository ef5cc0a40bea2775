using Praetor.Core.State;
using Praetor.Runtime.Telemetry;

namespace Praetor.Runtime.Consensus;

/// <summary>What the timers of a leader need from their server. Thread-safe.</summary>
internal interface ILeadership
{
    /// <summary>The newest published state.</summary>
    StateRoot Root { get; }

    /// <summary>The current term if this server leads and has applied an entry of its own term; otherwise null.</summary>
    long? ReadyTerm { get; }

    /// <summary>Metrics. Optional.</summary>
    ServerMeters? Meters { get; }

    /// <summary>Writes a decision of this leader and disposes the command. Null if the write failed or its result is unknown.</summary>
    ValueTask<CommandResult?> TryProposeAsLeaderAsync(CommandBuffer command);
}
