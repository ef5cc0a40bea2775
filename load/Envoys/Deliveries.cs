using System.Collections;
using Praetor.Load.Measuring;

namespace Praetor.Load.Envoys;

/// <summary>
/// Matches what proxies receive with the changes that were written. Change n turns the health of instance n modulo their number.
/// Times are nanoseconds. Not thread-safe.
/// </summary>
public sealed class Deliveries(MeshLayout layout)
{
    private readonly BitArray[] _seenUnhealthy = [.. Enumerable.Range(0, layout.Proxies).Select(_ => new BitArray(layout.KnownByOne))];
    private readonly List<long> _answeredAt = [];

    // A change may arrive before the answer to its write has been read, so delays are computed at the end.
    private readonly List<(int Change, long At)> _arrivals = [];

    /// <summary>Number of changes that were begun.</summary>
    public int Changes => _answeredAt.Count;

    /// <summary>The sum of the proxies that each change concerns.</summary>
    public long Expected { get; private set; }

    /// <summary>Of these, how many have not seen their change.</summary>
    public long Missing => Expected - _arrivals.Count;

    /// <summary>Resources of any type that were received or removed since the first change.</summary>
    public long Resources { get; private set; }

    /// <summary>Of these, how many told their proxy nothing new about an instance that it calls.</summary>
    public long Needless { get; private set; }

    /// <summary>Begins the next change.</summary>
    public (int Change, int Instance, bool IsHealthy) Begin()
    {
        var change = Changes;
        _answeredAt.Add(0);
        Expected += layout.CallersOf(change % layout.Instances);
        return (change, change % layout.Instances, MakesHealthy(change));
    }

    /// <summary>Notes the answer to the write of a change.</summary>
    public void Answered(int change, long now) => _answeredAt[change] = now;

    /// <summary>Notes an endpoint in a resource. Returns true if it is news to the proxy.</summary>
    public bool Saw(int proxy, int instance, bool isHealthy, long now)
    {
        if (instance < 0 || instance >= Math.Min(Changes, layout.Instances))
            return false;
        if (layout.PlaceOf(instance, proxy) is not (>= 0 and var place) || _seenUnhealthy[proxy][place] != isHealthy)
            return false;
        _seenUnhealthy[proxy][place] = !isHealthy;
        var latest = instance + ((Changes - 1 - instance) / layout.Instances * layout.Instances);
        _arrivals.Add((MakesHealthy(latest) == isHealthy ? latest : latest - layout.Instances, now));
        return true;
    }

    /// <summary>Counts a resource.</summary>
    public void Received(bool hadNews)
    {
        if (Changes == 0)
            return;
        Resources++;
        Needless += hadNews ? 0 : 1;
    }

    /// <summary>From the answer to a write until its arrival at a proxy. An earlier arrival counts as no delay.</summary>
    public LatencyHistogram Delays()
    {
        var delays = new LatencyHistogram();
        foreach (var (change, at) in _arrivals)
            delays.RecordValue(Math.Max(0, at - _answeredAt[change]));
        return delays;
    }

    private bool MakesHealthy(int change) => change / layout.Instances % 2 == 1;
}
