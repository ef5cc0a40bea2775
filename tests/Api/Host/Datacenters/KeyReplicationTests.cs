using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Datacenters;

/// <summary>Whole servers copy a prefix (datacenters 11.1).</summary>
public sealed class KeyReplicationTests
{
    private const string Rule = """{"kv_replication": [{"prefix": "app/", "source_datacenter": "dc1", "destination_prefix": "copy/"}]}""";
    private const string Status = "/v1/operator/kv-replication";

    [Fact]
    public async Task A_read_only_copy_follows_its_source_across_a_change_of_leader()
    {
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc1"));
        HostedAgent source = near.Agents[0];
        await PutAsync(source, new string('v', 400_000), "app/1", "app/2", "app/3", "app/4");
        await using AgentCluster far = await AgentCluster.StartAsync(servers: 3, settings: TwoDatacenters.Settings("dc2", source.Address, Rule));
        HostedAgent leader = await far.LeaderAsync(), copy = far.Agents.First(agent => agent != leader);
        await UntilAsync(copy, Status, "\"Current\":true,\"LagSeconds\":0");
        await UntilKeysAsync(copy, "1", "2", "3", "4");

        Reply refused = await copy.SendAsync("PUT", "/v1/kv/copy/1", "x");
        Assert.Equal((500, "raft apply failed: keys under \"copy/\" are read-only copies (kv_replication): write under \"app/\" in datacenter dc1"), (refused.Status, refused.Body));
        Assert.Equal(500, (await copy.SendAsync("DELETE", "/v1/kv/?recurse")).Status);
        Assert.Equal(409, (await copy.SendAsync("PUT", "/v1/txn", """[{"KV": {"Verb": "delete", "Key": "copy/1"}}]""")).Status);

        await leader.StopAsync();
        await source.SendAsync("DELETE", "/v1/kv/app/2");
        await PutAsync(source, "new", "app/5");
        await UntilKeysAsync(copy, "1", "3", "4", "5");
    }

    [Fact]
    public async Task An_empty_or_rebuilt_source_deletes_nothing_and_a_restored_one_is_followed()
    {
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc1"));
        using var log = new LogLines();
        await using AgentCluster far = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc2"), log: log);
        await PutAsync(far.Agents[0], "v", "copy/local");
        HostedAgent source = near.Agents[0], copy = await far.RestartAloneAsync(TwoDatacenters.Settings("dc2", source.Address, Rule));
        await UntilAsync(copy, Status, "has no keys under");
        await UntilKeysAsync(copy, "local");
        await PutAsync(source, "v", "app/1");
        byte[] archive = (await source.GetAsync("/v1/snapshot")).Bytes;
        await PutAsync(source, "v", "app/2");
        await UntilKeysAsync(copy, "1", "2");

        await source.StopAsync();
        Directory.Delete(near.DataOf(source.Name), recursive: true);
        source = await near.RestartAloneAsync(TwoDatacenters.Settings("dc1", copy.Address));
        await PutAsync(source, "v", "app/3");
        await UntilAsync(copy, Status, "is a new cluster");
        await UntilKeysAsync(copy, "1", "2");

        Assert.Equal(200, (await source.SendAsync("PUT", "/v1/snapshot", archive)).Status);
        await UntilKeysAsync(copy, "1");
        const string Recovered = "replication works again: table=kv:copy/ datacenter=dc1";
        await copy.UntilAsync(() => Task.FromResult(string.Concat(log.All).Contains(Recovered, StringComparison.Ordinal)), Recovered);
    }

    [Fact]
    public async Task A_token_that_loses_a_part_of_the_prefix_deletes_nothing()
    {
        const string Secret = "7c1bb3fa-5b1a-4d5c-9d5a-3f6f3f1f9f02", Management = $"X-Consul-Token: {Secret}";
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc1", more: $$"""{"acl": {"enabled": true, "tokens": {"initial_management": "{{Secret}}"} } }"""));
        await using AgentCluster far = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc2", near.Agents[0].Address, Rule));
        (HostedAgent source, HostedAgent copy) = (near.Agents[0], far.Agents[0]);
        await PutAsync(source, "v", "app/1", "app/2");
        await UntilKeysAsync(copy, "1", "2");

        await source.UntilAsync(async () => (await source.SendAsync("PUT", "/v1/acl/policy", """{"Name": "less", "Rules": "key \"app/2\" { policy = \"deny\" }"}""", Management)).Status == 200, "policy");
        Assert.Equal(200, (await source.SendAsync("PUT", "/v1/acl/token/00000000-0000-0000-0000-000000000002", """{"Policies": [{"Name": "less"}]}""", Management)).Status);
        await PutAsync(source, "v", "app/3");

        await UntilAsync(copy, Status, "may not read all keys under");
        await UntilKeysAsync(copy, "1", "2");
    }

    private static async Task PutAsync(HostedAgent agent, string value, params string[] keys)
    {
        foreach (string key in keys)
            await agent.UntilAsync(async () => (await agent.SendAsync("PUT", $"/v1/kv/{key}", value)).Status == 200, "accepted write");
    }

    private static Task UntilAsync(HostedAgent agent, string path, string text) => agent.UntilAsync(async () => (await agent.GetAsync(path)).Body.Contains(text, StringComparison.Ordinal), text);

    private static Task UntilKeysAsync(HostedAgent agent, params string[] keys) => UntilAsync(agent, "/v1/kv/copy/?keys", JsonSerializer.Serialize(keys.Select(static key => "copy/" + key)));
}
