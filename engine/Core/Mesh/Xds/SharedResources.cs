namespace Praetor.Core.Mesh.Xds;

/// <summary>Gives the proxies that need the same bytes one object, for as long as any of them refers to it. Thread-safe.</summary>
public sealed class SharedResources
{
    private const int LeastSweepCount = 64;

    private readonly Lock _gate = new();
    private readonly Dictionary<Key, WeakReference<XdsResource>> _known = [];
    private int _sweepCount = LeastSweepCount;

    /// <summary>Includes those that are gone, until the next sweep.</summary>
    internal int Count => _known.Count;

    /// <summary>Returns the equal resource that another proxy has, or this one.</summary>
    public XdsResource Share(XdsResource resource) => Get(resource.Type, resource.Name, resource.Version, () => resource);

    /// <summary>Returns the resource that was made from the same source, or encodes it.</summary>
    /// <param name="type">Its type.</param>
    /// <param name="name">Its name.</param>
    /// <param name="source">Stands for everything else that the bytes depend on, such as the hash of a set of endpoints.</param>
    /// <param name="encode">Makes the resource.</param>
    public XdsResource Get(XdsType type, string name, string source, Func<XdsResource> encode)
    {
        var key = new Key(type, name, source);
        // All proxies get a change at the same moment. They wait here for the first, instead of each encoding it.
        lock (_gate)
        {
            if (_known.GetValueOrDefault(key) is { } known && known.TryGetTarget(out XdsResource? shared))
                return shared;
            XdsResource made = encode();
            _known[key] = new(made);
            if (_known.Count >= _sweepCount)
                Sweep();
            return made;
        }
    }

    private void Sweep()
    {
        foreach ((Key key, WeakReference<XdsResource> resource) in _known)
        {
            if (!resource.TryGetTarget(out _))
                _known.Remove(key);
        }

        _sweepCount = Math.Max(LeastSweepCount, 2 * _known.Count);
    }

    private sealed record Key(XdsType Type, string Name, string Source);
}
