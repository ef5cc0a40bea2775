using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Schema;
using static Praetor.Api.Grpc.Patches.Shapes;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Finds what Envoy would refuse in an override that fits the schema, and fills in what has only one meaning.</summary>
internal static class OverrideCompletion
{
    private const string Prefix = "type.googleapis.com/envoy.extensions.";
    private const string Router = "envoy.extensions.filters.http.router.v3.Router";

    /// <summary>Extensions that work without settings: kind, last word of the name, and message. Envoy finds none by its name.</summary>
    private static readonly string[] s_plain =
    [
        "filters.http.router.v3.Router", "filters.http.cors.v3.Cors", "filters.http.fault.v3.HTTPFault", "filters.http.grpc_web.v3.GrpcWeb",
        "filters.http.grpc_http1_bridge.v3.Config", "filters.http.grpc_stats.v3.FilterConfig", "filters.network.sni_cluster.v3.SniCluster",
        "filters.listener.tls_inspector.v3.TlsInspector", "filters.listener.http_inspector.v3.HttpInspector",
        "filters.listener.original_dst.v3.OriginalDst", "filters.listener.proxy_protocol.v3.ProxyProtocol",
    ];

    /// <summary>Completes a message of a type. Returns why Envoy would still refuse it; null if no reason is known.</summary>
    public static string? Complete(string type, JsonObject message)
    {
        if (Objects(message).Any(static part => part.Text("@type").Split('/')[^1].Split('.') is ["envoy", "config", .., ['v', '2', ..], _]))
            return "a \"@type\" is of Envoy's API v2, which it no longer reads";
        return EnvoySchema.Find(type)!.Fields.Select(field => FieldRanges.FaultOf(field, message[field.JsonName])).FirstOrDefault(IsSet)
            ?? (type == Listener ? OfListener(message) : null) ?? Lacking(EnvoySchema.Find(type), message);
    }

    private static string? Lacking(ProtoMessage? type, JsonNode? node)
    {
        if (node is not JsonObject message || type is null)
            return (node as JsonArray)?.Select(item => Lacking(type, item)).FirstOrDefault(IsSet);
        if (type.Form == JsonForm.Any)
            return EnvoySchema.FindByUrl(message.Text("@type")) is { Form: JsonForm.Plain } packed ? Lacking(packed, message) : null;
        // A field that is not known here may be the choice.
        bool Lacks(ProtoField field) => field.Oneof is null ? message[field.JsonName]?.ToJsonString() is null or "[]" or "\"\""
            : message.All(each => each.Key == "@type" || (type.Find(each.Key) is { } given && given.Oneof != field.Oneof));
        return type.Fields.Select(field => IsRequired(field) && Lacks(field)
            ? $"each {type.Name.Split('.')[^1]} needs {field.Name}{(field.Oneof is null ? "" : $" or another {field.Oneof}")}"
            : Lacking(field.IsMap ? null : field.Message, message[field.JsonName])).FirstOrDefault(IsSet);
    }

    internal static bool IsRequired(ProtoField field) => (field.Owner.Name.Split('.')[^1], field.Oneof ?? field.Name)
        is ("HttpConnectionManager", "route_specifier") or ("VirtualHost", "name" or "domains") or ("Route", "match" or "action")
        or ("RouteMatch", "path_specifier") or ("RouteAction" or "TcpProxy", "cluster_specifier")
        or ("SocketAddress", "address" or "port_specifier") or ("ClusterLoadAssignment", "cluster_name")
        or ("HealthCheck", "timeout" or "interval" or "unhealthy_threshold" or "healthy_threshold" or "health_checker");

    private static string? OfListener(JsonObject listener)
    {
        if (!Chains(listener).Any() && listener["udpListenerConfig"] is null && listener["apiListener"] is null
            && (listener["address"]?["socketAddress"] as JsonObject).Text("protocol") != "UDP")
        {
            return "a filter chain is required";
        }

        JsonObject[] network = [.. Chains(listener).SelectMany(static chain => chain.Items("filters"))];
        foreach (JsonObject config in network.Select(static one => ConfigOf(one, Manager) ?? ConfigOf(one, TcpProxy)).OfType<JsonObject>())
            config["statPrefix"] = config.Text("statPrefix") is { Length: > 0 } prefix ? prefix : listener.Text("name");
        return AddTypes("listener", listener.Items("listenerFilters")) ?? AddTypes("network", network)
            ?? Managers(listener).SelectMany(HttpFilterLists).Select(OfHttpFilters).FirstOrDefault(IsSet);
    }

    private static string? OfHttpFilters(JsonArray filters)
    {
        JsonObject[] all = [.. filters.OfType<JsonObject>()];
        if (AddTypes("http", all) is { } fault)
            return fault;
        int router = Array.FindIndex(all, static filter => ConfigOf(filter, Router) is not null);
        // A filter that is not known here may end the list, as the router does.
        string last = (all.LastOrDefault()?["typedConfig"] as JsonObject).Text("@type");
        if (router < 0 && (all.Length == 0 || Array.Exists(s_plain, each => last == Prefix + each)
            || (last.StartsWith(Prefix + "filters.http.", StringComparison.Ordinal) && EnvoySchema.FindByUrl(last) is not null)))
        {
            filters.Add((JsonNode)Named("envoy.filters.http.router", Router, []));
        }

        return router >= 0 && !all[(router + 1)..].All(static each => IsGiven(each, "isOptional"))
            ? "the router must be the last HTTP filter"
            : null;
    }

    private static string? AddTypes(string kind, IEnumerable<JsonObject> filters)
    {
        foreach (JsonObject filter in filters)
        {
            if (IsGiven(filter, "typedConfig") || IsGiven(filter, "configDiscovery") || IsGiven(filter, "isOptional"))
                continue;
            string start = filter.Text("name").Split('.') is ["envoy", .., string word] ? $"filters.{kind}.{word}." : "?";
            if (Array.Find(s_plain, each => each.StartsWith(start, StringComparison.Ordinal)) is not { } type)
                return $"one of its {kind} filters has no typedConfig, and Envoy finds none by its name";
            filter["typedConfig"] = Message(("@type", Prefix + type));
        }

        return null;
    }

    private static bool IsGiven(JsonObject filter, string field) =>
        Spellings(filter, field).Exists(key => filter[key]?.ToJsonString() is not (null or "{}" or "false"));

    private static bool IsSet(string? fault) => fault is not null;
}
