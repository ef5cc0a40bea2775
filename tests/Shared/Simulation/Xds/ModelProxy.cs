using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>What Envoy does with resources: it warms, replaces and drains them. The rules are in this folder's README.</summary>
internal sealed class ModelProxy
{
    private const int IdleConnectionMs = 3_600_000;

    private bool _asksForEndpoints;

    public long NowMs { get; set; }

    public int DrainMs { get; set; } = 600_000;

    public Dictionary<(XdsType Type, string Name), ModelParent> Active { get; } = [];

    /// <summary>Meanwhile the active one of the same name does the work: rule 4.</summary>
    public List<ModelParent> Warming { get; } = [];

    /// <summary>Old listeners, and old clusters whose connections keep their secrets: rules 16 and 17.</summary>
    public List<ModelParent> Draining { get; } = [];

    private IEnumerable<ModelParent> All => Active.Values.Concat(Warming).Concat(Draining);

    public int WarmingCount(XdsType type) => Warming.Count(parent => parent.Resource.Type == type);

    public ModelParent? Newest(XdsType type, string name) =>
        Warming.Find(parent => parent.Resource.Type == type && parent.Resource.Name == name) ?? Active.GetValueOrDefault((type, name));

    public IEnumerable<ModelChild> Children(XdsType type) => All.SelectMany(parent => parent.Children).Where(child => child.Type == type);

    /// <summary>Returns false if it refuses the resource.</summary>
    public bool Put(ModelResource resource)
    {
        if (resource.Type == XdsType.Secret)
            return PutSecret(resource);
        if (resource.IsBad)
            return false;
        if (resource.Type is XdsType.Cluster or XdsType.Listener)
            return PutParent(resource);
        // They also reach the old version of a cluster that is still at work: rule 21.
        foreach (ModelParent cluster in UsersOfEndpoints(resource))
            (cluster.Endpoints, cluster.AwaitsHosts, cluster.IsExcused) = (resource, false, false);
        foreach (ModelChild route in Children(resource.Type).Where(child => child.Name == resource.Name))
            (route.Value, route.IsReady, route.IsExcused) = (resource, true, false);
        return true;
    }

    /// <summary>What is in use stays. The wait for endpoints or a secret ends, but not that for routes: rule 9.</summary>
    public void Remove(XdsType type, string name)
    {
        Warming.RemoveAll(parent => parent.Resource.Type == type && parent.Resource.Name == name);
        if (Active.Remove((type, name), out ModelParent? removed))
            Drain(removed);
        foreach (ModelParent old in Draining.Where(parent => parent.Resource.Type == type && parent.Resource.Name == name))
            old.HasConnections = false;
        foreach (ModelParent cluster in UsersOfEndpoints(new(type, name, 0)))
            cluster.AwaitsHosts = false;
        foreach (ModelChild secret in Children(XdsType.Secret).Where(child => child.Type == type && child.Name == name))
            secret.IsReady |= secret.AskedMs is not null;
    }

    /// <summary>A refused response of endpoints or routes ends every wait for that type.</summary>
    public void GiveUp(XdsType type)
    {
        foreach (ModelParent cluster in Warming.Where(each => type == XdsType.Endpoints && each is { AwaitsHosts: true, AskedMs: >= 0 }))
            (cluster.AwaitsHosts, cluster.IsExcused) = (false, true);
        foreach (ModelChild route in Children(XdsType.Route).Where(child => child.Type == type))
        {
            route.IsExcused |= !route.IsReady || !Active.Values.Any(parent => parent.Children.Contains(route));
            route.IsReady = true;
        }
    }

    /// <summary>A new stream does not know the endpoints and secrets that have left the configuration before it began.</summary>
    public void ExcuseWhatIsAwaited()
    {
        foreach (ModelParent parent in Warming)
        {
            parent.IsExcused |= parent.AwaitsHosts;
            foreach (ModelChild secret in parent.Children.Where(child => child is { Type: XdsType.Secret, IsReady: false }))
                secret.IsExcused = true;
        }
    }

    /// <summary>Returns whether a cluster has waited for that.</summary>
    public bool AnswerDns()
    {
        List<ModelParent> waiting = Warming.FindAll(parent => parent is { AwaitsHosts: true, Resource.IsDns: true });
        waiting.ForEach(cluster => cluster.AwaitsHosts = false);
        return waiting.Count > 0;
    }

    /// <summary>Returns whether a listener has waited for that.</summary>
    public bool EndFetches()
    {
        List<ModelParent> waiting = Warming.FindAll(parent => parent.AwaitsFetch);
        waiting.ForEach(listener => listener.AwaitsFetch = false);
        return waiting.Count > 0;
    }

    /// <summary>Puts to work what is warm or has waited too long, and ends what has drained.</summary>
    public void Settle()
    {
        Draining.RemoveAll(parent => parent.DrainsUntilMs <= NowMs);
        foreach (ModelParent parent in Warming.FindAll(IsWarm))
        {
            Warming.Remove(parent);
            if (Active.Remove((parent.Resource.Type, parent.Resource.Name), out ModelParent? old))
                Drain(old);
            Active[(parent.Resource.Type, parent.Resource.Name)] = parent;
        }

        // At the start, endpoints are asked for when static and DNS clusters are warm: rule 1.
        _asksForEndpoints |= Active.Count + Warming.Count > 0 && Warming.TrueForAll(parent => parent.UsesEds);
        foreach (ModelParent parent in Warming)
            parent.AskedMs ??= parent.UsesEds && _asksForEndpoints ? NowMs : null;
    }

    /// <summary>The names that it subscribes to: rule 16.</summary>
    public HashSet<string> Needs(XdsType type) => type == XdsType.Endpoints
        ? [.. Active.Values.Concat(Warming).Where(parent => parent.AskedMs is not null).Select(parent => parent.Resource.Child)]
        : [.. Children(type).Where(child => child.AskedMs is not null).Select(child => child.Name)];

    private IEnumerable<ModelParent> UsersOfEndpoints(ModelResource endpoints) => endpoints.Type != XdsType.Endpoints ? []
        : Active.Values.Concat(Warming).Where(parent => parent.AskedMs is not null && parent.Resource.Child == endpoints.Name);

    private bool PutParent(ModelResource resource)
    {
        ModelParent? newest = Newest(resource.Type, resource.Name);
        if (newest?.Resource == resource)
            return true;
        List<ModelChild> children = [.. ModelResource.Split(resource.Secrets).Select(name => ChildOf(resource, XdsType.Secret, name))];
        if (resource.Type == XdsType.Listener)
            children.AddRange(ModelResource.Split(resource.Child).Select(name => ChildOf(resource, XdsType.Route, name)));
        bool lacksCluster = resource.ValidatesCluster && Newest(XdsType.Cluster, resource.Cluster) is null;
        if (lacksCluster || children.Exists(child => child.Latest is { IsBad: true }))
            return false;
        Warming.RemoveAll(parent => parent == newest);
        Warming.Add(new(resource, [.. children]) { HasConnections = resource.IsHttp });
        return true;
    }

    private ModelChild ChildOf(ModelResource parent, XdsType type, string name) =>
        Children(type).FirstOrDefault(child => child.Name == name && (type == XdsType.Route || child.TimeoutMs == parent.TimeoutMs))
            ?? new(type, name, parent.TimeoutMs);

    /// <summary>A key is checked when a parent has all its secrets, and only if one of them changes: rule 13.</summary>
    private bool PutSecret(ModelResource secret)
    {
        bool isAccepted = true;
        foreach (ModelChild child in Children(XdsType.Secret).Where(each => each.Name == secret.Name && each.AskedMs is not null))
        {
            if (child.Latest == secret)
                continue;
            (child.Latest, child.IsReady) = (secret, true);
            bool fails = All.Any(user => user.Children.Contains(child) && user.Children.Any(each => each.Latest is { IsBad: true })
                && user.Children.All(each => each.Type != XdsType.Secret || each.Latest is not null));
            if (!fails)
                (child.Value, child.IsExcused) = (secret, false);
            isAccepted &= !fails;
        }

        return isAccepted;
    }

    private bool IsWarm(ModelParent parent)
    {
        // Without new endpoints a changed cluster takes the old ones of that name, or goes to work empty: rules 5 and 19.
        if (parent is { AwaitsHosts: true, Resource.EndpointsTimeoutMs: > 0 and int timeoutMs } && parent.AskedMs + timeoutMs <= NowMs)
        {
            ModelResource? old = Active.GetValueOrDefault((XdsType.Cluster, parent.Resource.Name))?.Endpoints;
            (parent.AwaitsHosts, parent.Endpoints) = (false, old?.Name == parent.Resource.Child ? old : null);
        }

        // A cluster asks for its secrets only after its endpoints: rule 2.
        if (parent.AwaitsHosts)
            return false;
        parent.HasFailedCheck |= parent.Resource.ChecksHealth && Array.Exists(parent.Children, child => child.Value is null);
        foreach (ModelChild child in parent.Children)
        {
            child.AskedMs ??= NowMs;
            child.IsReady |= child.TimeoutMs > 0 && child.AskedMs + child.TimeoutMs <= NowMs;
        }

        return !parent.AwaitsFetch && Array.TrueForAll(parent.Children, child => child.IsReady);
    }

    private void Drain(ModelParent old)
    {
        bool isListener = old.Resource.Type == XdsType.Listener;
        old.DrainsUntilMs = NowMs + (isListener ? DrainMs : IdleConnectionMs);
        if (isListener || old.HasConnections)
            Draining.Add(old);
    }
}
