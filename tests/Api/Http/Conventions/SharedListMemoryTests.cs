using Praetor.Api.Http;
using Praetor.Core;
using Praetor.Core.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Conventions;

public sealed class SharedListMemoryTests
{
    [Theory]
    [ClassData(typeof(EveryMemory))]
    public void With_any_memory_the_newest_three_of_the_longest_lists_are_kept(long memoryBytes)
    {
        int longest = new HostShape(memoryBytes).SharedListBytes;
        var lists = new SharedLists(longest);
        var owner = new DerivedAnswers();
        string[] keys = ["a", "b", "c", "d", "e"];

        foreach (string key in keys)
            lists.Kept.Add(owner, owner.Keep(key, key), longest);

        Assert.Equal("cde", string.Concat(keys.Select(owner.Find<string>)));
    }
}
