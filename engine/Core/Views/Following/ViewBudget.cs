using Praetor.Core.Memory;
using Praetor.Core.Views.Publishing;

namespace Praetor.Core.Views.Following;

/// <summary>
/// The limits that the followers of one agent share, whatever their datacenters. An answer to one of them may evict views of another. Not
/// thread-safe, but for its figures.
/// </summary>
/// <param name="maxBytes">Memory for all views.</param>
public sealed class ViewBudget(long maxBytes)
{
    /// <summary>Memory for all views.</summary>
    public long MaxBytes => maxBytes;

    /// <summary>Most views.</summary>
    public int MaxViews { get; init; } = Publisher.MaxViewsOfAgent;

    /// <summary>Most tokens, counted once for each datacenter. Each has compiled rules, and copies of the rows.</summary>
    public int MaxTokens { get; init; } = 256;

    /// <summary>Counts the views, and may leave them less room than <see cref="MaxBytes"/>. Optional.</summary>
    public MemoryAccount? Account { get; init; }

    /// <summary>Number of views.</summary>
    public int Views { get; internal set; }

    /// <summary>An estimate of their memory.</summary>
    public long Bytes
    {
        get;
        internal set
        {
            field = value;
            Account?.Bytes = value;
        }
    }

    internal int Tokens { get; set; }

    /// <summary>The tables that have views.</summary>
    internal List<ViewTable> Tables { get; } = [];

    /// <summary>Ends the views that were read longest ago until the rest fits. Those that a reader waits for go last.</summary>
    public void Evict()
    {
        long roomBytes = Account?.RoomBytes ?? maxBytes;
        if (Bytes <= roomBytes)
            return;
        // Readers may change a view's last use while this sorts.
        List<Tuple<long, View, ViewTable>> order = [];
        ViewTable[] tables = [.. Tables];
        foreach (ViewTable table in tables)
        {
            foreach (View view in table.All)
                order.Add(Tuple.Create(view.HasWaiters ? long.MaxValue : view.LastUseMs, view, table));
        }

        order.Sort(static (one, other) => (one.Item1, other.Item2.Id).CompareTo((other.Item1, one.Item2.Id)));
        // With a tenth to spare, not each further view sorts all.
        for (int i = 0; i < order.Count && Bytes > roomBytes - (roomBytes / 10); i++)
            order[i].Item3.End(order[i].Item2, ViewEnd.Evicted);
        foreach (ViewTable table in tables)
            table.Publish();
    }
}
