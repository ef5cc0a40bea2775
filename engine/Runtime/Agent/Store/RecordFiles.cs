using System.Text.Json;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Runtime.Agent.Store;

/// <summary>Services and the definitions of checks on disk. A service has no node there, and durations are ticks of 100 ns.</summary>
internal static partial class RecordFiles
{
    /// <summary>Writes a service. It has <c>Port</c> also beside named ports.</summary>
    [Mapping(Except = "Node PeerName", Shown = "ID Service")]
    public static partial void WriteService(Utf8JsonWriter json, ServiceRecord service);

    public static ServiceRecord ReadService(JsonElement json)
    {
        ServiceRecord stored = ReadStored(json);
        return stored.WithPorts(stored.Ports);
    }

    [Mapping(Shown = "H2PingUseTLS")]
    public static partial void WriteSpec(Utf8JsonWriter json, CheckSpec spec);

    [Mapping]
    public static partial CheckSpec ReadSpec(JsonElement json);

    [Mapping(Order = "* TransparentProxy AccessLogs EnvoyExtensions")]
    private static partial void WriteProxy(Utf8JsonWriter json, ServiceProxy proxy);

    [Mapping(Shown = "Name Port")]
    private static partial void WritePort(Utf8JsonWriter json, ServicePort port);

    [Mapping(Except = "Node PeerName")]
    private static partial ServiceRecord ReadStored(JsonElement json);

    [Mapping]
    private static partial ServiceProxy ReadProxy(JsonElement json);

    /// <summary>Consul writes an empty proxy for every service.</summary>
    private static ServiceProxy? ProxyOfStored(JsonElement json) =>
        json.Child("Proxy") is { } proxy && (json.Text("Kind").Length > 0 || json.Child("Connect") is null) ? ReadProxy(proxy) : null;

    private static bool H2PingUseTlsOfSpec(JsonElement json) => json.Flag("H2PingUseTLS", missing: true);

    /// <summary>Older versions of Consul have no warning before the check turns critical.</summary>
    private static int FailuresBeforeWarningOfSpec(JsonElement json) =>
        json.Child("FailuresBeforeWarning")?.GetInt32() ?? (json.Child("Interval") is null ? 0 : json.Int("FailuresBeforeCritical"));
}
