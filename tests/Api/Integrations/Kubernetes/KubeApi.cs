using System.Collections.Concurrent;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Integrations.Kubernetes;

/// <summary>An API whose watches end at once, with an event for each object. It begins with the Service web and one pod.</summary>
internal sealed class KubeApi : IAsyncDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly CannedServer _server;
    private volatile bool _mayWatch = true;
    private volatile string _cluster = "u-1";

    public KubeApi() => _server = new(request =>
        request.Split(' ').ElementAtOrDefault(1)?.Split('?')[0].Split('/')[^1] switch
        {
            // An agent has given up its request.
            null => "",
            "kube-system" => CannedServer.Answer("200 OK", $$"""{"metadata": {"uid": "{{_cluster}}"} }"""),
            "pods" when request.Contains("status!%3D") =>
                CannedServer.Answer("200 OK", request.Contains("watch=1") ? "" : Kube.List(PodsWithoutSidecar)),
            var kind when Objects[kind] is { } items && (_mayWatch || !request.Contains("watch=1")) => CannedServer.Answer("200 OK",
                request.Contains("watch=1") ? string.Concat(items.Select(item => Kube.Event("MODIFIED", item))) : Kube.List(items)),
            var kind => CannedServer.Answer("403 Forbidden", Kube.Status(403, $"{kind} is forbidden")),
        });

    /// <summary>By their kinds; null for a kind that is forbidden.</summary>
    public ConcurrentDictionary<string, string[]?> Objects { get; } = new()
    {
        ["services"] = [Kube.Service("web")],
        ["endpointslices"] = [Kube.Slice("web", "10.0.0.1")],
        ["nodes"] = [],
        ["statefulsets"] = [],
    };

    public string[] PodsWithoutSidecar { get; set; } = [];

    public void ForbidWatches() => _mayWatch = false;

    public void BecomeAnotherCluster() => _cluster = "u-2";

    /// <summary>Returns the stanza kubernetes for this API.</summary>
    public string Settings(string stanza)
    {
        string kubeconfig = FileOf($$"""
            {"current-context": "k", "contexts": [{"name": "k", "context": {"cluster": "k"} }],
             "clusters": [{"name": "k", "cluster": {"server": "{{_server.Url}}"} }]}
            """);
        return $"kubernetes {{\nkubeconfig = \"{kubeconfig}\"\n{stanza}\n}}";
    }

    public string FileOf(string text, string ending = "")
    {
        string path = Path.Combine(_directory.Path, Path.GetRandomFileName() + ending);
        File.WriteAllText(path, text);
        return path;
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _directory.Dispose();
    }
}
