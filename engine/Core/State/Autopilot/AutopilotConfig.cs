using Praetor.Core.Codec;

namespace Praetor.Core.State.Autopilot;

/// <summary>Autopilot settings of the cluster (http-core 10). Durations are in nanoseconds. Immutable.</summary>
[Record(Version = 1, GoType = ""), Field(FieldStyle.Shown | FieldStyle.OneWord | FieldStyle.AsText)]
public sealed partial record AutopilotConfig
{
    /// <summary>Remove failed servers.</summary>
    [Field(1)] public bool CleanupDeadServers { get; init; } = true;

    /// <summary>A server without contact to the leader for longer than this is unhealthy.</summary>
    [Field(2)] public long LastContactThresholdNs { get; init; } = 200_000_000;

    /// <summary>A server more than this many log entries behind is unhealthy.</summary>
    [Field(3)] public ulong MaxTrailingLogs { get; init; } = 250;

    /// <summary>Cleanup keeps at least this many voters.</summary>
    [Field(4)] public ulong MinQuorum { get; init; }

    /// <summary>Time for which a new server must be healthy before it becomes a voter.</summary>
    [Field(5)] public long ServerStabilizationTimeNs { get; init; } = 10_000_000_000;

    /// <summary>Stored without effect.</summary>
    [Field(6)] public string RedundancyZoneTag { get; init; } = "";

    /// <summary>Stored without effect.</summary>
    [Field(7)] public bool DisableUpgradeMigration { get; init; }

    /// <summary>Stored without effect.</summary>
    [Field(8)] public string UpgradeVersionTag { get; init; } = "";

    /// <summary>Log index of the first write.</summary>
    [Field(9, FieldStyle.Index | FieldStyle.Status)] public long CreateIndex { get; init; }

    /// <summary>Log index of the last change.</summary>
    [Field(10, FieldStyle.Index | FieldStyle.Status)] public long ModifyIndex { get; init; }

    [Mapping]
    internal partial void Write(FieldWriter writer);

    /// <exception cref="InvalidDataException">The record is malformed.</exception>
    [Mapping]
    internal static partial AutopilotConfig Read(ref FieldReader reader);
}
