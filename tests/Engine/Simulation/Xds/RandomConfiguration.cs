using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>A configuration in which all named things exist. With few names and revisions, it often returns to earlier ones.</summary>
internal sealed class RandomConfiguration(Random random)
{
    private readonly Dictionary<(XdsType Type, string Name), ModelResource> _all = [];

    /// <summary>The share of new revisions that Envoy refuses.</summary>
    public double Badness { get; set; }

    public IEnumerable<ModelResource> All => _all.Values;

    public void Edit()
    {
        switch (random.Next(5))
        {
            case 0:
                _all.Remove((XdsType.Listener, Any("l", 4)));
                break;
            case 1:
                Put(Make(XdsType.Cluster, Any("c", 6)));
                break;
            case 2:
                Put(Make(XdsType.Route, Any("r", 4)));
                break;
            default:
                Put(Make(XdsType.Listener, Any("l", 4)));
                break;
        }

        Complete(XdsType.Route, Of(XdsType.Listener).Select(listener => listener.Child));
        Complete(XdsType.Cluster, All.Select(resource => resource.Cluster));
        Complete(XdsType.Endpoints, Of(XdsType.Cluster).Select(cluster => cluster.Child));
    }

    /// <summary>Null if no cluster has endpoints.</summary>
    public ModelResource? EditEndpoints() =>
        Of(XdsType.Endpoints).ToArray() is [_, ..] all ? Put(Make(XdsType.Endpoints, all[random.Next(all.Length)].Name)) : null;

    public void Mend()
    {
        foreach (ModelResource resource in All.Where(resource => resource.IsBad).ToArray())
            Put(resource with { Revision = 1 });
    }

    private IEnumerable<ModelResource> Of(XdsType type) => All.Where(resource => resource.Type == type);

    private string Any(string prefix, int count) => $"{prefix}{random.Next(count)}";

    private ModelResource Put(ModelResource resource) => _all[(resource.Type, resource.Name)] = resource;

    private ModelResource Make(XdsType type, string name)
    {
        int revision = random.NextDouble() < Badness ? -1 : random.Next(1, 4);
        bool hasChild = random.Next(4) > 0;
        return type switch
        {
            XdsType.Cluster when hasChild => new(type, name, revision, Child: name),
            XdsType.Listener when hasChild => new(type, name, revision, Child: Any("r", 4)),
            XdsType.Listener or XdsType.Route => new(type, name, revision, Cluster: Any("c", 6)),
            _ => new(type, name, revision),
        };
    }

    /// <summary>Leaves exactly the resources of a type that are named.</summary>
    private void Complete(XdsType type, IEnumerable<string> named)
    {
        string[] names = [.. named.Where(name => name.Length > 0).Distinct()];
        foreach (ModelResource unused in Of(type).Where(resource => !names.Contains(resource.Name)).ToArray())
            _all.Remove((type, unused.Name));
        foreach (string name in names.Where(name => !_all.ContainsKey((type, name))))
            Put(Make(type, name));
    }
}
