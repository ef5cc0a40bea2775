namespace Praetor.Core.State.Catalog.Rows;

/// <summary>
/// Limits the memory of the views of the newest catalog's services. The view that was not used for longest is let go first; the newest is
/// kept whatever its size. The view of a replaced group ends with the roots that have it. Thread-safe.
/// </summary>
internal sealed class ViewBudget(long maxBytes)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<ServiceGroup> _kept = new();

    /// <summary>The estimated memory of all that is kept.</summary>
    public long Bytes { get; private set; }

    /// <summary>Counts the view that a group has begun to keep.</summary>
    public void Add(ServiceGroup group)
    {
        lock (_gate)
        {
            if (group.IsReplaced || group.Place is not null)
                return;
            Bytes += group.ViewBytes;
            for (int chances = _kept.Count; Bytes > maxBytes && _kept.First is { } oldest; chances--)
            {
                _kept.RemoveFirst();
                if (oldest.Value.TakeUse() && chances > 0)
                {
                    _kept.AddLast(oldest);
                    continue;
                }

                Bytes -= oldest.Value.ViewBytes;
                oldest.Value.Place = null;
                oldest.Value.LetGoOfView();
            }

            group.Place = _kept.AddLast(group);
        }
    }

    /// <summary>Stops counting a group that the newest catalog lacks.</summary>
    public void Remove(ServiceGroup group)
    {
        lock (_gate)
        {
            group.IsReplaced = true;
            if (group.Place is not { } place)
                return;
            _kept.Remove(place);
            Bytes -= group.ViewBytes;
            group.Place = null;
        }
    }
}
