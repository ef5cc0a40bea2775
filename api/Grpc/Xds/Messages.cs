using System.Globalization;
using System.Text.Json.Nodes;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Writes messages in the JSON form of protobuf. Null stands for a field that is not set.</summary>
internal static class Messages
{
    public const long NanosecondsPerMillisecond = 1_000_000;
    public const long NanosecondsPerSecond = 1_000_000_000;

    /// <summary>Envoy refuses a longer time, and the greatest number is a common way to say "never".</summary>
    private const long LongestNs = 9_223_372_035 * NanosecondsPerSecond;

    public static JsonObject Message(params ReadOnlySpan<(string Name, JsonNode? Value)> fields) => new JsonObject().With(fields);

    public static JsonObject With(this JsonObject message, params ReadOnlySpan<(string Name, JsonNode? Value)> fields)
    {
        foreach ((string name, JsonNode? value) in fields)
        {
            if (value is not null)
                message[name] = value;
        }

        return message;
    }

    /// <summary>Returns an Any. Its type is given without <c>envoy.extensions.</c>.</summary>
    public static JsonObject Typed(string type, params ReadOnlySpan<(string Name, JsonNode? Value)> fields) =>
        Message(("@type", $"type.googleapis.com/envoy.extensions.{type}")).With(fields);

    /// <summary>Returns a filter, a transport socket or another extension.</summary>
    public static JsonObject Named(string name, JsonObject config) => Message(("name", name), ("typedConfig", config));

    /// <summary>
    /// Returns the source of secrets and routes. At a time-out Envoy would put a resource without them in the place of one that works.
    /// It never changes: Envoy awaits a secret again that it holds under another source, and does not ask for it.
    /// </summary>
    public static JsonObject OwnStream() => Message(("ads", Message()), ("resourceApiVersion", "V3"), ("initialFetchTimeout", "0s"));

    public static JsonArray? Repeated(params IEnumerable<JsonNode?> items) =>
        items.Where(static item => item is not null).ToArray() is { Length: > 0 } given ? new JsonArray(given) : null;

    public static JsonArray? Strings(IEnumerable<string>? texts) => Repeated((texts ?? []).Select(static text => (JsonNode?)text));

    public static JsonNode? Text(string? text) => string.IsNullOrEmpty(text) ? null : text;

    public static JsonNode? Flag(bool isSet) => isSet ? true : null;

    /// <summary>Returns a number within the range of uint32.</summary>
    public static JsonNode? Count(long? number) => number is { } given ? Math.Clamp(given, 0, uint.MaxValue) : null;

    public static JsonNode? Positive(long? number) => number > 0 ? Count(number) : null;

    public static JsonObject? IfFilled(JsonObject message) => message.Count > 0 ? message : null;

    /// <summary>Returns a time-out. In a plan 0 is the default and a negative time is no limit; for Envoy 0 is no limit.</summary>
    public static JsonNode? Limit(long nanoseconds) => nanoseconds < 0 ? "0s" : Duration(nanoseconds);

    /// <summary>Returns a duration; null unless it is positive.</summary>
    public static JsonNode? Duration(long? nanoseconds) => nanoseconds is > 0 and long given ? Seconds(Math.Min(given, LongestNs)) : null;

    /// <summary>Returns a duration as it is given, also one of 0.</summary>
    public static string? Seconds(long? nanoseconds) =>
        nanoseconds is { } ns ? ((decimal)ns / NanosecondsPerSecond).ToString("0.#########", CultureInfo.InvariantCulture) + "s" : null;
}
