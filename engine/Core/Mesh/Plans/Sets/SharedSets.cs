namespace Praetor.Core.Mesh.Plans.Sets;

/// <summary>
/// The endpoint sets that the proxies of one agent use, by name and hash. A proxy learns a hash only with the endpoints that it stands
/// for, so sharing shows it nothing more. A set is forgotten when no plan refers to it. Thread-safe.
/// </summary>
public sealed class SharedSets
{
    private const int LeastSweepCount = 64;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, WeakReference<IReadOnlyList<PlanEndpoint>>> _sets = new(StringComparer.Ordinal);
    private int _sweepCount = LeastSweepCount;

    /// <summary>Returns the set that another proxy has, or makes it.</summary>
    internal IReadOnlyList<PlanEndpoint> Get(string name, string hash, Func<IReadOnlyList<PlanEndpoint>> make)
    {
        string key = $"{hash} {name}";
        // All proxies get a change at the same moment. They wait here for the first, instead of each making a copy.
        lock (_gate)
        {
            if (_sets.GetValueOrDefault(key) is { } known && known.TryGetTarget(out IReadOnlyList<PlanEndpoint>? shared))
                return shared;
            IReadOnlyList<PlanEndpoint> made = make();
            _sets[key] = new(made);
            if (_sets.Count >= _sweepCount)
                Sweep();
            return made;
        }
    }

    private void Sweep()
    {
        foreach ((string key, WeakReference<IReadOnlyList<PlanEndpoint>> set) in _sets)
        {
            if (!set.TryGetTarget(out _))
                _sets.Remove(key);
        }

        _sweepCount = Math.Max(LeastSweepCount, 2 * _sets.Count);
    }
}
