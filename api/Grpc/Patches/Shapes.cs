using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Schema;
using Praetor.Api.Grpc.Xds;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Finds and makes the parts of Envoy's resources that patches work on.</summary>
internal static class Shapes
{
    public const string Listener = "envoy.config.listener.v3.Listener";
    public const string Cluster = "envoy.config.cluster.v3.Cluster";
    public const string Manager = "envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager";
    public const string TcpProxy = "envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy";

    private const string TypeUrl = "type.googleapis.com/";

    /// <summary>A member that is a string; empty if there is none.</summary>
    public static string Text(this JsonObject? parent, string name) => JsonScalars.Text(parent?[name]) ?? "";

    /// <summary>The objects in a member that is a list.</summary>
    public static IEnumerable<JsonObject> Items(this JsonObject? parent, string name) =>
        (parent?[name] as JsonArray)?.OfType<JsonObject>() ?? [];

    /// <summary>A member that is a list. It is added if it is missing.</summary>
    public static JsonArray ListAt(this JsonObject parent, string name) => (JsonArray)(parent[name] ??= new JsonArray());

    /// <summary>The keys that mean a field. One that our schema lacks is still spelt as the user wrote it.</summary>
    public static List<string> Spellings(JsonObject message, string field) =>
        [.. ((IDictionary<string, JsonNode?>)message).Keys.Where(key => Arguments.Means(key, field))];

    public static JsonObject Copy(this JsonObject message) => (JsonObject)message.DeepClone();

    /// <summary>Gives a message the fields of another in place of its own. ReplaceWith cannot be compiled ahead of time.</summary>
    public static void Become(this JsonObject message, JsonObject other)
    {
        message.Clear();
        foreach ((string name, JsonNode? value) in other)
            message[name] = value?.DeepClone();
    }

    /// <summary>An object and all objects below it.</summary>
    public static IEnumerable<JsonObject> Objects(JsonNode? node)
    {
        List<JsonObject> found = [];
        Collect(node);
        return found;

        void Collect(JsonNode? part)
        {
            for (int i = 0; part is JsonArray list && i < list.Count; i++)
                Collect(list[i]);
            if (part is not JsonObject message)
                return;
            found.Add(message);
            for (int i = 0; i < message.Count; i++)
                Collect(message.GetAt(i).Value);
        }
    }

    /// <summary>All filter chains of a listener, the default one too.</summary>
    public static IEnumerable<JsonObject> Chains(JsonObject listener) =>
        listener["defaultFilterChain"] is JsonObject last ? listener.Items("filterChains").Append(last) : listener.Items("filterChains");

    /// <summary>The chains of a listener that lead somewhere. One without filters closes its connections.</summary>
    public static IEnumerable<JsonObject> OpenChains(JsonObject listener) =>
        Chains(listener).Where(static chain => chain.Items("filters").Any());

    /// <summary>The configuration of a filter, if it has the given type. Envoy goes by the type, whatever the filter's name is.</summary>
    public static JsonObject? ConfigOf(JsonObject? filter, string type) =>
        filter?["typedConfig"] is JsonObject config && config.Text("@type") == TypeUrl + type ? config : null;

    /// <summary>The HTTP connection manager that a chain ends in; null if it ends in anything else.</summary>
    public static JsonObject? ManagerOf(JsonObject chain) => ConfigOf(chain.Items("filters").LastOrDefault(), Manager);

    /// <summary>The filters of a chain for requests, and then those for connections.</summary>
    public static IEnumerable<JsonObject> Filters(JsonObject chain) => ManagerOf(chain).Items("httpFilters").Concat(chain.Items("filters"));

    public static IEnumerable<JsonObject> Managers(JsonObject listener) => Chains(listener).Select(ManagerOf).OfType<JsonObject>();

    /// <summary>The lists of HTTP filters of a manager. An upgrade with a list of its own does not pass the usual one.</summary>
    public static IEnumerable<JsonArray> HttpFilterLists(JsonObject manager) => manager.Items("upgradeConfigs")
        .Select(static upgrade => upgrade["filters"])
        .OfType<JsonArray>()
        .Where(static filters => filters.Count > 0)
        .Prepend(manager.ListAt("httpFilters"));

    /// <summary>The strings below a node that name a cluster.</summary>
    public static List<JsonValue> ClusterReferences(JsonNode? node) =>
    [
        .. Objects(node)
            .SelectMany(static part => (part["weightedClusters"] as JsonObject).Items("clusters")
                .Select(static share => share["name"])
                .Append(part["cluster"]))
            .OfType<JsonValue>()
            .Where(static value => JsonScalars.Text(value) is not null),
    ];

    public static bool LeadsTo(JsonNode? node, IReadOnlyList<string> clusters) =>
        ClusterReferences(node).Exists(reference => clusters.Contains((string)reference!));

    /// <summary>Unlike <see cref="Messages.Message"/> it also leaves out false and empty strings, as protobuf does.</summary>
    public static JsonObject Message(params ReadOnlySpan<(string Name, JsonNode? Value)> members)
    {
        var message = new JsonObject();
        foreach ((string name, JsonNode? value) in members)
        {
            if (value is not null && JsonScalars.Bool(value) != false && JsonScalars.Text(value) != "")
                message[name] = value;
        }

        return message;
    }

    /// <summary>Turns a message into an Any.</summary>
    public static JsonObject Any(string type, JsonObject message)
    {
        message.Insert(0, "@type", TypeUrl + type);
        return message;
    }

    /// <summary>Makes a filter, a logger or a transport socket.</summary>
    public static JsonObject Named(string name, string type, JsonObject config) => Messages.Named(name, Any(type, config));

    /// <summary>Makes the load assignment of a cluster with one endpoint.</summary>
    public static JsonObject OneEndpoint(string cluster, string host, int port)
    {
        JsonObject endpoint = Message(("endpoint", Message(("address", Addresses.Socket(host, port)))));
        return Message(("clusterName", cluster), ("endpoints", new JsonArray(Message(("lbEndpoints", new JsonArray(endpoint))))));
    }
}
