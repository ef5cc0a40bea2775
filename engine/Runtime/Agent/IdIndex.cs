using System.Collections.Immutable;

namespace Praetor.Runtime.Agent;

/// <summary>Ids of services or checks, grouped by a key. Immutable.</summary>
internal sealed class IdIndex
{
    /// <summary>An empty set in ordinal order.</summary>
    public static readonly ImmutableSortedSet<string> NoIds = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>An index whose keys are compared exactly.</summary>
    public static readonly IdIndex Empty = Create(StringComparer.Ordinal);

    /// <summary>An index whose keys are compared without regard to case.</summary>
    public static readonly IdIndex EmptyIgnoringCase = Create(StringComparer.OrdinalIgnoreCase);

    private readonly ImmutableSortedDictionary<string, ImmutableSortedSet<string>> _ids;

    private IdIndex(ImmutableSortedDictionary<string, ImmutableSortedSet<string>> ids) => _ids = ids;

    /// <summary>Number of keys that have ids.</summary>
    public int Count => _ids.Count;

    /// <summary>The ids under a key, in ordinal order.</summary>
    public ImmutableSortedSet<string> this[string key] => _ids.TryGetValue(key, out ImmutableSortedSet<string>? ids) ? ids : NoIds;

    /// <summary>Moves an id from one key to another. A null key means that the id is not in the index.</summary>
    public IdIndex Move(string id, string? from, string? to)
    {
        if (from == to)
            return this;
        IdIndex without = from is null ? this : With(from, this[from].Remove(id));
        return to is null ? without : without.With(to, without[to].Add(id));
    }

    private static IdIndex Create(StringComparer keys) => new(ImmutableSortedDictionary.Create<string, ImmutableSortedSet<string>>(keys));

    private IdIndex With(string key, ImmutableSortedSet<string> ids) => new(ids.IsEmpty ? _ids.Remove(key) : _ids.SetItem(key, ids));
}
