using Praetor.Core.Mesh.Entries;

namespace Praetor.Api.Proxy.Clusters;

/// <summary>Picks one of the usable instances of a cluster (dataplane 12.6). Thread-safe.</summary>
internal sealed class Balancer(Instance[] instances, LoadBalancer? settings)
{
    private const int DefaultChoices = 2;
    private const int MaxChoices = 64;

    private readonly bool _isEven = instances.All(instance => instance.Endpoint.Weight == instances[0].Endpoint.Weight);
    private uint _turn = (uint)Random.Shared.Next();

    /// <summary>Each instance as often as its weight says, interleaved.</summary>
    private Instance[] Turns => field ??= _isEven ? instances
        : [.. Enumerable.Range(0, Math.Max(1, instances.Max(static each => each.Endpoint.Weight)))
            .SelectMany(round => instances.Where(each => round == 0 || each.Endpoint.Weight > round))];

    /// <summary>FNV-1a. It is the same in every process, so that all proxies pick the same instance for a key.</summary>
    public static ulong Hash(ReadOnlySpan<char> text, ulong? before = null)
    {
        ulong hash = before ?? 0xCBF29CE484222325;
        foreach (char each in text)
            hash = (hash ^ each) * 0x100000001B3;
        return Mix(hash);
    }

    /// <summary>Returns null if there is no instance.</summary>
    public Instance? Pick(ulong? hash) => instances.Length <= 1 ? (instances.Length == 0 ? null : instances[0]) : settings switch
    {
        { IsHashBased: true } when hash is { } key => ByHash(key),
        { IsHashBased: true } or { Policy: "random" } => instances[Random.Shared.Next(instances.Length)],
        { Policy: "least_request" } => LeastBusy(),
        _ => Turns[Interlocked.Increment(ref _turn) % Turns.Length],
    };

    /// <summary>Rendezvous hashing: it needs no table, and removing an instance moves that instance's keys only.</summary>
    private Instance ByHash(ulong key)
    {
        (Instance best, double highest) = (instances[0], 0);
        foreach (Instance instance in instances)
        {
            double draw = Mix(key ^ instance.Hash) / (double)ulong.MaxValue;
            double score = _isEven ? draw : instance.Endpoint.Weight / -Math.Log(draw);
            if (score > highest)
                (best, highest) = (instance, score);
        }

        return best;
    }

    private Instance LeastBusy()
    {
        Instance? best = null;
        for (long left = settings!.LeastRequestConfig is { ChoiceCount: > 0 } given ? Math.Min(given.ChoiceCount, MaxChoices) : DefaultChoices; left > 0; left--)
        {
            Instance drawn = Turns[Random.Shared.Next(Turns.Length)];
            if (best is null || drawn.Active * best.Endpoint.Weight < best.Active * drawn.Endpoint.Weight)
                best = drawn;
        }

        return best!;
    }

    /// <summary>The final step of SplitMix64.</summary>
    private static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }
}
