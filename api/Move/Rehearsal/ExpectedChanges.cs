using System.Text.Json.Nodes;

namespace Praetor.Api.Move.Rehearsal;

/// <summary>Where a right copy answers otherwise than Consul, as an upgrade of Consul might (consul-snapshot 8). Pure.</summary>
internal static class ExpectedChanges
{
    private const string Servers = "consul";
    private const string BuiltInPolicy = "00000000-0000-0000-0000-00000000000";

    /// <summary>True for a field of one of Consul's objects.</summary>
    public static bool Covers(string route, string field, JsonObject owner) => field switch
    {
        "Output" => Text(owner, "CheckID") == "serfHealth",
        "Hash" => true,
        // Consul's agents merge these from config entries into the record of a proxy. Praetor reads the entries.
        "MutualTLSMode" or "CentrallyConfigured" => route != "/v1/config/",
        // The rules of a legacy token become a policy.
        "Rules" or "Legacy" when owner.ContainsKey("AccessorID") => true,
        "Rules" or "Description" => Text(owner, "ID").StartsWith(BuiltInPolicy, StringComparison.Ordinal),
        // Old snapshots lack the indexes of nodes. An intention has those of its entry.
        "CreateIndex" or "ModifyIndex" => owner.ContainsKey("SourceName")
            || (owner.ContainsKey("Node") && owner.ContainsKey("Address") && !owner.ContainsKey("ServiceID")),
        "Index" or "LastContact" or "KnownLeader" or "ConsistencyLevel" or "Backend" => route == "/v1/query/",
        _ => false,
    };

    /// <summary>True for a key of a map. The servers register their own service after the switch.</summary>
    public static bool CoversKey(string path, string key) => path is "" or "Services" ? key == Servers : key == "consul-virtual";

    /// <summary>True for a row that only one side may have.</summary>
    public static bool CoversRow(JsonNode? row) => row is JsonObject fields
        && (Text(fields, "ServiceID") == Servers || Text(fields, "ID") == Servers || Text(fields["Service"] as JsonObject, "ID") == Servers
            || (Text(fields, "Name") == "builtin/global-read-only" && fields.ContainsKey("CreateIndex"))
            || Text(fields, "Name") == $"legacy-{Text(fields, "ID")}");

    private static string Text(JsonObject? owner, string field) => (owner?[field] as JsonValue)?.ToString() ?? "";
}
