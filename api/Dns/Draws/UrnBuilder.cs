using System.Numerics;
using Praetor.Api.Dns.Answers;

namespace Praetor.Api.Dns.Draws;

/// <summary>Keeps lots on the shelves for their weights, from which <see cref="UrnDraw"/> takes them. Not thread-safe.</summary>
/// <param name="sameLot">Tells which instances share a lot.</param>
internal sealed class UrnBuilder(IEqualityComparer<InstanceAnswers> sameLot)
{
    /// <summary>Memory of a lot with its place.</summary>
    public const int LotBytes = 64;

    private const int ShelfBytes = 200;
    private const int EmptyBytes = 300;
    private const int ScaleBits = 6;

    /// <summary>The place of each lot, followed by the scale of its shelf.</summary>
    private readonly Dictionary<InstanceAnswers, int> _places = new(sameLot);
    private readonly List<Shelf.Builder> _shelves = [];

    public long Bytes => EmptyBytes + (ShelfBytes * _shelves.Count) + ((long)LotBytes * _places.Count);

    /// <summary>Adds to the weight of an instance's lot. A lot without weight is removed.</summary>
    public void Add(InstanceAnswers instance, long weight)
    {
        if (_places.Remove(instance, out int known))
            weight += Take(known);
        if (weight == 0)
            return;
        int scale = BitOperations.Log2((ulong)((2 * weight) - 1));
        _places.Add(instance, (ShelfOf(scale).Add(new Lot(instance, weight)) << ScaleBits) | scale);
    }

    /// <summary>Returns the urn as it is now. Later changes leave it alone.</summary>
    public Shelf[] Publish()
    {
        _shelves.RemoveAll(static shelf => shelf.Count == 0);
        var urn = new Shelf[_shelves.Count];
        for (int i = 0; i < urn.Length; i++)
            urn[i] = _shelves[i].Publish();
        return urn;
    }

    /// <summary>Removes a lot from its shelf, and returns its weight.</summary>
    private long Take(int known)
    {
        (Shelf.Builder shelf, int place) = (ShelfOf(known & ((1 << ScaleBits) - 1)), known >> ScaleBits);
        long weight = shelf[place].Weight;
        Lot moved = shelf.ReplaceByLast(place);
        if (place < shelf.Count)
            _places[moved.Instance] = known;
        return weight;
    }

    private Shelf.Builder ShelfOf(int scale)
    {
        foreach (Shelf.Builder shelf in _shelves)
        {
            if (shelf.Scale == scale)
                return shelf;
        }

        _shelves.Add(new(scale));
        return _shelves[^1];
    }
}
