using Praetor.Api.Http.Catalog;
using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.Gossip;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Agent;

/// <summary>Members of the gossip pools (http-agent 2.3, 2.4).</summary>
internal sealed class MemberEndpoints(AgentDependencies parts)
{
    private const string AllSegments = "_all";

    public ValueTask ListAsync(ApiRequest request)
    {
        bool wan = request.Query.HasValue("wan");
        string segment = request.Query.Get("segment");
        if (segment.Length > 0 && segment != AllSegments)
        {
            return wan
                ? request.RespondErrorAsync(400, "Cannot provide a segment with wan=true")
                : request.RespondErrorAsync(500, IsServer ? "Network segments are not supported in this version of Consul" : $"segment {GoQuote.Quote(segment)} not found");
        }

        if (!RowFilters.TryRead(request.Query, CatalogSelectors.AgentMember, out Filter<Member>? filter, out Refusal refusal))
            return request.RefuseAsync(refusal);
        if (wan && !IsServer)
            return request.RespondJsonAsync(static json => json.Null());
        IReadOnlyList<Member> members = request.Visible(wan ? parts.WanMembers() : parts.LanMembers(), static (rights, member) => rights.NodeRead(member.Name));
        return request.RespondFilteredAsync(json => json.List(members.Where(filter.Matches), AgentJson.Member));
    }

    public async ValueTask JoinAsync(ApiRequest request)
    {
        bool wan = request.Query.HasValue("wan");
        if (wan && !IsServer)
            await request.RespondErrorAsync(500, "Must be a server to join WAN cluster").ConfigureAwait(false);
        else if (await parts.JoinAsync(request.Tail, wan, request.Aborted).ConfigureAwait(false) is { } error)
            await request.RespondErrorAsync(500, $"1 error occurred:\n\t* {error}\n\n").ConfigureAwait(false);
        else
            await request.RespondEmptyAsync().ConfigureAwait(false);
    }

    /// <summary>A member that is alive refutes it.</summary>
    public ValueTask ForceLeaveAsync(ApiRequest request)
    {
        bool wan = request.Query.Has("wan");
        if (wan && !IsServer)
            return request.RespondErrorAsync(500, "Must be a server to force-leave a node from the WAN cluster");
        string name = request.Tail;
        return parts.ForceLeave(name, wan, request.Query.Has("prune"))
            ? request.RespondEmptyAsync()
            : request.RespondErrorAsync(500, $"agent: No node found with name '{name}'");
    }

    private bool IsServer => parts.Consensus is not null;
}
