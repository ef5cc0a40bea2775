using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>A client of gRPC on a state-of-the-world stream. It names its listeners, and asks for all that they lead to.</summary>
internal sealed class ModelGrpcClient(string[] listeners)
{
    private static readonly XdsType[] s_types = [XdsType.Listener, XdsType.Route, XdsType.Cluster, XdsType.Endpoints];

    private readonly Dictionary<XdsType, string[]> _names = s_types.ToDictionary(type => type, _ => Array.Empty<string>());
    private readonly Dictionary<XdsType, string> _nonces = [];

    public Dictionary<(XdsType Type, string Name), ModelResource> Cache { get; } = [];

    public Queue<WorldRequest> Outbox { get; } = [];

    /// <summary>How often a cluster was deleted while a listener or a route pointed to it.</summary>
    public int Gaps { get; set; }

    public bool AsksFor(ModelResource resource) => _names.GetValueOrDefault(resource.Type, []).Contains(resource.Name);

    public void Connect()
    {
        Outbox.Clear();
        _nonces.Clear();
        _names[XdsType.Listener] = listeners;
        foreach (XdsType type in s_types.Where(type => _names[type].Length > 0))
            Ask(type);
    }

    /// <summary>It takes the good resources of a response that it refuses.</summary>
    public void Receive(XdsResponse response)
    {
        ModelResource[] resources = [.. response.Resources.Select(ModelResource.Decode)];
        foreach (ModelResource resource in resources.Where(resource => !resource.IsBad && AsksFor(resource)))
            Cache[(resource.Type, resource.Name)] = resource;
        if (response.Type is XdsType.Listener or XdsType.Cluster)
        {
            foreach (string name in _names[response.Type].Except(resources.Select(resource => resource.Name)))
                Gaps += Cache.Remove((response.Type, name)) && response.Type == XdsType.Cluster ? 1 : 0;
        }

        _nonces[response.Type] = response.Nonce;
        Ask(response.Type, resources.Any(resource => resource.IsBad) ? "bad" : null);
        Follow(XdsType.Route, Cached(XdsType.Listener).Select(listener => listener.Child));
        Follow(XdsType.Cluster, Cache.Values.Select(resource => resource.Cluster));
        Follow(XdsType.Endpoints, Cached(XdsType.Cluster).Select(cluster => cluster.Child));
    }

    private IEnumerable<ModelResource> Cached(XdsType type) => Cache.Values.Where(resource => resource.Type == type);

    private void Follow(XdsType type, IEnumerable<string> named)
    {
        string[] names = [.. named.Where(name => name.Length > 0).Distinct().Order(StringComparer.Ordinal)];
        if (names.SequenceEqual(_names[type]))
            return;
        foreach (string name in _names[type].Except(names))
            Cache.Remove((type, name));
        _names[type] = names;
        Ask(type);
    }

    private void Ask(XdsType type, string? error = null) => Outbox.Enqueue(new(type.Url())
    {
        Node = new("client", "gRPC Go"),
        Names = _names[type],
        Nonce = _nonces.GetValueOrDefault(type, ""),
        Error = error,
    });
}
