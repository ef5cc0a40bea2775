namespace Praetor.Tests.ReadModel;

/// <summary>Random choices.</summary>
internal static class Draws
{
    public static T Any<T>(this Random random, params T[] values) => values[random.Next(values.Length)];

    public static bool OneIn(this Random random, int times) => random.Next(times) == 0;
}
