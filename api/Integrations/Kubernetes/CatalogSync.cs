using System.Net;
using Praetor.Api.Client;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core.Background;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>
/// One attempt to be the writer of the catalog sync (kubernetes 3.3): it takes the lock, lists, and writes what differs. Any failure ends
/// it and frees the lock. The next attempt, here or at another agent, begins with new lists.
/// </summary>
/// <param name="rules">Settings.</param>
/// <param name="kubernetes">The source.</param>
/// <param name="ask">Asks the servers.</param>
/// <param name="read">Reads the node.</param>
/// <param name="writer">Writes to the node.</param>
/// <param name="time">Clock.</param>
internal sealed class CatalogSync(
    SyncRules rules, KubernetesClient kubernetes, DatacenterCall ask, NodeReader read, SyncLock writer, TimeProvider time)
{
    private const string Services = "/api/v1/services";
    private const string Slices = "/apis/discovery.k8s.io/v1/endpointslices";
    private const string Nodes = "/api/v1/nodes";
    private const string Pods = $"/api/v1/pods?labelSelector={KubePod.InjectedLabel}%3Dinjected&{KubernetesClient.RunningPods}";

    /// <summary>With three operations each, they fit the default of limits.txn_max_ops.</summary>
    private const int ChangesTogether = 42;

    private const int MaxProblems = 20;

    /// <summary>How often it looks for changes that others have made to the node, and repeats what was refused.</summary>
    private static readonly TimeSpan s_repairPeriod = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly ChangeSignal _changed = new();
    private readonly UninjectedPods _uninjected = new(kubernetes, time);
    private SyncModel _model = new(rules);
    private volatile string? _nodesFailure;
    private volatile string? _formerNodeFailure;
    private long _comparedIndex;

    /// <summary>What is wrong with single Services and pods. Thread-safe.</summary>
    public List<string> Problems()
    {
        lock (_gate)
        {
            List<string> problems = [.. _model.Problems().Order(StringComparer.Ordinal).Take(MaxProblems)];
            if (_nodesFailure is { } failure && _model.NodePorts().Any())
                problems.Add($"NodePort Services stay as they are, because {failure}");
            if (_formerNodeFailure is { } former)
                problems.Add(former);
            if (_uninjected.Problem is { } uninjected)
                problems.Add(uninjected);
            return problems;
        }
    }

    /// <summary>Returns when another agent has been the writer and has ended. Otherwise it runs until it fails.</summary>
    /// <param name="works">Is called when it follows Kubernetes, or another agent does.</param>
    /// <param name="cancellation">Ends it.</param>
    public async Task RunAsync(Action works, CancellationToken cancellation)
    {
        // An agent that could not do the work must not take the lock.
        string cluster = await kubernetes.GetAsync(
            "/api/v1/namespaces/kube-system", static found => found.Field("metadata").Text("uid"), cancellation);
        foreach (string path in Sources().Keys)
            await kubernetes.ProbeAsync(path, cancellation);
        SyncRules owned = rules with { Owner = $"{cluster} {rules.Owner}".Trim() };
        var node = new SyncNode(owned, ask, writer);
        await node.PrepareAsync((await read(isWhole: false, cancellation)).View?.Node, cancellation);
        try
        {
            if (await writer.TryTakeAsync(works, cancellation))
                await Attempt.RunAsync([writer.KeepAsync, ended => FollowAsync(owned, node, works, ended)], cancellation);
        }
        finally
        {
            await writer.ReleaseAsync();
        }
    }

    /// <summary>The lists without which nothing may be written, by their paths.</summary>
    private Dictionary<string, KubernetesClient.Change> Sources()
    {
        Dictionary<string, KubernetesClient.Change> sources = new()
        {
            [Services] = (item, isGone) => Change(() => _model.Take(KubeService.Read(item), isGone)),
            [Slices] = (item, isGone) => Change(() => _model.Take(KubeSlice.Read(item), isGone)),
        };
        if (rules.HasMesh)
            sources[Pods] = (item, isGone) => Change(() => _model.Take(KubePod.Read(item), isGone));
        return sources;
    }

    private async Task FollowAsync(SyncRules owned, SyncNode node, Action works, CancellationToken cancellation)
    {
        lock (_gate)
            _model = new(owned);
        List<Func<CancellationToken, Task>> parts = rules.HasMesh ? [_uninjected.RunAsync] : [];
        foreach ((string path, KubernetesClient.Change take) in Sources())
        {
            string version = await kubernetes.ListAsync(path, take, isMetadataOnly: false, cancellation);
            parts.Add(ended => kubernetes.WatchAsync(path, version, take, ended));
        }

        await Attempt.RunAsync(
            [.. parts, FollowNodesAsync, ended => WriteDifferencesAsync(node, ended), Attempt.Reporting(works, time)], cancellation);
    }

    /// <summary>Only NodePort Services need the right to read Nodes.</summary>
    private async Task FollowNodesAsync(CancellationToken cancellation)
    {
        List<KubeNode> nodes = [];
        string? version = null;
        while (version is null)
        {
            try
            {
                nodes.Clear();
                version = await kubernetes.ListAsync(Nodes, (item, _) => nodes.Add(KubeNode.Read(item)), false, cancellation);
            }
            catch (CloudRefusalException refusal) when (refusal.Status == HttpStatusCode.Forbidden)
            {
                _nodesFailure = refusal.Message;
                await time.Delay(s_repairPeriod, cancellation);
            }
        }

        _nodesFailure = null;
        Change(() => _model.Take(nodes));
        await kubernetes.WatchAsync(Nodes, version, (item, isGone) => Change(() => _model.Take(KubeNode.Read(item), isGone)), cancellation);
    }

    private void Change(Action change)
    {
        lock (_gate)
            change();
        _changed.Raise();
    }

    private async Task WriteDifferencesAsync(SyncNode node, CancellationToken cancellation)
    {
        Task repair = Task.CompletedTask;
        bool mayHaveFormerNodes = false;
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            if (repair.IsCompleted)
            {
                await CompareAsync(node, cancellation);
                repair = time.Delay(s_repairPeriod, cancellation);
                mayHaveFormerNodes = rules.HasOneNode;
            }

            Task changed = _changed.Next;
            List<SyncChange> changes;
            bool isWhole;
            lock (_gate)
                (changes, isWhole) = (_model.NextChanges(ChangesTogether), mayHaveFormerNodes && _model.IsWhole);
            HashSet<Refusal> refused = [];
            foreach (SyncChange[] together in changes.Chunk(ChangesTogether))
                await WriteAsync(together, refused, cancellation);
            if (changes.Count > 0)
                continue;
            if (isWhole)
                (_formerNodeFailure, mayHaveFormerNodes) = (await TryRemoveFormerAsync(node, cancellation), false);
            await Task.WhenAny(changed, repair).Unwrap().WaitAsync(cancellation);
        }
    }

    /// <summary>Returns null, or a failure. That must not stop the writes to the present node.</summary>
    private static async Task<string?> TryRemoveFormerAsync(SyncNode node, CancellationToken cancellation)
    {
        try
        {
            await node.RemoveFormerAsync(cancellation);
            return null;
        }
        catch (IOException failure)
        {
            return failure.Message;
        }
    }

    /// <summary>Halves a refused transaction until it has found the change at fault. That ends only the writes that are like it.</summary>
    private async Task WriteAsync(SyncChange[] changes, HashSet<Refusal> refused, CancellationToken cancellation)
    {
        changes = Array.FindAll(changes, change => !refused.Contains(new(change)));
        List<byte[]> operations = [.. changes.SelectMany(change => SyncOperations.Of(change, rules.NodeName))];
        string? refusal = changes.Length == 0 ? null : await writer.WriteAsync(operations, cancellation);
        // An election can fail one attempt.
        if (refusal is not null && changes.Length == 1)
            refusal = await writer.WriteAsync(operations, cancellation);
        if (refusal is null)
        {
            lock (_gate)
                Array.ForEach(changes, _model.Written);
        }
        else if (changes is [var only])
        {
            refused.Add(new(only));
            lock (_gate)
                _model.Refused(only.Name, refusal);
        }
        else
        {
            await WriteAsync(changes[..(changes.Length / 2)], refused, cancellation);
            await WriteAsync(changes[(changes.Length / 2)..], refused, cancellation);
        }
    }

    /// <summary>Reads the node if it has changed, and creates it if it is missing.</summary>
    private async Task CompareAsync(SyncNode node, CancellationToken cancellation)
    {
        lock (_gate)
            _model.MarkRefused();
        if ((await read(isWhole: false, cancellation)).Index == _comparedIndex)
            return;
        (_comparedIndex, NodeView? view) = await read(isWhole: true, cancellation);
        await node.ClaimAsync(view?.Node, cancellation);
        lock (_gate)
            _model.Hold(view?.Services ?? [], view?.Checks ?? []);
    }

    /// <summary>Writes of one name and kind. A new instance that is refused must not keep a dead one in use.</summary>
    private sealed record Refusal(string Name, SyncStep Step, bool Withdraws)
    {
        public Refusal(SyncChange change) : this(change.Name, change.Step, change.Withdraws)
        {
        }
    }
}
