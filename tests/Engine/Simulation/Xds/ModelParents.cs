using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>Envoy's clusters with their endpoints, or its listeners with their routes.</summary>
internal sealed class ModelParents(XdsType type, XdsType childType)
{
    /// <summary>The children that have arrived or failed, by name. Null for one that has failed.</summary>
    private readonly Dictionary<string, ModelResource?> _children = [];

    public XdsType Type => type;

    public XdsType ChildType => childType;

    public Dictionary<string, ModelResource> Active { get; } = [];

    /// <summary>These wait for a child. Meanwhile the active one of the same name does the work.</summary>
    public Dictionary<string, ModelResource> Warming { get; } = [];

    /// <summary>The children that the server has been asked for.</summary>
    public HashSet<string> Subscribed { get; private set; } = [];

    public ModelResource? ChildOf(ModelResource parent) => _children.GetValueOrDefault(parent.Child);

    public ModelResource? Newest(string name) => Warming.GetValueOrDefault(name) ?? Active.GetValueOrDefault(name);

    public void Put(ModelResource parent)
    {
        if (Newest(parent.Name) == parent)
            return;
        Warming.Remove(parent.Name);
        // A listener uses a route that Envoy has. A cluster always waits for its endpoints anew.
        if (parent.Child.Length == 0 || (type == XdsType.Listener && _children.ContainsKey(parent.Child)))
            Active[parent.Name] = parent;
        else
            Warming[parent.Name] = parent;
    }

    public void Remove(string name)
    {
        Active.Remove(name);
        Warming.Remove(name);
    }

    /// <summary>Ends the wait for a child. Without one, a cluster that was warming starts empty.</summary>
    public void Supply(string name, ModelResource? child)
    {
        if (!Subscribed.Contains(name))
            return;
        ModelResource[] warmed = [.. Warming.Values.Where(parent => parent.Child == name)];
        if (child is not null || warmed.Length > 0)
            _children[name] = child;
        foreach (ModelResource parent in warmed)
        {
            Warming.Remove(parent.Name);
            Active[parent.Name] = parent;
        }
    }

    /// <summary>Subscriptions follow from the parents. Returns the request for that, if they have changed.</summary>
    public DeltaRequest? Resubscribe()
    {
        HashSet<string> before = Subscribed;
        Subscribed = [.. Active.Values.Concat(Warming.Values).Select(parent => parent.Child).Where(name => name.Length > 0)];
        foreach (string name in before.Except(Subscribed))
            _children.Remove(name);
        return before.SetEquals(Subscribed) ? null : new(childType.Url())
        {
            Subscribe = [.. Subscribed.Except(before)],
            Unsubscribe = [.. before.Except(Subscribed)],
        };
    }
}
