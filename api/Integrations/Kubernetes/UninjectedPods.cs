using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Core.Background;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>
/// Finds the pods that ask for a sidecar and have none (kubernetes 6.2). They were created while the chart's policy was missing, and
/// are open to all. No selector finds an annotation, so it lists the metadata of all other pods once, and then watches it.
/// </summary>
internal sealed class UninjectedPods(KubernetesClient kubernetes, TimeProvider time)
{
    private const string Others = $"/api/v1/pods?labelSelector={KubePod.InjectedLabel}!%3Dinjected&{KubernetesClient.RunningPods}";

    /// <summary>Between two lists, so that a watch that keeps failing does not cause a list each time.</summary>
    private static readonly Backoff s_backoff = new(TimeSpan.FromSeconds(30), TimeSpan.FromMinutes(5));

    private readonly Lock _gate = new();
    private HashSet<string> _found = [];
    private string? _failure;

    /// <summary>Null while none is known. Thread-safe.</summary>
    public string? Problem
    {
        get
        {
            lock (_gate)
            {
                if (_failure is not null)
                    return $"pods without their sidecar are not looked for, because {_failure}";
                return _found.Count == 0 ? null
                    : $"pods that ask for a sidecar have none, and are open to all until they are replaced: {PodNames.Some(_found)}";
            }
        }
    }

    /// <summary>Runs until it is cancelled. A list or a watch that fails must not stop the sync.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        for (int lists = 1; ; lists++)
        {
            Task pause = time.Delay(s_backoff.After(lists), cancellation);
            if (await ListAsync(cancellation) is { } version)
                await WatchAsync(version, cancellation);
            await pause;
        }
    }

    private static void Take(HashSet<string> found, JsonElement pod, bool isGone)
    {
        JsonElement metadata = pod.Field("metadata");
        string key = $"{metadata.Text("namespace")}/{metadata.Text("name")}";
        if (!isGone && new Annotations(Annotations.In(metadata), static _ => { }).Flag("connect-inject") == true)
            found.Add(key);
        else
            found.Remove(key);
    }

    /// <summary>Returns the version of the list; null if it has failed.</summary>
    private async Task<string?> ListAsync(CancellationToken cancellation)
    {
        HashSet<string> found = [];
        try
        {
            string version = await kubernetes.ListAsync(
                Others, (pod, isGone) => Take(found, pod, isGone), isMetadataOnly: true, cancellation);
            lock (_gate)
            {
                _found = found;
                _failure = null;
            }

            return version;
        }
        catch (IOException failure)
        {
            lock (_gate)
                _failure = failure.Message;
            return null;
        }
    }

    private async Task WatchAsync(string version, CancellationToken cancellation)
    {
        try
        {
            await kubernetes.WatchMetadataAsync(Others, version, TakeChange, cancellation);
        }
        catch (IOException)
        {
            // The next list finds what has changed since.
        }

        void TakeChange(JsonElement pod, bool isGone)
        {
            lock (_gate)
                Take(_found, pod, isGone);
        }
    }
}
