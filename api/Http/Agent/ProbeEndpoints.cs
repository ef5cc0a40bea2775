using Praetor.Api.Http.Pipeline;
using Praetor.Core.Background;
using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Agent;

/// <summary>Readiness and liveness, for orchestrators and load balancers (kubernetes 1). They need no token, and show no data.</summary>
internal sealed class ProbeEndpoints(AgentDependencies parts)
{
    /// <summary>Below the second that a kubelet waits by default.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMilliseconds(800);

    public async ValueTask ReadyAsync(ApiRequest request) => await AnswerAsync(request,
        !parts.IsRunning() ? "stopping"
        : parts.Server is { } server ? await ObstacleAsync(server, request.Services.Time).ConfigureAwait(false)
        : parts.Agent.IsSynced ? null
        : "not synced").ConfigureAwait(false);

    /// <summary>It depends on no other agent: a restart would not help against their loss.</summary>
    public ValueTask LiveAsync(ApiRequest request) => AnswerAsync(request, parts.IsRunning() ? null : "stopping");

    private static ValueTask AnswerAsync(ApiRequest request, string? obstacle) =>
        obstacle is null ? request.RespondEmptyAsync() : request.RespondTextAsync(503, obstacle);

    private static async Task<string?> ObstacleAsync(ServerRuntime server, TimeProvider time)
    {
        ConsensusStatus status = server.Status;
        if (server.IsLeaving || !status.Servers.Any(each => each.IsVoter && each.Id == status.ServerId))
            return "not a voter";
        if (server.Freshness.IsSetAside)
            return "set aside";
        if (server.LeaderId is null)
            return "no leader";
        using var limit = time.Deadline(s_patience);
        try
        {
            await server.ReadAsync(ReadConsistency.Default, limit.Token).ConfigureAwait(false);
            return null;
        }
        catch (Exception late) when (late is OperationCanceledException or NoLeaderException or ServerStoppedException)
        {
            return "not caught up";
        }
    }
}
