using System.Text.Json;
using Praetor.Tests.Host.Peering;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Datacenters;

/// <summary>dc1 is lost, and dc2 becomes the primary (datacenters 11.3).</summary>
public sealed class NewPrimaryTests(Federated cluster) : IClassFixture<Federated>
{
    private const string Roots = "/v1/connect/ca/roots";

    [Fact]
    public async Task Rights_entries_and_certificates_go_on_and_the_old_primary_returns_as_a_secondary()
    {
        await WriteAsync(cluster.Primary, "before");
        JsonElement old = Json(await UntilAsync(cluster.Primary, Roots, "RootCert"));
        string oldId = old.GetProperty("ActiveRootID").GetString()!;
        foreach (HostedAgent agent in cluster.All)
        {
            await UntilWrittenAsync(agent, "before");
            await UntilAsync(agent, Roots, oldId);
        }

        await cluster.Copying.UntilAsync(async () => await cluster.Copying.JsonAsync("/v1/acl/replication") is var status
            && status.GetProperty("ReplicatedTokenIndex").GetInt64() > 0 && status.GetProperty("ReplicatedIndex").GetInt64() > 0, "copied tokens");

        await cluster.Primary.StopAsync();
        HostedAgent primary = await cluster.RestartAsync(2, primary: "dc2");
        JsonElement roots = Json(await UntilAsync(primary, Roots, "\"Active\":false"));
        await WriteAsync(await cluster.RestartAsync(3, primary: "dc2"), "after");
        await cluster.RestartAsync(1, primary: "dc2");

        Assert.Equal(403, (await primary.SendAsync("PUT", "/v1/acl/bootstrap")).Status);
        Assert.Equal(old.GetProperty("TrustDomain").GetString(), roots.GetProperty("TrustDomain").GetString());
        foreach (HostedAgent agent in cluster.All)
        {
            await UntilWrittenAsync(agent, "after");
            await UntilWrittenAsync(agent, "before");
            Assert.Contains(oldId, await UntilAsync(agent, Roots, $"\"ActiveRootID\":\"{roots.GetProperty("ActiveRootID")}\""), StringComparison.Ordinal);
            Assert.True(ReplicationTests.IsTrusted(await UntilAsync(agent, "/v1/agent/connect/ca/leaf/web", "CertPEM"), roots), "the new root does not prove a new certificate");
        }
    }

    [Fact]
    public async Task A_former_primary_deletes_its_exports_and_not_those_of_the_new_one()
    {
        const string Exports = "/v1/config/exported-services/default";
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc1"));
        await using AgentCluster far = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc2", more: """{"primary_datacenter": "dc2"}"""));
        await Task.WhenAll(near.Agents[0].ExportWebAsync("p"), far.Agents[0].ExportWebAsync("p"));
        HostedAgent former = await far.RestartAloneAsync(TwoDatacenters.Settings("dc2", near.Agents[0].Address, """{"primary_datacenter": "dc1"}"""));
        await former.UntilBodyAsync($"{Exports}?dc=dc1", "web");

        foreach ((string query, int status, int here, int there) in new[] { ("?dc=dc9", 500, 200, 200), ("", 200, 404, 200), ("?dc=dc1", 200, 404, 404) })
            Assert.Equal((status, here, there), ((await former.SendAsync("DELETE", Exports + query)).Status, (await former.GetAsync(Exports)).Status, (await near.Agents[0].GetAsync(Exports)).Status));
    }

    private static JsonElement Json(string text) => JsonDocument.Parse(text).RootElement;

    private static async Task WriteAsync(HostedAgent agent, string name)
    {
        await agent.UntilAsync(async () => (await agent.SendAsync("PUT", "/v1/config", $$"""{"Kind": "service-defaults", "Name": "{{name}}"}""", Federated.Management)).Status == 200, "written entry");
        await agent.UntilAsync(async () => (await agent.SendAsync("PUT", "/v1/acl/policy", $$"""{"Name": "{{name}}"}""", Federated.Management)).Body.Contains(name, StringComparison.Ordinal), "written policy");
    }

    private static async Task UntilWrittenAsync(HostedAgent agent, string name)
    {
        await UntilAsync(agent, $"/v1/config/service-defaults/{name}", name);
        await UntilAsync(agent, $"/v1/acl/policy/name/{name}", name);
    }

    private static async Task<string> UntilAsync(HostedAgent agent, string path, string text)
    {
        Reply? reply = null;
        await agent.UntilAsync(async () => (reply = await agent.SendAsync("GET", path, header: Federated.Management)).Status == 200 && reply.Body.Contains(text, StringComparison.Ordinal), $"{text} in {path}");
        return reply!.Body;
    }
}
