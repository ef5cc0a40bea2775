using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Api.Http.Intentions;

/// <summary>Who may call which service: <c>/v1/connect/intentions</c> (mesh 2.2). Thread-safe.</summary>
/// <param name="otherwise">The decision without a matching intention.</param>
/// <param name="newId">Creates a UUID.</param>
internal sealed class IntentionEndpoints(IntentionDecision otherwise, Func<Guid> newId)
{
    internal const string Root = "/v1/connect/intentions";

    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes)
    {
        // GET /v1/connect/intentions: Lists the intentions.
        routes.Map("GET", Root, ListAsync, RouteRules.Read);
        // GET /v1/connect/intentions/match: Lists the intentions that apply to some sources or destinations.
        routes.Map("GET", $"{Root}/match", MatchAsync, RouteRules.Read);
        // GET /v1/connect/intentions/check: Tells whether the intentions let one service connect to another.
        routes.Map("GET", $"{Root}/check", CheckAsync, RouteRules.State);
        // GET /v1/connect/intentions/exact: Reads the intention between a source and a destination.
        routes.Map("GET", $"{Root}/exact", GetAsync, RouteRules.State);
        // PUT /v1/connect/intentions/exact: Creates or replaces the intention between a source and a destination.
        routes.Map("PUT", $"{Root}/exact", IntentionWrites.PutAsync, RouteRules.State.Writing(ReplicatedTable.ConfigEntries));
        // DELETE /v1/connect/intentions/exact: Deletes the intention between a source and a destination.
        routes.Map("DELETE", $"{Root}/exact", IntentionWrites.DeleteAsync, RouteRules.State.Writing(ReplicatedTable.ConfigEntries));
        new LegacyIntentions(newId).Map(routes);
    }

    /// <summary>Answers with one intention, or 404.</summary>
    internal static ValueTask AnswerAsync(ApiRequest request, StateRoot root, Intention? found)
    {
        if (found is null)
            return request.RespondErrorAsync(404, "Intention not found");
        return new Visibility(request.Caller.Authorizer).Sees(found)
            ? request.RespondJsonAsync(json => IntentionQuery.Write(json, found, root))
            : request.RefuseAsync(new Refusal(403, IntentionWrites.Denied, new AclRight(AclResource.Intention, AclLevel.Read, found.DestinationName)));
    }

    private static ValueTask ListAsync(ApiRequest request) =>
        RowFilters.AnswerAsync(request, Intention.Selectors, filter => new IntentionListQuery(filter, request.Caller.Authorizer));

    private static async ValueTask GetAsync(ApiRequest request)
    {
        if (!IntentionName.TryRead(request, "source", out IntentionName? source, out Refusal refusal, canHavePeer: true)
            || !IntentionName.TryRead(request, "destination", out IntentionName? destination, out refusal)
            || !source.IsReadable("SourceNS", out refusal) || !destination.IsReadable("DestinationNS", out refusal))
        {
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        StateRoot root = await request.ReadStateAsync().ConfigureAwait(false);
        await AnswerAsync(request, root, IntentionMatches.Find(root.ConfigEntries, source.Name, destination.Name, source.Peer)).ConfigureAwait(false);
    }

    private static ValueTask MatchAsync(ApiRequest request)
    {
        if (request.Query.All("by") is not [string by])
            return request.RespondErrorAsync(500, "required query parameter 'by' not set");
        if (by is not ("source" or "destination"))
            return request.RespondErrorAsync(500, "'by' parameter must be one of 'source' or 'destination'");
        IReadOnlyList<string> given = request.Query.All("name");
        if (given.Count == 0)
            return request.RespondErrorAsync(500, "required query parameter 'name' not set");
        var services = new SortedList<string, string>(StringComparer.Ordinal);
        foreach (string text in given)
        {
            if (!IntentionName.TryParse("name", text, out IntentionName? name, out Refusal refusal) || !name.IsReadable("match entry namespace", out refusal))
                return request.RefuseAsync(refusal);
            services[text] = name.Name;
        }

        return new IntentionMatchQuery(services, by == "destination", request.Query.Has(ConnectionDecisions.PeerDomainsParameter))
        {
            Guard = guarded =>
            {
                foreach (string service in services.Values)
                    guarded.Require(new AclRight(AclResource.Intention, AclLevel.Read, service));
            },
        }.AnswerAsync(request);
    }

    private async ValueTask CheckAsync(ApiRequest request)
    {
        string type = request.Query.Get("source-type");
        if (!IntentionName.TryRead(request, "source", out IntentionName? source, out Refusal refusal)
            || !IntentionName.TryRead(request, "destination", out IntentionName? destination, out refusal)
            || !source.IsReadable("source namespace", out refusal) || !destination.IsReadable("destination namespace", out refusal))
        {
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        if (type is not ("" or IntentionSource.ConsulType))
        {
            await request.RespondErrorAsync(500, $"unsupported SourceType: {GoQuote.Quote(type)}").ConfigureAwait(false);
            return;
        }

        request.Require(new AclRight(AclResource.Service, AclLevel.Read, destination.Name));
        StateRoot root = await request.ReadStateAsync().ConfigureAwait(false);
        IntentionDecision decision = IntentionMatches.Decide(root.ConfigEntries, source.Name, destination.Name, otherwise);
        await request.RespondObjectAsync(json => json.Member("Allowed"u8, decision.IsAllowed)).ConfigureAwait(false);
    }
}
