namespace Praetor.Api.Dns.Lookups;

/// <summary>Shuffles answers evenly: Fisher-Yates with SplitMix64. A seed makes the order repeatable for tests. Not for secrets.</summary>
public sealed class Shuffler(ulong seed)
{
    private const ulong Step = 0x9E3779B97F4A7C15;
    private const int Fractions = 1 << 22;

    private ulong _state = seed;

    /// <summary>Shuffles the items.</summary>
    public void Shuffle(Span<int> items)
    {
        for (int i = items.Length - 1; i > 0; i--)
        {
            int j = Below(i + 1);
            (items[i], items[j]) = (items[j], items[i]);
        }
    }

    /// <summary>Returns a positive number that is exponentially distributed, with a mean of 1.</summary>
    public float Exponential() => -MathF.Log((Below(Fractions) + 0.5f) / Fractions);

    /// <summary>Returns a number from 0 to <paramref name="count"/> - 1. The bias is below count / 2^32.</summary>
    private int Below(int count)
    {
        ulong z = _state += Step;
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
        return (int)(((z ^ (z >> 31)) >> 32) * (ulong)count >> 32);
    }
}
