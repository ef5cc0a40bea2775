using Praetor.Api.Dns.Lookups;
using Praetor.Core.State.Catalog;
using Praetor.Tests.State;

namespace Praetor.Tests.Dns.Lookups;

/// <summary>The memory of prepared answers.</summary>
public sealed class CatalogCacheTests
{
    [Theory]
    [InlineData(1024, true)]
    [InlineData(CatalogCache<string>.BytesBetweenSweeps, false)]
    public void Answers_of_older_tables_are_dropped_when_they_take_too_much_memory(long bytes, bool isKept)
    {
        var state = new StateHarness();
        var cache = new CatalogCache<string>(static (_, _, previous) => previous is null ? "new" : "kept", _ => bytes);
        cache.Find(state.Catalog, "a");
        state.Register(StateHarness.Node("n1"));

        cache.Find(state.Catalog, "b");

        Assert.Equal(isKept ? "kept" : "new", cache.Find(state.Catalog, "a"));
    }

    [Theory]
    [InlineData(4, "abcdabcd", "abcd")]
    [InlineData(3, "abcdad", "abcda")]
    [InlineData(3, "aXaX", "aX")]
    [InlineData(3, "XYZX", "XYZX")]
    public void Current_answers_beyond_the_limit_of_bytes_are_loaded_again(int namesThatFit, string asked, string expected)
    {
        const int MaxBytes = CatalogCache<string>.MaxBytes;
        var state = new StateHarness();
        string loaded = "";
        var cache = new CatalogCache<string>(Load, name => char.IsUpper(name[0]) ? MaxBytes + 1 : MaxBytes / namesThatFit);

        string found = string.Concat(asked.Select(name => cache.Find(state.Catalog, [name])));

        Assert.Equal((asked, expected), (found, loaded));

        string Load(CatalogTables tables, string name, string? previous)
        {
            loaded += name;
            return name;
        }
    }

    [Fact]
    public void Replaced_answers_no_longer_count()
    {
        var state = new StateHarness();
        int loads = 0;
        var cache = new CatalogCache<string>((_, _, _) => $"{++loads}", static _ => CatalogCache<string>.MaxBytes / 2);
        cache.Find(state.Catalog, "a");
        state.Register(StateHarness.Node("n1"));

        Assert.Equal("2323", string.Concat("abab".Select(name => cache.Find(state.Catalog, [name]))));
    }
}
