using Praetor.Api.Http.Pipeline;
using Praetor.Api.MeshTopics;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.State;

namespace Praetor.Api.Http.Mesh;

/// <summary>Who may call the services behind a proxy, for an agent that has no view of that (dataplane 11.5). Thread-safe.</summary>
/// <param name="settings">How the servers plan, without a proxy.</param>
internal sealed class AccessEndpoint(PlanRequest settings)
{
    /// <summary>Maps the route.</summary>
    public void Map(RouteTable routes) =>
        // GET /v1/internal/mesh/access/: Returns the intentions that a sidecar or a terminating gateway should have.
        routes.Map("GET", ProxyTopics.AccessPath, AnswerAsync, RouteRules.State);

    private async ValueTask AnswerAsync(ApiRequest request)
    {
        if (AccessSubject.Parse(request.Tail) is not { } subject)
        {
            await request.RespondErrorAsync(400, "the path must end in s and a service, or in g and a gateway").ConfigureAwait(false);
            return;
        }

        StateRoot visible = (await request.ReadStateAsync().ConfigureAwait(false)).VisibleTo(request.Caller.Authorizer);
        await request.RespondJsonAsync(ProxyAccess.Of(visible, subject, settings).Write).ConfigureAwait(false);
    }
}
