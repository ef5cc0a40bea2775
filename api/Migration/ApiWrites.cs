using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Client;

namespace Praetor.Api.Migration;

/// <summary>A change that the target did not accept. The text of its answer is dropped, because it may quote a secret.</summary>
internal sealed record RefusedWrite(Difference Change, int Status)
{
    /// <summary>Returns null if the answer accepts the change.</summary>
    /// <exception cref="MigrationException">There is no answer.</exception>
    public static RefusedWrite? Of(Difference change, ApiAnswer answer) => answer.TransportError is not null
        ? throw new MigrationException($"the target did not answer at {change}. Run the command again")
        : answer.Error is null && !answer.Body.AsSpan().StartsWith("false"u8) ? null : new RefusedWrite(change, answer.Status);

    public override string ToString() => $"{Change}: " + Status switch
    {
        200 or 409 => "changed meanwhile, or not permitted",
        400 when Change.Subject.Kind == ObjectKind.Key => "status 400. Rename it: from 1.22 on, Consul refuses some names",
        _ => $"status {Status}",
    };
}

/// <summary>Writes differences with the requests of ordinary clients, so that the target may be Consul. Each is a check-and-set where its endpoint has one.</summary>
internal sealed class ApiWrites(ConsulClient target)
{
    /// <summary>True if requests can make the change.</summary>
    public static bool CanWrite(Difference change)
    {
        // JSON cannot name a key that is no UTF-8.
        if (change.Kind is ObjectKind.Session or ObjectKind.Peering or ObjectKind.Authority or ObjectKind.VirtualIp || change.Subject.Name.Contains('\uFFFD', StringComparison.Ordinal))
            return false;
        if (change.After?.Fields() is not { } fields)
            return true;
        // Without its owner, such an object would stay forever.
        if (fields.ContainsKey("Lease") || (fields.ContainsKey("Session") && (change.Before is null || change.Fields.Contains("Session"))))
            return false;
        return change.Kind switch
        {
            ObjectKind.Token => !(fields.ContainsKey("AuthMethod") && change.Before is null) && !change.Fields.Any(static field => field is "SecretID" or "Local" or "ExpirationTime"),
            ObjectKind.Query when change.After.Identity == change.After.Id => change.Before is not null,
            _ => true,
        };
    }

    /// <summary>Writes all that the target accepts, and returns the rest.</summary>
    public async Task<List<RefusedWrite>> WriteAsync(List<Difference> changes, CancellationToken cancellation)
    {
        List<RefusedWrite> keys = await new KeyWrites(target).WriteAsync(changes.Where(static each => each.Kind == ObjectKind.Key), cancellation).ConfigureAwait(false);
        List<Difference> open = changes.FindAll(static each => each.Kind != ObjectKind.Key);
        open = [.. open.Where(static each => each.After is not null), .. open.Where(static each => each.After is null).Reverse()];
        // Config entries depend on each other, so refused writes are repeated while others succeed.
        while (true)
        {
            var refused = new List<RefusedWrite>();
            foreach (Difference change in open)
            {
                ApiAnswer answer = await (change.After is null ? RemoveAsync(change.Subject, cancellation) : StoreAsync(change.Before, change.After, cancellation)).ConfigureAwait(false);
                if (RefusedWrite.Of(change, answer) is { } refusal)
                    refused.Add(refusal);
            }

            if (refused.Count == open.Count)
                return [.. keys, .. refused];
            open = refused.ConvertAll(static each => each.Change);
        }
    }

    private Task<ApiAnswer> StoreAsync(StateObject? old, StateObject next, CancellationToken cancellation)
    {
        JsonObject fields = next.Fields();
        if (next.Kind is ObjectKind.Service or ObjectKind.Check or ObjectKind.Query)
            DropDefaults(fields);
        switch (next.Kind)
        {
            case ObjectKind.Node:
                fields["NodeMeta"] = fields["Meta"]?.DeepClone();
                fields.Remove("Meta");
                return SendAsync(HttpMethod.Put, "/v1/catalog/register", fields, cancellation);
            case ObjectKind.Service or ObjectKind.Check:
                var registration = new JsonObject { ["Node"] = next.Node, ["SkipNodeUpdate"] = true, [next.Kind == ObjectKind.Service ? "Service" : "Check"] = fields };
                return SendAsync(HttpMethod.Put, "/v1/catalog/register", registration, cancellation);
            case ObjectKind.ConfigEntry:
                DropIntentionIds(fields);
                return SendAsync(HttpMethod.Put, $"/v1/config?cas={old?.ModifyIndex ?? 0}", fields, cancellation);
            case ObjectKind.Autopilot:
                return SendAsync(HttpMethod.Put, $"/v1/operator/autopilot/configuration?cas={old?.ModifyIndex ?? 0}", fields, cancellation);
            default:
                fields.Remove("ID");
                return SendAsync(old is null && next.Kind == ObjectKind.Query ? HttpMethod.Post : HttpMethod.Put, old is null ? PathOf(next.Kind) : PathOf(old), fields, cancellation);
        }
    }

    private Task<ApiAnswer> RemoveAsync(StateObject old, CancellationToken cancellation)
    {
        if (old.Node.Length == 0)
            return target.DeleteAsync(new ApiQuery(PathOf(old)).WithOptional("cas", old.Kind == ObjectKind.ConfigEntry ? $"{old.ModifyIndex}" : null), cancellation);
        var body = new JsonObject { ["Node"] = old.Node };
        if (old.Kind != ObjectKind.Node)
            body[old.Kind == ObjectKind.Service ? "ServiceID" : "CheckID"] = old.Id;
        return SendAsync(HttpMethod.Put, "/v1/catalog/deregister", body, cancellation);
    }

    private Task<ApiAnswer> SendAsync(HttpMethod method, string path, JsonObject body, CancellationToken cancellation) =>
        target.SendAsync(method, new ApiQuery(path), Encoding.UTF8.GetBytes(body.ToJsonString()), cancellation);

    private static string PathOf(StateObject stored) => $"{PathOf(stored.Kind)}/{ApiQuery.EscapePath(stored.Id)}";

    private static string PathOf(string kind) => kind switch { ObjectKind.Query => "/v1/query", ObjectKind.ConfigEntry => "/v1/config", _ => $"/v1/acl/{kind}" };

    /// <summary>Consul refuses fields that its version lacks, even empty ones. Maps of the user stay as they are.</summary>
    private static void DropDefaults(JsonNode? node)
    {
        foreach (JsonNode? item in node as JsonArray ?? [])
            DropDefaults(item);
        if (node is not JsonObject fields)
            return;
        for (int i = fields.Count - 1; i >= 0; i--)
        {
            (string name, JsonNode? value) = fields.GetAt(i);
            if (name is not ("Meta" or "NodeMeta" or "ServiceMeta" or "TaggedAddresses" or "Weights" or "Config" or "Arguments" or "Header"))
                DropDefaults(value);
            if (value?.ToJsonString() is null or "\"\"" or "0" or "false" or "{}" or "[]")
                fields.RemoveAt(i);
        }
    }

    /// <summary>Only servers may give ids to the intentions of an entry.</summary>
    private static void DropIntentionIds(JsonObject entry)
    {
        foreach (JsonNode? source in entry["Sources"] as JsonArray ?? [])
        {
            foreach (string field in (ReadOnlySpan<string>)["LegacyID", "LegacyMeta", "LegacyCreateTime", "LegacyUpdateTime"])
                source!.AsObject().Remove(field);
        }
    }
}
