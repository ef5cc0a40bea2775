using System.Text.Json;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Ads;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Proxies;

namespace Praetor.Tests.Cli.Init;

/// <summary>No token is deleted unannounced while a proxy holds it (cli 13.2).</summary>
[Slow]
public sealed class ProxyHolderTests
{
    [Fact]
    public async Task An_Envoy_stops_a_rotation()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        HostedAgent agent =
            await cluster.StartAsync(12, "clients", $"node_name = \"c2\" bind_addr = \"{cluster.Address(12)}\" ports {{ grpc = 8502 }}");
        string shared = cluster.AtClient("agent");
        await using var envoy = new ScriptedEnvoy(GrpcCall.At(agent), "web-proxy", shared);
        await envoy.SubscribeAsync(XdsType.Cluster);
        await cluster.UntilAsync("/v1/agent/members", members => members.Contains(EntryOf(shared), StringComparison.Ordinal));

        string printed = await cluster.RefusalAsync("rotate tokens -timeout=0s");

        Assert.Contains("c2: a proxy has the token with the accessor", printed, StringComparison.Ordinal);
        Assert.True(await cluster.AcceptsAsync(shared));
    }

    [Fact]
    public async Task A_refusal_has_the_id_of_the_proxy()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        await using RunningProxy proxy = await ProxyAsync(cluster, cluster.Client, cluster.Shared);

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens", "-timeout=0s");

        Assert.Equal((1, true), (code, await cluster.AcceptsAsync(cluster.Shared)));
        Assert.Contains("c1: a proxy (web-proxy) has the token with the accessor", printed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_rotation_goes_on_at_the_first_attempt_after_the_proxy_has_stopped(bool returnsWithAnotherToken)
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        await (await ProxyAsync(cluster, cluster.Client, cluster.Shared)).DisposeAsync();
        await using RunningProxy? proxy =
            returnsWithAnotherToken ? await ProxyAsync(cluster, cluster.Client, await OwnTokenAsync(cluster)) : null;

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens");

        Assert.True(code == 0, printed);
    }

    [Fact]
    public async Task A_proxy_that_is_not_yet_back_after_the_restart_of_its_agent_is_listed()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        await (await ProxyAsync(cluster, cluster.Client, cluster.Shared)).DisposeAsync();

        await RestartClientAsync(cluster, settings: "");

        await cluster.Client.UntilAsync(async () => (await cluster.SendAsync("GET", "agent/self", to: cluster.Client)).Body
            .Contains(EntryOf(cluster.Shared), StringComparison.Ordinal), "the holder");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_proxy_that_follows_the_token_of_its_agent_does_not_stop_it(bool isInAgent)
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        await RestartClientAsync(cluster, """connect { proxy = "built-in" drain_time = "0s" handover_time = "0s" }""");
        await RegisterAsync(cluster, cluster.Client, token: null, isInAgent);
        await using RunningProxy? proxy = isInAgent ? null : new RunningProxy(cluster.Client, "-proxy-id=web-proxy");
        await UntilReportedAsync(cluster, cluster.Shared);

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens");

        Assert.True(code == 0, printed);
    }

    [Fact]
    public async Task A_proxy_whose_token_was_deleted_by_hand_does_not_fail_it()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        string own = await OwnTokenAsync(cluster);
        await using RunningProxy proxy = await ProxyAsync(cluster, cluster.Client, own);
        using var self = JsonDocument.Parse((await cluster.SendAsync("GET", "acl/token/self", token: own)).Body);
        await cluster.SendAsync("DELETE", $"acl/token/{self.RootElement.GetProperty("AccessorID")}");
        await cluster.UntilAsync("operator/doctor", static findings => findings.Contains("is refused", StringComparison.Ordinal));

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens");

        Assert.True(code == 0, printed);
    }

    [Fact]
    public async Task A_proxy_that_loses_its_token_at_a_skipped_member_fails_the_repeat()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        await using RunningProxy proxy = await ProxyAsync(cluster, cluster.Client, cluster.Shared);
        Assert.Equal(0, (await cluster.DistributeAsync("rotate", "tokens", "-skip=c1")).Code);

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens", "-timeout=1s");

        Assert.Equal(1, code);
        Assert.Contains("c1: a proxy (web-proxy) has lost its token", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_proxy_that_its_agent_cannot_list_and_that_loses_its_token_is_no_success()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        for (int i = 0; i <= HoldingsReport.MaxEntries; i++)
        {
            string own = await OwnTokenAsync(cluster);
            await cluster.SendAsync("PUT", "agent/service/register", $$"""{"Name": "job{{i}}"}""", own, cluster.Client);
        }

        await cluster.UntilAsync("agent/members", static members => members.Contains(",+\"", StringComparison.Ordinal));
        string admin = NewCluster.NewSecret();
        await cluster.SendAsync("PUT", "acl/token", $$"""{"SecretID": "{{admin}}", "Policies": [{"Name": "global-management"}]}""");
        await RegisterAsync(cluster, cluster.Client, await OwnTokenAsync(cluster), isInAgent: false);
        await using var proxy = new RunningProxy(cluster.Client, $"-proxy-id=web-proxy -token={admin}");
        await UntilReportedAsync(cluster, admin);
        cluster.ExpectLastingFinding();

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens", "-all", $"-token={admin}");

        Assert.Equal(1, code);
        Assert.Contains("c1: a proxy (web-proxy) has lost its token", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_eviction_names_a_proxy_and_takes_its_token_and_is_no_success()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(detectsFailures: true);
        await using RunningProxy proxy = await ProxyAsync(cluster, cluster.Server, cluster.Shared);
        await cluster.LoseAsync(cluster.Client);
        await cluster.UntilAsync("agent/members", static members => members.Contains("\"Status\":4", StringComparison.Ordinal));
        cluster.ExpectLastingFinding();

        (int code, string printed) = await cluster.DistributeAsync("evict", "c1");

        Assert.Equal((1, false), (code, await cluster.AcceptsAsync(cluster.Shared)));
        Assert.Matches(@"(?s)^==> These lose their token.*\n  s1: a proxy \(web-proxy\) has the token.*s1: a proxy .*has lost", printed);
    }

    private static string EntryOf(string token) => new Holding(Holder.Proxy, UsedSecrets.MarkOf(token)).Entry;

    private static async Task RestartClientAsync(HandMadeCluster cluster, string settings)
    {
        string address = cluster.Client.Address;
        await cluster.LoseAsync(cluster.Client);
        cluster.Agents.Add(await HostedAgent.StartAsync("c1", address, isServer: false, [settings], cluster.PathOf(address)));
    }

    private static async Task<string> OwnTokenAsync(HandMadeCluster cluster)
    {
        string own = NewCluster.NewSecret();
        await cluster.CreateTokenAsync(own);
        return own;
    }

    /// <summary>Starts <c>connect proxy</c>, whose registration has a token of its own, and waits until the cluster knows of it.</summary>
    private static async Task<RunningProxy> ProxyAsync(HandMadeCluster cluster, HostedAgent agent, string token)
    {
        await RegisterAsync(cluster, agent, await OwnTokenAsync(cluster), isInAgent: false);
        var proxy = new RunningProxy(agent, $"-proxy-id=web-proxy -token={token}");
        await cluster.UntilReportedAsync(agent, 'p', token);
        await UntilReportedAsync(cluster, token);
        return proxy;
    }

    private static Task UntilReportedAsync(HandMadeCluster cluster, string token) =>
        cluster.UntilAsync("internal/mesh/holders", proxies => proxies.Contains(UsedSecrets.MarkOf(token), StringComparison.Ordinal));

    /// <summary>Registers it in a file. Without a token, it has the default one of the agent.</summary>
    private static Task RegisterAsync(HandMadeCluster cluster, HostedAgent agent, string? token, bool isInAgent)
    {
        ClusterFiles.Write(cluster.PathOf(agent.Address, "proxy.hcl"), $$"""
            service {
              name = "web-proxy" kind = "connect-proxy" address = "{{agent.Address}}" port = 21000 token = "{{token}}"
              meta { proxy = "{{(isInAgent ? "built-in" : "external")}}" }
              proxy { destination_service_name = "web" local_service_port = 8080 }
            }
            """);
        return cluster.UntilAsync("catalog/service/web-proxy", static found => found.Length > 3);
    }
}
