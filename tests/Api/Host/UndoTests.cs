using Praetor.Tests.Host.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host;

/// <summary>A wrong delete is undone with whole agents (http-core 5.6, cli 8.10).</summary>
public sealed class UndoTests
{
    [Fact]
    public async Task A_deleted_prefix_comes_back_through_a_client_agent_after_a_restart_of_the_server()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1);
        HostedAgent client = cluster.Agents[1];
        await client.SendAsync("PUT", "/v1/kv/shop/binary?flags=18446744073709551615", [0, 255, 128]);
        await client.SendAsync("PUT", "/v1/kv/shop/color", "first");
        await client.SendAsync("PUT", "/v1/kv/shop/color", "old");
        await client.SendAsync("DELETE", "/v1/kv/shop/?recurse");
        await client.SendAsync("PUT", "/v1/kv/shop/color", "newer");
        await cluster.RestartAsync(cluster.Agents[0]);
        await cluster.WaitUntilWholeAsync();
        string before = await BeforeAsync(client);
        await ForgetAsync(client);

        (int code, string export, string error) = await client.RunAsync("kv", "export", $"-at={before}", "shop/");
        (_, string imported, _) = await client.RunAsync("kv", "import", "-create-only", export);

        Assert.Equal((0, "", "Imported: shop/binary\nSkipped: shop/color\n"), (code, error, imported));
        Reply binary = await client.GetAsync("/v1/kv/shop/binary");
        Assert.Contains("\"Flags\":18446744073709551615,\"Value\":\"AP+A\"", binary.Body, StringComparison.Ordinal);
        Assert.Equal("newer", (await client.GetAsync("/v1/kv/shop/color?raw")).Body);
    }

    [Fact]
    public async Task The_commands_say_through_a_client_agent_that_a_delete_did_not_fit_the_history()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, """{"history": {"max_bytes": "1MB"}}""");
        HostedAgent client = cluster.Agents[1];
        for (int i = 0; i < 4; i++)
            await client.SendAsync("PUT", $"/v1/kv/shop/{i}", new string('v', 300_000));
        await client.SendAsync("DELETE", "/v1/kv/shop/?recurse");
        string before = await BeforeAsync(client);
        await ForgetAsync(client);

        (int code, string export, string error) = await client.RunAsync("kv", "export", $"-at={before}", "shop/");

        Assert.Equal((0, 3), (code, export.Split("\"key\"").Length - 1));
        Assert.StartsWith("Warning: This export may be incomplete", error, StringComparison.Ordinal);
        Assert.Contains("may have had more keys", (await client.RunAsync("kv", "history", "shop/")).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("read", 403)]
    [InlineData("list", 200)]
    public async Task The_past_of_a_prefix_needs_the_right_to_list_where_the_present_does(string policy, int status)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync("""{"acl": {"enable_key_list_policy": true}}""");
        string token = await agent.TokenAsync($$"""key_prefix "ready" { policy = "{{policy}}" }""");
        long index = (await agent.SendAsync("root", "GET", "/v1/kv/ready")).Index;

        foreach (string query in new[] { "deleted", $"recurse&at={index}", $"keys&at={index}" })
            Assert.Equal(status, (await agent.SendAsync(token, "GET", $"/v1/kv/ready?{query}")).Status);
    }

    /// <summary>The first cell of the first row of <c>kv history</c>.</summary>
    private static async Task<string> BeforeAsync(HostedAgent agent) =>
        (await agent.RunAsync("kv", "history", "shop/")).Output.Split('\n')[1].Split(' ')[0];

    /// <summary>Makes more writes than the memory of a server keeps.</summary>
    private static Task ForgetAsync(HostedAgent agent) =>
        Parallel.ForAsync(0, 1100, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (i, _) =>
            Assert.Equal(200, (await agent.SendAsync("PUT", $"/v1/kv/filler/{i}", "")).Status));
}
