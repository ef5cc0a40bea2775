using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Views;

/// <summary>Every kind of blocking read sleeps under unrelated writes, at a server and at a client agent (http-core 2.2).</summary>
public sealed class SleepingReadTests : IDisposable
{
    private const int MaxRounds = 30;

    private static readonly string[] s_tables = ["catalog", "kv", "entry", "intention", "session", "acl", "query", "peering", "event"];

    /// <summary>Reads of things called mine, which exist, or none, which do not. Only a write to these concerns them.</summary>
    private static readonly string[] s_ofOneThing = """
        kv/mine/key kv/mine/?recurse kv/mine/?keys kv/none/key kv/none/?recurse kv/none/?keys
        health/service/mine health/service/mine?cached health/service/mine?stale health/service/mine?consistent health/service/none
        health/connect/mine health/connect/none health/checks/mine health/checks/none health/node/mine health/node/none
        health/services?service=mine health/state/warning
        catalog/service/mine catalog/service/none catalog/connect/mine catalog/node/mine catalog/node/none catalog/node-services/mine
        config/service-defaults/mine config/service-defaults/none discovery-chain/mine
        connect/intentions/match?by=destination&name=mine session/info/{session} session/node/mine session/node/none
        acl/policy/name/mine acl/role/name/mine acl/token/{token} query/{query} peering/none event/list?name=mine
        """.Split([' ', '\n']);

    /// <summary>The other reads, with the tables of which any change may concern them.</summary>
    private static readonly (string Tables, string Reads)[] s_ofTables =
    [
        ("", "connect/ca/roots agent/connect/ca/roots agent/connect/ca/leaf/mine acl/token/self acl/auth-methods acl/binding-rules"),
        ("", "health/ingress/mine catalog/gateway-services/mine exported-services config/service-router operator/features"),
        ("", "coordinate/nodes coordinate/node/mine internal/federation-states health/state/critical"),
        ("kv", "kv/?recurse kv/?keys"),
        ("catalog", "catalog/nodes catalog/services health/state/any health/state/passing health/services operator/usage"),
        ("catalog peering", "internal/ui/nodes internal/ui/node/mine internal/ui/catalog-overview"),
        ("catalog peering entry intention", "internal/ui/services"),
        ("entry", "config/service-defaults health/service/mine?merge-central-config"),
        ("intention", "connect/intentions"),
        ("session", "session/list"),
        ("acl", "acl/policies acl/roles acl/tokens"),
        ("query", "query"),
        ("peering", "peerings imported-services"),
        ("event", "event/list"),
    ];

    private readonly Dictionary<string, string> _ids = [];
    private readonly HttpClient _patient = new() { Timeout = TimeSpan.FromMinutes(4) };
    private int _writes;

    public void Dispose() => _patient.Dispose();

    [Fact]
    public async Task A_read_sleeps_until_a_write_concerns_it()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await cluster.Client.UntilBodyAsync("/v1/agent/connect/ca/leaf/mine", "CertPEM");
        await cluster.PutAsync("/v1/kv/nonsense", "a neighbour of none/");
        foreach (string table in s_tables)
            await WriteAsync(cluster, table, "mine");
        List<Watcher> ofOneThing = [.. s_ofOneThing.SelectMany(read => WatchersOf(cluster, read, ""))];
        List<Watcher> all = [.. ofOneThing];
        foreach ((string tables, string reads) in s_ofTables)
            all.AddRange(reads.Split(' ').SelectMany(read => WatchersOf(cluster, read, tables)));

        foreach (string table in s_tables)
            await AssertSleepAsync(cluster, table, all.FindAll(watcher => !watcher.Tables.Contains(table)));
        await cluster.PutAsync("/v1/kv/nonsense", "changed");
        await AssertEndAsync(all.Where(static each => each.Path.Contains("kv/none/?", StringComparison.Ordinal)));
        await AssertSleepAsync(cluster, "kv", ofOneThing);

        foreach (string table in s_tables)
        {
            await WriteAsync(cluster, table, "mine", isLast: true);
            await WriteAsync(cluster, table, "none", isLast: true);
        }

        await AssertEndAsync(ofOneThing);
    }

    private static async Task AssertEndAsync(IEnumerable<Watcher> watchers)
    {
        foreach (Watcher watcher in watchers)
        {
            await watcher.Agent.UntilAsync(() => Task.FromResult(watcher.Wait.IsCompleted), $"end of {watcher}");
            Assert.True((await watcher.Wait).Status is 200 or 404, watcher.ToString());
        }
    }

    /// <summary>
    /// A request that arrives after a write may be answered at once, because the index of its table has risen. But once it waits, it stays.
    /// So the watchers come back until two writes in a row have ended no wait.
    /// </summary>
    private async Task AssertSleepAsync(ViewCluster cluster, string table, List<Watcher> watchers)
    {
        List<Watcher> awake = watchers.FindAll(static each => each.Wait.IsCompleted);
        for (int round = 0, calm = 0; calm < 2; round++)
        {
            Assert.True(round < MaxRounds, $"Writes to {table} wake {string.Join(", ", awake)}");
            foreach (Watcher watcher in awake)
                await watcher.ComeBackAsync(_patient);
            await WriteAsync(cluster, table, "other");
            // A prefix without keys holds its answer back for a second.
            await cluster.Client.GetAsync($"/v1/kv/mine/key?index=999999&wait={(table == "kv" && calm == 1 ? 1100 : 1)}ms");
            awake = watchers.FindAll(static each => each.Wait.IsCompleted);
            calm = awake.Count == 0 ? calm + 1 : 0;
        }
    }

    private Watcher[] WatchersOf(ViewCluster cluster, string read, string tables)
    {
        string path = _ids.Aggregate(
            $"/v1/{read}", static (text, id) => text.Replace($"{{{id.Key}}}", id.Value, StringComparison.Ordinal));
        return [new(cluster.Server, path, tables.Split(' ')), new(cluster.Client, path, tables.Split(' '))];
    }

    private async Task WriteAsync(ViewCluster cluster, string table, string name, bool isLast = false)
    {
        int n = ++_writes;
        bool changes = isLast && name == "mine";
        string unique = name == "other" ? $"other-{n}" : name;
        switch (table)
        {
            case "catalog":
                string status = isLast ? "warning" : "passing";
                await PutAsync("catalog/register", $$"""
                    {"Node": "{{name}}", "Address": "192.0.2.1", "NodeMeta": {"n": "{{n}}"},
                     "Check": {"Name": "c", "ServiceID": "{{name}}", "Status": "{{status}}", "Output": "{{n}}"},
                     "Service": {"Service": "{{name}}", "Port": {{n}}, "Connect": {"Native": true} } }
                    """);
                break;
            case "kv":
                await PutAsync($"kv/{name}/key", $"{n}");
                break;
            case "entry":
                await PutAsync("config", $$"""
                    {"Kind": "service-defaults", "Name": "{{name}}", "Protocol": "{{(isLast ? "http" : "tcp")}}", "Meta": {"n": "{{n}}"} }
                    """);
                break;
            case "intention":
                await PutAsync($"connect/intentions/exact?source=s{n}&destination={name}", """{"Action": "allow"}""");
                break;
            case "session":
                await PutAsync("session/create", $$"""{"Node": "{{name}}", "Checks": []}""", "session");
                if (changes)
                    await PutAsync($"session/destroy/{_ids["session"]}", "");
                break;
            case "acl":
                foreach (string kind in (string[])["policy", "role", "token"])
                {
                    string body = kind == "token"
                        ? $$"""{"Description": "{{n}}"}"""
                        : $$"""{"Name": "{{unique}}", "Description": "{{n}}"}""";
                    await PutAsync(changes ? $"acl/{kind}/{_ids[kind]}" : $"acl/{kind}", body, kind);
                }

                break;
            case "query":
                string query = $$"""{"Name": "{{unique}}", "Service": {"Service": "s{{n}}"} }""";
                await (changes ? PutAsync($"query/{_ids["query"]}", query) : PutAsync("query", query, "query", "POST"));
                break;
            case "peering":
                await PutAsync("peering/token", $$"""{"PeerName": "{{unique}}"}""", method: "POST");
                break;
            default:
                await PutAsync($"event/fire/{name}", "");
                await cluster.Client.UntilBodyAsync($"/v1/event/list?name={name}", name);
                break;
        }

        async Task PutAsync(string path, string body, string? kind = null, string method = "PUT")
        {
            string answer = await cluster.PutAsync($"/v1/{path}", body, method);
            if (kind is not null && !_ids.ContainsKey(kind))
                _ids[kind] = JsonDocument.Parse(answer).RootElement.GetProperty(kind == "token" ? "AccessorID" : "ID").GetString()!;
        }
    }

    private sealed record Watcher(HostedAgent Agent, string Path, string[] Tables)
    {
        public Task<Reply> Wait { get; private set; } = Task.FromResult(new Reply(0, [], []));

        /// <summary>Waits with the index of a wait that has just ended, by a time-out if its index had not risen.</summary>
        public async Task ComeBackAsync(HttpClient patient)
        {
            string read = $"{Path}{(Path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}index=";
            Reply last = await Agent.GetAsync($"{read}{(await Wait).Header("X-Consul-Index") ?? "1"}&wait=1ms");
            Assert.True(last.Header("X-Consul-Index") is not null, $"{this}: {last.Status} {last.Body}");
            Wait = WaitAsync();

            async Task<Reply> WaitAsync()
            {
                string url = $"http://{Agent.Address}:8500{read}{last.Header("X-Consul-Index")}";
                using HttpResponseMessage answer = await patient.GetAsync(url, TestContext.Current.CancellationToken);
                return await Reply.ReadAsync(answer);
            }
        }

        public override string ToString() => $"{Path} at {Agent.Name}";
    }
}
