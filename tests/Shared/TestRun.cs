using System.Globalization;

namespace Praetor.Tests;

/// <summary>What the environment asks of this run of the tests, such as its seeds.</summary>
internal static class TestRun
{
    /// <summary>Returns the number in an environment variable, or the given one if it has none.</summary>
    public static int Setting(string name, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), NumberStyles.None, CultureInfo.InvariantCulture, out int value)
            ? value
            : otherwise;
}
