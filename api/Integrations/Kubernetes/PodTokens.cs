using System.Text.Json;
using Praetor.Api.AuthMethods;
using Praetor.Api.Client;
using Praetor.Api.Jwt;
using Praetor.Core.Background;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Server;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>A duty of the leader: deletes the tokens of logins whose pods have ended (kubernetes 4).</summary>
/// <param name="server">This server.</param>
/// <param name="isPrimary">False in a datacenter that only copies global tokens.</param>
/// <param name="logins">Knows the cluster of each auth method.</param>
/// <param name="time">Clock.</param>
internal sealed class PodTokens(ServerRuntime server, bool isPrimary, LoginMethods logins, TimeProvider time)
{
    private const int MaxTogether = 1000;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(30);

    /// <summary>Waits for the first auth method while there is none, else for the next round, and runs that.</summary>
    public async Task RunAsync(Action works, CancellationToken cancellation)
    {
        List<Task> events = new DutyRounds(server, time, WatchTable.AuthMethods).NextEvents();
        if (!server.IsReadyLeader || Methods().Count == 0)
        {
            works();
            await Task.WhenAny(events).WaitAsync(cancellation);
            return;
        }

        await time.Delay(s_period, cancellation);
        IOException? failure = null;
        foreach ((string name, KubernetesMethod method) in server.IsReadyLeader ? Methods() : [])
        {
            var kubernetes = new KubernetesClient(method.ClusterAsync, time);
            // The tokens are read before the pods, so the pod of each is in its list unless it has ended.
            foreach (IGrouping<string, PodLogin> inNamespace in LoginsOf(name).ToLookup(static login => login.Namespace))
            {
                try
                {
                    await DeleteEndedAsync(kubernetes, inNamespace, cancellation);
                }
                catch (Exception failed) when (failed is IOException or AuthRefusedException)
                {
                    failure = new IOException($"auth method {name}: {failed.Message}");
                }
            }
        }

        if (failure is not null)
            throw failure;
        works();
    }

    private List<NamedMethod> Methods() => [.. server.Root.Acl.AuthMethods.All()
        .Select(each => logins.EndingWithPods(each.Type, each.ConfigJson) is { } method ? new NamedMethod(each.Name, method) : null)
        .OfType<NamedMethod>()];

    private IEnumerable<PodLogin> LoginsOf(string method) => server.Root.Acl.Tokens.All()
        .Where(token => token.AuthMethod == method && (token.IsLocal || isPrimary)).Select(PodLogin.Of).OfType<PodLogin>();

    private async Task DeleteEndedAsync(KubernetesClient kubernetes, IGrouping<string, PodLogin> tokens, CancellationToken cancellation)
    {
        HashSet<string> running = [];
        void Take(JsonElement pod, bool isGone) => running.Add(pod.Field("metadata").Text("uid"));
        string path = $"/api/v1/namespaces/{tokens.Key}/pods?{KubernetesClient.RunningPods}";
        await kubernetes.ListAsync(path, Take, isMetadataOnly: true, cancellation);
        foreach (PodLogin[] ended in tokens.Where(each => !running.Contains(each.Uid)).Chunk(MaxTogether))
            await server.ProposeAsLeaderAsync(new DeleteTokens([.. ended.Select(static each => each.Accessor)]).Encode());
    }

    private sealed record NamedMethod(string Name, KubernetesMethod Method);
}
