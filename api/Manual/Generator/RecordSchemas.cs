using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Http.Agent;
using Praetor.Api.Shapes;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Autopilot;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.PreparedQueries;
using Praetor.Core.State.Sessions;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Api.Manual.Generator;

/// <summary>The schemas of records, inferred from what the product's writers make of samples. A new field needs no change here.</summary>
internal sealed class RecordSchemas
{
    private readonly DeclaredFields _fields = new(new Summaries());

    /// <summary>Returns the schemas by name.</summary>
    public static JsonObject All() => new RecordSchemas().Build();

    /// <summary>Returns the class of a kind of config entry. Its schema has the same name.</summary>
    public static Type TypeOf(EntryKind kind) => kind.GetType().GenericTypeArguments[0];

    private JsonObject Build()
    {
        JsonObject all = new()
        {
            ["Node"] = Of<NodeRecord>(CatalogJson.Node),
            ["Service"] = Of<ServiceRecord>(CatalogJson.NodeService),
            ["Check"] = Of<CheckRecord>(CatalogJson.HealthCheck),
            ["CatalogService"] = Of<(NodeRecord, ServiceRecord)>(static (json, row) => CatalogJson.ServiceNode(json, row.Item1, row.Item2)),
            ["AgentService"] = Of<(ServiceRecord, string)>(static (json, row) => WriteLocal(json, row.Item1, row.Item2)),
            ["CheckSpec"] = SchemaText.Loosen(Of<CheckSpec>(WriteFields)),
            ["Member"] = Of<Member>(AgentJson.Member),
            ["Session"] = Of<SessionRecord>(SessionJson.Write),
            ["PreparedQuery"] = Of<PreparedQuery>(static (json, query) => QueryJson.Write(json, query)),
            ["Token"] = Of<AclToken>(static (json, token) => AclJson.Token(json, token, AclTables.Empty, hasSecret: true)),
            ["Role"] = Of<AclRole>(static (json, role) => AclJson.Role(json, role, AclTables.Empty)),
            ["Policy"] = Of<AclPolicyRecord>(AclJson.Policy),
            ["ListedPolicy"] = Of<AclPolicyRecord>(AclJson.ListedPolicy),
            ["AuthMethod"] = Of<AuthMethod>(static (json, method) => AclJson.Method(json, method, isListed: false)),
            ["ListedAuthMethod"] = Of<AuthMethod>(static (json, method) => AclJson.Method(json, method, isListed: true)),
            ["BindingRule"] = Of<BindingRule>(AclJson.Rule),
            ["AutopilotConfiguration"] = Of<AutopilotConfig>(AutopilotJson.Write),
            ["Intention"] = Of<Intention>(static (json, intention) => intention.Write(json)),
            ["DiscoveryChain"] = Of<DiscoveryChain>(WriteChain),
        };
        _fields.Describe(all["CatalogService"]!.AsObject(), typeof(ServiceRecord), prefix: "Service");
        _fields.Describe(all["CatalogService"]!.AsObject(), typeof(NodeRecord));
        _fields.Describe(all["AgentService"]!.AsObject(), typeof(ServiceRecord));
        AddEntries(all);
        return all;
    }

    /// <summary>Adds each kind of config entry, and their union. One schema serves requests and answers.</summary>
    private void AddEntries(JsonObject all)
    {
        JsonArray kinds = [];
        JsonObject byKind = [];
        foreach (EntryKind kind in EntryKinds.All)
        {
            string name = TypeOf(kind).Name;
            all[name] = SchemaText.Optional(Of(TypeOf(kind), (json, entry) => json.Raw(kind.Encode((ConfigEntry)entry))));
            all[name] = SchemaText.Parse($$"""{...{{name}}, Kind: "{{kind.Name}}", Hash?: uint, CreateIndex? ModifyIndex?: int}""", all);
            kinds.Add(SchemaText.Parse(name, all));
            byKind[kind.Name] = SchemaText.Prefix + name;
        }

        all["ConfigEntry"] = new JsonObject
        {
            ["oneOf"] = kinds,
            ["discriminator"] = new JsonObject { ["propertyName"] = "Kind", ["mapping"] = byKind },
        };
    }

    private JsonObject Of<T>(Action<GoJsonWriter, T> write) => Of(typeof(T), (json, record) => write(json, (T)record));

    private JsonObject Of(Type type, Action<GoJsonWriter, object> write)
    {
        IEnumerable<byte[]> samples = RecordSamples.Of(type).Select(record => CompactJson.BytesOf(json => write(json, record)));
        JsonObject schema = Infer([.. samples.Select(static sample => JsonElement.Parse(sample))]);
        _fields.Describe(schema, type);
        return schema;
    }

    private static void WriteChain(GoJsonWriter json, DiscoveryChain chain)
    {
        json.BeginObject();
        ChainJson.WriteMembers(json, chain);
        json.EndObject();
    }

    /// <summary>Only a proxy shows its settings, so a sample with any kind becomes one.</summary>
    private static void WriteLocal(GoJsonWriter json, ServiceRecord service, string text) => AgentJson.Service(
        json, new LocalService { Record = service with { Kind = service.Kind.Length > 0 ? ServiceKinds.ConnectProxy : "" } }, text, text);

    /// <summary>For a flat record that is only read from requests, and so has no writer.</summary>
    private static void WriteFields<T>(GoJsonWriter json, T record) => json.Raw(JsonSerializer.SerializeToUtf8Bytes(
        typeof(T).GetProperties().Where(static field => field.CanWrite).ToDictionary(
            static field => field.GetCustomAttribute<FieldAttribute>()?.Name ?? field.Name,
            field => field.GetValue(record) is TimeSpan span ? GoDuration.FromTimeSpan(span) : field.GetValue(record))));

    /// <summary>Returns the schema of the values that were seen at one place.</summary>
    private static JsonObject Infer(JsonElement[] seen)
    {
        JsonElement[] values = Array.FindAll(seen, static each => each.ValueKind != JsonValueKind.Null);
        if (values.Length == 0)
            return seen.Length == 0 ? [] : SchemaText.Of("null");
        bool Has(string text) => Array.Exists(values, each => each.ToString() == text);
        long nanoseconds = GoDuration.FromTimeSpan(RecordSamples.Duration);
        JsonObject schema = values[0].ValueKind switch
        {
            JsonValueKind.Object => InferObject(values),
            JsonValueKind.Array =>
                new() { ["type"] = "array", ["items"] = Infer([.. values.SelectMany(static each => each.EnumerateArray())]) },
            JsonValueKind.String when Has(GoDuration.Format(nanoseconds)) => SchemaText.Of("string", SchemaText.DurationFormat),
            JsonValueKind.String => SchemaText.Of("string", Has(GoTime.Format(RecordSamples.Time)) ? "date-time" : null),
            JsonValueKind.Number when Has("0.5") => SchemaText.Of("number"),
            JsonValueKind.Number when Has($"{nanoseconds}") =>
                new() { ["type"] = "integer", ["format"] = "int64", [SchemaText.Unit] = "nanoseconds" },
            JsonValueKind.Number => SchemaText.Of("integer", "int64"),
            _ => SchemaText.Of("boolean"),
        };
        return values.Length < seen.Length ? SchemaText.OrNull(schema) : schema;
    }

    private static JsonObject InferObject(JsonElement[] objects)
    {
        ILookup<string, JsonElement> members = objects.SelectMany(static each => each.EnumerateObject())
            .ToLookup(static member => member.Name, static member => member.Value);
        JsonObject schema = SchemaText.Of("object");
        if (members.Contains(RecordSamples.MapKey) || members.Contains(RecordSamples.FreeKey))
        {
            schema["additionalProperties"] = Infer([.. members[RecordSamples.MapKey]]);
            return schema;
        }

        schema["properties"] = new JsonObject(members.Select(static each => KeyValuePair.Create(each.Key, (JsonNode?)Infer([.. each]))));
        if (members.Where(each => each.Count() == objects.Length).Select(static each => each.Key).ToArray() is [_, ..] required)
            schema["required"] = SchemaText.ListOf(required);
        return schema;
    }
}
