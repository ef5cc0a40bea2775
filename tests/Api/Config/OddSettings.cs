using System.Text.Json.Nodes;
using Praetor.Api.Config.Schema;

namespace Praetor.Tests.Config;

/// <summary>Configurations in which keys have extreme or wrong values, and all else is valid.</summary>
internal static class OddSettings
{
    private const string Check = """{"name": "c", "ttl": "10s"}""";
    private const string Service = """{"name": "s", "port": 1}""";

    /// <summary>What a stanza needs, so that its other keys are read. The members of opaque stanzas become keys, too.</summary>
    private static readonly JsonObject s_valid = JsonNode.Parse($$$"""
        {"service": {{{Service}}}, "services": [{{{Service}}}], "check": {{{Check}}}, "checks": [{{{Check}}}],
         "watches": [{"type": "service", "service": "s", "tag": ["t"], "passingonly": true, "datacenter": "dc1", "handler_type": "http",
           "http_handler_config": {"path": "http://127.0.0.1:1", "method": "PUT", "timeout": "1s", "header": {"a": ["b"]} } }],
         "snapshot_agent": {"snapshot": {"interval": "1h", "retain": 1, "stale": true, "service": "s"}, "local_storage": {"path": "b"} },
         "connect": {"ca_config": {"cluster_id": "", "leaf_cert_ttl": "72h", "root_cert_ttl": "87600h", "private_key_bits": 256} },
         "config_entries": {"bootstrap": [{"kind": "service-resolver", "name": "s", "connect_timeout": "1s",
           "subsets": {"a": {"filter": "Service.Port == 1"} }, "failover": {"*": {"datacenters": ["dc2"]} } }]} }
        """)!.AsObject();

    /// <summary>JSON texts.</summary>
    public static string[] Values { get; } =
    [
        "null", "true", "false", "0", "-1", "1", "0.5", "70000", "2147483647", "9223372036854775807", "-1e300", "{}", "[]", """{"": ""}""",
        .. ((string[])["", " ", "x", "a\\u0000b", "0s", "-1s", "1ns", "2562047h", "-2562047h", "8589934591GB", "[", "::", "127.0.0.010",
            "127.0.0.1:70000", "127.0.0.0/33", "unix://", "unix:///" + new string('a', 200), "http://", "{{", "{{ 1 }}", "provider=",
            new string('a', 300)]).Select(static text => $"\"{text}\""),
    ];

    /// <summary>Every key. In a path, 0 stands for the first item of a list.</summary>
    public static string[][] Keys { get; } =
        [.. KeysOf(AgentSchema.Root, [], []).Concat(KeysOf(s_valid, [])).DistinctBy(static path => string.Join('.', path))];

    public static string Json(params (string[] Key, string Value)[] settings)
    {
        var root = new JsonObject();
        foreach ((string[] key, string value) in settings)
        {
            root[key[0]] ??= s_valid[key[0]]?.DeepClone();
            Put(root, key, JsonNode.Parse(value));
        }

        return root.ToJsonString();
    }

    private static JsonNode? Put(JsonNode? node, ReadOnlySpan<string> key, JsonNode? value)
    {
        if (key.IsEmpty)
            return value;
        if (key[0] == "0")
            return new JsonArray(Put(node is JsonArray { Count: > 0 } list ? list[0]?.DeepClone() : null, key[1..], value));
        JsonObject block = node as JsonObject ?? [];
        JsonNode? needed = key[0] switch { "check" => JsonNode.Parse(Check), "checks" => JsonNode.Parse($"[{Check}]"), _ => null };
        block[key[0]] = Put(block[key[0]]?.DeepClone() ?? needed, key[1..], value);
        return block;
    }

    private static IEnumerable<string[]> KeysOf(ConfigBlock block, string[] path, ConfigBlock[] outer) =>
        outer.Contains(block) ? [] : block.Fields.SelectMany(field =>
        {
            string[] own = [.. path, field.Name];
            string[] inner = field.Type switch
            {
                ConfigType.StringList or ConfigType.BlockList or ConfigType.OpaqueList => [.. own, "0"],
                ConfigType.StringMap or ConfigType.BlockMap or ConfigType.OpaqueMap => [.. own, "a"],
                ConfigType.ListMap => [.. own, "a", "0"],
                _ => own,
            };
            return (string[][])[own, inner, .. field.Block is null ? [] : KeysOf(field.Block, inner, [.. outer, block])];
        });

    private static IEnumerable<string[]> KeysOf(JsonNode? node, string[] path) => node switch
    {
        JsonObject block => block.SelectMany(member => KeysOf(member.Value, [.. path, member.Key]).Prepend([.. path, member.Key])),
        JsonArray list => KeysOf(list[0], [.. path, "0"]),
        _ => [path],
    };
}
