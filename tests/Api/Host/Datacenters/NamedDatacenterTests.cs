using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Tests.Manual;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Datacenters;

/// <summary>Go's client adds <c>dc</c> to every call once it knows a datacenter (datacenters 2.1, 2.6).</summary>
public sealed class NamedDatacenterTests : IAsyncDisposable
{
    private const string Root = Secondary.AsRoot;

    /// <summary>The routes of the agent ignore the parameter. The others would never end, or change the cluster.</summary>
    private const string NotAsked = "/v1/(agent/|watch|internal/ui/live|operator/(move|raft/transfer-leader))";

    private readonly AgentCluster _first = AgentCluster.Empty(), _second = AgentCluster.Empty();

    public async ValueTask DisposeAsync()
    {
        await _second.DisposeAsync();
        await _first.DisposeAsync();
    }

    [Slow]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_route_finds_its_way_from_both_datacenters_whichever_it_names(bool copiesTokens)
    {
        HostedAgent[] agents = await StartAsync(copiesTokens);
        var routes = ApiContract.RoutesOf(await agents[0].JsonAsync("/v1/openapi.json"))
            .Where(static route => !Regex.IsMatch(route.Path, NotAsked));
        var wrong = new List<string>();

        foreach (var route in routes)
        {
            string path = route.Path.Replace("{rest}", Secondary.Secret.Replace('5', '6'), StringComparison.Ordinal);
            string? body = route.Method == "GET" ? null : "{}";
            foreach (HostedAgent agent in agents)
            {
                foreach (string query in (string[])["", "?dc=dc1", "?dc=dc2"])
                {
                    Reply reply = await agent.SendAsync(route.Method, path + query, body, Root);
                    if (Regex.IsMatch(reply.Body, "^(datacenter .* passes no requests|No path to datacenter|rpc error)"))
                        wrong.Add($"{agent.Name} {route.Method} {path}{query}: {reply.Status} {reply.Body}");
                }
            }
        }

        Assert.Empty(wrong);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_global_token_is_made_read_and_deleted_by_way_of_the_named_secondary(bool copiesTokens)
    {
        foreach (HostedAgent agent in await StartAsync(copiesTokens))
        {
            string token = $"/v1/acl/token/{Guid.NewGuid()}";
            string made = $$"""{"AccessorID": "{{token[^36..]}}"}""";

            Reply[] replies =
            [
                await agent.SendAsync("PUT", "/v1/acl/token?dc=dc2", made, Root),
                await agent.SendAsync("GET", $"{token}?dc=dc2", header: Root),
                await agent.SendAsync("GET", "/v1/acl/tokens?datacenter=dc2", header: Root),
                await agent.SendAsync("DELETE", $"{token}?dc=dc2", header: Root),
                await agent.SendAsync("GET", $"{token}?dc=dc2", header: Root),
            ];

            Assert.Equal([200, 200, 200, 200, 403], replies.Select(static reply => reply.Status));
        }
    }

    [Fact]
    public async Task The_logout_of_a_global_token_in_the_secondary_ends_it_in_the_primary()
    {
        HostedAgent[] agents = await StartAsync(copiesTokens: true);
        using var key = RSA.Create(2048);
        string[] keys = [key.ExportSubjectPublicKeyInfoPem()];
        var config = new { JWTValidationPubKeys = keys };
        object method = new { Name = "jwt", Type = "jwt", TokenLocality = "global", MaxTokenTTL = "1h", Config = config };
        await agents[0].SendAsync("PUT", "/v1/acl/auth-method", JsonSerializer.Serialize(method), Root);
        await agents[0].SendAsync("PUT", "/v1/acl/binding-rule", """{"AuthMethod":"jwt","BindType":"service","BindName":"web"}""", Root);
        Reply login = await agents[0].SendAsync("POST", "/v1/acl/login", $$"""{"AuthMethod": "jwt", "BearerToken": "{{JwtOf(key)}}"}""");
        string asToken = $"X-Consul-Token: {JsonDocument.Parse(login.Bytes).RootElement.GetProperty("SecretID").GetString()}";
        await agents[2].UntilAsync(async () => await StatusAtAsync(agents[2]) == 200, "copy");

        Assert.Equal(200, (await agents[2].SendAsync("POST", "/v1/acl/logout", header: asToken)).Status);

        foreach (HostedAgent agent in agents)
            Assert.Equal(403, await StatusAtAsync(agent));

        async Task<int> StatusAtAsync(HostedAgent agent) => (await agent.SendAsync("GET", "/v1/acl/token/self", header: asToken)).Status;
    }

    private static string JwtOf(RSA key)
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        string[] parts = ["""{"alg": "RS256"}""", $$"""{"sub": "web", "iat": {{now}}, "exp": {{now + 3600}} }"""];
        string signed = string.Join('.', parts.Select(static part => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(part))));
        byte[] signature = key.SignData(Encoding.UTF8.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return $"{signed}.{Base64Url.EncodeToString(signature)}";
    }

    private static string SettingsOf(string datacenter, string joins, string token, bool copiesTokens) =>
        TwoDatacenters.Settings(datacenter, joins, $$"""
            {"primary_datacenter": "dc1",
             "acl": {"enabled": true, "default_policy": "deny", "enable_token_replication": {{(copiesTokens ? "true" : "false")}},
                     "tokens": {"{{token}}": "{{Secondary.Secret}}"} } }
            """);

    /// <summary>Returns the primary's server, and the server and the client agent of the secondary.</summary>
    private async Task<HostedAgent[]> StartAsync(bool copiesTokens)
    {
        await _first.AddAsync(isServer: true, expect: 1, SettingsOf("dc1", "", "initial_management", copiesTokens));
        await _second.AddAsync(isServer: true, expect: 1, SettingsOf("dc2", _first.Agents[0].Address, "replication", copiesTokens));
        await _second.AddAsync(isServer: false, settings: SettingsOf("dc2", "", "agent", copiesTokens));
        HostedAgent[] agents = [.. _first.Agents, .. _second.Agents];
        foreach (HostedAgent agent in agents)
        {
            foreach (string path in (string[])["/v1/acl/token/self?dc=dc1", "/v1/acl/token/self", "/v1/acl/policies?dc=dc2"])
                await agent.UntilAsync(async () => (await agent.SendAsync("GET", path, header: Root)).Status == 200, path);
        }

        return agents;
    }
}
