namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>The EndpointSlices that a sync knows, by name and by Service. Not thread-safe.</summary>
internal sealed class Slices
{
    private readonly Dictionary<string, KubeSlice> _byName = [];
    private readonly Groups _namesOf = new();

    public KubeSlice this[string name] => _byName[name];

    public IEnumerable<KubeSlice> Of(string service) => _namesOf[service].Select(name => _byName[name]);

    /// <summary>Keeps or forgets a slice. Returns its earlier state, which may be of another Service; null if it is new.</summary>
    public KubeSlice? Take(KubeSlice slice, bool isGone)
    {
        if (_byName.Remove(slice.Name, out KubeSlice? old))
            _namesOf.Remove(old.Service, old.Name);
        if (!isGone)
        {
            _byName[slice.Name] = slice;
            _namesOf.Add(slice.Service, slice.Name);
        }

        return old;
    }
}
