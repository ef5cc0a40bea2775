using Praetor.Core.Codec;

namespace Praetor.Core.State.Autopilot;

/// <summary>Autopilot settings of the cluster (http-core 10). Durations are in nanoseconds. Immutable.</summary>
[Record(Version = 1, GoType = ""), Field(FieldStyle.Shown | FieldStyle.OneWord | FieldStyle.AsText)]
public sealed partial record AutopilotConfig
{
    /// <summary>
    /// Makes the leader remove failed servers from the cluster, so that they no longer count for the quorum. It removes fewer than half of
    /// the voters at a time, and keeps at least <c>MinQuorum</c>.
    /// </summary>
    /// <value>true</value>
    [Field(1)] public bool CleanupDeadServers { get; init; } = true;

    /// <summary>How long a server may be without contact to the leader before it counts as unhealthy.</summary>
    /// <value>200ms</value>
    [Field(2)] public long LastContactThresholdNs { get; init; } = 200_000_000;

    /// <summary>How many entries of the Raft log a server may be behind the leader before it counts as unhealthy.</summary>
    /// <value>250</value>
    [Field(3)] public ulong MaxTrailingLogs { get; init; } = 250;

    /// <summary>
    /// The number of voters below which the leader removes no failed or stopped server. Set it to the number of servers that you intend to
    /// run, and lower it before you scale down.
    /// </summary>
    [Field(4)] public ulong MinQuorum { get; init; }

    /// <summary>How long a new server must be healthy before it becomes a voter.</summary>
    /// <value>10s</value>
    [Field(5)] public long ServerStabilizationTimeNs { get; init; } = 10_000_000_000;

    /// <summary>A field of Consul Enterprise. A value is stored and shown, but has no effect.</summary>
    [Field(6)] public string RedundancyZoneTag { get; init; } = "";

    /// <summary>A field of Consul Enterprise. A value is stored and shown, but has no effect.</summary>
    [Field(7)] public bool DisableUpgradeMigration { get; init; }

    /// <summary>A field of Consul Enterprise. A value is stored and shown, but has no effect.</summary>
    [Field(8)] public string UpgradeVersionTag { get; init; } = "";

    /// <summary>The index of the write that first stored the configuration. The servers set it.</summary>
    [Field(9, FieldStyle.Index | FieldStyle.Status)] public long CreateIndex { get; init; }

    /// <summary>
    /// The index of the write that last changed the configuration. The servers set it. Pass it as <c>cas</c> to write only if nothing has
    /// changed since.
    /// </summary>
    [Field(10, FieldStyle.Index | FieldStyle.Status)] public long ModifyIndex { get; init; }

    [Mapping]
    internal partial void Write(FieldWriter writer);

    /// <exception cref="InvalidDataException">The record is malformed.</exception>
    [Mapping]
    internal static partial AutopilotConfig Read(ref FieldReader reader);
}
