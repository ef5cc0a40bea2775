using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Tests.Grpc.Xds;

namespace Praetor.Tests.Cli.Troubleshoot;

/// <summary>What the admin address of an Envoy answers that has accepted some resources, in the forms of envoy.admin.v3.</summary>
internal sealed class AdminAnswers(Scene scene)
{
    public EnvoyResources Resources { get; } = scene.Resources();

    /// <summary>The health of the hosts of the clusters whose name contains a text. Others are healthy.</summary>
    public (string Cluster, string Status) Health { get; init; } = ("", "'eds_health_status':'HEALTHY'");

    public string LeafEnd { get; init; } = "2999-01-01T00:00:00Z";

    public string RootEnd { get; init; } = "2999-01-01T00:00:00Z";

    public string Stats { get; init; } = "";

    /// <summary>A further member of dynamic_listeners.</summary>
    public string? Listener { get; init; }

    public FakeAgent Serve()
    {
        IEnumerable<JsonNode> listeners = Resources.Listeners.Select(Active).Concat(Listener is null ? [] : [Parse(Listener)]);
        var dump = new JsonObject
        {
            ["configs"] = new JsonArray(
                Part("Clusters", "dynamic_active_clusters", Resources.Clusters.Select(static each => Entry("cluster", each))),
                Part("Listeners", "dynamic_listeners", listeners),
                Part("Routes", "dynamic_route_configs", Resources.Routes.Select(static each => Entry("route_config", each))),
                new JsonObject { ["@type"] = "type.googleapis.com/envoy.admin.v3.SecretsConfigDump" }),
        };
        return new FakeAgent().Answer("GET /config_dump", dump.ToJsonString())
            .Answer("GET /clusters", Scene.Json($"{{'cluster_statuses':[{string.Join(',', Resources.Endpoints.Select(StateOf))}]}}"))
            .Answer("GET /stats", Scene.Json($"{{'stats':[{Stats}]}}"))
            .Answer("GET /certs", Scene.Json(LeafEnd.Length == 0 ? "{'certificates':[]}" : $$"""
                {'certificates':[{'ca_cert':[{'path':'<inline>','days_until_expiration':'0','expiration_time':'{{RootEnd}}'}],
                'cert_chain':[{'path':'<inline>','days_until_expiration':'0','expiration_time':'{{LeafEnd}}'}]}]}
                """));
    }

    private static JsonNode Parse(string text) => JsonNode.Parse(Scene.Json(text))!;

    private static JsonObject Part(string kind, string list, IEnumerable<JsonNode> entries) =>
        new() { ["@type"] = $"type.googleapis.com/envoy.admin.v3.{kind}ConfigDump", [list] = new JsonArray([.. entries]) };

    private static JsonNode Entry(string member, JsonObject resource) => new JsonObject { [member] = Spelled(resource) };

    private static JsonNode Active(JsonObject listener) =>
        new JsonObject { ["name"] = Strict.NameOf(listener), ["active_state"] = Entry("listener", listener) };

    /// <summary>Envoy prints fields as its schema spells them.</summary>
    private static JsonNode? Spelled(JsonNode? node) => node switch
    {
        JsonObject message => new JsonObject(
            message.Select(static pair => KeyValuePair.Create(JsonNamingPolicy.SnakeCaseLower.ConvertName(pair.Key), Spelled(pair.Value)))),
        JsonArray list => new JsonArray([.. list.Select(Spelled)]),
        _ => node?.DeepClone(),
    };

    private string StateOf(JsonObject assignment)
    {
        string name = Strict.NameOf(assignment);
        string health = name.Contains(Health.Cluster, StringComparison.Ordinal) ? Health.Status : "'eds_health_status':'HEALTHY'";
        IEnumerable<string> hosts = assignment.All("lbEndpoints").Select(_ => $"{{'health_status':{{{health}}},'weight':1}}");
        return $"{{'name':'{name}','added_via_api':true,'host_statuses':[{string.Join(',', hosts)}]}}";
    }
}
