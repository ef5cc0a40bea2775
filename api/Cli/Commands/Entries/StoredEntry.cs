using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Entries;

/// <summary>A config entry that a command reads, changes, and writes if it has not changed meanwhile.</summary>
internal static class StoredEntry
{
    /// <summary>Reads an entry. If there is none, returns a new one with kind and name.</summary>
    public static async Task<JsonObject> ReadAsync(
        ConsulClient client, string kind, string name, string failure, CancellationToken cancellation)
    {
        var answer = await client.GetAsync(new ApiQuery($"/v1/config/{kind}/{Uri.EscapeDataString(name)}"), cancellation).ConfigureAwait(false);
        if (answer.IsNotFound)
            return new JsonObject { ["Kind"] = kind, ["Name"] = name };
        using var json = answer.RequireJson(failure);
        return JsonNode.Parse(answer.Body) as JsonObject ?? throw new CliFailure($"{failure}: the agent's answer is not JSON");
    }

    /// <summary>Writes an entry. The answer is <c>false</c> if it has changed since it was read.</summary>
    public static Task<ApiAnswer> WriteAsync(ConsulClient client, JsonObject entry, CancellationToken cancellation) =>
        client.PutAsync(new ApiQuery("/v1/config").With("cas", entry["ModifyIndex"]?.ToJsonString() ?? "0"), Encoding.UTF8.GetBytes(entry.ToJsonString()), cancellation);

    /// <summary>The list in a field, which is created if there is none.</summary>
    public static JsonArray ListOf(JsonObject parent, string name)
    {
        if (parent[name] is JsonArray list)
            return list;
        var created = new JsonArray();
        parent[name] = created;
        return created;
    }

    /// <summary>The object in a list whose field has a value. It is added if there is none.</summary>
    public static JsonObject FindOrAdd(JsonArray list, string field, string value)
    {
        if (Find(list, field, value) is { } found)
            return found;
        var created = new JsonObject { [field] = value };
        list.Add((JsonNode)created);
        return created;
    }

    /// <summary>The object in a list whose field has a value, or null.</summary>
    public static JsonObject? Find(JsonArray list, string field, string value) => list.OfType<JsonObject>().FirstOrDefault(each => each[field]?.ToString() == value);
}
