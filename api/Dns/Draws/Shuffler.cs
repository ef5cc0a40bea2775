using System.Runtime.CompilerServices;

namespace Praetor.Api.Dns.Draws;

/// <summary>Random numbers for the order of answers: SplitMix64. A seed makes the order repeatable for tests. Not for secrets.</summary>
internal sealed class Shuffler(ulong seed)
{
    private const ulong Step = 0x9E3779B97F4A7C15;
    private const long Fractions = 1L << 40;

    /// <summary>Stands for a weight of 0. It is so small that these instances follow all others, in random order.</summary>
    private const double LeastWeight = 1e-18;

    private ulong _state = seed;

    /// <summary>Returns the rate of a weight for <see cref="Wait"/>.</summary>
    public static double RateOf(int weight) => Math.Max(weight, LeastWeight);

    /// <summary>Returns an exponential waiting time. In the order of such times, each comes next by its share of the weight.</summary>
    public double Wait(int weight) => -Math.Log((Below(Fractions) + 0.5) / Fractions) / RateOf(weight);

    /// <summary>Returns a number from 0 to <paramref name="count"/> - 1.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long Below(long count)
    {
        ulong z = _state += Step;
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
        return (long)Math.BigMul(z ^ (z >> 31), (ulong)count, out _);
    }
}
