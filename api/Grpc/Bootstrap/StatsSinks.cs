using System.Text.Json.Nodes;
using Praetor.Api.Config;
using Praetor.Core.Codec;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Bootstrap;

/// <summary>Where Envoy sends its metrics, and how often (dataplane 3).</summary>
internal static class StatsSinks
{
    private const string HostIp = "$HOST_IP";

    public static JsonArray? Of(BootstrapSettings settings, Func<string, string?> variable) => Repeated(
    [
        Sink(settings, variable, "envoy_statsd_url", "envoy.stat_sinks.statsd", "StatsdSink"),
        Sink(settings, variable, "envoy_dogstatsd_url", "envoy.stat_sinks.dog_statsd", "DogStatsdSink"),
        .. settings.Objects("envoy_extra_stats_sinks_json"),
    ]);

    public static JsonNode? FlushInterval(BootstrapSettings settings)
    {
        const string Key = "envoy_stats_flush_interval";
        return settings.Text(Key) is not { Length: > 0 } text ? null
            : GoDuration.TryParse(text, out long time, out _) && time is >= NanosecondsPerMillisecond and < 300 * NanosecondsPerSecond
                ? Duration(time)
                : throw BootstrapSettings.Wrong(Key, "must be a duration of at least 1ms and below 5m");
    }

    private static JsonObject? Sink(BootstrapSettings settings, Func<string, string?> variable, string key, string name, string type)
    {
        if (settings.Text(key) is not { Length: > 0 } url)
            return null;
        // The writer of a registration chooses the variable, so no error shows its value.
        url = url.Replace("${HOST_IP}", HostIp, StringComparison.Ordinal);
        if (url[0] == '$')
            url = Value(url[1..].Trim('{', '}'));
        else if (url.Contains(HostIp, StringComparison.Ordinal))
            url = url.Replace(HostIp, Value(HostIp[1..]), StringComparison.Ordinal);

        ListenAddress address = url.Split("://", 2) switch
        {
            ["udp", string rest] when BootstrapAddresses.Parse(rest.TrimEnd('/')) is { } endPoint => new ListenAddress(endPoint, null),
            ["unix", string path] => new ListenAddress(null, path),
            [("tcp" or "http" or "https") and string other, _] =>
                throw new FormatException($"unsupported address protocol \"{other}\" for {name} sink"),
            _ => throw BootstrapSettings.Wrong(key, "must be udp://ip:port or unix:///path; Envoy resolves no name here"),
        };
        return Named(name, Message(
            ("@type", $"type.googleapis.com/envoy.config.metrics.v3.{type}"), ("address", BootstrapAddresses.SocketOrPipe(address))));

        string Value(string wanted) =>
            variable(wanted) ?? throw BootstrapSettings.Wrong(key, $"the environment has no variable {GoQuote.Quote(wanted)}");
    }
}
