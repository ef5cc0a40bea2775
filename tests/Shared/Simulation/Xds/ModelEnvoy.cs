using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>Envoy's client of a delta stream: what it asks for and answers, and when. The rules are in this folder's README.</summary>
internal sealed class ModelEnvoy
{
    private static readonly XdsType[] s_children = [XdsType.Endpoints, XdsType.Secret, XdsType.Route];

    private readonly Dictionary<(XdsType Type, string Name), XdsResource> _acknowledged = [];
    private readonly Dictionary<XdsType, HashSet<string>> _subscribed = s_children.ToDictionary(type => type, _ => new HashSet<string>());
    private readonly List<XdsType> _used = [XdsType.Cluster];
    private readonly HashSet<XdsType> _opened = [];
    private readonly Queue<DeltaRequest> _held = [];

    /// <summary>What has lost its last user by the present response. A new user in that response asks for it again.</summary>
    private readonly HashSet<(XdsType Type, string Name)> _lapsed = [];
    private bool _hasClusters;
    private bool _hasStarted;

    public ModelEnvoy() => Calls = new(Proxy);

    public ModelProxy Proxy { get; } = new();

    public ModelCalls Calls { get; }

    public Queue<DeltaRequest> Outbox { get; } = [];

    /// <summary>False while it has applied a part of a refused response, of which it would tell a new stream nothing.</summary>
    public bool KnowsItsVersions =>
        Proxy.Active.Values.Concat(Proxy.Warming).Select(parent => Proxy.Newest(parent.Resource.Type, parent.Resource.Name)!.Resource)
            .Concat(Proxy.Children(XdsType.Route).Select(route => route.Value).OfType<ModelResource>()).ToHashSet()
            .SetEquals(_acknowledged.Values.Where(each => each.Type is not (XdsType.Secret or XdsType.Endpoints))
                .Select(ModelResource.Decode));

    /// <summary>After the start it sends no request for clusters, not even an answer, while one is warming: rule 3.</summary>
    private bool HoldsClusters => _hasStarted && Proxy.WarmingCount(XdsType.Cluster) > 0;

    public bool AsksFor(ModelResource resource) => _subscribed.GetValueOrDefault(resource.Type)?.Contains(resource.Name) != false;

    /// <summary>One request a type, in the order of first use. Held answers are lost: rule 14.</summary>
    public void Connect()
    {
        Outbox.Clear();
        _held.Clear();
        _opened.Clear();
        Proxy.ExcuseWhatIsAwaited();
        foreach (XdsType type in _used.ToArray())
        {
            if (type == XdsType.Cluster ? !HoldsClusters : _subscribed.GetValueOrDefault(type)?.Count != 0)
                Open(type);
        }
    }

    public void Receive(XdsResponse response)
    {
        string[] names = [.. response.Resources.Select(resource => resource.Name), .. response.Removed];
        Assert.Equal(names.Length, names.Distinct().Count());
        // A type that it has never asked for gets no answer: rule 10.
        if (!_used.Contains(response.Type))
            return;
        ModelResource? refused = Apply(response);
        _hasClusters |= response.Type == XdsType.Cluster;
        Proceed(asksOneByOne: response.Type == XdsType.Endpoints);
        if (refused is null)
            Acknowledge(response);
        var answer = new DeltaRequest(response.Type.Url())
        {
            Nonce = response.Nonce,
            Error = refused is null ? null : $"{refused.Name} is bad",
        };
        (response.Type == XdsType.Cluster && HoldsClusters ? _held : Outbox).Enqueue(answer);
    }

    /// <summary>Acts on whatever has changed in the proxy. Requests for children come before the answer to their parents.</summary>
    public void Proceed(bool asksOneByOne = false)
    {
        Proxy.Settle();
        foreach (XdsType type in s_children)
            Resubscribe(type, asksOneByOne && type == XdsType.Secret);
        _hasStarted |= _hasClusters && Proxy.WarmingCount(XdsType.Cluster) == 0;
        if (!HoldsClusters)
        {
            Open(XdsType.Cluster);
            while (_held.TryDequeue(out DeltaRequest? answer))
                Outbox.Enqueue(answer);
        }

        if (_hasStarted)
            Open(XdsType.Listener);
    }

    /// <summary>Returns the first resource that it refuses, if there is one: rule 12.</summary>
    private ModelResource? Apply(XdsResponse response)
    {
        List<ModelResource> resources = [.. response.Resources.Select(ModelResource.Decode)];
        List<ModelResource> refused = resources.FindAll(resource => resource.Revision == ModelResource.Invalid);
        if (refused.Count == 0)
        {
            foreach (string name in response.Removed)
                Proxy.Remove(response.Type, name);
            foreach (XdsType type in response.Removed.Count > 0 ? s_children.Except([XdsType.Endpoints]) : [])
                _lapsed.UnionWith(_subscribed[type].Except(Proxy.Needs(type)).Select(name => (type, name)));
            refused = resources.FindAll(resource => !Proxy.Put(resource));
        }

        if (refused.Count > 0)
            Proxy.GiveUp(response.Type);
        if (response.Type == XdsType.Cluster)
            refused.ForEach(cluster => Calls.NoteRefused(cluster.Name));
        return refused.FirstOrDefault();
    }

    private void Acknowledge(XdsResponse response)
    {
        foreach (XdsResource resource in response.Resources.Where(resource => AsksFor(ModelResource.Decode(resource))))
            _acknowledged[(response.Type, resource.Name)] = resource;
        foreach (string name in response.Removed)
            _acknowledged.Remove((response.Type, name));
    }

    private void Resubscribe(XdsType type, bool asksOneByOne)
    {
        HashSet<string> subscribed = _subscribed[type], needed = Proxy.Needs(type);
        foreach (string name in needed.Where(name => _lapsed.Contains((type, name))))
        {
            subscribed.Remove(name);
            _acknowledged.Remove((type, name));
        }

        _lapsed.RemoveWhere(each => each.Type == type);
        if (subscribed.SetEquals(needed))
            return;
        string[] gone = [.. subscribed.Except(needed)], added = [.. needed.Except(subscribed)];
        subscribed.ExceptWith(gone);
        Array.ForEach(gone, name => _acknowledged.Remove((type, name)));
        if (gone.Length > 0)
            Outbox.Enqueue(new(type.Url()) { Unsubscribe = gone });
        foreach (string[] names in added.Chunk(asksOneByOne ? 1 : added.Length + 1))
        {
            subscribed.UnionWith(names);
            if (!Open(type))
                Outbox.Enqueue(new(type.Url()) { Subscribe = names });
        }
    }

    /// <summary>Sends the first request of a type on this stream. Returns false if it was sent before.</summary>
    private bool Open(XdsType type)
    {
        if (!_opened.Add(type))
            return false;
        if (!_used.Contains(type))
            _used.Add(type);
        Outbox.Enqueue(new(type.Url())
        {
            Node = new("web-sidecar-proxy", "envoy", new(1, 36, 0)),
            Subscribe = [.. _subscribed.GetValueOrDefault(type) ?? []],
            InitialVersions = _acknowledged.Values.Where(each => each.Type == type).ToDictionary(each => each.Name, each => each.Version),
        });
        return true;
    }
}
