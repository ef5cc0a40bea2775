using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>
/// An Envoy on a delta stream, after Envoy's description of the xDS protocol. It has no timeouts, so what a real one would get over
/// after 15 seconds shows as a fault.
/// </summary>
/// <param name="random">Decides how much of a refused response is applied.</param>
/// <param name="pausesClusters">It sends no request for clusters, not even an ACK, while one is warming.</param>
internal sealed class ModelEnvoy(Random random, bool pausesClusters)
{
    private readonly Dictionary<(XdsType Type, string Name), XdsResource> _acknowledged = [];
    private readonly HashSet<XdsType> _opened = [];
    private readonly Queue<DeltaRequest> _paused = [];
    private bool _hasClusters;
    private bool _isInitialized;

    public ModelParents Clusters { get; } = new(XdsType.Cluster, XdsType.Endpoints);

    public ModelParents Listeners { get; } = new(XdsType.Listener, XdsType.Route);

    /// <summary>The clusters that it lacks by its own refusal.</summary>
    public HashSet<string> RefusedClusters { get; } = [];

    public Queue<DeltaRequest> Outbox { get; } = [];

    /// <summary>False while it has applied a part of a refused response, of which it would tell a new stream nothing.</summary>
    public bool KnowsItsVersions => new[] { Clusters, Listeners }.All(parents =>
        parents.Active.Keys.Union(parents.Warming.Keys).Select(parents.Newest).ToHashSet()
            .SetEquals(_acknowledged.Values.Where(resource => resource.Type == parents.Type).Select(ModelResource.Decode)));

    private bool IsPaused => pausesClusters && _isInitialized && Clusters.Warming.Count > 0;

    public void Connect()
    {
        Outbox.Clear();
        _paused.Clear();
        _opened.Clear();
        Proceed();
    }

    public void Receive(XdsResponse response)
    {
        string[] names = [.. response.Resources.Select(resource => resource.Name), .. response.Removed];
        Assert.Equal(names.Length, names.Distinct().Count());
        ModelResource[] resources = [.. response.Resources.Select(ModelResource.Decode)];
        ModelResource? bad = resources.FirstOrDefault(resource => resource.IsBad);
        ModelParents parents = response.Type is XdsType.Cluster or XdsType.Endpoints ? Clusters : Listeners;
        // A fault that decoding finds stops the whole response. A later one stops only its resource.
        if (bad is null || random.Next(2) == 0)
            Apply(parents, response, resources.Where(resource => !resource.IsBad));
        if (bad is null)
            Acknowledge(response);
        else if (response.Type == parents.ChildType)
            parents.Subscribed.ToList().ForEach(name => parents.Supply(name, null));

        _hasClusters |= response.Type == XdsType.Cluster;
        RefusedClusters.UnionWith(resources.Where(each => each is { IsBad: true, Type: XdsType.Cluster }).Select(each => each.Name));
        RefusedClusters.ExceptWith(Clusters.Active.Keys);
        var answer = new DeltaRequest(response.Type.Url())
        {
            Nonce = response.Nonce,
            Error = bad is null ? null : $"{bad.Name} is bad",
        };
        // Nothing says whether a listener's ACK or the subscription to its route comes first.
        bool answersFirst = response.Type == XdsType.Listener && random.Next(2) == 0;
        if (answersFirst)
            Outbox.Enqueue(answer);
        Resubscribe(parents);
        if (!answersFirst)
            (response.Type == XdsType.Cluster ? _paused : Outbox).Enqueue(answer);
        Proceed();
    }

    private static void Apply(ModelParents parents, XdsResponse response, IEnumerable<ModelResource> resources)
    {
        bool isParent = response.Type == parents.Type;
        foreach (string name in response.Removed)
        {
            if (isParent)
                parents.Remove(name);
            else if (response.Type == XdsType.Endpoints)
                parents.Supply(name, null);
        }

        foreach (ModelResource resource in resources)
        {
            if (isParent)
                parents.Put(resource);
            else
                parents.Supply(resource.Name, resource);
        }
    }

    private void Acknowledge(XdsResponse response)
    {
        foreach (XdsResource resource in response.Resources)
            _acknowledged[(response.Type, resource.Name)] = resource;
        foreach (string name in response.Removed)
            _acknowledged.Remove((response.Type, name));
    }

    private void Resubscribe(ModelParents parents)
    {
        if (parents.Resubscribe() is { } request && _opened.Contains(parents.ChildType))
            Outbox.Enqueue(request);
        OpenChildren(parents);
    }

    /// <summary>Listeners are first asked for when the first clusters are warm.</summary>
    private void Proceed()
    {
        _isInitialized |= _hasClusters && Clusters.Warming.Count == 0;
        if (!IsPaused)
            Open(XdsType.Cluster, null);
        while (!IsPaused && _paused.TryDequeue(out DeltaRequest? answer))
            Outbox.Enqueue(answer);
        OpenChildren(Clusters);
        if (_isInitialized)
            Open(XdsType.Listener, null);
        OpenChildren(Listeners);
    }

    private void OpenChildren(ModelParents parents)
    {
        if (parents.Subscribed.Count > 0)
            Open(parents.ChildType, parents.Subscribed);
    }

    private void Open(XdsType type, HashSet<string>? names)
    {
        if (!_opened.Add(type))
            return;
        Outbox.Enqueue(new(type.Url())
        {
            Node = new("web-sidecar-proxy", "envoy", new(1, 36, 0)),
            Subscribe = [.. names ?? []],
            InitialVersions = _acknowledged.Values.Where(resource => resource.Type == type && names?.Contains(resource.Name) != false)
                .ToDictionary(resource => resource.Name, resource => resource.Version),
        });
    }
}
