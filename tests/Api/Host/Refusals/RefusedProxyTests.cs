using System.Net;
using System.Text;
using System.Text.Json;
using Grpc.Core;
using Praetor.Api.Grpc.Protos.Discovery;
using Praetor.Api.MeshTopics;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Host.Gateways;
using Praetor.Tests.Host.Proxies;
using static Praetor.Tests.Host.Refusals.GuardedMesh;

namespace Praetor.Tests.Host.Refusals;

/// <summary>A deny reaches each kind of proxy whose token has ended (dataplane 11.5).</summary>
[Slow]
public sealed class RefusedProxyTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_deny_holds_after_the_token_has_ended_and_all_open_when_it_is_back(int clients)
    {
        await using GuardedMesh mesh = await StartAsync(clients);
        await mesh.DeleteTokenAsync();

        await mesh.IntendAsync("web=deny");
        await mesh.UntilAsync(AllRefuse);

        await mesh.IntendAsync("web=allow");
        await mesh.CreateTokenAsync();
        await mesh.UntilAsync(AllPass);
    }

    [Fact]
    public async Task It_holds_on_open_connections_too()
    {
        await using GuardedMesh mesh = await StartAsync();
        Func<Task<int>>[] pools =
        [
            mesh.Pool("inside", HttpVersion.Version20),
            mesh.Pool("outside", HttpVersion.Version11),
            mesh.Pool("outside", HttpVersion.Version20),
        ];
        Assert.All(await Task.WhenAll(pools.Select(static call => call())), static status => Assert.Equal(200, status));
        await mesh.SetPolicyAsync("");

        await mesh.IntendAsync("web=deny");
        await mesh.UntilAsync(AllRefuse);

        Assert.DoesNotContain(200, await Task.WhenAll(pools.Select(static call => call())));
        Assert.Equal(503, mesh.Envoy.Call("web", isPooled: true));
    }

    [Fact]
    public async Task It_holds_after_a_restart_of_the_agent()
    {
        await using GuardedMesh mesh = await StartAsync();
        await mesh.DeleteTokenAsync();
        await mesh.UntilRefusedAsync();
        await mesh.Agent.StopAsync();

        await mesh.IntendAsync("web=deny");
        await mesh.Cluster.RestartAsync(mesh.Agent);

        await mesh.UntilAsync(AllRefuse);
    }

    [Fact]
    public async Task An_outage_opens_nothing_that_a_deny_has_closed()
    {
        await using GuardedMesh mesh = await StartAsync(acl: "'down_policy':'allow',");
        await mesh.DeleteTokenAsync();
        await mesh.IntendAsync("web=deny");
        await mesh.UntilAsync(AllRefuse);

        await mesh.Server.StopAsync();
        await mesh.Agent.UntilAsync(async () => (await mesh.Agent.GetAsync("/v1/kv/any")).Status == 500, "outage");

        Assert.Equal(AllRefuse, await mesh.CallAsync());
    }

    [Fact]
    public async Task An_addition_closes_nothing()
    {
        await using GuardedMesh mesh = await StartAsync();
        await mesh.DeleteTokenAsync();

        await mesh.IntendAsync("web=allow", "cron=allow");

        await mesh.UntilRefusedAsync();
    }

    [Fact]
    public async Task A_refused_Envoy_is_sent_nothing_but_the_closing_of_its_own_names()
    {
        await using GuardedMesh mesh = await StartAsync();
        await mesh.DeleteTokenAsync();
        await mesh.UntilRefusedAsync();
        int before = mesh.Envoy.Responses.Length;

        await mesh.IntendAsync("web=deny", "secret=allow");
        await mesh.UntilAsync(AllRefuse);

        DeltaDiscoveryResponse[] sent = mesh.Envoy.Responses[before..];
        Assert.Equal([XdsType.Route.Url(), XdsType.Listener.Url()], sent.Select(static each => each.TypeUrl));
        NamedResource routes = Assert.Single(sent[0].Resources);
        Assert.Equal(("public_listener/with-rbac", "closed"), (routes.Name, routes.Version));
        Assert.Empty(sent[1].Resources);
        Assert.StartsWith("public_listener:", Assert.Single(sent[1].RemovedResources), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_Envoy_without_marks_serves_on_and_is_reported_without_protection()
    {
        await using GuardedMesh mesh = await StartAsync();
        mesh.Envoy.HidesMarks = true;
        await mesh.DeleteTokenAsync();

        await mesh.IntendAsync("web=deny");
        await mesh.UntilAsync("403 closed 200");

        await mesh.UntilReportedAsync("no deny can arrive", "envoy", calls: "403 closed 200");
    }

    [Fact]
    public async Task If_the_agent_may_not_read_the_intentions_all_serve_on_and_say_so()
    {
        await using GuardedMesh mesh = await StartAsync();
        string id = (await mesh.Server.JsonAsync("/v1/acl/policy/name/agent")).GetProperty("ID").GetString()!;
        await mesh.Server.WriteAsync($"/v1/acl/policy/{id}", @"{'Name':'agent','Rules':'node_prefix \'\' { policy = \'write\' }'}");
        await mesh.DeleteTokenAsync();

        await mesh.IntendAsync("web=deny");

        await mesh.UntilReportedAsync("no deny can arrive");
    }

    [Fact]
    public async Task A_token_that_can_no_longer_see_its_proxies_counts_as_refused_and_not_as_their_end()
    {
        await using GuardedMesh mesh = await StartAsync();

        await mesh.SetPolicyAsync(@"service \'other\' { policy = \'write\' }");
        await mesh.UntilRefusedAsync();

        await mesh.IntendAsync("web=deny");
        await mesh.UntilAsync(AllRefuse);
    }

    [Theory]
    [InlineData("-service=own -service-addr=127.0.0.1:1 -listen=ADDRESS", "own-proxy")]
    [InlineData("-gateway=ingress -service=door -address=ADDRESS", "door")]
    public async Task A_proxy_that_has_registered_itself_keeps_its_heartbeat(string flags, string id)
    {
        await using GuardedMesh mesh = await StartAsync(acl: "'token_ttl':'1ms',");
        flags = flags.Replace("ADDRESS", $"{mesh.Agent.Address}:{MeshSteps.NextPort()}", StringComparison.Ordinal);
        await using var proxy = new RunningProxy(mesh.Agent, $"{flags} -register -token={Secret}");
        await mesh.Server.UntilReportedAsync(id.Split('-')[0], "ReportedAt");
        await mesh.Server.UntilBodyAsync($"/v1/health/checks/{id}", "passing");
        await mesh.DeleteTokenAsync();

        await mesh.Agent.WriteAsync($"/v1/agent/check/warn/{id}-ttl");

        await GatewaySteps.UntilAsync("passing",
            async () => $"{(await mesh.Agent.JsonAsync("/v1/agent/checks")).GetProperty($"{id}-ttl").GetProperty("Status")}");
    }

    [Fact]
    public async Task A_mark_does_not_set_the_heartbeat_of_a_proxy_whose_token_works()
    {
        await using GuardedMesh mesh = await StartAsync();
        string listen = $"-listen={mesh.Agent.Address}:{MeshSteps.NextPort()}";
        await using var proxy = new RunningProxy(mesh.Agent, $"-service=own -service-addr=127.0.0.1:1 {listen} -register -token={Secret}");
        await mesh.Server.UntilBodyAsync("/v1/health/checks/own-proxy", "passing");
        JsonElement given = await mesh.Agent.JsonAsync("/v1/internal/mesh/mark/own-proxy?subject=sown");
        string digest = given.GetProperty("Digests").EnumerateObject().Single().Value.GetString()!;
        AccessMark mark = AccessMark.In($"{digest}.{given.GetProperty("Seal")}.sown/")!;
        var beat = new MarkQuestion("", "own-proxy", mark, null) { IsServing = false };

        await mesh.Agent.WriteAsync(beat.Target, Encoding.UTF8.GetString(beat.Body.Span));

        JsonElement checks = await mesh.Agent.JsonAsync("/v1/agent/checks");
        Assert.Equal("passing", checks.GetProperty("own-proxy-ttl").GetProperty("Status").GetString());
    }

    [Fact]
    public async Task The_stream_of_a_closed_Envoy_ends_as_unavailable_when_its_token_works_again()
    {
        await using GuardedMesh mesh = await StartAsync();
        await mesh.DeleteTokenAsync();
        await mesh.IntendAsync("web=deny");
        await mesh.UntilAsync(AllRefuse);

        await mesh.CreateTokenAsync();

        await mesh.UntilAsync("403 403 403");
        Assert.Equal(StatusCode.Unavailable, mesh.Envoy.Ends[^1]);
    }
}
