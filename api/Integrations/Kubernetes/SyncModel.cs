using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>
/// What Kubernetes has, what the catalog has, and the differences. A change marks its name in the catalog, and only marked names are
/// compared. The caller asks for changes only when it has passed on whole lists of Services, slices and pods. Pure, not thread-safe.
/// </summary>
internal sealed class SyncModel(SyncRules rules)
{
    /// <summary>Owners of routes: of those of nodes until their list is there, and of <see cref="RouteTexts.Complete"/>.</summary>
    private const string UnlistedNodes = "nodes", Callers = "callers";

    private static readonly StringComparer s_anyCase = StringComparer.OrdinalIgnoreCase;

    private readonly Dictionary<string, SyncedService> _services = [];
    private readonly Slices _slices = new();
    private readonly Dictionary<string, KubeNode> _nodes = [];

    /// <summary>The Services of each name in the catalog.</summary>
    private readonly Groups _claims = new();

    /// <summary>The instances of the sync in the catalog, by name and id.</summary>
    private readonly Dictionary<string, Dictionary<string, InstanceMark>> _held = new(s_anyCase);

    /// <summary>The ids of instances that others have put on the node.</summary>
    private readonly HashSet<string> _foreign = new(s_anyCase);

    private readonly Dictionary<string, string> _refusals = new(s_anyCase);
    private readonly HashSet<string> _isMarked = new(s_anyCase);
    private readonly Queue<string> _marked = new();
    private bool _hasNodes;

    /// <summary>True while the entries of pods are changed for routes. Callers must not follow these before their targets can.</summary>
    private bool _preparesPods;

    private MeshModel Mesh => field ??= new(rules, _slices, Mark);

    /// <summary>True if the catalog has all that it should, once there are no further changes.</summary>
    public bool IsWhole => _refusals.Count == 0 && (_hasNodes || !NodePorts().Any());

    public void Take(KubeService source, bool isGone)
    {
        if (_services.Remove(source.Key, out SyncedService? old))
        {
            _claims.Remove(old.Name, source.Key);
            Mark(old.Name);
        }

        if (!isGone)
        {
            SyncedService service = _services[source.Key] = new SyncedService(source, rules);
            if (service.IsSynced)
                _claims.Add(service.Name, source.Key);
            MarkService(source.Key);
        }

        Mesh.Take(source, isGone);
    }

    public void Take(KubePod source, bool isGone) => Mesh.Take(source, isGone);

    public void Take(KubeSlice slice, bool isGone)
    {
        KubeSlice? old = _slices.Take(slice, isGone);
        Mesh.Replace(old, isGone ? null : slice);
        if (old is not null)
            MarkService(old.Service);
        if (!isGone)
            MarkService(slice.Service);
    }

    /// <summary>Takes the whole list of Nodes. Until then, names with a NodePort Service stay as they are.</summary>
    public void Take(IEnumerable<KubeNode> nodes)
    {
        foreach (KubeNode node in nodes)
            Mesh.Take(_nodes[node.Name] = node, isGone: false);
        _hasNodes = true;
        Mesh.Routes.Want(UnlistedNodes, []);
        MarkNodePorts();
    }

    public void Take(KubeNode node, bool isGone)
    {
        if (isGone)
            _nodes.Remove(node.Name);
        else if (_nodes.GetValueOrDefault(node.Name) != node)
            _nodes[node.Name] = node;
        else
            return;
        Mesh.Take(node, isGone);
        MarkNodePorts();
    }

    /// <summary>Takes what the node has in the catalog, and marks all names.</summary>
    public void Hold(IReadOnlyList<ServiceRecord> services, IReadOnlyList<CheckRecord> checks)
    {
        _held.Clear();
        _foreign.Clear();
        Dictionary<string, CheckRecord> checkOf = new(s_anyCase);
        foreach (CheckRecord check in checks.Where(static check => check.Type == SyncedInstance.CheckType))
            checkOf[check.ServiceId] = check;
        HoldRoutes(services);
        foreach (ServiceRecord service in services.Where(service => !IsRoute(service)))
        {
            if (!IsOurs(service))
                _foreign.Add(service.Id);
            else if (checkOf.GetValueOrDefault(service.Id) is { } check)
                Written(new(SyncStep.Set, new(service, check.CheckId, check.Status)));
            else
                Written(new(SyncStep.Set, new(service)));
        }

        foreach (string name in _held.Keys.Concat(_claims.Keys).Concat(Mesh.Names))
            Mark(name);
    }

    /// <summary>Returns the differences of marked names, until there are enough. Report each as written or refused.</summary>
    public List<SyncChange> NextChanges(int enough)
    {
        Mesh.Settle();
        // Routes come first, because a pod starts when it has its entries.
        if (Mesh.Routes.Next(enough) is [_, ..] routes)
            return routes;
        List<SyncChange> changes = [];
        while (changes.Count < enough && _marked.TryDequeue(out string? name))
        {
            _isMarked.Remove(name);
            List<SyncChange> differences = _hasNodes || !_claims[name].Any(key => _services[key].NeedsNodes) ? Differences(name) : [];
            // A reader between two transactions must not find the service empty.
            changes.AddRange(differences.OrderBy(static change => change.Withdraws).ThenBy(static change => (int)change.Step));
        }

        if (changes.Count > 0 || !_preparesPods)
            return changes;
        _preparesPods = false;
        Mesh.Routes.Want(Callers, [RouteTexts.Complete]);
        return Mesh.Routes.Next(enough);
    }

    public void Written(SyncChange change)
    {
        if (change.Name == RouteTexts.Service)
        {
            _refusals.Remove(change.Name);
            Mesh.Routes.Written(change);
            return;
        }

        if (!_held.TryGetValue(change.Name, out Dictionary<string, InstanceMark>? held))
            _held[change.Name] = held = new(s_anyCase);
        if (change.Step != SyncStep.Delete)
            held[change.Instance.Service.Id] = change.Instance.Mark();
        else if (held.Remove(change.Instance.Service.Id) && held.Count == 0)
            _held.Remove(change.Name);
    }

    /// <summary>Notes why the catalog refuses a name. It is tried again at its next change, and after <see cref="MarkRefused"/>.</summary>
    public void Refused(string name, string reason)
    {
        _refusals[name] = $"{GoQuote.Quote(name)}: {reason}";
        Mesh.Routes.IsRefused |= name == RouteTexts.Service;
    }

    public void MarkRefused()
    {
        Mesh.Routes.IsRefused = false;
        foreach (string name in _refusals.Keys)
            Mark(name);
    }

    /// <summary>What keeps Services and pods from being in the catalog as their owners may expect.</summary>
    public IEnumerable<string> Problems() => _services.Values.SelectMany(static service => service.Problems)
        .Concat(Mesh.Problems())
        .Concat(_refusals.Values)
        .Concat(_claims.Keys.Where(IsSharedUnasked)
            .Select(name => $"{string.Join(" and ", _claims[name].Take(3))} share the name {GoQuote.Quote(name)}, and its traffic"));

    /// <summary>The Services whose instances have the addresses of nodes.</summary>
    public IEnumerable<SyncedService> NodePorts() =>
        _services.Values.Where(static service => service is { IsSynced: true, NeedsNodes: true });

    /// <summary>Services that all ask for one name by an annotation mean to share it.</summary>
    private bool IsSharedUnasked(string name) => _claims[name].Count > 1 && _claims[name].Any(key => !_services[key].IsRenamed);

    /// <summary>
    /// The servers had another owner in the cluster of a restored snapshot. HashiCorp's syncs of several clusters can share a node, and
    /// their tags tell them apart.
    /// </summary>
    private bool IsOurs(ServiceRecord service) => service.Meta?.GetValueOrDefault(SyncedInstance.OwnerKey) is { } owner
        ? owner == rules.Owner || rules.IsInServers
        : rules.TakesOver && service.Meta?.GetValueOrDefault(SyncedInstance.SourceKey) == SyncedInstance.Source
            && service.Tags?.Contains(rules.Tag) == true;

    private bool IsRoute(ServiceRecord service) => service.Name == RouteTexts.Service && IsOurs(service);

    /// <summary>True for the stored entry of a sidecar from a mesh that routed by accounts. It serves only its main port.</summary>
    private static bool LacksRoutes(ServiceRecord service) => service.Kind == ServiceKinds.ConnectProxy
        && service.Meta?.ContainsKey(SyncedInstance.OwnerKey) == true && !PodTags.Has(service, PodTags.Routed);

    private void HoldRoutes(IReadOnlyList<ServiceRecord> services)
    {
        string[] held = [.. services.Where(IsRoute).Select(static route => route.Id)];
        Mesh.Routes.Hold(held);
        if (!rules.HasMesh)
            return;
        Mesh.Routes.Want(UnlistedNodes, _hasNodes ? [] : held.Where(RouteTexts.IsOfNode));
        _preparesPods = !held.Contains(RouteTexts.Complete) && services.Any(LacksRoutes);
        Mesh.Routes.Want(Callers, _preparesPods ? [] : [RouteTexts.Complete]);
    }

    private List<SyncChange> Differences(string name)
    {
        _refusals.Remove(name);
        Dictionary<string, SyncedInstance> wanted = Wanted(name);
        Dictionary<string, InstanceMark> held = _held.GetValueOrDefault(name) ?? [];
        List<SyncChange> changes = [.. held.Keys.Where(id => !wanted.ContainsKey(id))
            .Select(id => new SyncChange(SyncStep.Delete, new(new ServiceRecord { Id = id, Name = name })))];
        foreach (SyncedInstance instance in wanted.Values)
        {
            (InstanceMark? before, InstanceMark now) = (held.GetValueOrDefault(instance.Service.Id), instance.Mark());
            if (before == now)
                continue;
            SyncStep step = before is null ? SyncStep.Set
                : before.CheckId != now.CheckId ? SyncStep.Replace
                : before.Service != now.Service ? SyncStep.Set
                : SyncStep.Check;
            changes.Add(new(step, instance));
        }

        return changes;
    }

    /// <summary>Where Services share a name and an address, the one that has the name without an annotation keeps the id.</summary>
    private Dictionary<string, SyncedInstance> Wanted(string name)
    {
        Dictionary<string, SyncedInstance> wanted = new(s_anyCase);
        foreach (string key in _claims[name].OrderBy(key => _services[key].IsRenamed ? 1 : 0))
        {
            Dictionary<string, SyncedInstance> own = new(s_anyCase);
            foreach (SyncedInstance instance in _services[key].Instances(_slices.Of(key), _nodes))
            {
                if (own.GetValueOrDefault(instance.Service.Id) is not { } first || CheckStatus.IsWorse(first.Status, instance.Status))
                    own[instance.Service.Id] = instance;
            }

            foreach (SyncedInstance instance in own.Values.Select(each => wanted.ContainsKey(each.Service.Id) ? each.Apart(key) : each))
            {
                if (_foreign.Contains(instance.Service.Id))
                    Refused(name, $"another writer has registered the ID {GoQuote.Quote(instance.Service.Id)}");
                else
                    wanted[instance.Service.Id] = instance;
            }
        }

        // Any pod may register instances of its own service on the node. One with the ID of another pod must not keep that out.
        foreach (SyncedInstance instance in Mesh.InstancesOf(name))
            wanted[instance.Service.Id] = instance;
        return wanted;
    }

    private void MarkService(string key)
    {
        if (_services.GetValueOrDefault(key) is { IsSynced: true } service)
            Mark(service.Name);
    }

    private void MarkNodePorts()
    {
        foreach (SyncedService service in NodePorts())
            Mark(service.Name);
    }

    private void Mark(string name)
    {
        if (_isMarked.Add(name))
            _marked.Enqueue(name);
    }
}
