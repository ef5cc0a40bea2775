using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Core;
using Praetor.Core.Caching;
using Praetor.Core.State;
using Praetor.Storage.Heap;
using Praetor.Tests.Http.Catalog;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Conventions;

/// <summary>Lists that are held whole because requests share them (http-core 1.9). Here they have 11 to 100 rows.</summary>
public sealed class SharedListTests
{
    private static readonly string s_row = new('x', 997);

    private readonly Table _table = new();

    [Theory]
    [InlineData(64, 4_000_000)]
    [InlineData(512, 16_777_216)]
    [InlineData(4096, 31_000_000)]
    public void The_limit_follows_the_heap(long heapMiB, int bytes) => Assert.Equal(bytes, new HostShape(heapMiB << 20).SharedListBytes);

    [Fact]
    public async Task A_list_within_the_limit_is_rendered_once_for_each_change()
    {
        await using TestServer server = await StartAsync();
        _table.Change(rows: 100);
        Assert.Equal((100, 0), (await RowsWrittenAsync(server), await RowsWrittenAsync(server)));
    }

    [Fact]
    public async Task A_list_above_the_limit_is_rendered_up_to_it_only_once()
    {
        await using TestServer server = await StartAsync();
        _table.Change(rows: 200);
        Assert.Equal((101 + 200, 200), (await RowsWrittenAsync(server), await RowsWrittenAsync(server)));
        _table.Change(rows: 200);
        Assert.Equal(11 + 200, await RowsWrittenAsync(server));
    }

    [Fact]
    public async Task A_list_that_has_shrunk_is_shared_again()
    {
        await using TestServer server = await StartAsync();
        _table.Change(rows: 200);
        await RowsWrittenAsync(server);
        _table.Change(rows: 90);
        await RowsWrittenAsync(server);
        Assert.Equal((90, 0), (await RowsWrittenAsync(server), await RowsWrittenAsync(server)));
    }

    [Fact]
    public async Task A_list_that_nobody_can_share_is_sent_in_pieces_early()
    {
        await using TestServer server = await StartAsync();
        _table.Change(rows: 90);
        _table.Owner = null;
        Assert.Equal(11 + 90, await RowsWrittenAsync(server));
    }

    [Fact]
    public async Task Only_as_many_lists_are_kept_as_fit_into_the_budget()
    {
        await using TestServer server = await StartAsync();
        // A catalog gets its budget with its first row.
        await CatalogServer.RegisterAsync(server, """{"Node": "a", "Address": "10.0.0.1"}""");
        _table.Change(rows: 100);
        for (int form = 0; form < 10; form++)
        {
            _table.Form = $"form {form}";
            await RowsWrittenAsync(server);
        }

        Assert.Equal((3, 0), (_table.Owner!.Count, await RowsWrittenAsync(server)));
    }

    private Task<TestServer> StartAsync() => TestServer.StartAsync(new TestServerOptions
    {
        Http = new HttpOptions { WholeListBytes = 10_000, SharedListBytes = 100_000 },
        Rows = FasterRowHeap.SettingsFor(1L << 30) with { Budget = new ReadBudget(400_000) },
        Map = (routes, _) =>
        {
            CatalogEndpoints.Map(routes);
            routes.Map("GET", "/v1/list", _table.AnswerAsync, RouteRules.Read);
        },
    });

    private async Task<int> RowsWrittenAsync(TestServer server)
    {
        _table.Written = 0;
        Assert.Equal((_table.Count * 1000) + 1, (await server.GetAsync("/v1/list")).Bytes.Length);
        return _table.Written;
    }

    private sealed class Table : BlockingQuery
    {
        public int Count { get; private set; }

        public int Written { get; set; }

        public string Form { get; set; } = "";

        /// <summary>Null for a new one each time, as a caller with limited rights gets it.</summary>
        public DerivedAnswers? Owner { get; set; }

        public override WatchTopic Topic => WatchTopic.Table(WatchTable.Nodes);

        public override string ShareKey => Form;

        public void Change(int rows) => (Count, Owner) = (rows, new DerivedAnswers());

        public override long IndexOf(StateRoot root) => 1;

        public override DerivedAnswers Shared(StateRoot root) => Owner ?? new DerivedAnswers();

        public override RowList Rows(StateRoot root) => RowList.Of(Enumerable.Repeat(s_row, Count), (json, row) =>
        {
            Written++;
            json.String(row);
        });
    }
}
