using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Graph;

/// <summary>Which services lead to which others by their routers, splitters and resolvers. Names ignore case. Immutable.</summary>
public sealed class ServiceLinks
{
    internal static readonly ServiceLinks Empty = new(OrderedIndex<string>.Empty);

    private static readonly EntryKind[] s_kinds = [ServiceRouter.Description, ServiceSplitter.Description, ServiceResolver.Description];

    internal ServiceLinks(OrderedIndex<string> byTarget) => ByTarget = byTarget;

    /// <summary>The names of entries. Key: (target, name, kind).</summary>
    internal OrderedIndex<string> ByTarget { get; }

    /// <summary>True for the kinds whose entries lead to other services.</summary>
    internal static bool HasLinks(string kind) => Array.Exists(s_kinds, each => each.Name == kind);

    /// <summary>Follows a new, changed or deleted entry of such a kind, and wakes the targets that it gains or loses.</summary>
    internal static void Replace(OrderedIndexBatch<string> index, ConfigEntry? before, ConfigEntry? after, ChangeSet? changes)
    {
        HashSet<string> targets = [.. (before?.ReferencedServices ?? []).Select(CatalogKey.Lower)];
        foreach (string target in targets)
            index.Remove(CatalogKey.Of(target, before!.Name, before.Kind.Name));
        foreach (string target in after?.ReferencedServices ?? [])
            index.Set(CatalogKey.Of(target, after!.Name, after.Kind.Name), after.Name);
        targets.SymmetricExceptWith((after?.ReferencedServices ?? []).Select(CatalogKey.Lower));
        foreach (string target in targets)
            changes?.NameChanged(WatchKind.Links, target);
    }

    /// <summary>Returns the services whose entries name this one.</summary>
    internal IEnumerable<string> To(string service) => ByTarget.Scan(CatalogKey.Below(service)).Values();

    /// <summary>Returns a service and all that its calls can reach, sorted by name.</summary>
    internal static SortedSet<string> ReachedFrom(IConfigEntries entries, string service) =>
        Reach(service, from => s_kinds.SelectMany(kind => entries.FindAny(kind, from)?.ReferencedServices ?? []));

    /// <summary>Returns a service and all whose calls can reach it, sorted by name. Its own entries do not change the result.</summary>
    internal SortedSet<string> Reaching(string service) => Reach(service, To);

    /// <summary>Returns a service and all that follow from it, sorted by name. Each is asked for once.</summary>
    internal static SortedSet<string> Reach(string service, Func<string, IEnumerable<string>> nextOf)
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
