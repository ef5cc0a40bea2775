using System.Net;
using System.Text.Json;
using Grpc.Core;
using Praetor.Api.Dns.Preview;
using Praetor.Api.Grpc.Protos;
using Praetor.Tests.Dns;
using Praetor.Tests.Grpc.Dataplane;
using Praetor.Tests.Grpc.Serving;

namespace Praetor.Tests.Host.Datacenters;

/// <summary>Every way into a secondary datacenter gives the same verdict on a token (acl 9).</summary>
public sealed class TokenWaysTests : IAsyncDisposable
{
    private const string Root = Secondary.AsRoot, Health = "/v1/health/service/web";

    private static readonly string[] s_states = ["new", "cached", "deleted"];

    private readonly AgentCluster _first = AgentCluster.Empty(), _second = AgentCluster.Empty();

    public static IEnumerable<TheoryDataRow<string, string, bool>> Settings =>
        from down in "extend-cache async-cache allow deny".Split(' ')
        from otherwise in "allow deny".Split(' ')
        from copies in new[] { false, true }
        select new TheoryDataRow<string, string, bool>(down, otherwise, copies);

    private HostedAgent Primary => _first.Agents[0];

    private HostedAgent Server => _second.Agents[0];

    private HostedAgent Client => _second.Agents[1];

    /// <summary>Each returns whether a token reads the service.</summary>
    private (string Name, Func<string, Task<bool>> ReadsAsync)[] Ways =>
    [
        ("HTTP", token => ByHttpAsync(Server, Health, token)),
        ("view", token => ByHttpAsync(Client, $"{Health}?index=1", token)),
        ("watch", ByWatchAsync),
        ("gRPC", ByGrpcAsync),
        ("DNS", token => ByDnsAsync(Server, token)),
        ("DNS of a client agent", token => ByDnsAsync(Client, token)),
    ];

    public async ValueTask DisposeAsync()
    {
        await _second.DisposeAsync();
        await _first.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(Settings))]
    public async Task All_ways_agree_with_the_primary_and_without_it(string down, string otherwise, bool copies)
    {
        await StartAsync(down, otherwise, copies);
        // Each way gets tokens of its own, so that none finds what another has cached.
        Dictionary<(string Way, string State), string> withPrimary = await TokensAsync(), without = await TokensAsync();
        await UntilCopiedAsync(copies);
        bool byDownPolicy = down == "allow" || (down != "deny" && otherwise == "allow");

        await AssertVerdictsAsync(withPrimary, state => state != "deleted");
        await Primary.StopAsync();
        await AssertVerdictsAsync(without, state => state == "cached" || (state == "new" && copies) || byDownPolicy);
    }

    private static async Task<bool> ByHttpAsync(HostedAgent agent, string path, string token)
    {
        var answer = await agent.SendAsync("GET", path, header: $"X-Consul-Token: {token}");
        Assert.True(answer.Status is 200 or 403, $"no verdict, but {answer.Status}: {answer.Body}");
        return answer.Body.Contains("10.0.0.1", StringComparison.Ordinal);
    }

    private static async Task<bool> ByDnsAsync(HostedAgent agent, string token)
    {
        string body = JsonSerializer.Serialize(new { Token = token });
        Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/agent/token/dns", body, "X-Consul-Token: recovery")).Status);
        var address = new IPEndPoint(IPAddress.Parse(agent.Address), 8600);
        return (await DnsClient.AskAsync(address, new DnsQuery("web.service.consul"))).Answers.Count > 0;
    }

    private async Task<bool> ByGrpcAsync(string token)
    {
        DnsQueryRequest question = DataplaneServiceTests.Question("web");
        GrpcReply reply = await GrpcCall.UnaryAsync(GrpcCall.At(Server), $"/hashicorp.consul.{Methods.Query}", question, token);
        return reply.Code == StatusCode.OK && AnswerPreview.Of(reply.As(DnsQueryResponse.Parser).Msg.Span, [], null).Code == "NOERROR";
    }

    private async Task<bool> ByWatchAsync(string token)
    {
        using var http = new HttpClient { DefaultRequestHeaders = { { "X-Consul-Token", token } } };
        string url = $"http://{Server.Address}:8500/v1/watch?type=service&service=web";
        using HttpResponseMessage answer = await http.GetAsync(url, HttpCompletionOption.ResponseHeadersRead);
        using var events = new StreamReader(await answer.Content.ReadAsStreamAsync());
        while (await events.ReadLineAsync() is { } line)
        {
            if (line.StartsWith("data: ", StringComparison.Ordinal))
                return line.Contains("10.0.0.1", StringComparison.Ordinal);
        }

        return false;
    }

    private async Task AssertVerdictsAsync(Dictionary<(string Way, string State), string> tokens, Func<string, bool> reads)
    {
        foreach ((string way, Func<string, Task<bool>> readsAsync) in Ways)
        {
            foreach (string state in s_states)
                Assert.Equal((way, state, reads(state)), (way, state, await readsAsync(tokens[(way, state)])));
        }
    }

    private async Task<Dictionary<(string Way, string State), string>> TokensAsync()
    {
        Dictionary<(string, string), string> tokens = [];
        foreach ((string way, string state) in Ways.SelectMany(static way => s_states.Select(state => (way.Name, state))))
        {
            (string accessor, string secret) = (Guid.NewGuid().ToString(), Guid.NewGuid().ToString());
            await WriteAsync("PUT", "token", $$"""
                {"AccessorID": "{{accessor}}", "SecretID": "{{secret}}", "Policies": [{"Name": "web"}]}
                """);
            if (state == "deleted")
                await WriteAsync("DELETE", $"token/{accessor}");
            if (state == "cached")
                await Server.UntilAsync(() => ByHttpAsync(Server, Health, secret), "use of a token");
            tokens[(way, state)] = secret;
        }

        return tokens;
    }

    /// <summary>A write through the secondary is answered when all before it is copied.</summary>
    private async Task UntilCopiedAsync(bool copies)
    {
        if (copies)
            Assert.Equal(200, (await Server.SendAsync("PUT", "/v1/acl/token", "{}", Root)).Status);
    }

    private async Task WriteAsync(string method, string path, string? body = null) =>
        Assert.Equal(200, (await Primary.SendAsync(method, $"/v1/acl/{path}", body, Root)).Status);

    private async Task StartAsync(string down, string otherwise, bool copies)
    {
        string SettingsOf(string datacenter, string joins, string token, string hold) => TwoDatacenters.Settings(datacenter, joins, $$"""
            {"primary_datacenter": "dc1", "ports": {"grpc": 8502}, "performance": {"rpc_hold_timeout": "{{hold}}"},
             "acl": {"enabled": true, "default_policy": "{{otherwise}}", "down_policy": "{{down}}", "token_ttl": "1h", "policy_ttl": "1h",
               "enable_token_replication": {{(copies ? "true" : "false")}},
               "tokens": {"{{token}}": "{{Secondary.Secret}}", "agent_recovery": "recovery"} } }
            """);
        await _first.AddAsync(isServer: true, expect: 1, SettingsOf("dc1", "", "initial_management", "7s"));
        await _second.AddAsync(isServer: true, expect: 1, SettingsOf("dc2", Primary.Address, "replication", "1ms"));
        await _second.AddAsync(isServer: false, settings: SettingsOf("dc2", "", "agent", "7s"));
        const string Policy = """
            {"Name": "web", "Rules": "node_prefix \"\" { policy = \"read\" } service \"web\" { policy = \"read\" }"}
            """;
        const string Web = """{"Node": "n", "Address": "10.0.0.1", "Service": {"Service": "web"}}""";
        await Server.UntilAsync(async () => (await Server.SendAsync("PUT", "/v1/acl/policy", Policy, Root)).Status == 200, "primary");
        await Client.UntilAsync(async () => (await Client.SendAsync("PUT", "/v1/catalog/register", Web, Root)).Status == 200, "server");
        await Server.UntilAsync(async () => (await Server.SendAsync("GET", "/v1/acl/policy/name/web", header: Root)).Status == 200, "copy");
    }
}
