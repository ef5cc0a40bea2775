using Praetor.Api.Config.Schema;
using Praetor.Core.Codec;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Api.Config;

/// <summary>Reads a check's block (config 5.12).</summary>
internal static partial class CheckBlock
{
    /// <summary>Bad durations are reported through <paramref name="keys"/> under the check's id.</summary>
    public static CheckSpec Read(ConfigValue block, ConfigReader keys) => ReadSpec(block, keys);

    [Mapping(Except = "ProxyHTTP ProxyGRPC", Names = "CheckID=id ScriptArgs=args")]
    private static partial CheckSpec ReadSpec(ConfigValue block, ConfigReader keys);

    private static bool H2PingUseTlsOfSpec(ConfigValue block) => block.Flag("h2ping_use_tls", unset: block.Text("h2ping").Length > 0);

    private static int FailuresBeforeWarningOfSpec(ConfigValue block) =>
        block.Integer("failures_before_warning", unset: block.Integer("failures_before_critical"));

    private static TimeSpan ReadSpan(ConfigValue block, string key, ConfigReader keys) =>
        block.Find(key) is { } value ? keys.ParseDuration($"check[{block.Text("id")}].{key}", value.AsString) : TimeSpan.Zero;
}
