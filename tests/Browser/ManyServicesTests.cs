using System.Globalization;
using System.Text;

namespace Praetor.Tests.Browser;

/// <summary>Ten thousand services are as quick as ten.</summary>
public sealed class ManyServicesTests(Chromium chromium, ManyServicesTests.Full agent) : IClassFixture<ManyServicesTests.Full>
{
    private const string CountRows = "document.querySelectorAll('[role=row]').length";
    private const int MaxRows = 120;

    [Fact]
    public Task Only_the_rows_on_the_screen_exist_and_filters_survive_a_reload() => chromium.WalkAsync(agent.Ui, async person =>
    {
        await person.OpenAsync("dc1/services");
        await person.SeeAsync("10,001 of 10,001");
        Assert.InRange(await person.Page.EvaluateExpressionAsync<int>(CountRows), 2, MaxRows);
        await person.Page.EvaluateExpressionAsync("document.querySelector('.table').scrollTop = 1e9");
        await person.SeeAsync("svc-9999");
        Assert.InRange(await person.Page.EvaluateExpressionAsync<int>(CountRows), 2, MaxRows);
        await person.FillAsync("Filter", "tag:us");
        await person.SeeAsync("1,000 of 10,001");
        await person.ClickAsync("100");
        await person.SeeAsync("100 of 10,001");
        await person.WaitAsync(() => Task.FromResult(person.Page.Url.Contains("status=critical", StringComparison.Ordinal)), "filter in the address");
        await person.Page.ReloadAsync();
        await person.SeeAsync("100 of 10,001");
        await person.ClickAsync("100");
        await person.SeeAsync("1,000 of 10,001");
    });

    [Fact]
    public Task Order_scroll_focus_and_selection_stay_while_rows_change() => chromium.WalkAsync(agent.Ui, async person =>
    {
        const string Counts = "document.querySelector('.chips').innerText";
        const string Choose = "(() => { const table = document.querySelector('.table'); table.scrollTop = 6400; table.focus(); })()";
        const string State = "(() => { const table = document.querySelector('.table'); return `${table.querySelector('[aria-selected=true]')?.getBoundingClientRect().top} ${table.querySelector('[aria-selected=true] a')?.textContent} ${document.activeElement === table}`; })()";
        await person.OpenAsync("dc1/services?filter=tag:eu");
        await person.SeeAsync("9,000 of 10,001");
        await person.Page.EvaluateExpressionAsync(Choose);
        await person.WaitAsync(() => person.Page.EvaluateExpressionAsync<bool>("(() => { const row = [...document.querySelectorAll('.table [role=row]')].find(each => each.getBoundingClientRect().top > 300 && each.dataset.at > 190); row?.click(); return !!row; })()"), "a row in the middle");
        await person.WaitAsync(async () => !(await person.Page.EvaluateExpressionAsync<string>(State)).Contains("undefined", StringComparison.Ordinal), "a selected row");
        string before = await person.Page.EvaluateExpressionAsync<string>(State), counts = await person.Page.EvaluateExpressionAsync<string>(Counts);

        await agent.RegisterAsync("m90", "svc-9005", "warning", "slow", "eu");
        await person.WaitAsync(async () => await person.Page.EvaluateExpressionAsync<string>(Counts) != counts, "another count of services that fail");

        await person.SeeAsync("Sort again");
        Assert.Equal($"6400 {before}", await person.Page.EvaluateExpressionAsync<string>($"document.querySelector('.table').scrollTop + ' ' + {State}"));
        await person.ClickAsync("Sort again");
        Assert.Equal("svc-9005", await person.ReadAsync("[data-at='0'] a"));
    });

    /// <summary>An agent with 10,000 services, 100 of which fail.</summary>
    public sealed class Full : DevAgent
    {
        private const int Services = 10_000;
        private const int PerNode = 100;

        protected override async Task FillAsync()
        {
            for (int node = 0; node < Services / PerNode; node++)
            {
                await PutAsync("catalog/register", $$"""{"Node": "m{{node}}", "Address": "10.0.0.1"}""");
                var writes = new StringBuilder("[");
                for (int i = node * PerNode; i < (node + 1) * PerNode; i++)
                    writes.Append(CultureInfo.InvariantCulture, $$$$"""{"Service": {"Verb": "set", "Node": "m{{{{node}}}}", "Service": {"ID": "svc-{{{{i}}}}", "Service": "svc-{{{{i}}}}", "Tags": ["{{{{(i % 10 == 0 ? "us" : "eu")}}}}"]}}},""");
                writes.Append(CultureInfo.InvariantCulture, $$$$"""{"Check": {"Verb": "set", "Check": {"Node": "m{{{{node}}}}", "CheckID": "c", "ServiceID": "svc-{{{{node * PerNode}}}}", "Name": "tcp", "Status": "critical", "Output": "refused"}}}]""");
                await PutAsync("txn", writes.ToString());
            }
        }
    }
}
