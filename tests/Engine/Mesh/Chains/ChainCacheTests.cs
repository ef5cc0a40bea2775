using Praetor.Core.Mesh.Chains;

namespace Praetor.Tests.Mesh.Chains;

/// <summary>Clients choose which chains are kept, so their names, datacenters and overrides must not fill the memory.</summary>
public class ChainCacheTests
{
    [Fact]
    public void Chains_with_long_names_make_room_for_each_other()
    {
        var entries = new TestEntries();
        var cache = new ChainCache();
        string name = new('x', 8000);
        for (int number = 0; number < 2000; number++)
        {
            cache.Get(entries, entries, new ChainRequest($"{name}{number}", "dc1", "td"));
            Assert.InRange(cache.Bytes, 1, ChainCache.MaxBytes);
        }
    }

    [Slow]
    [Fact]
    public void Large_chains_make_room_for_each_other()
    {
        string splits = string.Join(',', Enumerable.Range(0, 400).Select(static number => $$"""{"Weight":0.25,"Service":"s{{number}}"}"""));
        var entries = new TestEntries("""{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""", $$"""{"Kind":"service-splitter","Name":"web","Splits":[{{splits}}]}""");
        var cache = new ChainCache();
        for (int number = 0; number < 400; number++)
        {
            Assert.NotNull(cache.Get(entries, entries, new ChainRequest("web", $"dc{number}", "td")).Chain);
            Assert.InRange(cache.Bytes, 1, ChainCache.MaxBytes);
        }

        Assert.InRange(cache.Bytes, 1, ChainCache.MaxBytes / 2);
    }
}
