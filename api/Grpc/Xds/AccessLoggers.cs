using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Core.State.Catalog;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Translates the settings of access logs (dataplane 5.7).</summary>
internal static class AccessLoggers
{
    /// <summary>The keys of the default format. An operator follows where it is not the key in capitals.</summary>
    private const string DefaultFormat = "start_time route_name method=REQ(:METHOD) path=REQ(X-ENVOY-ORIGINAL-PATH?:PATH) protocol "
        + "response_code response_flags response_code_details connection_termination_details bytes_received bytes_sent duration "
        + "upstream_service_time=RESP(X-ENVOY-UPSTREAM-SERVICE-TIME) x_forwarded_for=REQ(X-FORWARDED-FOR) user_agent=REQ(USER-AGENT) "
        + "request_id=REQ(X-REQUEST-ID) authority=REQ(:AUTHORITY) upstream_host upstream_cluster upstream_local_address "
        + "downstream_local_address downstream_remote_address requested_server_name upstream_transport_failure_reason";

    /// <summary>For each request or connection that a filter handles.</summary>
    public static JsonArray? OfFilter(Translation work) => Repeated(Logger(work, "Consul Listener Filter Log"));

    /// <summary>For connections that no filter chain matches.</summary>
    public static JsonArray? OfListener(Translation work) => work.Plan.AccessLogs is not { DisableListenerLogs: false } ? null : Repeated(
        Logger(work, "Consul Listener Log")?.With(("filter", Message(("responseFlagFilter", Message(("flags", Strings(["NR"]))))))));

    private static JsonObject? Logger(Translation work, string name)
    {
        if (work.Plan.AccessLogs is not { } logs)
            return null;
        if (Format(logs) is not { } format || logs is { Type: "file", Path: "" })
        {
            work.Report("there are no access logs: JSONFormat must be a JSON object, and a file must have a path");
            return null;
        }

        JsonObject config = logs.Type == "file" ? Typed("access_loggers.file.v3.FileAccessLog", ("path", logs.Path))
            : Typed($"access_loggers.stream.v3.{(logs.Type == "stderr" ? "Stderr" : "Stdout")}AccessLog");
        return Named(name, config.With(("logFormat", format)));
    }

    private static JsonObject? Format(AccessLogs logs)
    {
        if (logs.TextFormat.Length > 0)
            return Message(("textFormatSource", Message(("inlineString", logs.TextFormat.TrimEnd('\n') + "\n"))));
        return IfFilled(Message(("jsonFormat", logs.JsonFormat.Length > 0 ? Parse(logs.JsonFormat) : Default())));
    }

    private static JsonObject Default()
    {
        var format = new JsonObject();
        foreach (string[] key in DefaultFormat.Split(' ').Select(static each => each.Split('=')))
            format[key[0]] = $"%{key[^1].ToUpperInvariant()}%";
        return format;
    }

    private static JsonObject? Parse(string format)
    {
        try
        {
            return JsonNode.Parse(format, null, new JsonDocumentOptions { AllowDuplicateProperties = false }) as JsonObject;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
