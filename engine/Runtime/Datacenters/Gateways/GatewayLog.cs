using Microsoft.Extensions.Logging;

namespace Praetor.Runtime.Datacenters.Gateways;

/// <summary>Log events of federation through mesh gateways.</summary>
internal static partial class GatewayLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "will dial the primary datacenter through its mesh gateways")]
    public static partial void UsingPrimary(ILogger log);

    [LoggerMessage(Level = LogLevel.Information, Message = "will dial the primary datacenter using our local mesh gateways if possible")]
    public static partial void UsingLocal(ILogger log);

    [LoggerMessage(Level = LogLevel.Information, Message = "(WAN) joined through mesh gateways: datacenter={Datacenter}")]
    public static partial void Joined(ILogger log, string datacenter);

    [LoggerMessage(Level = LogLevel.Warning, Message = "(WAN) couldn't join through mesh gateways, will retry: datacenter={Datacenter} error={Error}")]
    public static partial void NotJoined(ILogger log, string datacenter, string error);
}
