using Microsoft.Extensions.Logging;

namespace Praetor.Runtime.Datacenters;

/// <summary>Log events of the agent's own requests.</summary>
internal static partial class DatacenterLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "the kv_replication rules of this leader's configuration are now in force: rules={Rules} before={Before}")]
    public static partial void KeyRules(ILogger log, int rules, int before);

    [LoggerMessage(Level = LogLevel.Warning, Message = "servers disagree on primary_datacenter, so they do not share tokens, config entries and certificates: server={Server} its_primary={Theirs} local_primary={Local}")]
    public static partial void ForeignPrimary(ILogger log, string server, string theirs, string local);

    [LoggerMessage(Level = LogLevel.Warning, Message = "an answer cannot be refreshed, the old one is used: target={Target} status={Status} error={Error}")]
    public static partial void NotRefreshed(ILogger log, string target, int status, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "RPC request to DC is currently failing as no server can be reached: datacenter={Datacenter}{More}")]
    public static partial void Unreachable(ILogger log, string datacenter, string more);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed querying for service in datacenter: service={Service} datacenter={Datacenter} error={Error}")]
    public static partial void QueryFailed(ILogger log, string service, string datacenter, string error);
}
