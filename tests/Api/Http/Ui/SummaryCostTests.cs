using Praetor.Api.Http.Ui;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Tests.State;
using Praetor.Tests.State.Rows;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.Http.Ui;

/// <summary>What the UI's overview and service list read of a catalog with 50 services of ten instances.</summary>
public class SummaryCostTests
{
    private readonly StateHarness _state;
    private WatchedRowHeap _heap = null!;

    public SummaryCostTests()
    {
        _state = new StateHarness(WatchedRowHeap.Settings(cacheBytes: 256 * 1024, heap => _heap = heap));
        for (int number = 0; number < 500; number++)
            Register(number, "passing");
    }

    [Fact]
    public void The_overview_reads_only_the_rows_of_what_fails()
    {
        Register(7, "critical");
        (string answer, int reads) = Ask(json => new UiOverviewQuery().Render(_state.Root, json));
        Assert.Contains("""{"Name":"s7","Total":10,"Passing":9,"Warning":0,"Critical":1}""", answer, StringComparison.Ordinal);
        Assert.InRange(reads, 1, 5);
    }

    [Fact]
    public void After_a_change_the_service_list_reads_only_that_service()
    {
        void Render(GoJsonWriter json) => new UiServicesQuery(Filter<ServiceInstance>.MatchesAll).Render(_state.Root, json);
        Ask(Render);
        Register(7, "warning");
        (string answer, int reads) = Ask(Render);
        Assert.Contains("\"ChecksPassing\":9,\"ChecksWarning\":1", answer, StringComparison.Ordinal);
        Assert.InRange(reads, 1, 30);
    }

    private void Register(int number, string status) => _state.Register(Node($"n{number / 10}") with
    {
        Service = Service($"s{number % 50}", $"i{number}"),
        Checks = [Check($"c{number}", status, $"i{number}")],
    });

    private (string Answer, int Reads) Ask(Action<GoJsonWriter> render)
    {
        int before = _heap.Reads;
        return (CompactJson.Of(render), _heap.Reads - before);
    }
}
