using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Core.Json;

namespace Praetor.Api.Migration;

/// <summary>Kinds of objects, as they are printed.</summary>
internal static class ObjectKind
{
    public const string Key = "key";
    public const string Node = "node";
    public const string Service = "service";
    public const string Check = "check";
    public const string Session = "session";
    public const string Query = "query";
    public const string Policy = "policy";
    public const string Role = "role";
    public const string AuthMethod = "auth-method";
    public const string BindingRule = "binding-rule";
    public const string Token = "token";
    public const string ConfigEntry = "config-entry";
    public const string VirtualIp = "virtual-ip";
    public const string Peering = "peering";
    public const string Authority = "ca";
    public const string Autopilot = "autopilot";

    public static bool IsAcl(string kind) => kind is Policy or Role or AuthMethod or BindingRule or Token;
}

/// <summary>One object of a state.</summary>
/// <param name="Kind">An <see cref="ObjectKind"/>.</param>
/// <param name="Name">What is printed. Never a secret.</param>
/// <param name="ModifyIndex">Index of its last change.</param>
/// <param name="Write">Writes it as the HTTP API does, but with its secrets.</param>
internal sealed record StateObject(string Kind, string Name, long ModifyIndex, Action<GoJsonWriter> Write)
{
    private static readonly JsonDocumentOptions s_anyDepth = new() { MaxDepth = int.MaxValue };

    /// <summary>Its id in requests.</summary>
    public string Id { get; init; } = Name;

    /// <summary>Equal for the same object of a kind and node in two clusters. It is no id that servers choose, if the object has a name.</summary>
    public string Identity { get; init; } = Name;

    /// <summary>The node of a catalog object; otherwise empty.</summary>
    public string Node { get; init; } = "";

    /// <summary>Index of its creation; 0 if it has none.</summary>
    public long CreateIndex() => (long?)Parse()["CreateIndex"] ?? 0;

    /// <summary>Returns a new copy of its fields, without those that are empty or that servers derive.</summary>
    public JsonObject Fields()
    {
        JsonObject fields = Parse();
        for (int i = fields.Count - 1; i >= 0; i--)
        {
            (string name, JsonNode? value) = fields.GetAt(i);
            if (IsDerived(name) || value is null or JsonArray { Count: 0 } or JsonObject { Count: 0 } || (value is JsonValue && value.ToString().Length == 0))
            {
                fields.RemoveAt(i);
            }
            else if (name is "Policies" or "Roles" && value is JsonArray links)
            {
                // Links go by name, because their ids may differ between clusters.
                foreach (JsonNode? link in links)
                    link!.AsObject().Remove("ID");
            }
        }

        return fields;
    }

    private JsonObject Parse() => JsonNode.Parse(CompactJson.BytesOf(Write), documentOptions: s_anyDepth)!.AsObject();

    private bool IsDerived(string field) => field is "CreateIndex" or "ModifyIndex" or "Hash" or "CreateTime"
        || (Kind, field) is (ObjectKind.Check, "ServiceName" or "ServiceTags") or (ObjectKind.ConfigEntry, "Status") or (ObjectKind.Node, "Datacenter");
}
