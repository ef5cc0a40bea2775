using System.IO.Compression;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Health;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Watch;
using Praetor.Core.Caching;
using Praetor.Core.State;
using Praetor.Storage.Heap;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Catalog;

/// <summary>Lists of instances that are put together from pieces. With <c>near</c>, a list is rendered the plain way.</summary>
public sealed class PiecesTests
{
    private const int Instances = 80;
    private const int RowsOfInstance = 3;
    private const string Health = "/v1/health/service/web?";

    private ReadBudget _budget = new(64 << 20);
    private int _decoded;

    [Theory]
    [InlineData(Health, RowsOfInstance)]
    [InlineData(Health + "pretty", RowsOfInstance)]
    [InlineData(Health + "passing", 0)]
    [InlineData("/v1/health/connect/web", RowsOfInstance)]
    [InlineData("/v1/health/services", RowsOfInstance)]
    [InlineData("/v1/health/services?format=prometheus", RowsOfInstance)]
    [InlineData("/v1/catalog/service/web", 0)]
    public async Task A_changed_check_decodes_at_most_its_instance(string target, int rows)
    {
        await using TestServer server = await StartAsync();
        Assert.InRange(await DecodedByAsync(server, target), Instances, Instances * RowsOfInstance);
        await RegisterAsync(server, 40, "critical");
        Assert.InRange(await DecodedByAsync(server, target), 0, rows);
    }

    [Fact]
    public async Task Another_selection_uses_the_same_pieces()
    {
        await using TestServer server = await StartAsync();
        await server.GetAsync(Health);
        Assert.Equal(0, await DecodedByAsync(server, Health + "passing"));
    }

    [Slow]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_any_change_the_bytes_are_those_of_the_plain_way(bool isIndented)
    {
        await using TestServer server = await StartAsync(new HttpOptions { AlwaysIndentJson = isIndented });
        string[] targets = [Health, Health + "passing", Health + "pretty", Health + "pretty&tag=none", "/v1/catalog/service/web?"];
        var random = new Random(1);
        for (int step = 0; step < 60; step++)
        {
            int node = random.Next(Instances + 10);
            await (step % 3 > 0 ? RegisterAsync(server, node, step % 2 == 0 ? "passing" : "warning", port: random.Next(2))
                : server.PutAsync("/v1/catalog/deregister", $$"""{"Node": "n{{node}}"}"""));
            string target = targets[random.Next(targets.Length)];
            string plain = (await server.GetAsync(target + "&near=none")).Body;

            Assert.Equal(plain, (await server.GetAsync(target)).Body);
            Assert.Equal(plain, await UnpackedAsync(server, target));
        }
    }

    [Fact]
    public async Task A_list_of_other_rows_arrives_whole_from_its_parts()
    {
        await using TestServer server = await StartAsync();
        string plain = (await server.GetAsync("/v1/health/state/any?near=none")).Body;
        Assert.Equal(plain, (await server.GetAsync("/v1/health/state/any")).Body);
        Assert.Equal(plain, await UnpackedAsync(server, "/v1/health/state/any"));
    }

    [Fact]
    public async Task An_event_of_a_watch_has_all_parts()
    {
        await using TestServer server = await StartAsync();
        using var events = new StreamReader(await server.Client.GetStreamAsync("/v1/watch?type=service&service=web"));
        string? line = "";
        while (line?.StartsWith("data: ", StringComparison.Ordinal) == false)
            line = await events.ReadLineAsync();
        Assert.Equal("data: " + (await server.GetAsync(Health)).Body, line);
    }

    [Theory]
    [InlineData(Health)]
    [InlineData("/v1/health/services")]
    public async Task A_list_is_counted_once_however_often_it_changes(string target)
    {
        await using TestServer server = await StartAsync();
        for (int node = 0; node < 5; node++)
        {
            int length = (await server.GetAsync(target)).Bytes.Length;
            await RegisterAsync(server, node, "critical");
            // Another reader outdates the roster. The list is still held for its pieces.
            Assert.Equal(Instances, server.Runtime.Root.Catalog.Service("web").Count);
            Assert.InRange(_budget.KeptBytes, length, length * 19 / 10);
        }
    }

    [Fact]
    public async Task An_eviction_takes_the_pieces()
    {
        await using TestServer server = await StartAsync();
        int first = await DecodedByAsync(server, Health);
        _budget.EvictAll();
        Assert.Equal(first, await DecodedByAsync(server, Health));
    }

    [Fact]
    public async Task An_eviction_takes_the_bodies_of_old_roots()
    {
        await using TestServer server = await StartAsync();
        await server.GetAsync("/v1/health/state/any");
        DerivedAnswers old = server.Runtime.Root.Catalog.ChecksDerived;
        await RegisterAsync(server, 0, "critical");
        int before = old.Count;
        _budget.EvictAll();
        Assert.Equal((1, 0), (before, old.Count));
    }

    [Fact]
    public async Task A_list_that_does_not_fit_the_budget_is_streamed()
    {
        _budget = new ReadBudget(300_000);
        await using TestServer server = await StartAsync(new HttpOptions { WholeListBytes = 10_000 });
        Reply reply = await server.GetAsync(Health);
        Assert.Equal(("chunked", (await server.GetAsync(Health + "near=none")).Body), (reply.Header("Transfer-Encoding"), reply.Body));
    }

    [Fact]
    public async Task An_answer_with_a_long_key_is_not_kept()
    {
        await using TestServer server = await StartAsync();
        Assert.Equal("[]", (await server.GetAsync($"{Health}tag={new string('k', DerivedAnswers.MaxKeyLength)}")).Body);
        Assert.Equal(0, server.Runtime.Root.Catalog.Service("web").Derived.Count);
    }

    private static async Task<string> UnpackedAsync(TestServer server, string target)
    {
        Reply reply = await server.GetAsync(target, ("Accept-Encoding", "gzip"));
        using var text = new StreamReader(new GZipStream(new MemoryStream(reply.Bytes), CompressionMode.Decompress));
        return reply.Header("Content-Encoding") is null ? reply.Body : await text.ReadToEndAsync();
    }

    private static Task RegisterAsync(TestServer server, int node, string status, int port = 0) => CatalogServer.RegisterAsync(server, $$"""
        {"Node": "n{{node}}", "Address": "10.0.0.1", "Service": {"Service": "web", "Port": {{80 + port}}, "Connect": {"Native": true} },
         "Check": {"Name": "web", "ServiceID": "web", "Status": "{{status}}", "Output": "{{new string('x', 4000)}}"} }
        """);

    private async Task<int> DecodedByAsync(TestServer server, string target)
    {
        int before = _decoded;
        Assert.Equal(200, (await server.GetAsync(target)).Status);
        return _decoded - before;
    }

    private async Task<TestServer> StartAsync(HttpOptions? http = null)
    {
        TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Http = http ?? new(),
            Rows = FasterRowHeap.SettingsFor(1L << 30) with { Budget = _budget, Decoding = () => Interlocked.Increment(ref _decoded) },
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                HealthEndpoints.Map(routes);
                WatchEndpoints.Map(routes);
            },
        });
        server.ChecksAnswers = false;
        for (int node = 0; node < Instances; node++)
            await RegisterAsync(server, node, "passing");
        _budget.EvictAll();
        return server;
    }
}
