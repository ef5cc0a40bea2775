using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Autopilot;

namespace Praetor.Api.Shapes;

/// <summary>The autopilot's settings as clients see them (http-core 10).</summary>
internal static class AutopilotJson
{
    public static void Write(GoJsonWriter json, AutopilotConfig config)
    {
        json.BeginObject();
        json.Member("CleanupDeadServers"u8, config.CleanupDeadServers);
        json.Member("LastContactThreshold"u8, GoDuration.Format(config.LastContactThresholdNs));
        json.Member("MaxTrailingLogs"u8, config.MaxTrailingLogs);
        json.Member("MinQuorum"u8, config.MinQuorum);
        json.Member("ServerStabilizationTime"u8, GoDuration.Format(config.ServerStabilizationTimeNs));
        json.Member("RedundancyZoneTag"u8, config.RedundancyZoneTag);
        json.Member("DisableUpgradeMigration"u8, config.DisableUpgradeMigration);
        json.Member("UpgradeVersionTag"u8, config.UpgradeVersionTag);
        json.Member("CreateIndex"u8, config.CreateIndex);
        json.Member("ModifyIndex"u8, config.ModifyIndex);
        json.EndObject();
    }
}
