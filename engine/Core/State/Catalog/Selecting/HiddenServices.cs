using System.Runtime.CompilerServices;
using Praetor.Core.Acl;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.State.Catalog.Selecting;

/// <summary>Finds the service names in a catalog that some rights hide, so that the search for a hidden row visits only those.</summary>
internal static class HiddenServices
{
    /// <summary>With more, a search soon meets a hidden row.</summary>
    private const int MostKept = 64;

    private static readonly ConditionalWeakTable<Authorizer, Known> s_known = [];

    /// <summary>Returns the names of instances, and those that only checks still carry.</summary>
    public static IEnumerable<string> In(CatalogTables catalog, Authorizer rights)
    {
        IEnumerable<string> ofStrays = catalog.Read<CheckRecord>(catalog.CheckTable.Strays, []).Select(static check => check.ServiceName);
        return OfInstances(catalog.Complete, rights).Concat(ofStrays.Distinct().Where(name => !rights.ServiceRead(name)));
    }

    /// <summary>The result is kept until an instance changes.</summary>
    private static IEnumerable<string> OfInstances(CatalogTables catalog, Authorizer rights)
    {
        if (s_known.TryGetValue(rights, out Known? known) && known.IsOf(catalog.ServiceTable))
            return known.Names;
        IEnumerable<string> names = catalog.Variants().Select(static each => each.Name).Where(name => !rights.ServiceRead(name)).Distinct();
        string[] first = [.. names.Take(MostKept + 1)];
        if (first.Length > MostKept)
            return names;
        s_known.AddOrUpdate(rights, new Known(new(catalog.ServiceTable), first));
        return first;
    }

    private sealed record Known(WeakReference<ServiceTable> Table, string[] Names)
    {
        public bool IsOf(ServiceTable table) => Table.TryGetTarget(out ServiceTable? own) && ReferenceEquals(own, table);
    }
}
