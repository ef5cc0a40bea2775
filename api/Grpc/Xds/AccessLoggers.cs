using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds.Accepted;
using Praetor.Api.Proxy.Observing;
using Praetor.Core.State.Catalog;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Translates the settings of access logs (dataplane 5.7).</summary>
internal static class AccessLoggers
{
    public const string FilterLog = "Consul Listener Filter Log";

    /// <summary>Each level of a format takes three of the 100 that protobuf allows its listener.</summary>
    private const int MaxDepth = 28;

    /// <summary>For each request or connection that a filter handles.</summary>
    public static JsonArray? OfFilter(Translation work, Formats formats) => Repeated(Logger(work, FilterLog, formats));

    /// <summary>For connections that no filter chain matches.</summary>
    public static JsonArray? OfListener(Translation work) => work.Plan.AccessLogs is not { DisableListenerLogs: false } ? null : Repeated(
        Logger(work, "Consul Listener Log", work.ConnectionFormats)
            ?.With(("filter", Message(("responseFlagFilter", Message(("flags", Strings(["NR"]))))))));

    /// <summary>Returns one logger; null, after a report, if the settings are wrong.</summary>
    public static JsonObject? Of(AccessLogs logs, string name, Action<string> report, Formats? formats = null)
    {
        JsonObject? format;
        try
        {
            format = Format(logs, formats ?? new Formats(is140: false, report));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            report($"there are no access logs: JSONFormat must be a JSON object that Envoy can read: {error.Message}");
            return null;
        }

        if (format is null || logs is { Type: "file", Path: "" })
        {
            report("there are no access logs: JSONFormat must be a JSON object, and a file must have a path");
            return null;
        }

        JsonObject config = logs.Type == "file" ? Typed("access_loggers.file.v3.FileAccessLog", ("path", logs.Path))
            : Typed($"access_loggers.stream.v3.{(logs.Type == "stderr" ? "Stderr" : "Stdout")}AccessLog");
        return Named(name, config.With(("logFormat", format)));
    }

    private static JsonObject? Logger(Translation work, string name, Formats formats) =>
        work.Plan.AccessLogs is { } logs ? Of(logs, name, work.Report, formats) : null;

    private static JsonObject? Format(AccessLogs logs, Formats formats)
    {
        if (logs.TextFormat.Length > 0)
            return Message(("textFormatSource", Message(("inlineString", formats.OfLog(logs.TextFormat).TrimEnd('\n') + "\n"))));
        return IfFilled(Message(("jsonFormat", Parse(logs.JsonFormat.Length > 0 ? logs.JsonFormat : AccessLog.DefaultFormat, formats))));
    }

    private static JsonNode? Escaped(JsonNode? format, Formats formats)
    {
        if (format?.GetValueKind() == JsonValueKind.Number && !double.IsFinite((double)format))
            throw new JsonException("a number is too large");
        if (format is JsonArray items)
            return new JsonArray([.. items.Select(item => Escaped(item, formats))]);
        if (format is not JsonObject members)
            return format?.GetValueKind() == JsonValueKind.String ? formats.OfLog((string)format!) : format?.DeepClone();
        var escaped = new JsonObject();
        foreach ((string name, JsonNode? value) in members)
            escaped[name] = Escaped(value, formats);
        return escaped;
    }

    private static JsonObject? Parse(string format, Formats formats) =>
        Escaped(JsonNode.Parse(format, null, new() { AllowDuplicateProperties = false, MaxDepth = MaxDepth }), formats) as JsonObject;
}
