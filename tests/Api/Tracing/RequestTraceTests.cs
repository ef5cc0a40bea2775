using Praetor.Tests.Host;
using Praetor.Tests.Host.Datacenters;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tracing;

/// <summary>
/// dc1 has three servers that trace on demand. dc2 has one server that traces everything, a client agent c1 that traces on demand, and c2 without traces.
/// </summary>
public sealed class TracedDatacenters : IAsyncLifetime
{
    internal TestCollector Collector { get; private set; } = null!;

    internal AgentCluster Near { get; private set; } = null!;

    internal AgentCluster Far { get; private set; } = null!;

    internal LogLines Log { get; } = new();

    public async ValueTask InitializeAsync()
    {
        Collector = await TestCollector.StartAsync();
        Near = await AgentCluster.StartAsync(servers: 3, settings: Traces(Collector.Url, 0), log: Log);
        Far = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc2", Near.Agents[0].Address, Traces(Collector.Url, 1)));
        await Far.AddAsync(isServer: false, settings: Traces(Collector.Url, 0));
        await Far.AddAsync(isServer: false, settings: Traces("", 0));
        await Far.WaitUntilWholeAsync();
        await Near.Agents[0].UntilAsync(() => Task.FromResult(Log.All.Any(static line => line.Contains("a higher feature level", StringComparison.Ordinal))), "feature level");
        await Near.Agents[0].UntilAsync(async () => (await Near.Agents[0].GetAsync("/v1/kv/whole/s1?dc=dc2")).Status == 200, "way to dc2");
    }

    public async ValueTask DisposeAsync()
    {
        await Far.DisposeAsync();
        await Near.DisposeAsync();
        await Collector.DisposeAsync();
    }

    private static string Traces(string url, int ratio) =>
        $$"""{"limits": {"kv_max_value_size": 600000}, "telemetry": {"traces": {"endpoint": "{{url}}", "sample_ratio": {{ratio}}, "headers": {"Key": "{{TestCollector.Key}}"} } } }""";
}

/// <summary>Traces of whole agents, as a collector receives them (config 5.11).</summary>
public sealed class RequestTraceTests(TracedDatacenters world) : IClassFixture<TracedDatacenters>
{
    private const string Caller = "00000000000000ca";
    private const string Write = "write (apply, commit, log append and sync)";
    private const string FarPut = $"s1.dc2 PUT /v1/kv/* ({Write})";

    private readonly string _trace = Guid.NewGuid().ToString("N");

    private HostedAgent Server => world.Near.Agents[0];

    [Theory]
    [InlineData("s1", FarPut)]
    [InlineData("c1", $"c1.dc2 PUT /v1/kv/* (forward to server ({FarPut}))")]
    [InlineData("c2", FarPut)]
    public Task A_write_is_traced_from_the_first_agent_with_traces_to_the_disk(string name, string expected) =>
        AssertTraceAsync(world.Far.Agents.Single(agent => agent.Name == name), "PUT", "/v1/kv/a", expected);

    [Fact]
    public async Task All_pieces_of_a_large_value_are_one_span()
    {
        await world.Far.Agents[0].SendAsync("PUT", "/v1/kv/large", new string('x', 600_000), Header(_trace));

        await TestCollector.UntilAsync($"s1.dc2 PUT /v1/kv/* ({Write}, write pieces)", () => world.Collector.Tree(_trace, Caller));
    }

    [Fact]
    public async Task A_write_on_a_follower_is_traced_on_the_leader()
    {
        HostedAgent leader, follower;
        string trace, term;
        // An election on a busy machine changes the way of the write.
        do
        {
            (trace, term) = (Guid.NewGuid().ToString("N"), await TermAsync());
            leader = await world.Near.LeaderAsync();
            follower = world.Near.Agents.First(agent => agent != leader);
            await follower.GetAsync("/v1/kv/a?consistent");
            await follower.SendAsync("PUT", "/v1/kv/a", "v", Header(trace));
        }
        while (term != await TermAsync());

        await TestCollector.UntilAsync($"{follower.Name}.dc1 PUT /v1/kv/* (forward to leader ({leader.Name}.dc1 write for follower ({Write})))", () => world.Collector.Tree(trace, Caller));

        async Task<string> TermAsync()
        {
            await Server.GetAsync("/v1/kv/a?consistent");
            return (await Server.JsonAsync("/v1/agent/self")).GetProperty("Stats").GetProperty("raft").GetProperty("term").ToString();
        }
    }

    [Theory]
    [InlineData("PUT", "/v1/kv/a?dc=dc2", $"s1.dc1 PUT /v1/kv/* (forward to datacenter ({FarPut}))")]
    [InlineData("GET", "/v1/snapshot?dc=dc2&stale", "s1.dc1 GET /v1/snapshot (forward to datacenter (s1.dc2 GET /v1/snapshot))")]
    [InlineData("GET", "/v1/catalog/services?dc=*&stale", "s1.dc1 GET /v1/catalog/services (ask server (s1.dc1 GET /v1/catalog/services), ask server (s1.dc2 GET /v1/catalog/services))")]
    public Task A_trace_continues_in_another_datacenter(string method, string target, string expected) => AssertTraceAsync(Server, method, target, expected);

    [Theory]
    [InlineData("consistent", "wait for read index")]
    [InlineData("stale&index=999999&wait=10ms", "wait for change")]
    public Task The_wait_of_a_read_is_a_span(string query, string wait) => AssertTraceAsync(Server, "GET", $"/v1/kv/a?{query}", $"s1.dc1 GET /v1/kv/* ({wait})");

    [Fact]
    public async Task A_server_samples_only_requests_that_no_agent_has_decided_on()
    {
        await world.Far.Agents[1].GetAsync("/v1/status/peers");
        await world.Far.Agents[2].GetAsync("/v1/status/leader");

        await TestCollector.UntilAsync("GET /v1/status/leader", () => string.Concat(world.Collector.Spans.Select(static span => span["name"]).Where(static name => name.Contains("/status/", StringComparison.Ordinal))));
    }

    [Fact]
    public async Task A_failed_request_is_marked_and_its_log_line_names_the_trace()
    {
        await AssertTraceAsync(Server, "GET", "/v1/kv/a?dc=nowhere", "s1.dc1 GET /v1/kv/*");

        Assert.Equal(2, (int?)world.Collector.Spans.Single(span => span["traceId"] == _trace).Json["status"]?["code"]);
        Assert.Contains(world.Log.All, line => line.Contains("Request error", StringComparison.Ordinal) && line.Contains($"trace_id={_trace}", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("PUT", "/v1/kv/secret?token=secret", FarPut)]
    [InlineData("PUT", "/v1/kv/a?cas=secret", "s1.dc2 PUT /v1/kv/*")]
    [InlineData("secret", "/secret", "s1.dc2 HTTP")]
    public async Task Spans_hold_no_text_of_the_client(string method, string target, string expected)
    {
        await AssertTraceAsync(world.Far.Agents[0], method, target, expected);

        Assert.All(world.Collector.Spans, static span => Assert.DoesNotContain("secret", span.Json.ToJsonString(), StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public async Task The_agent_does_not_show_the_headers_for_the_collector() =>
        Assert.DoesNotContain(TestCollector.Key, (await Server.JsonAsync("/v1/agent/self")).ToString(), StringComparison.Ordinal);

    private static string Header(string trace) => $"traceparent: 00-{trace}-{Caller}-01";

    private async Task AssertTraceAsync(HostedAgent agent, string method, string target, string expected)
    {
        await agent.SendAsync(method, target, method == "PUT" ? "secret" : null, Header(_trace));
        await TestCollector.UntilAsync(expected, () => world.Collector.Tree(_trace, Caller));
    }
}
