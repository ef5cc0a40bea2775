using Praetor.Api.Http;
using Praetor.Core.State;
using Praetor.Tests.Http.Catalog;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Views;

/// <summary>The limit of the answers that views keep (views 4).</summary>
public sealed class RenderedBudgetTests
{
    [Theory]
    [InlineData(100_000, "cde")]
    [InlineData(1_000_000, "e")]
    [InlineData(10, "abcde")]
    public void The_newest_answers_that_fit_are_kept_and_at_least_one(int bytes, string kept)
    {
        var budget = new RenderedBudget(400_000);
        var owner = new DerivedAnswers();
        string[] keys = ["a", "b", "c", "d", "e"];

        foreach (string key in keys)
            budget.Add(owner, owner.Keep(key, key), bytes);

        Assert.Equal(kept, string.Concat(keys.Select(owner.Find<string>)));
    }

    [Fact]
    public async Task A_server_drops_all_but_the_first_forms_of_an_answer_when_their_budget_is_used_up()
    {
        await using TestServer server = await CatalogServer.StartAsync();
        await server.PutAsync("/v1/catalog/register", """{"Node":"a","Address":"10.0.0.1","Service":{"Service":"web"}}""");
        for (int i = 0; i < 10; i++)
            await server.GetAsync($"/v1/health/service/web?filter=Service.Port!={i}");
        DerivedAnswers forms = server.Runtime.Root.Catalog.Service("web").Derived;
        int before = forms.Count;

        server.Services.Budgets.FurtherForms.Add(new DerivedAnswers(), "other", 64 * 1024 * 1024);

        Assert.Equal((10, 4), (before, forms.Count));
    }

    [Fact]
    public void An_answer_with_a_long_key_is_not_kept()
    {
        var owner = new DerivedAnswers();
        owner.Keep(new string('k', DerivedAnswers.MaxKeyLength + 1), "answer");
        Assert.Equal(0, owner.Count);
    }
}
