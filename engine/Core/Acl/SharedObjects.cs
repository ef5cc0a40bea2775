namespace Praetor.Core.Acl;

/// <summary>Finds costly immutable objects again as long as anything uses them. It keeps none alive. Thread-safe.</summary>
internal sealed class SharedObjects<T>
    where T : class
{
    private const int FirstSweep = 256;

    private readonly Lock _gate = new();
    private readonly Dictionary<int, WeakReference<T>> _byHash = [];
    private int _sweepAt = FirstSweep;

    /// <summary>Returns the object with this hash if it is the wanted one, or else makes it. No lock is held while it is made.</summary>
    public T Get(int hash, Predicate<T> isWanted, Func<T> make)
    {
        T? known = null;
        lock (_gate)
            _byHash.GetValueOrDefault(hash)?.TryGetTarget(out known);
        if (known is not null && isWanted(known))
            return known;
        T made = make();
        lock (_gate)
        {
            if (_byHash.Count >= _sweepAt)
                Sweep();
            _byHash[hash] = new WeakReference<T>(made);
        }

        return made;
    }

    private void Sweep()
    {
        foreach ((int hash, WeakReference<T> reference) in _byHash)
        {
            if (!reference.TryGetTarget(out _))
                _byHash.Remove(hash);
        }

        _sweepAt = Math.Max(FirstSweep, 2 * _byHash.Count);
    }
}
