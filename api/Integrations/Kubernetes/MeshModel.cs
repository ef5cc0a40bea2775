using Praetor.Core.Mesh.Plans.Pods;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>
/// The pods with a sidecar, and the routes that follow from them and from Services (kubernetes 6.2, 6.4). A change marks the Services
/// that it concerns, and <see cref="Settle"/> computes only those. Pure, not thread-safe.
/// </summary>
/// <param name="rules">Settings.</param>
/// <param name="slices">Those of all Services. Their owner tells <see cref="Replace"/> of each change.</param>
/// <param name="mark">Gets each name in the catalog whose entries may have changed.</param>
internal sealed class MeshModel(SyncRules rules, Slices slices, Action<string> mark)
{
    private readonly Dictionary<string, SyncedPod> _pods = [];
    private readonly Dictionary<string, KubeService> _services = [];

    /// <summary>The Services and the pods of each namespace.</summary>
    private readonly Groups _servicesIn = new(), _podsIn = new();

    /// <summary>The pods of each name in the catalog, of each Service, and of each <see cref="KubeEndpoint.Reference"/>.</summary>
    private readonly Groups _podsOf = new(), _selected = new(), _podsAt = new();

    /// <summary>The slices of each <see cref="KubeEndpoint.Reference"/>.</summary>
    private readonly Groups _slicesAt = new();

    /// <summary>The tags that Services give to each pod.</summary>
    private readonly Groups _tagsOf = new();
    private readonly Dictionary<string, HashSet<(string Pod, string Tag)>> _tagsBy = [];

    /// <summary>The UIDs of pods that are gone, while a slice still has them. They must not pass for pods without a sidecar.</summary>
    private readonly HashSet<string> _departed = [];
    private readonly HashSet<string> _markedServices = [];

    public RouteBook Routes { get; } = new(rules.Owner);

    /// <summary>The names in the catalog that pods have.</summary>
    public IEnumerable<string> Names => _podsOf.Keys;

    public void Take(KubeService service, bool isGone)
    {
        _services.Remove(service.Key, out KubeService? old);
        _servicesIn.Remove(service.Namespace, service.Key);
        if (!isGone)
        {
            _services[service.Key] = service;
            _servicesIn.Add(service.Namespace, service.Key);
        }

        MarkService(service.Key);
        IEnumerable<KubePod> pods = _podsIn[service.Namespace].Select(key => _pods[key].Source);
        foreach (KubePod pod in pods.Where(pod => service.Selects(pod) || old?.Selects(pod) == true).ToList())
            Take(pod, isGone: false);
    }

    public void Take(KubePod source, bool isGone)
    {
        if (_pods.Remove(source.Key, out SyncedPod? old))
            Index(old, isGone: true);
        if (isGone || !rules.Covers(source.Namespace))
        {
            Routes.Want($"pod {source.Key}", []);
            return;
        }

        IEnumerable<KubeService> services = _servicesIn[source.Namespace].Select(key => _services[key]);
        SyncedPod pod = _pods[source.Key] = new SyncedPod(source, [.. services.Where(each => each.Selects(source))], rules);
        Index(pod, isGone: false);
        Routes.Want($"pod {source.Key}", pod.Routes());
    }

    /// <summary>Takes the change of a slice. A new one has no old state, and one that is gone no present state.</summary>
    public void Replace(KubeSlice? old, KubeSlice? now)
    {
        if (!rules.HasMesh)
            return;
        if (old is not null)
            Index(old, isGone: true);
        if (now is not null)
            Index(now, isGone: false);
        foreach (KubeEndpoint endpoint in (old?.Endpoints ?? []).Where(each => _slicesAt[each.Reference].Count == 0))
            _departed.Remove(endpoint.Reference);
    }

    public void Take(KubeNode node, bool isGone)
    {
        string[] addresses = isGone || !rules.HasMesh ? [] : [node.Internal, node.External];
        Routes.Want($"node {node.Name}", addresses.Where(static each => each.Length > 0).Select(RouteTexts.Node));
    }

    /// <summary>Computes the marked Services. Call it before asking for entries or routes.</summary>
    public void Settle()
    {
        foreach (string key in _markedServices)
        {
            ServiceRoutes? now = _services.GetValueOrDefault(key) is { } service ? RoutesOf(service) : null;
            Routes.Want($"service {key}", now?.Routes ?? []);
            Retag(key, now?.Tags ?? []);
        }

        _markedServices.Clear();
    }

    /// <summary>Returns the entries of the pods that have a name in the catalog.</summary>
    public IEnumerable<SyncedInstance> InstancesOf(string name) => _podsOf[name].SelectMany(key => _pods[key].InstancesWith(_tagsOf[key]))
        .Where(instance => instance.Service.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>What keeps pods from being in the mesh as their owners may expect.</summary>
    public IEnumerable<string> Problems() => _pods.Values.SelectMany(static pod => pod.Problems);

    private static void Set(Groups groups, string key, string member, bool isGone)
    {
        if (isGone)
            groups.Remove(key, member);
        else
            groups.Add(key, member);
    }

    private void Index(SyncedPod pod, bool isGone)
    {
        KubePod source = pod.Source;
        Set(_podsIn, source.Namespace, source.Key, isGone);
        foreach (SyncedInstance instance in pod.Instances)
        {
            Set(_podsOf, instance.Service.Name, source.Key, isGone);
            mark(instance.Service.Name);
        }

        if (!pod.HasRoutes)
            return;
        foreach (string service in pod.Services)
        {
            Set(_selected, service, source.Key, isGone);
            MarkService(service);
        }

        foreach (string reference in new[] { source.Uid, source.Address }.Where(static each => each.Length > 0))
        {
            Set(_podsAt, reference, source.Key, isGone);
            foreach (string slice in _slicesAt[reference])
                MarkService(slices[slice].Service);
        }

        if (!isGone)
            _departed.Remove(source.Uid);
        else if (_slicesAt[source.Uid].Count > 0)
            _departed.Add(source.Uid);
    }

    private void Index(KubeSlice slice, bool isGone)
    {
        foreach (KubeEndpoint endpoint in slice.Endpoints.Where(static each => each.Reference.Length > 0))
            Set(_slicesAt, endpoint.Reference, slice.Name, isGone);
        MarkService(slice.Service);
    }

    private void MarkService(string key)
    {
        if (rules.HasMesh)
            _markedServices.Add(key);
    }

    private ServiceRoutes RoutesOf(KubeService service)
    {
        IEnumerable<MeshEndpoint> endpoints =
            from slice in slices.Of(service.Key)
            from endpoint in slice.Endpoints
            where !_departed.Contains(endpoint.Reference) && endpoint is not { IsTerminating: true, IsServing: false, IsReady: false }
            select new MeshEndpoint(slice, endpoint, _podsAt[endpoint.Reference].Select(key => _pods[key]).FirstOrDefault());
        return new ServiceRoutes(service, [.. _selected[service.Key].Select(key => _pods[key])], [.. endpoints]);
    }

    private void Retag(string service, HashSet<(string Pod, string Tag)> now)
    {
        _tagsBy.Remove(service, out HashSet<(string Pod, string Tag)>? before);
        if (now.Count > 0)
            _tagsBy[service] = now;
        HashSet<(string Pod, string Tag)> changed = before ?? [];
        changed.SymmetricExceptWith(now);
        foreach ((string pod, string tag) in changed)
        {
            Set(_tagsOf, pod, tag, isGone: !now.Contains((pod, tag)));
            foreach (SyncedInstance instance in _pods.GetValueOrDefault(pod)?.Instances ?? [])
                mark(instance.Service.Name);
        }
    }
}
