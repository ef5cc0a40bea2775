using Praetor.Core.Mesh.Plans.Pods;
using static Praetor.Tests.Host.Gateways.GatewaySteps;

namespace Praetor.Tests.Executable.Transparent;

/// <summary>Sidecars that follow routes, with the real kernel (kubernetes 6.4). A call through one comes from the called pod.</summary>
public sealed class RoutedPodsTests(ThreePods pods) : IClassFixture<ThreePods>
{
    private const string AtB = "b:80 from 10.9.2.2", AtNode = "node:80 from 10.9.1.2";

    [Theory]
    [InlineData("10.9.2.2:80", AtB)]
    [InlineData("10.9.2.2:81", "b:81 from 10.9.2.2")]
    [InlineData("10.9.3.2:80", "c:80 from 10.9.3.2")]
    [InlineData("10.9.3.2:81", "c:81 from 10.9.3.2")]
    public async Task A_pod_of_the_same_account_is_reached_at_the_dialed_port_until_it_is_denied(string target, string answer)
    {
        await BeginAsync();
        await UntilAsync(answer, () => CallAsync(target));

        await IntendAsync("'Action':'deny'");

        await UntilAsync(Closed, () => CallAsync(target));
    }

    [Theory]
    [InlineData("10.9.2.2")]
    [InlineData("10.9.3.2")]
    public async Task A_port_on_loopback_stays_closed(string pod)
    {
        await BeginAsync();
        await UntilAsync("81", async () => (await CallAsync($"{pod}:81")).Split(':', ' ').ElementAtOrDefault(1) ?? "");

        Assert.Equal(Closed, await CallAsync($"{pod}:82"));
    }

    [Fact]
    public async Task A_pod_reaches_its_own_address_without_an_intention()
    {
        await BeginAsync();
        await IntendAsync("'Action':'deny'");
        await UntilAsync(Closed, () => CallAsync("10.9.2.2"));

        Assert.Equal("a:81 from 10.9.1.2", await CallAsync("10.9.1.2:81"));
    }

    [Fact]
    public async Task The_node_chooses_the_pod_of_a_Service_and_a_handshake_with_one_that_routes_lack_is_repeated()
    {
        await BeginAsync();
        await pods.ForwardAsync("10.96.0.1", "10.9.2.2", ThreePods.NodeAddress);
        await pods.RouteAsync("10.96.0.1:80 account db");
        await UntilAsync(AtB, () => CallAsync("10.96.0.1"));

        Assert.Equal([AtB, AtB, AtB], [await CallAsync("10.96.0.1"), await CallAsync("10.96.0.1"), await CallAsync("10.96.0.1")]);
    }

    [Fact]
    public async Task A_mixed_Service_is_called_with_TLS_where_a_sidecar_takes_it()
    {
        await BeginAsync();
        await pods.RouteAsync($"10.96.0.2:90 endpoint {ThreePods.NodeAddress} 80");
        await pods.RouteAsync("10.96.0.2:90 endpoint 10.9.2.2 80");

        await UntilAsync(AtB, () => CallAsync("10.96.0.2:90"));
        await UntilAsync(AtNode, () => CallAsync("10.96.0.2:90"));
    }

    [Fact]
    public async Task Requests_to_a_Service_are_balanced_only_among_its_endpoints()
    {
        await BeginAsync("'Protocol':'http'");
        await pods.EntryAsync('b', PodTags.Guarded, PodTags.Behind("shop/db:80", isUsable: true));
        await pods.EntryAsync('c', PodTags.Behind("shop/db:80", isUsable: false));
        await pods.RouteAsync("10.96.0.3:80 service shop/db:80");
        await pods.RouteAsync("10.96.0.3:80 account db");
        await UntilAsync(AtB, () => CallAsync("10.96.0.3"));

        Assert.Equal([AtB], (await Task.WhenAll(Enumerable.Range(0, 9).Select(_ => CallAsync("10.96.0.3")))).Distinct());
    }

    [Fact]
    public async Task A_request_to_a_Service_may_reach_its_own_caller()
    {
        await BeginAsync("'Protocol':'http'");
        await pods.EntryAsync('a', PodTags.Guarded, PodTags.Behind("shop/own:80", isUsable: true));
        await pods.RouteAsync("10.96.0.4:80 service shop/own:80");
        await pods.RouteAsync("10.96.0.4:80 account db");

        await UntilAsync("a:80 from 10.9.1.2", () => CallAsync("10.96.0.4"));
    }

    [Fact]
    public async Task A_claim_to_an_address_takes_no_call_from_a_pod_or_a_virtual_address()
    {
        await BeginAsync();
        string ofMesh = await pods.A.RunAsync($"dig +short -p 8600 @{ThreePods.NodeAddress} db.virtual.consul");
        foreach (string address in new[] { "10.9.2.2", ofMesh, "192.0.2.1" })
            await pods.RouteAsync(RouteTexts.Endpoint(RouteTexts.ClaimedPlace(address, 80), ThreePods.NodeAddress, 80, ""));
        await UntilAsync(AtNode, () => CallAsync("192.0.2.1"));

        await UntilAsync(AtB, () => CallAsync("10.9.2.2"));
        await UntilAsync(AtB, () => CallAsync(ofMesh));
    }

    [Theory]
    [InlineData("10.9.2.2", AtB)]
    [InlineData("10.9.3.2", "c:80 from 10.9.3.2")]
    public async Task An_intention_for_requests_opens_only_the_main_port(string pod, string answer)
    {
        await BeginAsync("'Protocol':'http'");

        await IntendAsync("'Permissions':[{'Action':'allow','HTTP':{'PathExact':'/ok'}}]");

        await UntilAsync(Closed, () => CallAsync($"{pod}:81/ok"));
        await UntilAsync(answer, () => CallAsync($"{pod}/ok"));
        Assert.NotEqual(answer, await CallAsync($"{pod}/admin"));
    }

    [Theory]
    [InlineData(80)]
    [InlineData(81)]
    public async Task A_plain_caller_passes_only_in_permissive_mode_where_a_deny_still_holds(int port)
    {
        string target = $"10.9.2.2:{port}";
        await BeginAsync();
        await UntilAsync(Closed, () => TwoMachines.CallAsync(pods.Node, target));

        await BeginAsync("'MutualTLSMode':'permissive'");

        await UntilAsync($"b:{port} from 10.9.2.2", () => TwoMachines.CallAsync(pods.Node, target));
        await UntilAsync($"b:{port} from 10.9.2.2", () => CallAsync(target));
        await IntendAsync("'Action':'deny'");
        await UntilAsync(Closed, () => CallAsync(target));
    }

    [Fact]
    public async Task A_pod_can_ask_for_callers_from_localhost()
    {
        await BeginAsync();

        await pods.EntryAsync('b', PodTags.Localhost);

        await UntilAsync("b:80 from 127.0.0.1", () => CallAsync("10.9.2.2"));
    }

    private async Task BeginAsync(string defaults = "'Protocol':'tcp'")
    {
        await IntendAsync("'Action':'allow'");
        await pods.PutAsync("config", $"{{'Kind':'service-defaults','Name':'db',{defaults}}}");
        await pods.EntryAsync('b');
    }

    private Task IntendAsync(string decision) =>
        pods.PutAsync("config", $"{{'Kind':'service-intentions','Name':'db','Sources':[{{'Name':'db',{decision}}}]}}");

    private Task<string> CallAsync(string target) => TwoMachines.CallAsync(pods.A, target);
}
