using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Client;
using Praetor.Api.Grpc.Schema;

namespace Praetor.Api.Grpc.Bootstrap;

/// <summary>Reads the keys of Proxy.Config that change a bootstrap (dataplane 3). Keys match in any case.</summary>
internal sealed class BootstrapSettings(JsonElement config)
{
    public static FormatException Wrong(string key, string problem) => new($"failed parsing Proxy.Config: {key}: {problem}");

    /// <summary>Empty if the key is not set.</summary>
    public string Text(string key) => TextOf(key, Find(key));

    /// <summary>A single text counts as a list of one.</summary>
    public List<string> Texts(string key)
    {
        JsonElement value = Find(key);
        if (value.ValueKind != JsonValueKind.Array)
            return TextOf(key, value) is { Length: > 0 } only ? [only] : [];
        return [.. value.Elements().Select(item => TextOf(key, item))];
    }

    /// <summary>Null if the key is not set. The object is not checked, since Envoy's schema may be newer than ours.</summary>
    public JsonObject? Object(string key) => Objects(key) switch
    {
        [] => null,
        [JsonObject only] => only,
        _ => throw Wrong(key, "must be one JSON object"),
    };

    /// <summary>Reads objects that are separated by commas, without brackets.</summary>
    public List<JsonObject> Objects(string key)
    {
        string text = Text(key);
        JsonArray items;
        try
        {
            items = ProtoJson.Read($"[{text}]")!.AsArray();
        }
        catch (FormatException error)
        {
            throw Wrong(key, error.Message);
        }

        return [.. items.Select(item => item?.DeepClone() as JsonObject ?? throw Wrong(key, "must be JSON objects, without brackets"))];
    }

    private static string TextOf(string key, JsonElement value) =>
        value.ValueKind is JsonValueKind.Object or JsonValueKind.Array ? throw Wrong(key, "must be a string") : value.AsText();

    private JsonElement Find(string key) =>
        config.Members().LastOrDefault(member => member.Name.Equals(key, StringComparison.OrdinalIgnoreCase))?.Value ?? default;
}
