using Praetor.Api.Http.Pipeline;
using Praetor.Tests.Host;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Kv;

/// <summary>The rules of <c>disable_kv_key_validation</c> (http-core 5.5).</summary>
public sealed class KeyNameTests
{
    private const string Slash = "invalid key name, must not begin with '/'";
    private const string Spaces = "invalid key name, leading/trailing spaces are not allowed";
    private const string Traversal = "invalid key name, path traversal is not allowed";
    private const string Warning = "X-Consul-KV-Warning";

    private static readonly (string Key, string Problem)[] s_odd =
    [
        ("%2Flead", Slash), ("%20a", Spaces), ("a%20", Spaces), ("..%2Fb", Traversal), ("a%2F..%2F..", Traversal),
        ("a/%252E%252E/b", Traversal), ("a%2520b", Spaces),
    ];

    [Theory]
    [InlineData("GET")]
    [InlineData("PUT")]
    [InlineData("DELETE")]
    public async Task With_validation_an_odd_key_is_refused(string method)
    {
        await using TestServer server = await StartAsync(validates: true);
        foreach ((string key, string problem) in s_odd)
        {
            Reply reply = await SendAsync(server, method, key);
            Assert.Equal((key, 500, problem), (key, reply.Status, reply.Body));
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData(false)]
    public async Task Without_validation_an_odd_key_is_stored_and_only_the_explicit_setting_warns(bool? validates)
    {
        await using TestServer server = await StartAsync(validates);
        foreach ((string key, string problem) in s_odd)
        {
            Reply reply = await SendAsync(server, "PUT", key);
            string warning = $"KV key validation bypassed: {problem}. Consider enabling key validation for security.";
            Assert.Equal((key, "true", validates is null ? null : warning), (key, reply.Body, reply.Header(Warning)));
        }
    }

    [Theory]
    [InlineData(true, "a%2F%2Fc", "a/c")]
    [InlineData(true, "x/a%2F..%2F%C3%A4%2F", "x/\u00e4/")]
    [InlineData(true, "a%20b:c", "a b:c")]
    [InlineData(true, "a..b%25", "a..b%")]
    [InlineData(false, "a%2F%2Fc", "a//c")]
    [InlineData(null, "a%2F..%2Fb", "a/../b")]
    public async Task Only_validation_cleans_a_key(bool? validates, string key, string stored)
    {
        await using TestServer server = await StartAsync(validates);

        Assert.Equal("true", (await SendAsync(server, "PUT", key + "?flags=7")).Body);

        Assert.Equal($"[\"{stored}\"]", (await server.GetAsync("/v1/kv/?keys")).Body);
        Assert.Contains("\"Flags\":7", (await SendAsync(server, "GET", key)).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_prefix_is_never_cleaned_to_that_of_all_keys()
    {
        await using TestServer server = await StartAsync(validates: true);
        await server.PutAsync("/v1/kv/kept", "v");

        await SendAsync(server, "DELETE", "a%2F..?recurse");

        Assert.Equal("v", (await server.GetAsync("/v1/kv/kept?raw")).Body);
    }

    [Fact]
    public async Task The_setting_of_the_agent_that_a_client_asks_decides()
    {
        const string Token = "X-Consul-Token: root";
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, """
            disable_kv_key_validation = false
            acl { enabled = true default_policy = "deny" tokens { initial_management = "root" agent = "root" default = "root" } }
            """);
        HostedAgent strict = cluster.Agents[1];
        HostedAgent lax = await cluster.AddAsync(isServer: false, settings: "disable_kv_key_validation = true");

        await lax.UntilAsync(async () => (await lax.SendAsync("PUT", "/v1/kv/%20a", "v", Token)).Status == 200, "a server");
        await strict.SendAsync("PUT", "/v1/kv/b%2F%2Fc", "v", Token);

        Assert.Contains(Spaces, (await lax.SendAsync("GET", "/v1/kv/%20a", null, Token)).Header(Warning), StringComparison.Ordinal);
        Assert.Equal(Spaces, (await strict.SendAsync("GET", "/v1/kv/%20a", null, Token)).Body);
        Assert.Equal("""["b/c"]""", (await strict.SendAsync("GET", "/v1/kv/b?keys", null, Token)).Body);
    }

    private static Task<TestServer> StartAsync(bool? validates) =>
        TestServer.StartAsync(new TestServerOptions { Http = new HttpOptions { ValidatesKeys = validates } });

    private static Task<Reply> SendAsync(TestServer server, string method, string key) =>
        server.RawAsync($"{method} /v1/kv/{key} HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n");
}
