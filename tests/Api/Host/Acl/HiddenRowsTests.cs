using System.Text.Json;
using Praetor.Tests.Cli;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Acl;

/// <summary>Commands say on standard error that rights have left rows out (cli 5.2).</summary>
public sealed class HiddenRowsTests
{
    private const string LeftOut = "What it may not read is left out.";

    private static readonly string[] s_lists =
    [
        "members", "catalog nodes", "catalog nodes -service=web", "catalog services", "catalog services -node=s1", "kv export",
        "kv get -recurse", "kv get -keys", "intention list", "config list -kind=service-defaults", "config list -kind=service-intentions",
        "maint", "watch -type=nodes", "watch -type=services", "watch -type=service -service=web", "watch -type=checks",
        "watch -type=keyprefix -prefix=re",
    ];

    [Fact]
    public async Task Without_a_token_every_list_names_the_right_that_it_needs()
    {
        await using GuardedAgent agent = await FilledAsync();

        foreach (string list in s_lists)
            Assert.Matches($@"{LeftOut} Pass one with \w+:read.* in -token or CONSUL_HTTP_TOKEN\.\n$", await ErrorOfAsync(agent, list));
        Assert.Equal(
            (0, "[]\n", $"Your token may not read every key. {LeftOut} Pass one with key:read in -token or CONSUL_HTTP_TOKEN.\n"),
            await agent.Server.RunAsync("kv", "export"));
    }

    [Fact]
    public async Task Without_a_token_a_list_does_not_tell_whether_rows_exist()
    {
        await using GuardedAgent agent = await FilledAsync();

        Assert.Equal(await agent.Server.RunAsync("kv", "export", "none"), await agent.Server.RunAsync("kv", "export", "ready"));
    }

    [Fact]
    public async Task A_token_that_lacks_rights_is_told_of_each_list_that_has_lost_rows()
    {
        await using GuardedAgent agent = await FilledAsync();
        string token = await agent.TokenAsync("""key_prefix "other" { policy = "read" }""");

        foreach (string list in s_lists)
            Assert.EndsWith($"{LeftOut}\n", await ErrorOfAsync(agent, $"{list} -token={token}"), StringComparison.Ordinal);
        Assert.Equal("", await ErrorOfAsync(agent, $"kv export -token={token} none"));
    }

    [Fact]
    public async Task A_token_that_sees_all_is_told_nothing()
    {
        await using GuardedAgent agent = await FilledAsync();

        foreach (string list in s_lists)
            Assert.Equal("", await ErrorOfAsync(agent, $"{list} -token=root"));
    }

    [Fact]
    public async Task A_default_token_that_sees_all_is_told_nothing()
    {
        await using GuardedAgent agent = await FilledAsync();
        await agent.StoreAsync("PUT", "/v1/agent/token/default", """{"Token":"root"}""");

        foreach (string list in s_lists)
            Assert.Equal("", await ErrorOfAsync(agent, list));
    }

    [Fact]
    public async Task An_anonymous_caller_is_told_nothing_of_a_prefix_that_it_may_read()
    {
        await using GuardedAgent agent = await FilledAsync();
        string policy = await agent.StoreAsync("PUT", "/v1/acl/policy",
            JsonSerializer.Serialize(new { Name = "open", Rules = """key_prefix "re" { policy = "read" }""" }));
        await agent.StoreAsync("PUT", "/v1/acl/token/00000000-0000-0000-0000-000000000002", $$"""{"Policies":[{"ID":"{{policy}}"}]}""");

        Assert.Equal((0, "ready:yes\n", ""), await agent.Server.RunAsync("kv", "get", "-recurse", "re"));
    }

    [Fact]
    public async Task An_agent_without_ACLs_hides_nothing_whatever_its_default_policy_is()
    {
        await using AgentCluster cluster = AgentCluster.Empty();
        HostedAgent server = await cluster.AddAsync(isServer: true, expect: 1, """{"acl": {"default_policy": "deny"}}""");

        Assert.Equal("", (await server.RunAsync("members")).Error);
    }

    [Fact]
    public async Task A_list_costs_one_request_where_the_default_does_not_deny()
    {
        await using var agent = new FakeAgent();

        await new TestConsole(("CONSUL_HTTP_ADDR", agent.Address)).RunAsync("kv", "export");

        Assert.Equal(["GET /v1/kv/?recurse"], agent.Requests);
    }

    [Fact]
    public async Task A_policy_whose_comment_hides_rules_keeps_its_meaning_and_its_reader_is_warned()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        const string Rules = "key \"a\" { policy = \"read\" }\r# more\rkey \"ready\" { policy = \"read\" }";
        string id = await agent.StoreAsync("PUT", "/v1/acl/policy", JsonSerializer.Serialize(new { Name = "old", Rules }));

        Assert.Equal(403, (await agent.SendAsync(await agent.TokenAsync(Rules), "GET", "/v1/kv/ready")).Status);
        Assert.StartsWith("Warning: rules: the comment at 1:29 hides the lines after it",
            await ErrorOfAsync(agent, $"acl policy read -token=root -id={id}"), StringComparison.Ordinal);
    }

    private static async Task<string> ErrorOfAsync(GuardedAgent agent, string line) => (await agent.Server.RunAsync(line.Split(' '))).Error;

    private static async Task<GuardedAgent> FilledAsync()
    {
        GuardedAgent agent = await GuardedAgent.StartAsync();
        await agent.StoreAsync("PUT", "/v1/agent/service/register", """{"Name":"web","Check":{"TTL":"1h"}}""");
        await agent.StoreAsync("PUT", "/v1/config", """{"Kind":"service-defaults","Name":"web"}""");
        await agent.StoreAsync("PUT", "/v1/connect/intentions/exact?source=a&destination=web", """{"Action":"allow"}""");
        await agent.Server.UntilBodyAsync("/v1/catalog/services?token=root", "web");
        return agent;
    }
}
