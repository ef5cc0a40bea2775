using System.Text;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>The indexes of checks. All but the last hold version ids. Immutable.</summary>
/// <param name="ByNode">Key: (node, check id).</param>
/// <param name="ByInstance">Key: (node, service id, check id). The service id of a node's own checks is empty.</param>
/// <param name="Strays">
/// Key: (service name, node, check id). At least the checks that carry a service's name without belonging to one of its instances, as after
/// their instance got another name. All others are found through the instances.
/// </param>
/// <param name="BySession">Only the checks that show whether a session exists. Key: (node, session name, check id).</param>
/// <param name="Failing">Only the checks that do not pass. Key: (node, check id).</param>
/// <param name="Names">The number of checks by their name, as it is spelled.</param>
internal sealed record CheckTable(
    OrderedIndex<long> ByNode,
    OrderedIndex<long> ByInstance,
    OrderedIndex<long> Strays,
    OrderedIndex<long> BySession,
    OrderedIndex<long> Failing,
    OrderedIndex<long> Names)
{
    private static readonly OrderedIndex<long> s_none = OrderedIndex<long>.Empty;

    public static CheckTable Empty { get; } = new(s_none, s_none, s_none, s_none, s_none, s_none);

    /// <summary>Outside ASCII, a scan of <see cref="CatalogKey.BelowInstance"/> may also find the checks of a similar id.</summary>
    public static bool IsOfInstance(CheckRecord check, string serviceId) =>
        string.Equals(check.ServiceId, serviceId, StringComparison.OrdinalIgnoreCase);

    public static string? SessionNameOf(CheckRecord check) => check.Type == CheckTypes.Session ? check.Definition?.SessionName : null;

    public static byte[]? SessionKeyOf(CheckRecord check) =>
        SessionNameOf(check) is { } session ? CatalogKey.Of(check.Node, session, check.CheckId) : null;
}

/// <summary>The changes of one apply batch to a <see cref="CheckTable"/>.</summary>
internal sealed class CheckTableBatch(CheckTable table, RowBatch rows)
{
    private readonly OrderedIndexBatch<long> _strays = table.Strays.Begin();
    private readonly OrderedIndexBatch<long> _failing = table.Failing.Begin();
    private readonly OrderedIndexBatch<long> _names = table.Names.Begin();

    public OrderedIndexBatch<long> ByNode { get; } = table.ByNode.Begin();

    public OrderedIndexBatch<long> ByInstance { get; } = table.ByInstance.Begin();

    public OrderedIndexBatch<long> BySession { get; } = table.BySession.Begin();

    public CheckTable Commit() =>
        new(ByNode.Commit(), ByInstance.Commit(), _strays.Commit(), BySession.Commit(), _failing.Commit(), _names.Commit());

    public CheckRecord? Find(ReadOnlySpan<byte> key) => ByNode.TryGet(key, out long version) ? (CheckRecord)rows.Read(version) : null;

    /// <summary>Adds or replaces a check. <paramref name="owner"/> is the instance with its service id, if there is one.</summary>
    public void Put(byte[] key, CheckRecord check, ServiceRecord? owner)
    {
        CheckRecord? old = Drop(key);
        if (old is not null && (old.ServiceId != check.ServiceId || old.ServiceName != check.ServiceName
            || CheckTable.SessionNameOf(old) != CheckTable.SessionNameOf(check)))
            Unlink(old);
        long version = rows.Add(check);
        ByNode.Set(key, version);
        ByInstance.Set(CatalogKey.InInstance(check), version);
        if (owner is null || owner.Name != check.ServiceName || !CheckTable.IsOfInstance(check, owner.Id))
            AddStray(check, version);
        else
            RemoveStray(check);
        if (CheckTable.SessionKeyOf(check) is { } session)
            BySession.Set(session, version);
        if (check.Status != CheckStatus.Passing)
            _failing.Set(key, version);
        else if (old is { Status: not CheckStatus.Passing })
            _failing.Remove(key);
        if (old?.Name == check.Name)
            return;
        Count(old, -1);
        Count(check, 1);
    }

    public void Remove(byte[] key)
    {
        if (Drop(key) is not { } old)
            return;
        ByNode.Remove(key);
        _failing.Remove(key);
        Unlink(old);
        Count(old, -1);
    }

    /// <summary>Notes that an instance leaves its service, while its checks keep the name.</summary>
    public void Abandon(ServiceRecord owner)
    {
        foreach ((_, long version) in ByInstance.Scan(CatalogKey.BelowInstance(owner.Node, owner.Id)))
            AddStray((CheckRecord)rows.Read(version), version);
    }

    private void AddStray(CheckRecord check, long version)
    {
        if (check.ServiceName.Length > 0)
            _strays.Set(CatalogKey.Of(check.ServiceName, check.Node, check.CheckId), version);
    }

    private void RemoveStray(CheckRecord check)
    {
        if (_strays.Count > 0)
            _strays.Remove(CatalogKey.Of(check.ServiceName, check.Node, check.CheckId));
    }

    private CheckRecord? Drop(byte[] key)
    {
        if (!ByNode.TryGet(key, out long version))
            return null;
        var old = (CheckRecord)rows.Read(version);
        rows.Drop(version);
        return old;
    }

    private void Unlink(CheckRecord check)
    {
        ByInstance.Remove(CatalogKey.InInstance(check));
        RemoveStray(check);
        if (CheckTable.SessionKeyOf(check) is { } session)
            BySession.Remove(session);
    }

    private void Count(CheckRecord? check, int change)
    {
        if (check is not null)
            _names.Tally(Encoding.UTF8.GetBytes(check.Name), change);
    }
}
