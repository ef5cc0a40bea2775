using Praetor.Tests.Host;
using static Praetor.Tests.Migration.ClusterPair;

namespace Praetor.Tests.Migration;

/// <summary>What <c>migrate</c> carries between running clusters, and what it refuses (cli 12.1).</summary>
[Slow]
public sealed class MigrateTests
{
    private const string Secret = "5ec2e700-0000-4000-8000-000000000001";
    private const string Nothing = "Migrated: 0 added, 0 changed, 0 removed";

    private const string Objects = $$$"""
        PUT kv/a?flags=18446744073709551615 one
        PUT kv/b two
        PUT catalog/register {"Node":"db1","Address":"10.0.0.1","NodeMeta":{"rack":"1"},"Service":{"Service":"db","Port":1},"Check":{"Name":"up","ServiceID":"db","Status":"passing"}}
        PUT acl/policy {"Name":"reader","Rules":"key \"a\" {policy=\"read\"}"}
        PUT acl/role {"Name":"readers","Policies":[{"Name":"reader"}]}
        PUT acl/token {"AccessorID":"acce5500-0000-4000-8000-000000000001","SecretID":"{{{Secret}}}","Roles":[{"Name":"readers"}]}
        POST query {"Name":"near","Service":{"Service":"db"}}
        PUT config {"Kind":"service-defaults","Name":"db","Protocol":"http"}
        PUT config {"Kind":"ingress-gateway","Name":"door","Listeners":[{"Port":80,"Protocol":"http","Services":[{"Name":"db"}]}]}
        PUT config {"Kind":"service-intentions","Name":"db","Sources":[{"Name":"web","Action":"allow"}]}
        """;

    private const string Session = """PUT session/create {"Node":"db1","NodeChecks":[]}""";

    [Fact]
    public async Task Each_cluster_keeps_its_min_quorum_while_the_other_settings_of_autopilot_are_carried()
    {
        const string Settings = "operator/autopilot/configuration";
        await using ClusterPair pair = await StartAsync();
        await SendAsync(pair.Old, $$"""PUT {{Settings}} {"MaxTrailingLogs":300,"MinQuorum":5}""");
        await SendAsync(pair.New, $$"""PUT {{Settings}} {"MinQuorum":3}""");

        await pair.ForwardAsync();
        string later = await pair.ForwardAsync(), carried = await SendAsync(pair.New, $"GET {Settings}");
        await SendAsync(pair.New, $$"""PUT {{Settings}} {"MaxTrailingLogs":400,"MinQuorum":4}""");
        await pair.BackAsync();

        Assert.Contains(Nothing, later, StringComparison.Ordinal);
        Assert.Contains("300,\"MinQuorum\":3,", carried, StringComparison.Ordinal);
        Assert.Contains("400,\"MinQuorum\":5,", await SendAsync(pair.Old, $"GET {Settings}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_later_run_writes_only_changes_and_deletions()
    {
        await using ClusterPair pair = await StartAsync();
        await SendAsync(pair.Old, $"{Objects}\n{ManyKeys}");
        await pair.ForwardAsync();
        await SendAsync(pair.Old, $$$"""
            PUT kv/a {{{new string('x', 500_000)}}}
            DELETE kv/b
            PUT catalog/deregister {"Node":"db1"}
            PUT catalog/register {"Node":"db2","Address":"10.0.0.2","Service":{"Service":"db"}}
            DELETE acl/token/acce5500-0000-4000-8000-000000000001
            DELETE config/ingress-gateway/door
            """);

        string printed = await pair.ForwardAsync();

        Assert.Contains("Keys sent: 1 of 61\n", printed);
        Assert.Contains("Migrated: 2 added, 1 changed, 6 removed", printed);
        Assert.Equal(500_000, (await SendAsync(pair.New, "GET kv/a?raw")).Length);
        Assert.Equal(403, (await pair.New.SendAsync("GET", "/v1/kv/a", null, $"X-Consul-Token: {Secret}")).Status);
        Assert.Contains(Nothing, await pair.ForwardAsync());
    }

    [Theory]
    [InlineData("release")]
    [InlineData("delete")]
    public async Task A_lock_arrives_without_the_other_keys_also_after_its_session_ended_at_the_target(string behavior)
    {
        await using ClusterPair pair = await StartAsync();
        await SendAsync(pair.Old, $"{Objects}\n{ManyKeys}");
        await pair.ForwardAsync();
        string session = (await SendAsync(pair.Old, $$"""{{Session[..^1]}},"Behavior":"{{behavior}}"}""")).Split('"')[3];
        await SendAsync(pair.Old, $"PUT kv/a?acquire={session} mine");
        Assert.DoesNotContain(session, await pair.ForwardAsync());
        await SendAsync(pair.New, $"PUT session/destroy/{session}");
        string locked = await SendAsync(pair.Old, $"PUT kv/a?acquire={session} later\nGET kv/a");

        Assert.Contains("Keys sent: 1 of 62\n", await pair.ForwardAsync());

        Assert.Equal(locked, await SendAsync(pair.New, "GET kv/a"));
        Assert.Equal("true", (await SendAsync(pair.New, $"PUT kv/a?release={session}")).Trim());
    }

    [Fact]
    public async Task The_way_back_writes_objects_in_a_working_order_and_lists_the_rest()
    {
        await using ClusterPair pair = await StartAsync();
        await pair.ForwardAsync();
        string session = (await SendAsync(pair.New, $"{Objects}\n{Session}")).Split('"')[3];

        Assert.EndsWith($"Not carried:\n  + session {session[..8]}\nMigrated: 12 added, 0 changed, 0 removed\n", await pair.BackAsync(code: 2));

        Assert.Equal("one", (await pair.Old.SendAsync("GET", "/v1/kv/a?raw", null, $"X-Consul-Token: {Secret}")).Body);
        Assert.DoesNotContain("\"new\"", await SendAsync(pair.Old, "GET catalog/nodes"));
        Assert.Contains(Nothing, await pair.BackAsync(code: 2));
    }

    [Fact]
    public async Task The_way_back_carries_more_than_one_transaction_holds_and_can_be_repeated()
    {
        await using ClusterPair pair = await StartAsync();
        await pair.ForwardAsync();
        await SendAsync(pair.New, $"{Objects}\n{ManyKeys}\n{ManyKeys.Replace("many", "more", StringComparison.Ordinal)}");
        await pair.BackAsync();
        await SendAsync(pair.New, $$"""
            PUT kv/a {{new string('x', 500_000)}}
            DELETE kv/more?recurse
            DELETE config/ingress-gateway/door
            PUT catalog/deregister {"Node":"db1"}
            """);

        Assert.EndsWith("Migrated: 0 added, 1 changed, 64 removed\n", await pair.BackAsync());
        Assert.Equal(500_000, (await SendAsync(pair.Old, "GET kv/a?raw")).Length);
    }

    [Fact]
    public async Task The_way_back_carries_named_ports()
    {
        await using ClusterPair pair = await StartAsync();
        await pair.ForwardAsync();
        await SendAsync(pair.New, """
            PUT catalog/register {"Node":"p","Address":"10.0.0.9","Service":{"Service":"p","Ports":[{"Name":"a","Port":7,"Default":true}]}}
            """);

        await pair.BackAsync();

        Assert.Contains("\"ServicePort\":7,\"ServicePorts\":[", await SendAsync(pair.Old, "GET catalog/service/p"));
    }

    [Fact]
    public async Task The_way_back_leaves_out_what_ends_with_a_lease()
    {
        await using ClusterPair pair = await StartAsync();
        await pair.ForwardAsync();
        await SendAsync(pair.New, """
            PUT catalog/register {"Node":"task1","Address":"a","Service":{"Service":"job"},"Lease":"1h"}
            PUT catalog/register {"Node":"task2","Address":"a","Lease":"1h"}
            PUT catalog/register {"Node":"task2","Address":"a","Service":{"Service":"db"}}
            PUT catalog/register {"Node":"mixed","Address":"a","Service":{"Service":"job"},"Check":{"Name":"up","ServiceID":"job"},"Lease":"1h"}
            PUT catalog/register {"Node":"mixed","Address":"a","Service":{"Service":"db"}}
            """);

        string printed = await pair.BackAsync(code: 2);

        Assert.Matches(@"Changes:\n  \+ node mixed\n  \+ service mixed/db\n\w", printed);
        Assert.DoesNotContain("task", await SendAsync(pair.Old, "GET catalog/nodes"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Data_of_the_target_is_overwritten_only_by_force(bool isRepeated)
    {
        await using ClusterPair pair = await StartAsync();
        await SendAsync(pair.Old, "PUT kv/a old");
        if (isRepeated)
            await pair.ForwardAsync();
        await SendAsync(pair.New, "PUT kv/a new");

        Assert.Contains("not by migrate:\n  ~ key a (Value)\n", await pair.ForwardAsync(1));
        await pair.ForwardAsync(0, "-force", "-dry-run");
        Assert.Equal("new", await SendAsync(pair.New, "GET kv/a?raw"));

        await pair.ForwardAsync(0, "-force");
        Assert.Equal("old", await SendAsync(pair.New, "GET kv/a?raw"));
    }

    [Fact]
    public async Task Wrong_addresses_and_weak_tokens_change_nothing()
    {
        await using ClusterPair pair = await StartAsync(), other = await StartAsync();
        await SendAsync(pair.Old, Objects);
        await pair.ForwardAsync();
        await SendAsync(pair.Old, "PUT kv/late x");

        Assert.Contains("cannot read the source: Unexpected response code: 403", await pair.ForwardAsync(1, "-force", $"-from-token={Secret}"));
        Assert.Contains("cannot read the source: Unexpected response code: 403", await pair.ForwardAsync(1, "-from-token=", "-token=old-root"));
        Assert.Contains("cannot read the target: Unexpected response code: 403", await pair.ForwardAsync(1, $"-token={Secret}"));
        Assert.Contains("swapped", await MigrateAsync(pair.New, pair.Old, 1, "-force"));
        Assert.Contains("the same cluster", await MigrateAsync(pair.New, pair.New, 1, "-force"));
        Assert.Contains("data of its own", await MigrateAsync(other.Old, pair.New, 1));
        Assert.Contains("not by migrate:\n  - key late\n", await pair.BackAsync(1));
        Assert.Contains("No path to datacenter", await pair.ForwardAsync(1, "-datacenter=far"));

        Assert.Contains("Migrated: 1 added, 0 changed, 0 removed", await pair.ForwardAsync());
    }

    [Fact]
    public async Task A_cluster_is_filled_through_its_client_agent_and_keeps_its_nodes()
    {
        await using AgentCluster old = await AgentCluster.StartAsync(servers: 1), cluster = await AgentCluster.StartAsync(servers: 3, clients: 1);
        await UntilReadyAsync(old.Agents[0]);
        await UntilReadyAsync(cluster.Agents[0]);
        await SendAsync(cluster.Agents[0], "DELETE kv/whole?recurse");
        await SendAsync(old.Agents[0], ManyKeys);
        await MigrateAsync(old.Agents[0], cluster.Agents[^1]);
        await Task.WhenAll(Enumerable.Range(45, 25).Select(number => SendAsync(old.Agents[0], $"PUT kv/many/{number} y")));

        Assert.Matches("and 5 more\nKeys sent: 25 of 7.\nMigrated: 10 added, 15 changed, 0 removed\n", await MigrateAsync(old.Agents[0], cluster.Agents[^1], 0, "-datacenter=dc1"));

        foreach (HostedAgent agent in cluster.Agents)
        {
            Assert.Equal(70, (await agent.JsonAsync("/v1/kv/many/?keys")).GetArrayLength());
            await agent.UntilAsync(async () => (await agent.GetAsync($"/v1/catalog/node/{agent.Name}")).Body.Contains(agent.Address, StringComparison.Ordinal), "its node");
        }
    }

    [Fact]
    public async Task Required_and_optional_extensions_are_listed()
    {
        const string Lua = """{"Name":"builtin/lua","Arguments":{"Listener":"inbound","Script":"a"}}""";
        const string Gateway = $$$"""{"Kind":"mesh-gateway","Service":"gw","Port":1,"Proxy":{"EnvoyExtensions":[{{{Lua}}}]}}""";
        const string Authz = """ "Name":"builtin/ext-authz","Arguments":{"Config":{"GrpcService":{"Target":{"URI":"localhost:1"}}}}""";
        await using ClusterPair pair = await StartAsync();
        await SendAsync(pair.Old, $$"""
            PUT config {"Kind":"proxy-defaults","Name":"global","EnvoyExtensions":[{ {{Authz}},"Required":true}]}
            PUT catalog/register {"Node":"n","Address":"10.0.0.1","Service":{{Gateway}} }
            """);

        string printed = await pair.ForwardAsync(0, "-dry-run");

        Assert.Contains("close their listeners:\n  proxy-defaults/global: builtin/ext-authz\n", printed);
        Assert.Contains("do not apply:\n  service n/gw: builtin/lua\n", printed);
    }
}
