using System.Net;
using Praetor.Api.Client;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Runtime.Agent.Sync;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>
/// One attempt to be the writer of the catalog sync (kubernetes 3.3): it takes the lock, lists, and writes what differs. Any failure ends
/// it and frees the lock. The next attempt, here or at another agent, begins with new lists.
/// </summary>
/// <param name="rules">Settings.</param>
/// <param name="kubernetes">The source.</param>
/// <param name="catalog">Reads the node.</param>
/// <param name="token">Returns the token for that.</param>
/// <param name="writer">Writes to the node.</param>
/// <param name="time">Clock.</param>
internal sealed class CatalogSync(
    SyncRules rules, KubernetesClient kubernetes, ICatalogAccess catalog, Func<string> token, SyncLock writer, TimeProvider time)
{
    private const string Services = "/api/v1/services";
    private const string Slices = "/apis/discovery.k8s.io/v1/endpointslices";
    private const string Nodes = "/api/v1/nodes";

    /// <summary>With three operations each, they fit the default of limits.txn_max_ops.</summary>
    private const int ChangesTogether = 42;

    private const int MaxProblems = 20;

    /// <summary>How often it looks for changes that others have made to the node, and repeats what was refused.</summary>
    private static readonly TimeSpan s_repairPeriod = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly ChangeSignal _changed = new();
    private SyncModel _model = new(rules);
    private volatile string? _nodesFailure;
    private string _owner = "";
    private long _comparedIndex;

    /// <summary>What is wrong with single Services. Thread-safe.</summary>
    public List<string> Problems()
    {
        lock (_gate)
        {
            List<string> problems = [.. _model.Problems().Order(StringComparer.Ordinal).Take(MaxProblems)];
            if (_nodesFailure is { } failure && _model.NodePorts().Any())
                problems.Add($"NodePort Services stay as they are, because {failure}");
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
        foreach (string path in (string[])[Services, Slices])
            await kubernetes.GetAsync($"{path}?limit=1", static _ => "", cancellation);
        _owner = $"{cluster} {rules.Owner}".Trim();
        _model = new(rules with { Owner = _owner });
        IsOurs((await ReadNodeOnlyAsync(cancellation)).View?.Node);
        try
        {
            if (await writer.TryTakeAsync(works, cancellation))
                await Attempt.RunAsync([writer.KeepAsync, ended => FollowAsync(works, ended)], cancellation);
        }
        finally
        {
            await writer.ReleaseAsync();
        }
    }

    private async Task FollowAsync(Action works, CancellationToken cancellation)
    {
        KubernetesClient.Change service = (item, isGone) => Change(() => _model.Take(KubeService.Read(item), isGone));
        KubernetesClient.Change slice = (item, isGone) => Change(() => _model.Take(KubeSlice.Read(item), isGone));
        string ofServices = await kubernetes.ListAsync(Services, service, isMetadataOnly: false, cancellation);
        string ofSlices = await kubernetes.ListAsync(Slices, slice, isMetadataOnly: false, cancellation);
        await Attempt.RunAsync(
        [
            ended => kubernetes.WatchAsync(Services, ofServices, service, ended),
            ended => kubernetes.WatchAsync(Slices, ofSlices, slice, ended),
            FollowNodesAsync,
            WriteDifferencesAsync,
            Attempt.Reporting(works, time),
        ], cancellation);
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

    private async Task WriteDifferencesAsync(CancellationToken cancellation)
    {
        Task repair = Task.CompletedTask;
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            if (repair.IsCompleted)
            {
                await CompareAsync(cancellation);
                repair = time.Delay(s_repairPeriod, cancellation);
            }

            Task changed = _changed.Next;
            List<SyncChange> changes;
            lock (_gate)
                changes = _model.NextChanges(ChangesTogether);
            HashSet<string> refused = [];
            foreach (SyncChange[] together in changes.Chunk(ChangesTogether))
                await WriteAsync(together, refused, cancellation);
            if (changes.Count == 0)
                await Task.WhenAny(changed, repair).Unwrap().WaitAsync(cancellation);
        }
    }

    /// <summary>Halves a refused transaction until it has found the change at fault. That ends the writes of its name only.</summary>
    private async Task WriteAsync(SyncChange[] changes, HashSet<string> refused, CancellationToken cancellation)
    {
        changes = Array.FindAll(changes, change => !refused.Contains(change.Name));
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
        else if (changes is [{ Name: var name }])
        {
            refused.Add(name);
            lock (_gate)
                _model.Refused(name, refusal);
        }
        else
        {
            await WriteAsync(changes[..(changes.Length / 2)], refused, cancellation);
            await WriteAsync(changes[(changes.Length / 2)..], refused, cancellation);
        }
    }

    private ValueTask<NodeReading> ReadNodeOnlyAsync(CancellationToken cancellation) =>
        catalog.ReadInstanceAsync(rules.NodeName, "", 0, TimeSpan.Zero, token(), cancellation);

    /// <summary>Reads the node if it has changed, and creates it if it is missing.</summary>
    private async Task CompareAsync(CancellationToken cancellation)
    {
        lock (_gate)
            _model.MarkRefused();
        if ((await ReadNodeOnlyAsync(cancellation)).Index == _comparedIndex)
            return;
        (_comparedIndex, NodeView? view) = await catalog.ReadNodeAsync(rules.NodeName, 0, TimeSpan.Zero, token(), cancellation);
        if (!IsOurs(view?.Node))
        {
            NodeRecord node = (view?.Node ?? new() { Name = rules.NodeName, Address = "127.0.0.1" }) with
            {
                Meta = SyncedInstance.MetaOf(_owner),
            };
            if (await writer.WriteAsync([SyncOperations.Of(node)], cancellation) is { } refusal)
                throw new IOException(refusal);
        }

        lock (_gate)
            _model.Hold(view?.Services ?? [], view?.Checks ?? []);
    }

    /// <summary>False if this sync may create or adopt the node.</summary>
    /// <exception cref="IOException">It belongs to another writer.</exception>
    private bool IsOurs(NodeRecord? node)
    {
        string? owner = node?.Meta?.GetValueOrDefault(SyncedInstance.OwnerKey);
        bool isOfHashiCorp = owner is null && node?.Meta?.GetValueOrDefault(SyncedInstance.SourceKey) == SyncedInstance.Source;
        if (node is null || owner == _owner || (isOfHashiCorp && rules.TakesOver))
            return owner == _owner;
        throw new IOException($"the node {GoQuote.Quote(node.Name)} " + (isOfHashiCorp
            ? "belongs to HashiCorp's sync: stop that, and set kubernetes.sync.take_over"
            : $"belongs to {(owner is null ? "another writer" : $"the sync of {GoQuote.Quote(owner)}")}: "
                + "choose another kubernetes.sync.node_name, or deregister the node if its writer is gone"));
    }
}
