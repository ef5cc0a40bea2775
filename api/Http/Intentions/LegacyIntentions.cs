using Praetor.Api.Http.Pipeline;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Intentions;

/// <summary>The deprecated endpoints, which know each intention by an id (mesh 2.2). Thread-safe.</summary>
/// <param name="newId">Creates a UUID.</param>
internal sealed class LegacyIntentions(Func<Guid> newId)
{
    private const int UuidChars = 36;

    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes)
    {
        // POST /v1/connect/intentions: Creates an intention that has an ID, as older clients do.
        routes.Map("POST", IntentionEndpoints.Root, CreateAsync, RouteRules.State.Writing(ReplicatedTable.ConfigEntries));
        // GET /v1/connect/intentions/: Reads an intention by its ID.
        routes.Map("GET", $"{IntentionEndpoints.Root}/", GetAsync, RouteRules.State);
        // PUT /v1/connect/intentions/: Replaces an intention by its ID.
        routes.Map("PUT", $"{IntentionEndpoints.Root}/", UpdateAsync, RouteRules.State.Writing(ReplicatedTable.ConfigEntries));
        // DELETE /v1/connect/intentions/: Deletes an intention by its ID.
        routes.Map("DELETE", $"{IntentionEndpoints.Root}/", DeleteAsync, RouteRules.State.Writing(ReplicatedTable.ConfigEntries));
    }

    private static async ValueTask GetAsync(ApiRequest request)
    {
        if (request.Tail.Length != UuidChars)
        {
            await request.RespondErrorAsync(400, "failed config entry lookup: index error: UUID must be 36 characters").ConfigureAwait(false);
            return;
        }

        StateRoot root = await request.ReadStateAsync().ConfigureAwait(false);
        await IntentionEndpoints.AnswerAsync(request, root, IntentionMatches.Find(root.ConfigEntries, request.Tail)).ConfigureAwait(false);
    }

    private async ValueTask CreateAsync(ApiRequest request)
    {
        if (await IntentionWrites.BodyAsync(request, "Failed to decode request body", 500).ConfigureAwait(false) is not { } body)
            return;
        if (body.Id.Length > 0)
            await request.RespondErrorAsync(500, "ID must be empty when creating a new intention").ConfigureAwait(false);
        else
            await SetAsync(request, body, newId().ToString(), IntentionEdits.Create).ConfigureAwait(false);
    }

    private static async ValueTask UpdateAsync(ApiRequest request)
    {
        if (await IntentionWrites.BodyAsync(request).ConfigureAwait(false) is { } body
            && await MayChangeAsync(request, request.Tail).ConfigureAwait(false))
            await SetAsync(request, body, request.Tail, IntentionEdits.Update).ConfigureAwait(false);
    }

    private static async ValueTask DeleteAsync(ApiRequest request)
    {
        string id = request.Tail;
        if (await MayChangeAsync(request, id).ConfigureAwait(false)
            && await IntentionWrites.ApplyAsync(request, root => IntentionEdits.Remove(root, id)).ConfigureAwait(false))
            await request.RespondTrueAsync().ConfigureAwait(false);
    }

    /// <summary>Answers callers who may not write a stored intention, and returns false. A missing intention is refused later, by the edit.</summary>
    private static async ValueTask<bool> MayChangeAsync(ApiRequest request, string id)
    {
        StateRoot root = await request.Services.Runtime.ReadAsync(ReadConsistency.Default, request.Aborted).ConfigureAwait(false);
        return IntentionMatches.Find(root.ConfigEntries, id) is not { } stored || await IntentionWrites.MayWriteAsync(request, stored.DestinationName).ConfigureAwait(false);
    }

    private static async ValueTask SetAsync(ApiRequest request, Intention body, string id, Func<StateRoot, Intention, IntentionEdit> edit)
    {
        Refusal refusal = !IntentionName.IsDefault(body.SourceNamespace) ? NoScope("SourceNS", body.SourceNamespace, "Namespaces")
            : !IntentionName.IsDefault(body.DestinationNamespace) ? NoScope("DestinationNS", body.DestinationNamespace, "Namespaces")
            : !IntentionName.IsDefault(body.SourcePartition) ? NoScope("SourcePartition", body.SourcePartition, "Partitions")
            : !IntentionName.IsDefault(body.DestinationPartition) ? NoScope("DestinationPartition", body.DestinationPartition, "Partitions")
            : default;
        if (refusal.Text is not null)
        {
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        if (!await IntentionWrites.MayWriteAsync(request, body.DestinationName).ConfigureAwait(false))
            return;
        if (IntentionEdits.LegacyRefusal(body) is { } invalid)
        {
            await request.RespondErrorAsync(500, invalid).ConfigureAwait(false);
            return;
        }

        Intention wanted = body.Identified(id, GoTime.Format(request.Services.Time.GetUtcNow()));
        if (!await IntentionWrites.ApplyAsync(request, root => edit(root, wanted)).ConfigureAwait(false))
            return;
        await request.RespondObjectAsync(json => json.Member("ID"u8, id)).ConfigureAwait(false);
    }

    private static Refusal NoScope(string field, string value, string feature) => new(400, $"Invalid {field}({value}): {feature} is a Consul Enterprise feature");
}
