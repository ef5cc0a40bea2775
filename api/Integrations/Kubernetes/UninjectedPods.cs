using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Background;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>
/// Finds the pods that ask for a sidecar and have none (kubernetes 6.2). They were created while the chart's policy was missing, and
/// are open to all. No selector finds an annotation, so it must list all other pods. It does so only until it has found none.
/// </summary>
internal sealed class UninjectedPods(KubernetesClient kubernetes, TimeProvider time)
{
    private const string Others = $"/api/v1/pods?labelSelector={KubePod.InjectedLabel}!%3Dinjected&{KubernetesClient.RunningPods}";
    private const int MaxNamed = 3;
    private const int FirstPauseSeconds = 30;
    private const int MaxPauseSeconds = 300;

    private volatile string? _problem;

    /// <summary>Null while none is known. Thread-safe.</summary>
    public string? Problem => _problem;

    /// <summary>Runs until it is cancelled. A list that fails must not stop the sync.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        for (int pause = FirstPauseSeconds; ; pause = Math.Min(2 * pause, MaxPauseSeconds))
        {
            try
            {
                _problem = await FindAsync(cancellation);
            }
            catch (IOException failure)
            {
                _problem = $"pods without their sidecar are not looked for, because {failure.Message}";
            }

            await time.Delay(_problem is null ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(pause), cancellation);
        }
    }

    private async Task<string?> FindAsync(CancellationToken cancellation)
    {
        List<string> found = [];
        await kubernetes.ListAsync(Others, Take, isMetadataOnly: true, cancellation);
        string names = string.Join(", ", found.Take(MaxNamed)) + (found.Count > MaxNamed ? $" and {found.Count - MaxNamed} more" : "");
        return found.Count == 0 ? null : $"pods that ask for a sidecar have none, and are open to all until they are replaced: {names}";

        void Take(JsonElement pod, bool isGone)
        {
            JsonElement metadata = pod.Field("metadata");
            if (new Annotations(Annotations.In(metadata), static _ => { }).Flag("connect-inject") == true)
                found.Add($"{metadata.Text("namespace")}/{metadata.Text("name")}");
        }
    }
}
