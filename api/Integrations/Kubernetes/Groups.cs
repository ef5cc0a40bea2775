namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>Sets of texts by key. They are sorted, so that all writers choose the same among equal instances. Not thread-safe.</summary>
internal sealed class Groups
{
    private readonly Dictionary<string, SortedSet<string>> _groups = new(StringComparer.OrdinalIgnoreCase);

    public IEnumerable<string> Keys => _groups.Keys;

    public IReadOnlyCollection<string> this[string key] => _groups.GetValueOrDefault(key) ?? [];

    public void Add(string key, string member)
    {
        if (!_groups.TryGetValue(key, out SortedSet<string>? group))
            _groups[key] = group = new(StringComparer.Ordinal);
        group.Add(member);
    }

    public void Remove(string key, string member)
    {
        if (_groups.TryGetValue(key, out SortedSet<string>? group) && group.Remove(member) && group.Count == 0)
            _groups.Remove(key);
    }
}
