using System.Text.Json.Nodes;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Combines the conditions of Envoy's RBAC. Principals and permissions differ only in the names of their fields.</summary>
internal sealed class Rule(string allOf, string anyOf, string negation, string items)
{
    public static readonly Rule Principals = new("andIds", "orIds", "notId", "ids");
    public static readonly Rule Permissions = new("andRules", "orRules", "notRule", "rules");

    public static JsonObject Always() => Message(("any", true));

    public JsonObject All(IEnumerable<JsonObject?> conditions) => Join(allOf, conditions) ?? Always();

    public JsonObject Any(IEnumerable<JsonObject?> conditions) => Join(anyOf, conditions) ?? Not(Always());

    public JsonObject Not(JsonObject condition) => Message((negation, condition));

    public bool IsNegation(string field) => field == negation;

    private JsonObject? Join(string field, IEnumerable<JsonObject?> conditions) => conditions.OfType<JsonObject>().ToArray() switch
    {
        [] => null,
        [JsonObject only] => only,
        var all => Message((field, Message((items, Repeated(all))))),
    };
}
