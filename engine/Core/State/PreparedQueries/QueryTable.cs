using System.Text;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.PreparedQueries;

/// <summary>A stored query, with its template if it is one.</summary>
internal sealed record StoredQuery(PreparedQuery Query, QueryTemplate? Template);

/// <summary>The prepared queries of one root. Ids and names ignore case. Immutable.</summary>
public sealed class QueryTable
{
    /// <summary>No queries.</summary>
    public static readonly QueryTable Empty = new();

    private Visibility? _viewer;

    internal OrderedIndex<StoredQuery> ById { get; init; } = OrderedIndex<StoredQuery>.Empty;

    /// <summary>Queries by name, including the template with an empty name.</summary>
    internal OrderedIndex<StoredQuery> ByName { get; init; } = OrderedIndex<StoredQuery>.Empty;

    /// <summary>Key: (session, id).</summary>
    internal OrderedIndex<StoredQuery> BySession { get; init; } = OrderedIndex<StoredQuery>.Empty;

    /// <summary>Log index of the last change to any query.</summary>
    public long Index { get; init; }

    /// <summary>The same table; <see cref="All"/> gives only what a caller may read. Running a query needs no right to read it.</summary>
    internal QueryTable VisibleTo(Visibility viewer)
    {
        var visible = (QueryTable)MemberwiseClone();
        visible._viewer = viewer;
        return visible;
    }

    /// <summary>Returns a stored query, or null.</summary>
    public PreparedQuery? Find(string id) => ById.TryGet(KeyOf(id), out StoredQuery? found) ? found.Query : null;

    /// <summary>All queries, sorted by id.</summary>
    public IEnumerable<PreparedQuery> All() =>
        ById.Scan([]).Values().Select(static stored => stored.Query).Where(query => _viewer?.Sees(query) != false);

    /// <summary>
    /// Returns the query to execute for an id or a name (http-core 9.2). Tries the id, the name, and then the template with the longest
    /// matching prefix, which is rendered. Null with a reason if refused, and without one if not found.
    /// </summary>
    public PreparedQuery? Resolve(string idOrName, out string? refusal)
    {
        refusal = idOrName.Length == 0 ? "Missing Query ID" : null;
        if (refusal is not null)
            return null;
        if (ById.TryGet(KeyOf(idOrName), out StoredQuery? byId))
        {
            refusal = byId.Template is null ? null : "prepared query templates can only be resolved up by name, not by ID";
            return refusal is null ? byId.Query : null;
        }

        byte[] name = KeyOf(idOrName);
        // Names are UTF-8. A prefix that ends inside a character matches no name.
        for (int length = name.Length; length >= 0; length--)
        {
            if (ByName.TryGet(name.AsSpan(0, length), out StoredQuery? found) && (found.Template is not null || length == name.Length))
                return Rendered(found, idOrName, out refusal);
        }

        return null;
    }

    internal static byte[] KeyOf(string idOrName) => Encoding.UTF8.GetBytes(CatalogKey.Lower(idOrName));

    private static PreparedQuery? Rendered(StoredQuery found, string name, out string? refusal)
    {
        refusal = null;
        try
        {
            return found.Template?.Render(name) ?? found.Query;
        }
        catch (InterpolationException bad)
        {
            refusal = bad.Message;
            return null;
        }
    }
}
