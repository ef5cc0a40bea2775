using Praetor.Api.ProxyFeed;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Agent;

namespace Praetor.Api.Http.Agent.Connect;

/// <summary>Tells a proxy in another process what only this agent knows (mesh 14). Thread-safe.</summary>
internal sealed class NodeFactsEndpoint(LocalAgent agent, IReadOnlyList<string> domains)
{
    /// <summary>For a proxy that is not registered here, or hidden, the answer has only what every DNS client knows.</summary>
    public ValueTask AnswerAsync(ApiRequest request)
    {
        var proxy = ProxyRights.Known(agent.Snapshot.Services.GetValueOrDefault(request.Tail)?.Record, request.Caller.Authorizer);
        if (proxy is not null)
            request.Require(ProxyRights.Needed(ProxyRights.ServiceOf(proxy)));
        return request.RespondJsonAsync(json => NodeFacts.Write(json, agent, domains, proxy?.Id ?? ""));
    }
}
