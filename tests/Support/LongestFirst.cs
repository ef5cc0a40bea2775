using Xunit.Sdk;
using Xunit.v3;

// Many tests wait for processes and timeouts, so more classes run at once than a small machine has cores.
[assembly: CollectionBehavior(MaxParallelThreads = 5)]
[assembly: TestCollectionOrderer(typeof(Praetor.Tests.Support.LongestFirst))]

namespace Praetor.Tests.Support;

/// <summary>Starts the classes that take minutes first, so that a run does not end by waiting for one of them.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] s_longest =
    [
        typeof(Executable.Guides.GuideTests).FullName!,
        typeof(Executable.ClusterTests).FullName!,
        typeof(Executable.Datacenters.FailureTableTests).FullName!,
    ];

    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection =>
        [.. DefaultTestCollectionOrderer.Instance.OrderTestCollections(testCollections).OrderBy(collection => !IsLong(collection))];

    private static bool IsLong(ITestCollection collection) =>
        s_longest.Any(name => collection.TestCollectionDisplayName.Contains(name, StringComparison.Ordinal));
}
