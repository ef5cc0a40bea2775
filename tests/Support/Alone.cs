// Many tests wait for processes and timeouts, so more classes run at once than a small machine has cores.
[assembly: CollectionBehavior(MaxParallelThreads = 5)]

namespace Praetor.Tests.Support;

/// <summary>Tests that measure the whole process: they run while no other test does.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class Alone
{
    public const string Name = "Alone";
}
