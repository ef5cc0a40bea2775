using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Catalog;

/// <summary>Regular expressions that take long: whoever sends one gets an answer or advice, and nobody else waits for it.</summary>
public class FilterTimeTests
{
    /// <summary>Its automaton takes seconds to build while it reads the first thousand characters.</summary>
    private const string Costly = "/v1/health/node/n?filter=Output+matches+%22(a.*)%7B300%7Db%22";

    /// <summary>Takes longer than the quick time, but ends within a second or so.</summary>
    private const string Bearable = "/v1/health/node/n?filter=Output+matches+%22(a.*)%7B99%7Db%22";

    [Fact]
    public async Task A_filter_that_takes_too_long_is_refused_with_advice()
    {
        await using TestServer server = await StartAsync(TimeSpan.FromMilliseconds(200));

        Reply reply = await server.GetAsync(Costly);

        Assert.Equal((500, "The filter took longer than 0.2 seconds: use simpler regular expressions, or other parameters that leave fewer rows"), (reply.Status, reply.Body));
        Assert.Equal(200, (await server.GetAsync("/v1/health/node/n?filter=Output+matches+%22%5Ea%22")).Status);
    }

    [Fact]
    public async Task A_slow_filter_is_still_answered()
    {
        await using TestServer server = await StartAsync(TimeSpan.FromSeconds(25));

        Reply reply = await server.GetAsync(Bearable);

        Assert.Equal((200, "[]"), (reply.Status, reply.Body));
    }

    [Fact]
    public async Task A_filter_ends_when_its_client_disconnects()
    {
        await using TestServer server = await StartAsync(TimeSpan.FromMinutes(10));
        // Sixty expressions, each of them bearable: together they take longer than the second client waits.
        string many = "/v1/health/node/n?filter=" + string.Join("+or+", Enumerable.Range(100, 60).Select(static i => $"Output+matches+%22(a.*)%7B{i}%7Db%22"));
        List<RawConnection> clients = [];
        for (int i = 0; i < Environment.ProcessorCount; i++)
        {
            clients.Add(await server.ConnectAsync());
            await clients[i].SendAsync($"GET {many} HTTP/1.1\r\nHost: a\r\n\r\n");
        }

        while (!server.Services.Budgets.Filters.IsBusy)
            await Task.Delay(1, TestContext.Current.CancellationToken);

        clients.ForEach(static client => client.Reset());

        Assert.Equal(200, (await server.GetAsync(Bearable)).Status);
    }

    private static async Task<TestServer> StartAsync(TimeSpan longest)
    {
        TestServer server = await CatalogServer.StartAsync(new TestServerOptions { Http = new HttpOptions { JitterSeed = 1, FilterTime = longest } });
        await CatalogServer.RegisterAsync(server, $$$"""{"Node":"n","Address":"a","Check":{"CheckID":"c","Output":"{{{new string('a', 2000)}}}"}}""");
        return server;
    }
}
