using System.Net.Sockets;
using System.Text.Json;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Datacenters;

/// <summary>Large values and transactions on every way through whole agents (http-core 5.4).</summary>
public sealed class LargeWriteTests(LargeWriteTests.Agents agents) : IClassFixture<LargeWriteTests.Agents>
{
    /// <summary>Longer than a log entry may be.</summary>
    private static readonly byte[] s_value = RandomBytes.Of(8_500_000, 1);

    [Theory]
    [InlineData(0, "dc1")]
    [InlineData(1, "dc1")]
    [InlineData(2, "dc1")]
    [InlineData(2, "dc2")]
    public async Task Every_agent_writes_and_reads_a_large_value(int number, string datacenter)
    {
        HostedAgent agent = agents.Near.Agents[number];
        string path = $"/v1/kv/{number}?dc={datacenter}";
        byte[] value = s_value[..(700_000 + number)];
        Assert.Equal("true", (await agent.SendAsync("PUT", path, value)).Body);

        Reply raw = await agent.GetAsync($"{path}&raw");
        Assert.Equal(value, raw.Bytes);
        // Only a forwarded stream has no length.
        Assert.Equal(agent.IsServer, raw.Header("Transfer-Encoding") is null);
        foreach (string form in new[] { "pretty", "recurse", "history", $"at={raw.Index}", $"index={raw.Index}&wait=1ms" })
            Assert.Equal(value, (await agent.JsonAsync($"{path}&{form}"))[0].GetProperty("Value").GetBytesFromBase64());
    }

    [Fact]
    public async Task Fairness_counts_the_bytes_of_a_large_value()
    {
        HostedAgent server = agents.Far.Agents[0];
        await server.SendAsync("PUT", "/v1/kv/counted", s_value);

        // Its bytes cost 85 ms.
        await server.UntilAsync(() => Task.FromResult(server.Host.Clients.Rows().Exists(static row => row is { Usage.Route: "PUT /v1/kv/", CostUs: >= 85_000 })), "cost");
    }

    [Fact]
    public async Task The_limit_of_the_server_applies_behind_a_client_agent() => Assert.StartsWith(
        "Request body(9000001 bytes) too large, max size: 9000000 bytes.", (await agents.Client.SendAsync("PUT", "/v1/kv/over", new byte[9_000_001])).Body, StringComparison.Ordinal);

    [Theory]
    [InlineData("dc1")]
    [InlineData("dc2")]
    public async Task A_forwarded_refusal_ends_without_the_rest_of_the_body_and_keeps_the_connection(string datacenter)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(agents.Client.Address, 8500, TestContext.Current.CancellationToken);
        using var connection = new RawConnection(socket);

        await connection.SendAsync($"PUT /v1/kv/refused?ttl=never&dc={datacenter} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 600001\r\n\r\nx");
        Assert.Equal(400, (await connection.ReadReplyAsync()).Status);

        await connection.SendAsync($"{new string('x', 600_000)}GET /v1/kv/refused HTTP/1.1\r\nHost: localhost\r\n\r\n");
        Assert.Equal(404, (await connection.ReadReplyAsync()).Status);
    }

    [Fact]
    public async Task The_bytes_of_a_large_value_count_as_a_cost_of_its_writer()
    {
        HostedAgent server = agents.Far.Agents[0];
        double before = await CostMsAsync();

        await server.SendAsync("PUT", "/v1/kv/costly", s_value);

        await server.UntilAsync(async () => await CostMsAsync() - before >= 80, "the cost");

        async Task<double> CostMsAsync() => (await server.JsonAsync("/v1/agent/top?limit=1000")).GetProperty("Rows").EnumerateArray()
            .Where(row => row.GetProperty("Route").ValueEquals("PUT /v1/kv/") && row.GetProperty("Agent").ValueEquals(server.Name))
            .Sum(static row => row.GetProperty("CPUMilliseconds").GetDouble());
    }

    [Theory]
    [InlineData(2000, "set", 200)]
    [InlineData(2000, "get", 409)]
    [InlineData(2001, "set", 413)]
    public async Task A_long_transaction_writes_all_keys_or_none(int count, string lastVerb, int status)
    {
        string body = JsonSerializer.Serialize(Enumerable.Range(1, count).Select(i => new { KV = new { Verb = i < count ? "set" : lastVerb, Key = $"txn{status}/{i}", Value = new byte[600] } }));
        Assert.Equal(status, (await agents.Client.SendAsync("PUT", "/v1/txn", body)).Status);

        Assert.Equal(status == 200 ? count : 0, (await agents.Client.GetAsync($"/v1/kv/txn{status}/?keys")).Body.Count(static letter => letter == '/'));
    }

    [Fact]
    public async Task A_value_longer_than_a_log_entry_is_copied_to_another_datacenter_and_restored_from_an_archive()
    {
        HostedAgent source = agents.Far.Agents[0];
        Assert.Equal("true", (await source.SendAsync("PUT", "/v1/kv/shared/v", s_value)).Body);
        byte[] archive = (await source.GetAsync("/v1/snapshot")).Bytes;
        await agents.Client.UntilAsync(async () => (await agents.Client.GetAsync("/v1/kv/copy/?keys")).Status == 200, "copy");
        Assert.Equal(s_value, (await agents.Client.GetAsync("/v1/kv/copy/v?raw")).Bytes);

        await source.SendAsync("DELETE", "/v1/kv/shared/v");
        Assert.Equal(200, (await source.SendAsync("PUT", "/v1/snapshot", archive)).Status);
        Assert.Equal(s_value, (await source.GetAsync("/v1/kv/shared/v?raw")).Bytes);
    }

    /// <summary>Two servers and a client agent in dc1, and a server in dc2. Gossip has its usual patience.</summary>
    public sealed class Agents : IAsyncLifetime
    {
        private const string Limits = """
            "limits": {"kv_max_value_size": 9000000, "txn_max_ops": 2000}, "gossip_lan": {"probe_interval": "1s", "probe_timeout": "500ms", "suspicion_mult": 4}
            """;

        internal AgentCluster Near { get; private set; } = null!;

        internal AgentCluster Far { get; private set; } = null!;

        internal HostedAgent Client => Near.Agents[2];

        public async ValueTask InitializeAsync()
        {
            Far = await AgentCluster.StartAsync(servers: 1, settings: $$"""{"datacenter": "dc2", {{Limits}} }""");
            Near = await AgentCluster.StartAsync(servers: 2, clients: 1, $$"""
                {"retry_join_wan": ["{{Far.Agents[0].Address}}"], "kv_replication": [{"prefix": "shared/", "source_datacenter": "dc2", "destination_prefix": "copy/"}], {{Limits}} }
                """);
            foreach (HostedAgent agent in Near.Agents)
                await agent.UntilAsync(async () => (await agent.GetAsync("/v1/status/leader?dc=dc2")).Status == 200, "way to dc2");
        }

        public async ValueTask DisposeAsync()
        {
            await Near.DisposeAsync();
            await Far.DisposeAsync();
        }
    }
}
