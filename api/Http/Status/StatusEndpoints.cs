using Praetor.Api.Http.Pipeline;
using Praetor.Core.Json;
using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Status;

/// <summary>Who leads and who votes: <c>/v1/status/</c> (http-core 8.3). Thread-safe.</summary>
public static class StatusEndpoints
{
    /// <summary>Maps the routes.</summary>
    public static void Map(RouteTable routes)
    {
        RouteRules rules = RouteRules.Cluster.Quick() with { IsPublic = true };
        // GET /v1/status/leader: Returns the address of the leader, or an empty string if there is none.
        routes.Map("GET", "/v1/status/leader", static request =>
            AnswerAsync(request, static (json, status) => json.String(status.LeaderAddress)), rules);
        // GET /v1/status/peers: Lists the addresses of the servers.
        routes.Map("GET", "/v1/status/peers", static request =>
            AnswerAsync(request, static (json, status) => json.StringListOrEmpty([.. status.Servers.Select(static server => server.Address)])), rules);
    }

    private static ValueTask AnswerAsync(ApiRequest request, Action<GoJsonWriter, ConsensusStatus> write)
    {
        write(request.BeginJson(), request.Services.Runtime.Status);
        return request.RespondJsonAsync();
    }
}
