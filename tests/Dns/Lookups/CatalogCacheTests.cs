using Praetor.Api.Dns.Lookups;
using Praetor.Tests.State;

namespace Praetor.Tests.Dns.Lookups;

/// <summary>The memory of prepared answers.</summary>
public sealed class CatalogCacheTests
{
    [Theory]
    [InlineData(1024, true)]
    [InlineData(CatalogCache<string>.MaxBytes, false)]
    public void Answers_of_older_tables_are_dropped_when_they_take_too_much_memory(long bytes, bool isKept)
    {
        var state = new StateHarness();
        var cache = new CatalogCache<string>(static (_, _, previous) => previous is null ? "new" : "kept", _ => bytes);
        cache.Find(state.Catalog, "a");
        state.Register(StateHarness.Node("n1"));

        cache.Find(state.Catalog, "b");

        Assert.Equal(isKept ? "kept" : "new", cache.Find(state.Catalog, "a"));
    }
}
