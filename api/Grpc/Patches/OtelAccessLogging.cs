using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using static Praetor.Api.Grpc.Patches.Shapes;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Sends a record of each request of one direction to a collector of OpenTelemetry.</summary>
internal sealed class OtelAccessLogging : Extension
{
    public const string Name = "builtin/otel-access-logging";

    public const string LocalCluster = "local_access_log";

    private const string LoggerType = "envoy.extensions.access_loggers.open_telemetry.v3.OpenTelemetryAccessLogConfig";

    private readonly bool _isInbound;
    private readonly GrpcTarget _collector;
    private readonly JsonObject _config;

    public OtelAccessLogging(Arguments arguments)
    {
        _isInbound = arguments.IsInbound("ListenerType", "inbound");
        Arguments config = arguments.NeedPart("Config");
        _collector = new GrpcTarget(config.NeedPart("GrpcService"));
        JsonObject common = Message(
            ("logName", config.Text("LogName", _isInbound ? "inbound" : "outbound")),
            ("transportApiVersion", "V3"),
            ("bufferFlushInterval", Messages.Seconds(config.Duration("BufferFlushInterval"))),
            ("bufferSizeBytes", config.Number("BufferSizeBytes")),
            ("filterStateObjectsToLog", Messages.Strings(config.Texts("FilterStateObjectsToLog"))),
            ("grpcStreamRetryPolicy", ExtensionParts.RetryPolicy(config)));
        _config = Message(
            ("commonConfig", common),
            ("body", config.Raw("Body") is { } body ? AnyValue(body, config.Findings.Formats.OfLog) : null),
            ("attributes", Pairs(config.Map("Attributes"), config.Findings.Formats.OfLog)),
            ("resourceAttributes", Pairs(config.Map("ResourceAttributes"), static text => text)));
    }

    public override string? Upstream => _collector.Target.Upstream;

    public override void Apply(EnvoyResources resources, Roles roles, string service)
    {
        foreach (JsonObject manager in roles.Listeners(resources, _isInbound).SelectMany(Managers))
        {
            JsonObject config = _config.Copy();
            config["commonConfig"]!["grpcService"] = _collector.ServiceIn(resources, roles, LocalCluster);
            manager.ListAt("accessLog").Add((JsonNode)Named("envoy.access_loggers.open_telemetry", LoggerType, config));
        }
    }

    private static JsonObject? Pairs(JsonObject map, Func<string, string> format)
    {
        var pairs = new List<JsonNode?>();
        foreach ((string key, JsonNode? value) in map)
            pairs.Add(Message(("key", key), ("value", AnyValue(value, format))));
        return Messages.Repeated(pairs) is { } values ? Message(("values", values)) : null;
    }

    /// <summary>Envoy formats only strings, lists and maps, so numbers and flags become strings.</summary>
    private static JsonObject AnyValue(JsonNode? value, Func<string, string> format) => value switch
    {
        JsonObject map => Message(("kvlistValue", Pairs(map, format) ?? new JsonObject())),
        JsonArray list => Message(("arrayValue", Message(("values", Messages.Repeated(list.Select(item => AnyValue(item, format))))))),
        _ => new JsonObject { ["stringValue"] = format(value?.ToString() ?? "") },
    };
}
