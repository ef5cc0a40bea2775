using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Http.Txn;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Mesh;
using Praetor.Core.State.Txn;
using Praetor.Tests.Acl;
using Praetor.Tests.Mesh;
using Praetor.Tests.State;

namespace Praetor.Tests.Integrations.Kubernetes.Applications;

/// <summary>The product's side: its sync follows the objects and writes into a real state, from which each sidecar gets its plan.</summary>
internal sealed class SyncedMesh
{
    private static readonly CertificateAuthority s_authority =
        new() { ClusterId = "td", Roots = [new AuthorityRoot { Id = "aa:bb", IsActive = true }], RootsIndex = 1 };

    private readonly StateHarness _state = new();
    private readonly Dictionary<string, Authorizer> _rights = [];
    private readonly SyncRules _rules;
    private readonly Random _random;
    private Dictionary<string, string> _objects = [];
    private Dictionary<string, PlannedProxy> _plans = [];
    private IReadOnlyList<Account> _accounts = [];
    private SyncModel? _sync;

    public SyncedMesh(int seed, SyncRules rules)
    {
        _rules = rules;
        _random = new(seed);
        _state.Register(StateHarness.Node(rules.NodeName, "127.0.0.1"));
    }

    /// <summary>The changes that the sync has written in the last step.</summary>
    public List<SyncChange> Written { get; } = [];

    /// <summary>The plan of each running pod with a sidecar, by its key. Each is made from the last, as the servers do it.</summary>
    public IReadOnlyDictionary<string, PlannedProxy> Plans => _plans;

    public void Follow(PlainCluster cluster, bool hasNewWriter)
    {
        Written.Clear();
        foreach (object entry in cluster.Application.Accounts.Except(_accounts).SelectMany(Manifests.Of))
            Assert.True(_state.Write(Manifests.Json(entry)).IsApplied);
        _accounts = cluster.Application.Accounts;
        Dictionary<string, string> objects = ObjectsOf(cluster);
        if (_sync is null || hasNewWriter)
            TakeOver(objects);
        else
            Watch(objects);
        _objects = objects;
        Write();
        _plans = cluster.Application.Running.Where(static pod => pod.Sidecar != Sidecar.None).ToDictionary(static pod => pod.Key, NextPlan);
    }

    /// <summary>Returns the plan that a sidecar would get if it started now.</summary>
    public PlannedProxy FreshPlan(Pod pod) =>
        ProxyPlanner.Make(RootFor(pod), new(_rules.NodeName, IdOf(pod), "dc1", AllowsByDefault: false) { IsForPod = true });

    /// <summary>Returns the port that the pod's entry names as its main one; 0 for none.</summary>
    public int MainPortOf(Pod pod) => _state.Catalog.FindService(_rules.NodeName, IdOf(pod))?.Proxy?.LocalServicePort ?? 0;

    private static string IdOf(Pod pod) => PodIdentity.IdOf(pod.Identity + PodIdentity.ProxySuffix, pod.Name);

    private static string UidOf(string json) => JsonElement.Parse(json).Field("metadata").Text("uid");

    /// <summary>The sync watches only pods with a sidecar.</summary>
    private static Dictionary<string, string> ObjectsOf(PlainCluster cluster)
    {
        Dictionary<string, string> objects = [];
        foreach (Pod pod in cluster.Application.Pods.Where(static pod => pod.Sidecar != Sidecar.None))
            objects[$"pod {pod.Key}"] = Manifests.Json(Manifests.Of(pod, isAdmitted: true));
        foreach (Front front in cluster.Application.Fronts)
        {
            objects[$"service {front.Key}"] = Manifests.Json(Manifests.Of(front));
            foreach (Slice slice in cluster.SlicesOf(front))
                objects[$"slice {front.Namespace}/{slice.Name}"] = Manifests.Json(Manifests.Of(front, slice));
        }

        return objects;
    }

    private PlannedProxy NextPlan(Pod pod) =>
        _plans.GetValueOrDefault(pod.Key) is { } last && last.Service == pod.Identity ? last.At(RootFor(pod)) : FreshPlan(pod);

    /// <summary>Returns what the token of a pod's login may see.</summary>
    private StateRoot RootFor(Pod pod)
    {
        if (!_rights.TryGetValue(pod.Identity, out Authorizer? rights))
        {
            _rights[pod.Identity] = rights = TestRights.Of($$"""
                service "{{pod.Identity}}" { policy = "write" }
                service "{{pod.Identity}}-sidecar-proxy" { policy = "write" }
                service_prefix "" { policy = "read" }
                node_prefix "" { policy = "read" }
                """, allowsByDefault: false);
        }

        return (_state.Root with { CertificateAuthority = s_authority }).VisibleTo(rights);
    }

    private void TakeOver(Dictionary<string, string> objects)
    {
        _sync = new(_rules);
        foreach (string item in Shuffled(objects.Values))
            Take(item, isGone: false);
        _sync.Take(Application.Nodes.Keys.Select(static name => KubeNode.Read(JsonElement.Parse(Manifests.Json(Manifests.OfNode(name))))));
        _sync.Hold([.. _state.Catalog.ServicesOfNode(_rules.NodeName)], [.. _state.Catalog.ChecksOfNode(_rules.NodeName)]);
    }

    /// <summary>The watches of different kinds have no order, and the sync may write between any two events.</summary>
    private void Watch(Dictionary<string, string> objects)
    {
        IEnumerable<string> changed = _objects.Keys.Union(objects.Keys)
            .Where(key => _objects.GetValueOrDefault(key) != objects.GetValueOrDefault(key));
        foreach (string key in Shuffled(changed))
        {
            string? now = objects.GetValueOrDefault(key);
            if (_objects.TryGetValue(key, out string? old) && (now is null || UidOf(old) != UidOf(now)))
                Take(old, isGone: true);
            if (now is not null)
                Take(now, isGone: false);
            if (_random.Next(2) == 0)
                Write();
        }
    }

    private string[] Shuffled(IEnumerable<string> items)
    {
        string[] all = [.. items];
        _random.Shuffle(all);
        return all;
    }

    private void Take(string json, bool isGone)
    {
        var item = JsonElement.Parse(json);
        switch (item.GetProperty("kind").GetString())
        {
            case "Pod":
                _sync!.Take(KubePod.Read(item), isGone);
                break;
            case "Service":
                _sync!.Take(KubeService.Read(item), isGone);
                break;
            default:
                _sync!.Take(KubeSlice.Read(item), isGone);
                break;
        }
    }

    /// <summary>Each change passes the JSON of a transaction, so what that loses is lost here, too.</summary>
    private void Write()
    {
        while (_sync!.NextChanges(32) is [_, ..] changes)
        {
            foreach (SyncChange change in changes)
            {
                string operations = string.Join(',', SyncOperations.Of(change, _rules.NodeName).Select(Encoding.UTF8.GetString));
                var body = TxnBody.Read(Encoding.UTF8.GetBytes($"[{operations}]"), maxValueBytes: 0, "dc1");
                Assert.Empty(body.Errors);
                Assert.True(_state.Apply(new RunTxn(body.Ops).Encode()).IsApplied, $"the state refuses {operations}");
                _sync.Written(change);
                Written.Add(change);
            }
        }
    }
}
