using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Api.Http.Agent;

/// <summary>Decodes check definitions (http-agent 2.11): inside a service, or by themselves, where a few names differ. No state.</summary>
public static partial class CheckSpecBodies
{
    /// <summary>A definition that says nothing.</summary>
    internal static readonly CheckSpec Nothing = new();

    /// <summary>Decodes the body of check/register.</summary>
    /// <exception cref="GoJsonException">The body does not decode.</exception>
    public static CheckSpec ReadOfNode(ReadOnlySpan<byte> body)
    {
        var json = new GoJsonReader(body);
        return ReadAlone(ref json) is { } spec ? Settled(spec) with { Token = "" } : Nothing;
    }

    /// <summary>A check of a service; null if the value is null.</summary>
    internal static CheckSpec? ReadOfService(ref GoJsonReader json) =>
        ReadInner(ref json) is { } spec ? Settled(spec) with { ServiceId = "" } : null;

    [Mapping(
        GoType = "CheckDefinition",
        Except = "ProxyHTTP ProxyGRPC",
        Names = "CheckID=id DisableRedirects=disableredirects|disable_redirects")]
    private static partial CheckSpec? ReadAlone(ref GoJsonReader json);

    [Mapping(GoType = "CheckType", Except = "Token")]
    private static partial CheckSpec? ReadInner(ref GoJsonReader json);

    /// <summary>H2PingUseTLS says something only beside H2PING, where it is true unless given.</summary>
    private static CheckSpec Settled(CheckSpec spec) => spec.H2Ping.Length == 0 ? spec with { H2PingUseTls = true } : spec;

    /// <summary>A span that was given is never rounded to none: an interval of ten nanoseconds is a mistake that clients make, and it runs.</summary>
    private static TimeSpan ReadSpan(ref GoJsonReader json, TimeSpan current)
    {
        long nanoseconds = json.ReadDurationNs(GoDuration.FromTimeSpan(current));
        TimeSpan span = GoDuration.ToTimeSpan(nanoseconds);
        return span == TimeSpan.Zero && nanoseconds > 0 ? TimeSpan.FromTicks(1) : span;
    }
}
