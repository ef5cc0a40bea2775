using Praetor.Core;
using Praetor.Core.Filtering;
using Praetor.Core.Memory;
using Praetor.Core.State;
using Praetor.Core.State.PreparedQueries;
using Praetor.Tests.Support;

namespace Praetor.Tests.State;

/// <summary>The state keeps no compiled regular expression, and their cache keeps to its account.</summary>
public sealed class CompiledFormsTests
{
    private const int CacheBytes = 4 << 20;

    private readonly MemoryLedger _ledger = new(new HostShape(1L << 30));

    [Fact]
    public void A_stored_template_takes_about_its_text()
    {
        var state = new StateHarness();
        var query = new PreparedQuery { Id = "q", Name = "a-", TemplateType = "name_prefix_match", TemplateRegexp = ExpressionOf(1) };

        Assert.True(state.Apply(new SetQuery(query, MustExist: false).Encode()).IsApplied);

        Assert.InRange(ReachableBytes.Of(state.Root.Queries), 1, 10_000);
    }

    [Fact]
    public void Expressions_beyond_the_cache_still_match()
    {
        var cache = new RegexCache(_ledger, CacheBytes);
        CachedRegex[] all = [.. Enumerable.Range(0, 30).Select(number => new CachedRegex(ExpressionOf(number), cache: cache))];

        foreach (int number in Enumerable.Range(0, 2 * all.Length).Select(each => each % all.Length))
        {
            Assert.Equal("web", all[number].Match($"a{number}-staging-web").Groups[2].Value);
            Assert.InRange(cache.Bytes, 1, CacheBytes);
        }
    }

    [Fact]
    public void Equal_expressions_are_compiled_once()
    {
        var cache = new RegexCache(_ledger, CacheBytes);
        new CachedRegex(ExpressionOf(1), cache: cache).IsMatch("a");
        long bytes = cache.Bytes;

        new CachedRegex(ExpressionOf(1), cache: cache).IsMatch("a");

        Assert.InRange(cache.Bytes, bytes, bytes + 20_000);
    }

    [Fact]
    public void A_short_heap_takes_the_compiled_form_from_its_users()
    {
        var cache = new RegexCache(_ledger, CacheBytes);
        var regex = new CachedRegex(ExpressionOf(1), cache: cache);
        regex.IsMatch("a");

        _ledger.EvictCaches();

        Assert.Equal(0, cache.Bytes);
        Assert.True(regex.IsMatch("a1-staging-web"));
    }

    private static string ExpressionOf(int number) => $"^a{number}-(production|staging)-([a-z]+)$";
}
