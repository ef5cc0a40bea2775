namespace Praetor.Tests.Support;

/// <summary>Tests that measure or burden the whole process: they run while no other test does.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class Alone
{
    public const string Name = "Alone";
}
