using System.Globalization;
using System.Net;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core;

namespace Praetor.Api.Integrations.CloudJoin;

/// <summary>Pods that run and match a selector (list of pods, Kubernetes API v1).</summary>
internal sealed class KubernetesProvider : ICloudProvider
{
    /// <summary>A pod's own word for the port to join at: a number, or the name of one of its ports.</summary>
    private const string PortAnnotation = "consul.hashicorp.com/auto-join-port";

    /// <inheritdoc/>
    public string[] Keys { get; } = ["namespace", "label_selector", "field_selector", "host_network", "kubeconfig"];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> FindAsync(CloudJoinLine line, CloudClient client, CancellationToken cancellation)
    {
        var onHost = line.Get("host_network") is "true" or "1" or "t" or "T" or "TRUE" or "True";
        var cluster = await KubernetesCluster.FindAsync(line.Get("kubeconfig"), client, cancellation).ConfigureAwait(false);
        var query = $"limit=500&labelSelector={Uri.EscapeDataString(line.Get("label_selector"))}&fieldSelector={Uri.EscapeDataString(line.Get("field_selector"))}";
        var pods = line.Get("namespace") is { Length: > 0 } name
            ? await ListAsync($"namespaces/{Uri.EscapeDataString(name)}/pods").ConfigureAwait(false)
            : await ListDefaultOrAllAsync(ListAsync).ConfigureAwait(false);

        var usable = pods.FindAll(static pod => pod.Address is not null);
        if (usable.Count == 0 && pods.Exists(static pod => pod.HasBadPort))
            throw new IOException($"a pod's annotation {PortAnnotation} names no port of it");
        // Servers are often ready only when they have a leader. At their first start they must find each other before that.
        var isAnyReady = usable.Exists(static pod => pod.IsReady);
        return [.. usable.Where(pod => pod.IsReady || !isAnyReady).Select(static pod => pod.Address!)];

        Task<List<Pod>> ListAsync(string path) => CloudProviders.ReadPagesAsync<Pod>(async (next, found) =>
        {
            var url = $"{cluster.Server}/api/v1/{path}?{query}{(next.Length > 0 ? $"&continue={Uri.EscapeDataString(next)}" : "")}";
            var answer = await client.GetJsonAsync(new Uri(url), cluster.Token, cluster.Tls, cancellation).ConfigureAwait(false);
            foreach (var item in answer.GetProperty("items").Elements())
            {
                if (item.Field("status").Text("phase") is not ("Succeeded" or "Failed"))
                    found.Add(Read(item, onHost));
            }

            return answer.Field("metadata").Text("continue");
        });
    }

    /// <summary>A pod in <c>default</c> that is still starting counts, because pods elsewhere may belong to another installation.</summary>
    private static async Task<List<Pod>> ListDefaultOrAllAsync(Func<string, Task<List<Pod>>> list)
    {
        List<Pod> pods;
        try
        {
            pods = await list("namespaces/default/pods").ConfigureAwait(false);
        }
        catch (CloudRefusalException refusal) when (refusal.Status == HttpStatusCode.Forbidden)
        {
            return await list("pods").ConfigureAwait(false);
        }

        try
        {
            return pods.Count > 0 ? pods : await list("pods").ConfigureAwait(false);
        }
        catch (CloudRefusalException refusal) when (refusal.Status == HttpStatusCode.Forbidden)
        {
            // The role covers one namespace, and its pods do not exist yet.
            return pods;
        }
    }

    private static Pod Read(JsonElement pod, bool onHost)
    {
        var status = pod.Field("status");
        if (status.Text("phase") != "Running" || status.Text(onHost ? "hostIP" : "podIP") is not { Length: > 0 } address)
            return new Pod(null);
        var isReady = !status.Field("conditions").Elements()
            .Any(static each => each.Text("type") == "Ready" && each.Text("status") != "True");
        if (pod.Field("metadata").Field("annotations").Text(PortAnnotation) is not { Length: > 0 } port)
            return new Pod(address, isReady);
        if (!ushort.TryParse(NamedPort(pod, port, onHost) ?? port, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            return new Pod(null, HasBadPort: true);
        return new Pod(Hosts.WithPort(address, number), isReady);
    }

    private static string? NamedPort(JsonElement pod, string name, bool onHost)
    {
        foreach (var container in pod.Field("spec").Field("containers").Elements())
        {
            foreach (var port in container.Field("ports").Elements())
            {
                if (port.Text("name") == name && port.Text(onHost ? "hostPort" : "containerPort") is { Length: > 0 } number)
                    return number;
            }
        }

        return null;
    }

    /// <summary>A pod that has not ended. It has no address while it cannot be joined.</summary>
    private sealed record Pod(string? Address, bool IsReady = false, bool HasBadPort = false);
}
