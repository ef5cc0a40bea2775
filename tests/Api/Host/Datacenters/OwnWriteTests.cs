using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Datacenters;

/// <summary>A client of a secondary datacenter sees what it has written to the primary (datacenters 4.1).</summary>
public sealed class OwnWriteTests(Secondary sites) : IClassFixture<Secondary>
{
    /// <summary>More than the burst of rounds that replication makes by itself.</summary>
    private const int Rounds = 8;

    private const string Root = Secondary.AsRoot;

    public static TheoryData<int> Agents => [0, 1, 2];

    [Theory]
    [MemberData(nameof(Agents))]
    public async Task A_policy_and_a_role_are_there_after_their_creation_and_gone_after_their_deletion(int at)
    {
        HostedAgent agent = sites.Agents[at];
        for (int i = 0; i < Rounds; i++)
        {
            string kind = i % 2 == 0 ? "policy" : "role";
            string id = TextOf(await WriteAsync(agent, "PUT", $"/v1/acl/{kind}", $$"""{"Name": "own-{{at}}-{{i}}"}"""), "ID");
            Assert.Equal(200, (await agent.SendAsync("GET", $"/v1/acl/{kind}/{id}", header: Root)).Status);

            await WriteAsync(agent, "DELETE", $"/v1/acl/{kind}/{id}");
            Assert.Equal(404, (await agent.SendAsync("GET", $"/v1/acl/{kind}/{id}", header: Root)).Status);
        }
    }

    [Fact]
    public async Task No_policy_that_is_appended_to_a_token_is_lost()
    {
        string accessor = TextOf(await WriteAsync(sites.Client, "PUT", "/v1/acl/token", "{}"), "AccessorID");
        for (int i = 0; i < Rounds; i++)
        {
            await WriteAsync(sites.Client, "PUT", "/v1/acl/policy", $$"""{"Name": "appended-{{i}}"}""");
            string[] words = ["acl", "token", "update", $"-token={Secondary.Secret}", $"-accessor-id={accessor}"];
            Assert.Equal(0, (await sites.Client.RunAsync([.. words, $"-append-policy-name=appended-{i}"])).Code);
        }

        Reply token = await sites.Primary.SendAsync("GET", $"/v1/acl/token/{accessor}", header: Root);
        Assert.Equal(Rounds, JsonDocument.Parse(token.Bytes).RootElement.GetProperty("Policies").GetArrayLength());
    }

    [Fact]
    public async Task An_intention_reads_back_as_it_was_just_written()
    {
        const string Path = "/v1/connect/intentions/exact?source=web&destination=db";
        for (int i = 0; i < Rounds; i++)
        {
            string action = i % 2 == 0 ? "allow" : "deny";
            await WriteAsync(sites.Client, "PUT", Path, $$"""{"Action": "{{action}}"}""");

            Assert.Equal(action, TextOf(await sites.Client.SendAsync("GET", Path, header: Root), "Action"));
        }
    }

    [Fact]
    public async Task A_check_and_set_takes_the_index_of_the_copy_once()
    {
        await WriteAsync(sites.Client, "PUT", "/v1/config", Entry("copied", "tcp"));
        long shown = await IndexOfAsync("copied");

        Reply first = await WriteAsync(sites.Client, "PUT", $"/v1/config?cas={shown}", Entry("copied", "http"));
        Reply second = await WriteAsync(sites.Client, "PUT", $"/v1/config?cas={shown}", Entry("copied", "grpc"));
        Reply deletion = await WriteAsync(sites.Client, "DELETE", $"/v1/config/service-defaults/copied?cas={await IndexOfAsync("copied")}");

        Assert.Equal(("true", "false", "true"), (first.Body, second.Body, deletion.Body));
    }

    [Theory]
    [InlineData("plain", "")]
    [InlineData("named", "&dc=dc1")]
    public async Task A_check_and_set_also_takes_the_index_of_the_primary(string name, string datacenter)
    {
        await WriteAsync(sites.Client, "PUT", "/v1/config", Entry(name, "tcp"));
        long ofPrimary = await IndexOfAsync($"{name}?dc=dc1");

        Assert.Equal("true", (await WriteAsync(sites.Client, "PUT", $"/v1/config?cas={ofPrimary}{datacenter}", Entry(name, "http"))).Body);
    }

    private static string Entry(string name, string protocol) =>
        $$"""{"Kind": "service-defaults", "Name": "{{name}}", "Protocol": "{{protocol}}"}""";

    private static string TextOf(Reply reply, string member) =>
        JsonDocument.Parse(reply.Bytes).RootElement.GetProperty(member).GetString()!;

    private static async Task<Reply> WriteAsync(HostedAgent agent, string method, string path, string? body = null)
    {
        Reply reply = await agent.SendAsync(method, path, body, Root);
        Assert.True(reply.Status == 200, $"{path}: {reply.Status} {reply.Body}");
        return reply;
    }

    private async Task<long> IndexOfAsync(string entry) =>
        (await sites.Client.SendAsync("GET", $"/v1/config/service-defaults/{entry}", header: Root)).Index;
}

/// <summary>A primary with one server, and a secondary that copies its tokens, with two servers and a client agent.</summary>
public sealed class Secondary : IAsyncLifetime
{
    internal const string Secret = "5b1bb3fa-5b1a-4d5c-9d5a-3f6f3f1f9f02";
    internal const string AsRoot = $"X-Consul-Token: {Secret}";

    /// <summary>The indexes of the two datacenters must differ, or a test could pass with the wrong one.</summary>
    private const int WritesOfPrimary = 300;

    private readonly AgentCluster _first = AgentCluster.Empty(), _second = AgentCluster.Empty();

    internal HostedAgent Primary => _first.Agents[0];

    internal IReadOnlyList<HostedAgent> Agents => _second.Agents;

    internal HostedAgent Client => Agents[^1];

    public async ValueTask InitializeAsync()
    {
        await _first.AddAsync(isServer: true, expect: 1, SettingsOf("dc1", "", "initial_management"));
        for (int i = 0; i < 2; i++)
            await _second.AddAsync(isServer: true, expect: 2, SettingsOf("dc2", Primary.Address, "replication"));
        await _second.AddAsync(isServer: false, settings: SettingsOf("dc2", "", "agent"));
        for (int i = 0; i < WritesOfPrimary; i++)
            await Primary.SendAsync("PUT", "/v1/kv/count", $"{i}", AsRoot);
        foreach (HostedAgent agent in Agents)
        {
            await agent.UntilAsync(async () => (await agent.SendAsync("GET", "/v1/kv/count?dc=dc1", header: AsRoot)).Status == 200, "way");
            await agent.UntilAsync(async () => (await agent.SendAsync("GET", "/v1/acl/token/self", header: AsRoot)).Status == 200, "copy");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _second.DisposeAsync();
        await _first.DisposeAsync();
    }

    private static string SettingsOf(string datacenter, string joins, string token) => TwoDatacenters.Settings(datacenter, joins, $$"""
        {"primary_datacenter": "dc1", "performance": {"raft_multiplier": 10},
         "acl": {"enabled": true, "default_policy": "deny", "enable_token_replication": true, "tokens": {"{{token}}": "{{Secret}}"} } }
        """);
}
