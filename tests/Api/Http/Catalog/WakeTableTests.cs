using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Health;
using Praetor.Api.Http.PreparedQueries;
using Praetor.Api.Http.Session;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Catalog;

/// <summary>How often a watcher that asks again with the index it was given is woken by ten changes of one kind.</summary>
public class WakeTableTests
{
    private const string Table = """
                                     port of       status of  status of its  another  another  a
                                     another       its check  proxy's check  node     key      session
        /v1/health/connect/w         0             0          10             0        0        0
        /v1/catalog/connect/w        0             0          0              0        0        0
        /v1/health/connect/none      0             0          0              0        0        0
        /v1/health/service/w         0             10         0              0        0        0
        /v1/catalog/service/w        0             0          0              0        0        0
        /v1/health/checks/w          0             10         0              0        0        0
        /v1/catalog/node/m           0             0          0              0        0        0
        /v1/catalog/node-services/m  0             0          0              0        0        0
        /v1/health/node/m            0             10         10             0        0        0
        /v1/health/state/critical    0             10         10             0        0        0
        /v1/catalog/nodes            0             0          0              10       0        0
        /v1/catalog/services         10            0          0              0        0        0
        /v1/kv/a                     0             0          0              0        0        0
        /v1/kv/d/?recurse            0             0          0              0        0        0
        /v1/session/list             0             0          0              0        0        10
        /v1/session/node/m           0             0          0              0        0        10
        /v1/query                    0             0          0              0        0        0
        """;

    /// <summary>Ten changes each, in the order of the table's columns.</summary>
    private static readonly Func<int, (string Target, string Body)>[] s_changes =
    [
        static i => Register($$$"""{"Node":"o","Address":"1.1.1.2","Service":{"Service":"other","Port":{{{i + 1}}}}}"""),
        static i => Register($$$"""{"Node":"m","SkipNodeUpdate":true,"Check":{"CheckID":"c","ServiceID":"w","Status":"{{{Status(i)}}}"}}"""),
        static i => Register($$$"""{"Node":"m","SkipNodeUpdate":true,"Check":{"CheckID":"p","ServiceID":"w-proxy","Status":"{{{Status(i)}}}"}}"""),
        static i => Register($$$"""{"Node":"n{{{i}}}","Address":"1.1.1.3"}"""),
        static i => ("/v1/kv/elsewhere", $"{i}"),
        static _ => ("/v1/session/create", """{"Node":"m","NodeChecks":[]}"""),
    ];

    [Fact]
    public async Task A_change_wakes_only_the_watchers_whose_answer_it_changes()
    {
        await using TestServer server = await StartAsync();
        string[][] rows = [.. Table.ReplaceLineEndings("\n").Split('\n').Skip(2).Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))];
        string[] targets = [.. rows.Select(static row => row[0])];

        var woken = new List<int[]>();
        foreach (Func<int, (string, string)> change in s_changes)
            woken.Add(await CountAsync(server, targets, change));

        Assert.Equal(
            rows.Select(static row => string.Join(' ', row)),
            targets.Select((target, i) => $"{target} {string.Join(' ', woken.Select(column => column[i]))}"));
    }

    private static string Status(int i) => i % 2 == 0 ? "critical" : "passing";

    private static (string Target, string Body) Register(string body) => ("/v1/catalog/register", body);

    /// <summary>A watcher is woken when the index is above the one that it was given last.</summary>
    private static async Task<int[]> CountAsync(TestServer server, string[] targets, Func<int, (string Target, string Body)> change)
    {
        int[] woken = new int[targets.Length];
        long[] given = await IndexesAsync(server, targets);
        for (int i = 0; i < 10; i++)
        {
            (string where, string body) = change(i);
            Assert.Equal(200, (await server.PutAsync(where, body)).Status);
            long[] now = await IndexesAsync(server, targets);
            for (int t = 0; t < targets.Length; t++)
                woken[t] += now[t] > given[t] ? 1 : 0;
            given = now;
        }

        return woken;
    }

    private static async Task<long[]> IndexesAsync(TestServer server, string[] targets)
    {
        long[] indexes = new long[targets.Length];
        for (int i = 0; i < targets.Length; i++)
            indexes[i] = (await server.GetAsync(targets[i])).Index;
        return indexes;
    }

    private static async Task<TestServer> StartAsync()
    {
        TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Map = static (routes, services) =>
            {
                CatalogEndpoints.Map(routes);
                HealthEndpoints.Map(routes);
                new SessionEndpoints(TimeSpan.FromSeconds(10), Guid.NewGuid).Map(routes);
                new PreparedQueryEndpoints(Guid.NewGuid).Map(routes);
            },
        });
        foreach (string seed in new[]
        {
            """{"Node":"m","Address":"1.1.1.1","Service":{"Service":"w"},"Check":{"CheckID":"c","ServiceID":"w","Status":"passing"}}""",
            """{"Node":"m","SkipNodeUpdate":true,"Service":{"Service":"w-proxy","Kind":"connect-proxy","Port":1,"Proxy":{"DestinationServiceName":"w"}},"Check":{"CheckID":"p","ServiceID":"w-proxy","Status":"passing"}}""",
            """{"Node":"o","Address":"1.1.1.2","Service":{"Service":"other","Port":999}}""",
        })
            await CatalogServer.RegisterAsync(server, seed);
        foreach (string key in new[] { "a", "d/e" })
            await server.PutAsync($"/v1/kv/{key}", "1");
        return server;
    }
}
