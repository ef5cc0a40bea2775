using System.Runtime.InteropServices;

namespace Praetor.Api.Dns.Draws;

/// <summary>
/// Draws lots by weight without putting them back. Each lot has as many tickets as its shelf allows, and those beyond its weight are
/// blanks. So a draw takes fewer than two tries on average, whatever the size of the urn. One per answering loop.
/// </summary>
internal sealed class UrnDraw(Shuffler shuffler)
{
    private const int KeptLots = 4096;

    private readonly int[] _left = new int[64];
    private readonly List<int> _touched = [];

    /// <summary>The shifts for more than <see cref="KeptLots"/>. No budget counts them, so the collector may take them.</summary>
    private readonly WeakReference<int[]> _manyShifts = new([]);

    /// <summary>The urn is shared, so the swaps of Fisher-Yates are noted here: how far behind each place its present lot is.</summary>
    private int[] _fewShifts = [];

    /// <summary>Offers lots until the selection is full, or the urn empty.</summary>
    public void Fill(Selection selection, Shelf[] urn)
    {
        if (urn.Length == 0)
            return;
        (long tickets, int lots) = (0, 0);
        for (int i = 0; i < urn.Length; i++)
        {
            lots += _left[i] = urn[i].Count;
            tickets += (long)urn[i].Count << urn[i].Scale;
        }

        int[] shifts = lots <= _fewShifts.Length ? _fewShifts : ShiftsFor(lots);
        try
        {
            Draw(selection, urn, tickets, shifts);
        }
        finally
        {
            foreach (int place in CollectionsMarshal.AsSpan(_touched))
                shifts[place] = 0;
            _touched.Clear();
        }
    }

    private void Draw(Selection selection, Shelf[] urn, long tickets, int[] shifts)
    {
        while (tickets > 0 && !selection.IsFull)
        {
            long ticket = shuffler.Below(tickets);
            int at = 0, first = 0;
            for (; ticket >> urn[at].Scale >= _left[at]; at++)
            {
                ticket -= (long)_left[at] << urn[at].Scale;
                first += urn[at].Count;
            }

            Shelf shelf = urn[at];
            int place = (int)(ticket >> shelf.Scale);
            Lot lot = shelf[place + shifts[first + place]];
            if (ticket - ((long)place << shelf.Scale) >= lot.Weight)
                continue;
            int last = --_left[at];
            _touched.Add(first + place);
            shifts[first + place] = last + shifts[first + last] - place;
            tickets -= 1L << shelf.Scale;
            selection.Offer(lot.Instance);
        }
    }

    private int[] ShiftsFor(int lots)
    {
        if (lots <= KeptLots)
            return _fewShifts = new int[Math.Min(2 * lots, KeptLots)];
        if (!_manyShifts.TryGetTarget(out int[]? shifts) || shifts.Length < lots)
            _manyShifts.SetTarget(shifts = new int[lots + (lots / 4)]);
        return shifts;
    }
}
