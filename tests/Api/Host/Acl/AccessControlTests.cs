using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Server;
using Praetor.Tests.Support;
using Praetor.Transport.Rpc;

namespace Praetor.Tests.Host.Acl;

/// <summary>A server s1 and a client agent c1 that deny by default, and have no token for requests without one.</summary>
public sealed class GuardedCluster : IAsyncLifetime
{
    public const string Root = "aaaaaaaa-0000-0000-0000-000000000001";
    public const string Web = "aaaaaaaa-0000-0000-0000-000000000002";
    public const string Nothing = "aaaaaaaa-0000-0000-0000-000000000003";

    private AgentCluster? _cluster;

    /// <summary>The clock of both agents.</summary>
    internal ShiftedTime Time { get; } = new();

    internal HostedAgent Of(string name) => _cluster!.Agents.Single(agent => agent.Name == name);

    public async ValueTask InitializeAsync()
    {
        _cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, $$$"""
            {"acl": {"enabled": true, "default_policy": "deny", "tokens": {"initial_management": "{{{Root}}}", "default": "{{{Root}}}", "agent": "{{{Root}}}"} } }
            """, Time);
        await PutAsync("s1", "/v1/acl/token", $$"""{"SecretID": "{{Web}}", "ServiceIdentities": [{"ServiceName": "web"}]}""");
        await PutAsync("s1", "/v1/acl/token", $$"""{"SecretID": "{{Nothing}}"}""");
        foreach (string agent in new[] { "s1", "c1" })
            await PutAsync(agent, "/v1/agent/token/default", """{"Token": ""}""");
    }

    internal async Task PutAsync(string agent, string path, string body, string token = Root)
    {
        Reply reply = await SendAsync(agent, token, "PUT", path, body);
        Assert.True(reply.Status == 200, $"{agent}: PUT {path}: {reply.Status} {reply.Body}");
    }

    internal Task<Reply> SendAsync(string agent, string token, string method, string path, string? body = null) =>
        Of(agent).SendAsync(method, path, body, token.Length > 0 ? $"X-Consul-Token: {token}" : "");

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
    }
}

/// <summary>Access control is the same on a server and through a client agent (acl 7, 9).</summary>
[Essential]
public sealed class AccessControlTests(GuardedCluster cluster) : IClassFixture<GuardedCluster>
{
    [Feature("ACLs")]
    [Theory]
    [InlineData("", "/v1/agent/self", 403, "Permission denied: anonymous token lacks permission 'agent:read' on \"AGENT\"")]
    [InlineData("", "/v1/agent/members", 200, "[]")]
    [InlineData("", "/v1/kv/a", 403, "Permission denied: anonymous token lacks permission 'key:read' on \"a\"")]
    [InlineData("", "/v1/catalog/nodes", 200, "[]")]
    [InlineData("unknown", "/v1/agent/members", 403, "ACL not found")]
    [InlineData("unknown", "/v1/event/list", 403, "ACL not found")]
    [InlineData("unknown", "/v1/catalog/nodes", 403, "ACL not found")]
    [InlineData("unknown", "/v1/status/leader", 200, "")]
    [InlineData(GuardedCluster.Web, "/v1/agent/members", 200, "\"Name\":\"s1\"")]
    [InlineData(GuardedCluster.Web, "/v1/agent/host", 403, "lacks permission 'operator:read'")]
    [InlineData(GuardedCluster.Root, "/v1/agent/self", 200, "")]
    public async Task Servers_and_client_agents_enforce_the_same_rights(string token, string path, int status, string text)
    {
        foreach (string agent in new[] { "s1", "c1" })
        {
            Reply reply = await cluster.SendAsync(agent, token, "GET", path);

            Assert.Equal(status, reply.Status);
            Assert.Contains(text.Replace("AGENT", agent, StringComparison.Ordinal), reply.Body, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("s1")]
    [InlineData("c1")]
    public async Task The_catalog_changes_only_if_the_token_of_the_change_allows_it(string agent)
    {
        string id = $"web-on-{agent}";
        await cluster.PutAsync(agent, "/v1/agent/service/register", $$"""{"ID": "{{id}}", "Name": "web"}""", GuardedCluster.Web);
        Assert.Contains(id, await ServicesAsync(agent), StringComparison.Ordinal);

        await cluster.PutAsync(agent, "/v1/agent/token/agent", $$"""{"Token": "{{GuardedCluster.Nothing}}"}""");
        await cluster.PutAsync(agent, $"/v1/agent/service/deregister/{id}", "", GuardedCluster.Web);
        Assert.Contains(id, await ServicesAsync(agent), StringComparison.Ordinal);

        // A new agent token causes a full sync.
        await cluster.PutAsync(agent, "/v1/agent/token/agent", $$"""{"Token": "{{GuardedCluster.Root}}"}""");
        await cluster.Of(agent).UntilAsync(async () => !(await ServicesAsync(agent)).Contains(id, StringComparison.Ordinal), "deregistration");
    }

    [Theory]
    [InlineData("s1", """{"ID": "consul", "Name": "web"}""", "'service:write' on \"consul\"")]
    [InlineData("c1", """{"ID": "OTHER", "Name": "web"}""", "'service:write' on \"other\"")]
    [InlineData("s1", """{"Name": "web", "Check": {"CheckID": "serfHealth", "TTL": "10s"}}""", "'node:write' on \"s1\"")]
    [InlineData("c1", """{"Name": "web", "Check": {"CheckID": "SERVICE:other", "TTL": "10s"}}""", "'service:write' on \"other\"")]
    public async Task An_agent_registers_nothing_in_place_of_what_the_caller_may_not_write(string agent, string registration, string missing)
    {
        await cluster.PutAsync(agent, "/v1/agent/service/register", """{"Name": "other", "Check": {"TTL": "1h"}}""");

        Reply reply = await cluster.SendAsync(agent, GuardedCluster.Web, "PUT", "/v1/agent/service/register", registration);

        Assert.Equal(403, reply.Status);
        Assert.Contains(missing, reply.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("s1")]
    [InlineData("c1")]
    public async Task A_recovery_token_works_on_its_own_agent_only(string agent)
    {
        string secret = $"recovery-of-{agent}";
        await cluster.PutAsync(agent, "/v1/agent/token/agent_recovery", $$"""{"Token": "{{secret}}"}""");

        Assert.Equal(200, (await cluster.SendAsync(agent, secret, "GET", "/v1/agent/self")).Status);
        Assert.Equal(403, (await cluster.SendAsync(agent, secret, "GET", "/v1/kv/a")).Status);
        Assert.Equal(403, (await cluster.SendAsync(agent == "s1" ? "c1" : "s1", secret, "GET", "/v1/agent/self")).Status);
    }

    [Fact]
    public async Task The_coordinate_of_a_hidden_node_is_not_shown_under_a_name_in_other_letters()
    {
        const string Secret = "aaaaaaaa-0000-0000-0000-000000000004";
        await cluster.PutAsync("s1", "/v1/acl/policy", """{"Name": "not-s1", "Rules": "node_prefix \"\" { policy = \"read\" } node \"s1\" { policy = \"deny\" }"}""");
        await cluster.PutAsync("s1", "/v1/acl/token", $$"""{"SecretID": "{{Secret}}", "Policies": [{"Name": "not-s1"}]}""");
        await cluster.PutAsync("s1", "/v1/coordinate/update", """{"Node": "s1", "Coord": {"Vec": [0, 0, 0, 0, 0, 0, 0, 0], "Error": 1.5, "Adjustment": 0, "Height": 0.1}}""");
        await cluster.Of("s1").UntilAsync(async () => (await cluster.SendAsync("s1", GuardedCluster.Root, "GET", "/v1/coordinate/node/S1")).Status == 200, "coordinate");

        Assert.Equal(403, (await cluster.SendAsync("s1", Secret, "GET", "/v1/coordinate/node/S1")).Status);
    }

    [Fact]
    public async Task A_client_agent_adds_its_default_token_to_the_requests_that_it_forwards()
    {
        // This restores the configured token.
        await cluster.PutAsync("c1", "/v1/agent/reload", "");
        try
        {
            Assert.Equal(404, (await cluster.SendAsync("c1", "", "GET", "/v1/kv/none")).Status);
            Assert.Equal(403, (await cluster.SendAsync("c1", GuardedCluster.Web, "GET", "/v1/kv/none")).Status);
        }
        finally
        {
            await cluster.PutAsync("c1", "/v1/agent/token/default", """{"Token": ""}""");
        }
    }

    [Fact]
    public async Task A_program_that_calls_a_server_without_a_token_changes_and_reads_nothing()
    {
        await using var calls = new RpcClient(new NodeIdentity("id-c9", "c9", "dc1", IsServer: false), new RpcOptions(), tls: null, TimeProvider.System, NullLogger.Instance);
        async Task<string> WriteAsync(CommandBuffer command)
        {
            using (command)
            {
                ReadOnlyMemory<byte> answer = await calls.CallAsync(
                    new ServerAddress("", $"{cluster.Of("s1").Address}:8300"), ServerMethod.Write, command.Span.ToArray(), TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
                return ResultCodec.Decode(answer.Span).Refusal ?? "";
            }
        }

        string registered = await WriteAsync(new RegisterRequest { Node = new NodeRecord { Name = "c9", Address = "a" } }.Encode());
        string deregistered = await WriteAsync(new DeregisterRequest("c1", "", "").Encode());

        Assert.StartsWith("Permission denied: anonymous token lacks permission 'node:write' on \"c9\"", registered, StringComparison.Ordinal);
        Assert.StartsWith("Permission denied: anonymous token lacks permission 'node:write' on \"c1\"", deregistered, StringComparison.Ordinal);
    }

    private async Task<string> ServicesAsync(string node) => (await cluster.SendAsync("s1", GuardedCluster.Root, "GET", $"/v1/catalog/node/{node}")).Body;
}
