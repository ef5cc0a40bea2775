using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Praetor.Api.Grpc.Protos;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Acl;
using Praetor.Tests.Storage;
using static Praetor.Tests.Grpc.Dataplane.DataplaneServiceTests;

namespace Praetor.Tests.Grpc.Dataplane;

/// <summary>How the settings of an agent and the set of servers change these services (dataplane 1.1).</summary>
[Slow]
public sealed class DataplaneSettingsTests
{
    [Fact]
    public async Task Features_that_are_off_are_failed_preconditions()
    {
        await using AgentCluster cluster =
            await AgentCluster.StartAsync(1, 0, """{"ports":{"grpc":8502,"dns":-1},"connect":{"enabled":false}}""");
        HostedAgent server = cluster.Agents[0];

        Assert.Equal(StatusCode.OK, (await CallAsync(server, Methods.Features)).Code);
        AssertEnd(StatusCode.FailedPrecondition, "ACL support disabled", await CallAsync(server, Methods.Login));
        AssertEnd(StatusCode.FailedPrecondition, "ACL support disabled", await CallAsync(server, Methods.Logout));
        AssertEnd(StatusCode.FailedPrecondition, "Connect must be enabled", await CallAsync(server, Methods.Sign));
        AssertEnd(StatusCode.FailedPrecondition, "Connect must be enabled", await CallAsync(server, Methods.WatchRoots));
        Assert.Equal(StatusCode.Unimplemented, (await CallAsync(server, Methods.Query)).Code);
    }

    [Fact]
    public async Task The_protocol_of_a_DNS_query_decides_how_many_records_fit()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 0, GrpcCall.Ports);
        for (int i = 1; i <= 5; i++)
            await cluster.Agents[0].SendAsync(
                "PUT", "/v1/catalog/register", $$$"""{"Node":"n{{{i}}}","Address":"10.0.0.{{{i}}}","Service":{"Service":"web"}}""");
        async Task<byte> AnswersAsync(DnsProtocol protocol) =>
            (await CallAsync(cluster.Agents[0], Methods.Query, Question("web", protocol))).As(DnsQueryResponse.Parser).Msg[7];

        Assert.Equal((3, 5), (await AnswersAsync(DnsProtocol.Udp), await AnswersAsync(DnsProtocol.Tcp)));
    }

    [Fact]
    public async Task A_server_that_joins_and_one_that_stops_change_the_list()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 0, GrpcCall.Ports);
        await using GrpcCall call = GrpcCall.Open(GrpcCall.At(cluster.Agents[0]), $"/hashicorp.consul.{Methods.WatchServers}");
        await call.SendAsync(new Empty());
        await call.CompleteAsync();
        // On a busy machine a server may be unhealthy for a moment.
        async Task<string[]> NextAsync(int count)
        {
            WatchServersResponse list = await call.NextAsync(WatchServersResponse.Parser);
            return list.Servers.Count == count ? [.. list.Servers.Select(static each => each.Address)] : await NextAsync(count);
        }

        Assert.Equal([cluster.Agents[0].Address], await NextAsync(1));
        HostedAgent second = await cluster.AddAsync(isServer: true);
        Assert.Contains(second.Address, await NextAsync(2));
        await second.StopAsync();
        Assert.Equal([cluster.Agents[0].Address], await NextAsync(1));
    }

    [Fact]
    public async Task Calls_are_audited_with_their_client_and_pass_the_restrictions_of_HTTP_listeners()
    {
        using var directory = new TemporaryDirectory();
        string path = Path.Combine(directory.Path, "audit.json");
        await using (GuardedAgent agent = await GuardedAgent.StartAsync($$$"""
            {"ports": {"grpc": 8502}, "http_config": {"block_endpoints": ["/v1/acl/logout"]},
             "audit": {"enabled": true, "sink": {"a": {"path": "{{{path}}}", "rotate_bytes": 1000000}} } }
            """))
        {
            await CallAsync(agent.Server, Methods.Features);
            await CallAsync(agent.Server, Methods.Features, token: "root");
            var logout = new LogoutRequest { Token = "root" };
            AssertEnd(StatusCode.PermissionDenied, "via login", await CallAsync(agent.Server, Methods.Logout, logout));
        }

        JsonElement[] lines = [.. Directory.GetFiles(directory.Path).SelectMany(File.ReadLines)
            .Select(static line => JsonDocument.Parse(line).RootElement.GetProperty("payload")).TakeLast(3)];
        Assert.Equal(
            [$"/hashicorp.consul.{Methods.Features} denied", $"/hashicorp.consul.{Methods.Features} allowed", "/v1/acl/logout denied"],
            lines.Select(static line => $"{line.GetProperty("request").GetProperty("endpoint")} {line.GetProperty("decision")}"));
        Assert.All(lines, static line => Assert.StartsWith("127.", line.GetProperty("request").GetProperty("remote_addr").GetString()));
    }

    [Fact]
    public async Task Calls_count_for_the_request_limits()
    {
        await using AgentCluster cluster = AgentCluster.Empty();
        HostedAgent server = await cluster.AddAsync(
            isServer: true, expect: 1, GrpcCall.Ports, more: """{"limits": {"request_limits": {"mode": "enforcing", "read_rate": 0.1}}}""");
        GrpcReply? reply = null;

        await server.UntilAsync(
            async () => (reply = await CallAsync(server, Methods.Features)).Code == StatusCode.ResourceExhausted, "refusal");

        Assert.StartsWith("rate limit exceeded", reply!.Text, StringComparison.Ordinal);
    }

    private static Task<GrpcReply> CallAsync(HostedAgent agent, string method, IMessage? request = null, string token = "") =>
        GrpcCall.UnaryAsync(GrpcCall.At(agent), $"/hashicorp.consul.{method}", request ?? new Empty(), token);
}
