using System.Globalization;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.State;
using Praetor.Core.State.Autopilot;
using Praetor.Runtime.Server;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>
/// Makes the voters follow the replicas of the servers' StatefulSet (kubernetes 2). A signal cannot tell a pod that is scaled away from
/// one that restarts, so each server reads the number itself. No replicas, or no StatefulSet, stops the cluster, and changes nothing.
/// </summary>
/// <param name="pod">NAMESPACE/NAME of this server's pod, whose name is that of the StatefulSet and an ordinal.</param>
/// <param name="server">This server.</param>
/// <param name="kubernetes">Its cluster.</param>
/// <param name="time">Clock.</param>
internal sealed class StatefulSetSize(string pod, ServerRuntime server, KubernetesClient kubernetes, TimeProvider time)
{
    private readonly DutyRounds _rounds = new(server, time);
    private readonly TaskCompletionSource _isSurplus = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _replicas;

    /// <summary>Completes when this server must leave.</summary>
    public Task Surplus => _isSurplus.Task;

    /// <summary>Follows the StatefulSet until that fails.</summary>
    public async Task FollowAsync(Action works, CancellationToken cancellation)
    {
        (int slash, int dash) = (pod.IndexOf('/', StringComparison.Ordinal), pod.LastIndexOf('-'));
        long ordinal = long.Parse(pod.AsSpan(dash + 1), CultureInfo.InvariantCulture);
        string path = $"/apis/apps/v1/namespaces/{pod[..slash]}/statefulsets?fieldSelector=metadata.name%3D{pod[(slash + 1)..dash]}";
        string version = await kubernetes.ListAsync(path, Take, isMetadataOnly: false, cancellation);
        await Attempt.RunAsync([ended => kubernetes.WatchAsync(path, version, Take, ended), Attempt.Reporting(works, time)], cancellation);

        void Take(JsonElement set, bool isGone)
        {
            long replicas = isGone ? 0 : set.Field("spec").Number("replicas"), first = set.Field("spec").Field("ordinals").Number("start");
            Volatile.Write(ref _replicas, replicas);
            _rounds.Wake();
            if (replicas > 0 && (ordinal < first || ordinal >= first + replicas))
                _isSurplus.TrySetResult();
        }
    }

    /// <summary>While this server leads, it keeps autopilot's MinQuorum at the number of replicas.</summary>
    public Task SetMinQuorumAsync(CancellationToken cancellation) => _rounds.RunAsync(async () =>
    {
        ulong replicas = (ulong)Volatile.Read(ref _replicas);
        if (server.Root.Autopilot is not { } rules)
            return false;
        if (replicas == 0 || rules.MinQuorum == replicas)
            return true;
        await server.ProposeAsLeaderAsync(new SetAutopilot(rules with { MinQuorum = replicas }, rules.ModifyIndex).Encode());
        return false;
    }, cancellation);
}
