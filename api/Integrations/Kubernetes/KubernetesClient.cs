using System.Net;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core.Background;
using Praetor.Runtime;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>Gets, lists and watches objects of a Kubernetes cluster. Each failure is an <see cref="IOException"/>. Thread-safe.</summary>
/// <param name="find">Is called for each list and watch, because tokens rotate.</param>
/// <param name="time">Clock.</param>
internal sealed class KubernetesClient(Func<CancellationToken, Task<KubernetesCluster>> find, TimeProvider time)
{
    /// <summary>The parameter that selects the pods that have not ended.</summary>
    public const string RunningPods = "fieldSelector=status.phase!%3DSucceeded,status.phase!%3DFailed";

    /// <summary>A page of 50 EndpointSlices has 5,000 endpoints in 2 MB.</summary>
    private const int PageSize = 50;

    private const int MaxPageBytes = 128 * 1024 * 1024;
    private const int MaxErrorBytes = 16 * 1024;
    private const int MaxMessageChars = 400;
    private const int MaxThrottles = 5;
    private const int WatchSeconds = 60;
    private const string Json = "application/json";
    private const string MetadataOnly = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";
    private const string MetadataEvents = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json";

    /// <summary>The server ends a watch after its time. One that lasts longer has lost its connection in silence.</summary>
    private static readonly TimeSpan s_watchLimit = TimeSpan.FromSeconds(WatchSeconds + 10);

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <summary>Takes an object that is new, changed or gone. The element is valid only during the call.</summary>
    public delegate void Change(JsonElement item, bool isGone);

    /// <summary>Returns the client for the cluster of a kubeconfig; without one, for that of this pod or user.</summary>
    public static KubernetesClient Of(string kubeconfig, TimeProvider time) =>
        new(cancellation => KubernetesCluster.FindAsync(kubeconfig, new CloudClient(time), cancellation), time);

    /// <summary>Returns what <paramref name="read"/> takes from the answer at a path.</summary>
    public Task<T> GetAsync<T>(string path, Func<JsonElement, T> read, CancellationToken cancellation) =>
        ConnectedAsync(connection => ReadAsync(connection, path, Json, read, cancellation), cancellation);

    /// <summary>Fails if a list cannot be read.</summary>
    public Task ProbeAsync(string path, CancellationToken cancellation) => GetAsync(With(path, "limit=1"), static _ => "", cancellation);

    /// <summary>Passes on all objects, as they were at one moment after the call began. Returns the version of that moment.</summary>
    public Task<string> ListAsync(string path, Change take, bool isMetadataOnly, CancellationToken cancellation) =>
        ConnectedAsync(async connection =>
        {
            (string version, string next) = ("", "");
            do
            {
                string page = With(path, $"limit={PageSize}&continue={Uri.EscapeDataString(next)}");
                version = await ReadAsync(connection, page, isMetadataOnly ? MetadataOnly : Json, list =>
                {
                    JsonElement metadata = list.GetProperty("metadata");
                    foreach (JsonElement item in list.GetProperty("items").Elements())
                        take(item, isGone: false);
                    next = metadata.Text("continue");
                    return metadata.Text("resourceVersion");
                }, cancellation);
            }
            while (next.Length > 0);
            return version;
        }, cancellation);

    /// <summary>
    /// Passes on all changes after a version, until it fails. The caller must then list again: a server that was away may have returned
    /// with an older history, and would not say so.
    /// </summary>
    public Task WatchAsync(string path, string version, Change take, CancellationToken cancellation) =>
        WatchAsync(path, version, Json, take, cancellation);

    /// <summary>The same, for only the metadata of objects.</summary>
    public Task WatchMetadataAsync(string path, string version, Change take, CancellationToken cancellation) =>
        WatchAsync(path, version, MetadataEvents, take, cancellation);

    private async Task WatchAsync(string path, string version, string accept, Change take, CancellationToken cancellation)
    {
        while (true)
        {
            Task pause = time.Delay(s_pause, CancellationToken.None);
            string watch = With(path,
                $"watch=1&allowWatchBookmarks=true&timeoutSeconds={WatchSeconds}&resourceVersion={Uri.EscapeDataString(version)}");
            version = await ConnectedAsync(connection => SendAsync(connection, watch, accept, s_watchLimit,
                (body, limit) => ReadEventsAsync(body, version, take, limit), cancellation), cancellation);
            await pause.WaitAsync(cancellation);
        }
    }

    private static string With(string path, string query) => $"{path}{(path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}{query}";

    private static async Task<string> ReadEventsAsync(Stream body, string version, Change take, CancellationToken cancellation)
    {
        using var lines = new StreamReader(body);
        while (await lines.ReadLineAsync(cancellation) is { } line)
        {
            using var document = JsonDocument.Parse(line);
            (string type, JsonElement item) = (document.RootElement.Text("type"), document.RootElement.GetProperty("object"));
            if (type == "ERROR")
                throw Refusal((HttpStatusCode)item.Number("code"), item);
            if (type != "BOOKMARK")
                take(item, isGone: type == "DELETED");
            version = item.Field("metadata").Text("resourceVersion");
        }

        return version;
    }

    /// <summary>Shows a message only if it has the form of this API. It names a missing right.</summary>
    private static CloudRefusalException Refusal(HttpStatusCode status, JsonElement body)
    {
        string message = body.Text("kind") == "Status" ? body.Text("message") : "";
        return new(status, $"the API of Kubernetes answered {(int)status} {message[..Math.Min(message.Length, MaxMessageChars)]}".Trim());
    }

    private Task<T> ConnectedAsync<T>(Func<Connection, Task<T>> use, CancellationToken cancellation) => CloudClient.GuardAsync(async () =>
    {
        KubernetesCluster cluster = await find(cancellation);
        using HttpMessageInvoker http = new HttpClientFactory(ProxyUse.Environment) { Tls = cluster.Tls }.CreateInvoker();
        return await use(new Connection(cluster, http));
    });

    private Task<T> ReadAsync<T>(Connection to, string path, string accept, Func<JsonElement, T> read, CancellationToken cancellation) =>
        SendAsync(to, path, accept, CloudClient.Limit, async (body, limit) =>
        {
            using var document = JsonDocument.Parse(await BoundedHttp.ReadAsync(body, MaxPageBytes, limit)
                ?? throw new IOException("an answer of the API of Kubernetes is too large"));
            return read(document.RootElement);
        }, cancellation);

    private async Task<T> SendAsync<T>(
        Connection to, string path, string accept, TimeSpan limit, Func<Stream, CancellationToken, Task<T>> read, CancellationToken stop)
    {
        for (int throttles = 0; ; throttles++)
        {
            using var late = time.Deadline(limit);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
            using var request = new HttpRequestMessage(HttpMethod.Get, to.Cluster.Server + path);
            request.Headers.TryAddWithoutValidation("Accept", accept);
            if (to.Cluster.Token is { } token)
                request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {token}");
            try
            {
                using HttpResponseMessage response = await to.Http.SendAsync(request, either.Token);
                Stream body = await response.Content.ReadAsStreamAsync(either.Token);
                if (response.StatusCode == HttpStatusCode.OK)
                    return await read(body, either.Token);
                if (response.StatusCode != HttpStatusCode.TooManyRequests || throttles == MaxThrottles)
                {
                    byte[]? error = await BoundedHttp.ReadAsync(body, MaxErrorBytes, either.Token);
                    throw Refusal(response.StatusCode, JsonObjects.Parse(error ?? []) ?? default);
                }

                await time.Delay(response.Headers.RetryAfter?.Delta ?? s_pause, either.Token);
            }
            catch (OperationCanceledException) when (!stop.IsCancellationRequested)
            {
                throw new IOException("the API of Kubernetes did not answer in time");
            }
            catch (HttpRequestException failed)
            {
                throw new IOException($"the API of Kubernetes cannot be reached: {failed.GetBaseException().Message}");
            }
        }
    }

    private sealed record Connection(KubernetesCluster Cluster, HttpMessageInvoker Http);
}
