using Praetor.Core.State.Limits;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host;

/// <summary>Limits on the number of objects, as clients meet them (config 5.13).</summary>
public sealed class StateLimitTests
{
    private const string Register = "/v1/catalog/register";

    [Fact]
    public async Task A_key_beyond_the_limit_is_refused_at_every_agent_until_one_is_deleted()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 3, clients: 1, """{"limits": {"state": {"keys": 9}}}""");
        HostedAgent first = cluster.Agents[0];
        Assert.Equal(200, (await first.SendAsync("DELETE", "/v1/kv/?recurse")).Status);
        foreach (char key in "a12345678")
            await AcceptedAsync(first, $"/v1/kv/{key}", "1");

        foreach (HostedAgent agent in cluster.Agents)
        {
            await RefusedAsync(agent, "keys", "/v1/kv/b", "1");
            await RefusedAsync(agent, "keys", "/v1/txn", """[{"KV": {"Verb": "set", "Key": "b"}}]""");
            await AcceptedAsync(agent, "/v1/kv/a", agent.Name);
        }

        Assert.Equal(200, (await first.SendAsync("DELETE", "/v1/kv/a")).Status);
        await AcceptedAsync(first, "/v1/kv/b", "1");
    }

    [Fact]
    public async Task Each_sort_is_refused_at_its_limit()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: """
            {"limits": {"state": {"nodes": 2, "service_instances": 2, "checks": 2, "sessions": 1, "prepared_queries": 1,
             "config_entries": 5, "tags_per_object": 1, "meta_per_object": 9, "upstreams_per_proxy": 1,
             "intentions_per_destination": 1, "routes_per_gateway": 1}}}
            """);
        HostedAgent agent = cluster.Agents[0];
        await agent.UntilAsync(async () => (await agent.JsonAsync("/v1/health/service/consul")).GetArrayLength() == 1, "the server's node");
        const string Node = """ "Node": "n1", "Address": "127.0.0.1" """;
        static string Route(string name, string gateway) =>
            $$"""{"Kind": "tcp-route", "Name": "{{name}}", "Parents": [{"Name": "{{gateway}}"}], "Services": [{"Name": "a"}]}""";

        await AcceptedAsync(agent, Register, $$$"""{ {{{Node}}}, "Service": {"Service": "a"}, "Check": {"Name": "c"}}""");
        await RefusedAsync(agent, "nodes", Register, """{"Node": "n2", "Address": "127.0.0.1"}""");
        await RefusedAsync(agent, "service_instances", Register, $$$"""{ {{{Node}}}, "Service": {"Service": "b"}}""");
        await RefusedAsync(agent, "checks", Register, $$$"""{ {{{Node}}}, "Check": {"Name": "d"}}""");
        await AcceptedAsync(agent, Register, $$$"""{ {{{Node}}}, "Check": {"Name": "c", "Status": "passing"}}""");
        await RefusedAsync(agent, "tags_per_object", Register, $$$"""{ {{{Node}}}, "Service": {"Service": "a", "Tags": ["x", "y"]}}""");
        string pairs = string.Join(',', Enumerable.Range(0, 10).Select(static i => $"\"k{i}\": \"v\""));
        await RefusedAsync(agent, "meta_per_object", Register, $$"""{ {{Node}}, "NodeMeta": { {{pairs}} } }""");
        await RefusedAsync(agent, "upstreams_per_proxy", Register, $$"""
            { {{Node}}, "Service": {"Service": "a", "Kind": "connect-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "z",
              "Upstreams": [{"DestinationName": "x", "LocalBindPort": 2}, {"DestinationName": "y", "LocalBindPort": 3}]} } }
            """);
        await AcceptedAsync(agent, "/v1/session/create", "{}");
        await RefusedAsync(agent, "sessions", "/v1/session/create", "{}");
        await AcceptedAsync(agent, "/v1/query", """{"Name": "q1", "Service": {"Service": "a"}}""", "POST");
        await RefusedAsync(agent, "prepared_queries", "/v1/query", """{"Name": "q2", "Service": {"Service": "a"}}""", "POST");
        const string Intention = "/v1/connect/intentions/exact?destination=a&source=";
        await AcceptedAsync(agent, Intention + "x", """{"Action": "allow"}""");
        await RefusedAsync(agent, "intentions_per_destination", Intention + "y", """{"Action": "allow"}""");
        await AcceptedAsync(agent, "/v1/config", Route("r1", "g1"));
        await RefusedAsync(agent, "routes_per_gateway", "/v1/config", Route("r2", "g1"));
        for (int i = 2; i < 5; i++)
            await AcceptedAsync(agent, "/v1/config", Route($"r{i}", $"g{i}"));
        await RefusedAsync(agent, "config_entries", "/v1/config", Route("r5", "g5"));
    }

    private static async Task AcceptedAsync(HostedAgent agent, string path, string body, string method = "PUT")
    {
        Reply reply = await agent.SendAsync(method, path, body);
        Assert.True(reply.Status == 200, reply.Body);
    }

    private static async Task RefusedAsync(HostedAgent agent, string limit, string path, string body, string method = "PUT")
    {
        Reply reply = await agent.SendAsync(method, path, body);
        Assert.Contains($"(limits.state.{limit})", reply.Body, StringComparison.Ordinal);
        Assert.Equal(500, reply.Status);
    }
}
