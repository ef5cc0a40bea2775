using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Schema;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Grpc.Patches;

/// <summary>One of the five escape hatches (dataplane 8).</summary>
/// <param name="Name">Its key in free-form settings.</param>
/// <param name="Type">Full name of the message that its value holds.</param>
/// <param name="Check">Throws a <see cref="FormatException"/> for a message that fits the schema but cannot be used.</param>
internal sealed record OverrideKey(string Name, string Type, Action<JsonObject>? Check)
{
    public static readonly OverrideKey PublicListener = new("envoy_public_listener_json", Shapes.Listener, static listener =>
    {
        NeedName(listener);
        PublicListenerGuard.Check(listener);
    });

    public static readonly OverrideKey LocalCluster = new("envoy_local_cluster_json", Shapes.Cluster, NeedName);

    public static readonly OverrideKey Listener = new("envoy_listener_json", Shapes.Listener, NeedName);

    public static readonly OverrideKey Cluster = new("envoy_cluster_json", Shapes.Cluster, static cluster =>
    {
        NeedName(cluster);
        if (cluster["transportSocketMatches"] is JsonArray { Count: > 0 })
            throw new FormatException("transportSocketMatches would replace the TLS of the mesh");
    });

    public static readonly OverrideKey Tracing = new("envoy_listener_tracing_json", Shapes.Manager + ".Tracing", null);

    public static readonly IReadOnlyList<OverrideKey> All = [PublicListener, LocalCluster, Listener, Cluster, Tracing];

    public string ErrorPrefix => $"invalid {Name}: ";

    private static void NeedName(JsonObject resource)
    {
        if (resource.Text("name").Length == 0)
            throw new FormatException("name is required");
    }
}

/// <summary>The keys of free-form settings that hold configuration of Envoy. They match in any case.</summary>
internal sealed class OverrideConfig
{
    // A value that is no string is null.
    private readonly List<(string Key, string? Value)> _raw = [];

    /// <exception cref="FormatException">The text is no JSON object.</exception>
    public OverrideConfig(string? configJson)
    {
        try
        {
            using JsonDocument config = JsonDocument.Parse(configJson ?? "{}", new JsonDocumentOptions { MaxDepth = int.MaxValue });
            foreach (JsonProperty member in config.RootElement.EnumerateObject())
            {
                if (!ProxyPatch.IsRawKey(member.Name) || member.Value.ValueKind == JsonValueKind.Null)
                    continue;
                string? value = member.Value.ValueKind == JsonValueKind.String ? member.Value.GetString() : null;
                if (value is not "")
                    _raw.Add((member.Name, value));
            }
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new FormatException("Config is not a JSON object");
        }
    }

    public bool IsEmpty => _raw.Count == 0;

    public bool Has(OverrideKey key) => ValuesOf(key).Any();

    public bool HasSame(OverrideKey key, OverrideConfig other) => ValuesOf(key).SequenceEqual(other.ValuesOf(key));

    /// <summary>Returns a new, checked message without its <c>@type</c>; null if the key is not set.</summary>
    /// <exception cref="FormatException">The cause, without the key.</exception>
    public JsonObject? Read(OverrideKey key)
    {
        string? text = null;
        foreach (string? value in ValuesOf(key))
        {
            if (value is null)
                throw new FormatException("the value must be a string that holds JSON");
            // Merged settings do not tell which spelling came from the stronger source.
            if (text is not null && text != value)
                throw new FormatException("the key is set in two spellings, with different values");
            text = value;
        }

        if (text is null)
            return null;
        JsonObject message = ProtoJson.Parse(key.Type, text);
        key.Check?.Invoke(message);
        return message;
    }

    private IEnumerable<string?> ValuesOf(OverrideKey key) =>
        _raw.Where(member => member.Key.Equals(key.Name, StringComparison.OrdinalIgnoreCase)).Select(static member => member.Value);
}
