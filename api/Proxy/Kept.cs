namespace Praetor.Api.Proxy;

/// <summary>Things that are costly to make or have a state, by key. One lives for as long as each new plan asks for it. Not thread-safe.</summary>
internal sealed class Kept<T>(Action<T>? remove = null) where T : class?
{
    private Dictionary<string, T> _earlier = [];
    private Dictionary<string, T> _asked = [];

    /// <summary>Those of the last complete plan.</summary>
    public IReadOnlyCollection<T> All => _earlier.Values;

    /// <summary>Returns the thing for the new plan. What could not be made for the last plan is tried again.</summary>
    public T Get(string key, Func<T> make) => _asked.TryGetValue(key, out T? known) ? known : _asked[key] = _earlier.GetValueOrDefault(key) ?? make();

    /// <summary>The new plan is in force: removes what it has not asked for.</summary>
    public void Complete()
    {
        foreach (string key in _earlier.Keys.Where(key => !_asked.ContainsKey(key)))
            remove?.Invoke(_earlier[key]);
        (_earlier, _asked) = (_asked, []);
    }
}
