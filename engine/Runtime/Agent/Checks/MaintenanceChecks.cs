using Microsoft.Extensions.Logging;
using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent.Checks;

/// <summary>Names of the checks that mean maintenance (http-agent 2.4, 2.10).</summary>
public static class MaintenanceChecks
{
    /// <summary>The check that means maintenance of a service; without an id, that of the node.</summary>
    internal static CheckRecord Of(string serviceId, string reason)
    {
        bool isNode = serviceId.Length == 0;
        return new CheckRecord
        {
            CheckId = isNode ? CheckRecord.NodeMaintenance : CheckRecord.ServiceMaintenance + serviceId,
            Name = isNode ? "Node Maintenance Mode" : "Service Maintenance Mode",
            Notes = reason.Length > 0 ? reason : $"Maintenance mode is enabled for this {(isNode ? "node" : "service")}, but no reason was provided. This is a default message.",
            ServiceId = serviceId,
            Status = CheckStatus.Critical,
            Type = "maintenance",
        };
    }

    internal static void Log(ILogger logger, string serviceId, bool enabled)
    {
        if (serviceId.Length == 0 && enabled)
            AgentLog.NodeMaintenanceOn(logger);
        else if (serviceId.Length == 0)
            AgentLog.NodeMaintenanceOff(logger);
        else if (enabled)
            AgentLog.ServiceMaintenanceOn(logger, serviceId);
        else
            AgentLog.ServiceMaintenanceOff(logger, serviceId);
    }
}
