using Praetor.Api.ProxyFeed;
using Praetor.Core.Acl;
using Praetor.Runtime.Agent;

namespace Praetor.Api.Http.Agent.Connect;

/// <summary>Tells a proxy in another process what only this agent knows (mesh 14). Thread-safe.</summary>
internal sealed class NodeFactsEndpoint(LocalAgent agent, IReadOnlyList<string> domains)
{
    /// <summary>A proxy that is not registered here learns only what every DNS client knows.</summary>
    public ValueTask AnswerAsync(ApiRequest request)
    {
        if (agent.Snapshot.Services.GetValueOrDefault(request.Tail)?.Record is { } proxy)
            request.Require(new AclRight(AclResource.Service, AclLevel.Write, proxy.MeshDestination ?? proxy.Name));
        return request.RespondJsonAsync(json => NodeFacts.Write(json, agent, domains, request.Tail));
    }
}
