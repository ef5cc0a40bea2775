using System.Text.Json;
using Praetor.Api.Http.Fairness;
using Praetor.Core.Fairness;
using Praetor.Tests.Host;
using Praetor.Tests.Support;

namespace Praetor.Tests.Fairness;

/// <summary>Floods of whole agents, with limits so low that a slow machine reaches them (http-core 1.8).</summary>
[Slow]
public sealed class FloodedAgentTests
{
    private const string Secret = "3f0c1d52-7a41-4be0-9a55-0d6a2c9e71b4";
    private const string Token = $"X-Consul-Token: {Secret}";
    private const string Settings = $$"""{"acl": {"enabled": true, "default_policy": "allow", "tokens": {"initial_management": "{{Secret}}"} } }""";

    [Fact]
    public async Task Only_a_route_that_checks_a_token_makes_a_client_of_it()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 1, Settings);
        foreach (HostedAgent agent in cluster.Agents)
        {
            await agent.UntilAsync(async () => (await agent.SendAsync("GET", "/v1/kv/none", header: Token)).Status == 404 && HasOwnAccount("GET /v1/kv/"), "an account");
            for (int i = 0; i < 5; i++)
                Assert.Equal(200, (await agent.SendAsync("GET", "/v1/catalog/datacenters", header: $"X-Consul-Token: invented{i}")).Status);
            Assert.False(HasOwnAccount("GET /v1/catalog/datacenters"));

            bool HasOwnAccount(string route) => agent.Host.Clients.Rows().Exists(row => row.Usage.Route == route && row.Client.Accessor != "(unknown)");
        }
    }

    [Theory]
    [InlineData(1, 0, false)]
    [InlineData(3, 1, false)]
    [InlineData(1, 1, true)]
    public async Task A_flood_is_slowed_without_a_refusal_and_top_names_it(int servers, int clients, bool isSlowedByClientAgent)
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers, clients, Settings);
        HostedAgent asked = cluster.Agents[^1];
        Reply self = null!;
        await asked.UntilAsync(async () => (self = await asked.SendAsync("GET", "/v1/acl/token/self", header: Token)).Status == 200, "the token");
        using var token = JsonDocument.Parse(self.Body);
        HostedAgent[] judges = [.. cluster.Agents.Where(agent => agent.IsServer != isSlowedByClientAgent)];
        // No wait for a thread is tolerated.
        var limits = new FloodLimits(0.05) { ToleratedWaiting = 1e-9, ToleratedThreadWait = TimeSpan.Zero };
        foreach (HostedAgent agent in judges)
            agent.Host.Clients.Limits = limits with { Period = TimeSpan.FromMilliseconds(150) };

        bool isOver = false;
        Task flood = Task.WhenAll(Enumerable.Range(0, 48).Select(async _ =>
        {
            while (!isOver)
                Assert.Equal(200, (await asked.SendAsync("PUT", "/v1/kv/flood", new string('x', 5000), Token)).Status);
        }));
        await asked.UntilAsync(async () =>
        {
            Assert.Equal(404, (await asked.GetAsync("/v1/kv/calm?stale")).Status);
            return isOver = judges.Any(static agent => agent.Host.Clients.Rows().Exists(IsSlowedWriter));
        }, "slowed writer");
        await flood;

        foreach (string renewal in new[] { "session/renew/none", "agent/check/pass/none", "kv/lease?ttl=1m", "catalog/register" })
            Assert.NotEqual(429, (await asked.SendAsync("PUT", $"/v1/{renewal}", "{}", Token)).Status);
        // A request is counted after its answer is sent.
        await asked.UntilAsync(async () => (await asked.GetAsync("/v1/agent/top?limit=100")).Body.Contains("catalog/register", StringComparison.Ordinal), "row of the last request");
        string top = "";
        foreach (HostedAgent agent in cluster.Agents)
            top += (await agent.RunAsync("top", "-local", "-limit=100")).Output;
        Assert.Matches($@"{asked.Name} +{token.RootElement.GetProperty("AccessorID")} +PUT /v1/kv/ +ordinary( +[0-9.]+){{4}} +0 ", top);
        Assert.All(["renew/ +urgent", "pass/ +urgent", "kv/ +lease", "register +lease"], row => Assert.Matches(row, top));
        Assert.DoesNotContain(Secret, top, StringComparison.Ordinal);
        Assert.StartsWith("Clients of s", (await asked.RunAsync("top")).Output, StringComparison.Ordinal);
    }

    private static bool IsSlowedWriter(TopRow row) => row is { Usage.Route: "PUT /v1/kv/", Client.Throttle: not null };
}
