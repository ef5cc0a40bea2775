using System.Text.RegularExpressions;
using Praetor.Tests.Manual;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Datacenters;

/// <summary>Which datacenter answers each endpoint (datacenters 2.6).</summary>
public sealed class EndpointTableTests
{
    private const string OfPrimary = @"^(PUT|POST|DELETE) /v1/(acl/(policy|role)|config|connect/intentions)";

    /// <summary>These ignore the parameter. All others follow it, so a new endpoint does unless it is named here.</summary>
    private const string OfThisOne = @"/v1/(operator/move|"
        + @"agent/(?!connect/ca/roots)|catalog/(de)?register|internal/service-virtual-ip|\w+/datacenters|event/list|"
        + @"\w+/keyring|peering|openapi|internal/mesh/(node|mark)|internal/ui/(metrics-|local-checks))";

    /// <summary>These would end the agent, or never end.</summary>
    private const string NotAsked = "/v1/agent/(leave|monitor|metrics/stream)";

    /// <summary>A server of dc2 knows a dc3 that is dead, and no primary. So the error tells where it sent a request.</summary>
    [Fact]
    public async Task Every_endpoint_goes_to_the_named_datacenter_to_the_primary_or_stays()
    {
        const string Settings = """{"primary_datacenter": "dc1", "acl": {"enabled": true, "down_policy": "allow", "enable_token_replication": true}}""";
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, clients: 1, TwoDatacenters.Settings("dc2", more: Settings));
        HostedAgent server = near.Agents[0];
        await using (await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc3", server.Address)))
            await server.UntilAsync(async () => (await server.GetAsync("/v1/status/leader?dc=dc3")).Status == 200, "dc3");
        await server.UntilAsync(async () => (await server.GetAsync("/v1/agent/members?wan=1")).Body.Contains("\"Status\":4", StringComparison.Ordinal), "failure of dc3");
        string[] routes = [.. ApiContract.RoutesOf(await server.JsonAsync("/v1/openapi.json"))
            .Select(static route => $"{route.Method} {route.Path}").Where(static route => !Regex.IsMatch(route, NotAsked))];
        var wrong = new List<string>();

        foreach ((HostedAgent agent, string route) in near.Agents.SelectMany(agent => routes.Select(route => (agent, route))))
        {
            string[] parts = route.Replace("{rest}", "a/b", StringComparison.Ordinal).Split(' ');
            Reply reply = await agent.SendAsync(parts[0], $"{parts[1]}?dc=dc3", parts[0] == "GET" ? null : """{"Kind": "service-defaults", "Name": "a"}""");
            string went = reply.Body switch { "Remote DC has no server currently reachable" => "dc3", "No path to datacenter" => "dc1", _ => "dc2" };
            string expected = Regex.IsMatch(route, OfPrimary) ? "dc1" : Regex.IsMatch(route, OfThisOne) || (route == "PUT /v1/session/create" && !agent.IsServer) ? "dc2" : "dc3";
            if (went != expected)
                wrong.Add($"{agent.Name} {route}: {went}, not {expected}: {reply.Status} {reply.Body}");
        }

        Assert.True(routes.Length > 150 && wrong.Count == 0, string.Join('\n', wrong));
    }
}
