using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.Mesh.Graph;

/// <summary>Which services lead to which others by their routers, splitters and resolvers. Names ignore case. Not thread-safe.</summary>
public sealed class ServiceLinks
{
    private static readonly EntryKind[] s_kinds = [ServiceRouter.Description, ServiceSplitter.Description, ServiceResolver.Description];

    private readonly Dictionary<string, HashSet<ConfigEntry>> _entriesByTarget = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>True for the kinds whose entries lead to other services.</summary>
    public static bool HasLinks(string kind) => Array.Exists(s_kinds, each => each.Name == kind);

    /// <summary>Follows a change of one entry of such a kind.</summary>
    /// <param name="before">The entry that was given last; null if it is new.</param>
    /// <param name="after">The new entry; null if it is deleted.</param>
    public void Replace(ConfigEntry? before, ConfigEntry? after)
    {
        foreach (string service in before?.ReferencedServices ?? [])
        {
            if (_entriesByTarget.TryGetValue(service, out HashSet<ConfigEntry>? known) && known.Remove(before!) && known.Count == 0)
                _entriesByTarget.Remove(service);
        }

        foreach (string service in after?.ReferencedServices ?? [])
        {
            if (!_entriesByTarget.TryGetValue(service, out HashSet<ConfigEntry>? known))
                _entriesByTarget.Add(service, known = []);
            known.Add(after!);
        }
    }

    /// <summary>Reads the links of all entries.</summary>
    internal static ServiceLinks Of(IConfigEntries entries)
    {
        var links = new ServiceLinks();
        foreach (ConfigEntry entry in s_kinds.SelectMany(entries.AllOf))
            links.Replace(null, entry);
        return links;
    }

    /// <summary>Returns a service and all that its calls can reach, sorted by name.</summary>
    internal static SortedSet<string> ReachedFrom(IConfigEntries entries, string service) =>
        Reach(service, from => s_kinds.SelectMany(kind => entries.FindAny(kind, from)?.ReferencedServices ?? []));

    /// <summary>Returns a service and all whose calls can reach it, sorted by name. Its own entries do not change the result.</summary>
    internal SortedSet<string> Reaching(string service) =>
        Reach(service, to => _entriesByTarget.GetValueOrDefault(to)?.Select(static entry => entry.Name) ?? []);

    private static SortedSet<string> Reach(string service, Func<string, IEnumerable<string>> nextOf)
    {
        var reached = new SortedSet<string>(StringComparer.OrdinalIgnoreCase) { service };
        var open = new Queue<string>([service]);
        while (open.TryDequeue(out string? from))
        {
            foreach (string next in nextOf(from))
            {
                if (reached.Add(next))
                    open.Enqueue(next);
            }
        }

        return reached;
    }
}
