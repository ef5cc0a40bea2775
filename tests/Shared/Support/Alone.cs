namespace Praetor.Tests.Support;

/// <summary>Tests that measure or burden the whole process: they run while no other test does.</summary>
public static class Alone
{
    public const string Name = "Alone";
}
