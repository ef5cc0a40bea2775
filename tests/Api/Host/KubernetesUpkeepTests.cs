using System.Text.Json;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Core.State.Acl;
using Praetor.Tests.Integrations.Kubernetes;
using static Praetor.Tests.Host.KubernetesTests;

namespace Praetor.Tests.Host;

/// <summary>What the leader of a release of the chart keeps: its tokens and its config entries (kubernetes 5.1, 7).</summary>
public sealed class KubernetesUpkeepTests : IAsyncDisposable
{
    private const string Root = "0f6d2c0e-5b1a-4c58-9f0b-2f4d1a7c9e11";
    private const string OldDns = "1f6d2c0e-5b1a-4c58-9f0b-2f4d1a7c9e11", NewDns = "2f6d2c0e-5b1a-4c58-9f0b-2f4d1a7c9e11";
    private const string Defaults = """{"Kind": "service-defaults", "Name": "web", "Protocol": "http"}""";
    private const string Router = """{"kind": "service-router", "name": "web", "meta": {"a": "b"}, "routes": []}""";

    private readonly KubeApi _api = new();

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task After_a_restore_the_tokens_of_the_Secret_work_and_the_doctor_names_a_replaced_one()
    {
        byte[] snapshot = await SnapshotAsync(OldDns);
        await using AgentCluster cluster = await WithTokensAsync(NewDns, node: "next");
        HostedAgent server = cluster.Agents[0];

        Assert.Equal(200, (await server.SendAsync("PUT", "/v1/snapshot", snapshot)).Status);

        await server.UntilBodyAsync($"/v1/acl/token/self?token={NewDns}", "\"Name\":\"dns\"");
        await server.UntilBodyAsync("/v1/acl/policy/name/dns", "next");
        await UntilFindingAsync(server, $"has replaced still works: \"dns\", with the ID {KeptTokens.AccessorOf(OldDns)}");
    }

    [Fact]
    public async Task A_token_that_was_revoked_before_a_restore_stays_so()
    {
        byte[] snapshot = await SnapshotAsync(OldDns);
        await using AgentCluster cluster = await WithTokensAsync(NewDns, node: "first", metrics: "3f6d2c0e-5b1a-4c58-9f0b-2f4d1a7c9e11");
        HostedAgent server = cluster.Agents[0];
        await server.SendAsync("DELETE", $"/v1/acl/token/{KeptTokens.AccessorOf(NewDns)}");

        Assert.Equal(200, (await server.SendAsync("PUT", "/v1/snapshot", snapshot)).Status);

        // That token would have been created after the revoked one.
        await server.UntilBodyAsync("/v1/acl/tokens", KeptTokens.AccessorOf("3f6d2c0e-5b1a-4c58-9f0b-2f4d1a7c9e11"));
        Assert.Equal(403, (await server.GetAsync($"/v1/acl/token/self?token={NewDns}")).Status);
    }

    [Theory]
    [InlineData("node \"k8s\" {}", "node \"k8s-sync\" {}", true)]
    [InlineData("node \"k8s\" { policy = \"write\" }", "node \"k8s\" { policy = \"read\" }", false)]
    [InlineData("session_prefix \"b-server-\" {}", "session_prefix \"a-server-\" {}", true)]
    [InlineData("node_prefix \"a-server-\" {}", "node \"a-server-0\" {}", false)]
    [InlineData("node_prefix \"\" {}", "", false)]
    [InlineData("service_prefix \"a\" {}", "", false)]
    public void Only_a_rule_with_a_new_name_is_added_to_a_policy(string configured, string policy, bool isAdded) =>
        Assert.Equal(isAdded ? [configured] : [], ChartTokens.MissingLines(configured + "\n", policy));

    [Fact]
    public async Task Entries_are_written_in_an_order_that_works_and_deleted_when_they_leave_the_list()
    {
        await using AgentCluster cluster = await WithEntriesAsync($"[{Router}, {Defaults}]");
        HostedAgent server = cluster.Agents[0];
        await server.UntilBodyAsync("/v1/config/service-router/web", "\"a\":\"b\"");
        await server.SendAsync("PUT", "/v1/config", """{"Kind": "service-defaults", "Name": "by-hand"}""");

        List("[]");

        await server.UntilAsync(async () => (await server.GetAsync("/v1/config/service-defaults/web")).Status == 404, "the deletion");
        Assert.Equal(200, (await server.GetAsync("/v1/config/service-defaults/by-hand")).Status);
    }

    [Theory]
    [InlineData("""[{"Kind": "service-defaults", "Name": "by-hand", "Protocol": "grpc"}, WEB]""", "by-hand was written by someone else")]
    [InlineData("""[{"Kind": "service-defaults", "Name": "web", "Protokol": "tcp"}]""", "service-defaults/web is refused")]
    [InlineData("[WEB, WEB]", "service-defaults/web is listed twice")]
    [InlineData("[", "is no JSON list")]
    [InlineData("[1]", "is no JSON list")]
    [InlineData("""[{"Kind": "a", "kind": "b"}]""", "is no JSON list")]
    public async Task A_bad_list_is_a_finding_and_loses_no_entry(string list, string finding)
    {
        await using AgentCluster cluster = await WithEntriesAsync($"[{Defaults}]");
        HostedAgent server = cluster.Agents[0];
        await server.SendAsync("PUT", "/v1/config", """{"Kind": "service-defaults", "Name": "by-hand"}""");
        string before = (await server.UntilBodyAsync("/v1/config/service-defaults", "http")).Body;

        List(list.Replace("WEB", Defaults, StringComparison.Ordinal));

        await UntilFindingAsync(server, finding);
        Assert.Equal(before, (await server.GetAsync("/v1/config/service-defaults")).Body);
    }

    [Theory]
    [InlineData("deny", 200)]
    [InlineData("allow", 404)]
    public async Task A_misspelt_kind_takes_away_an_allow_but_no_deny(string action, int status)
    {
        string list = $$"""[{"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "web", "Action": "{{action}}"}]}]""";
        await using AgentCluster cluster = await WithEntriesAsync(list);
        await cluster.Agents[0].UntilBodyAsync("/v1/config/service-intentions", action);

        List(list.Replace("intentions", "intention", StringComparison.Ordinal));

        await UntilFindingAsync(cluster.Agents[0], "service-intention/db is refused");
        Assert.Equal(status, (await cluster.Agents[0].GetAsync("/v1/config/service-intentions/db")).Status);
    }

    private void List(string entries) =>
        _api.Objects["configmaps"] = [$$"""{"data": {"entries.json": {{JsonSerializer.Serialize(entries)}} } }"""];

    private Task<AgentCluster> WithEntriesAsync(string entries)
    {
        List(entries);
        return AgentCluster.StartAsync(servers: 1, settings: _api.Settings("config_entries = \"a/b\""));
    }

    private async Task<byte[]> SnapshotAsync(string dns)
    {
        await using AgentCluster earlier = await WithTokensAsync(dns, node: "first");
        return (await earlier.Agents[0].GetAsync("/v1/snapshot")).Bytes;
    }

    private async Task<AgentCluster> WithTokensAsync(string dns, string node, string metrics = "4f6d2c0e-5b1a-4c58-9f0b-2f4d1a7c9e11")
    {
        AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: _api.Settings("stateful_set_pod = \"a/s-0\"") + $$"""

            acl {
              enabled = true, default_policy = "deny", tokens { default = "{{Root}}" }
              initial_tokens = [
                { name = "management", secret = "{{Root}}", management = true },
                { name = "dns", secret = "{{dns}}", rules = "node \"{{node}}\" { policy = \"read\" }" },
                { name = "metrics", secret = "{{metrics}}", rules = "" },
              ]
            }
            """);
        await cluster.Agents[0].UntilBodyAsync("/v1/acl/tokens", "management");
        return cluster;
    }
}
