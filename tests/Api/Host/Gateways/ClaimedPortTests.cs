using Praetor.Tests.Host.Proxies;

namespace Praetor.Tests.Host.Gateways;

/// <summary>Two routes that claim one port of a gateway at a client agent (mesh 4.11).</summary>
public sealed class ClaimedPortTests(GuardedShop shop) : IClassFixture<GuardedShop>
{
    private HostedAgent Agent => shop.Agent;

    [Fact]
    public async Task The_route_that_serves_a_port_keeps_it_and_the_newcomer_is_told()
    {
        using NamedApp orders = NamedApp.Echoing("orders"), billing = NamedApp.Echoing("billing");
        int port = MeshSteps.NextPort();
        string conflict = $"tcp-route \"billing\" does not get port {port} of gateway \"edge\": \"orders\" had it first";
        await MeshSteps.SidecarAsync(Agent, "orders", orders.Port);
        await MeshSteps.SidecarAsync(Agent, "billing", billing.Port);
        await Agent.EntryAsync("api-gateway", "edge", $"'Listeners':[{{'Name':'db','Protocol':'tcp','Port':{port}}}]");
        await Agent.GatewayAsync("api", "edge");
        await RouteAsync("orders");
        await UntilServedByAsync("orders");

        await RouteAsync("billing");

        await Agent.UntilReportedAsync("edge", "had it first");
        await Agent.UntilBodyAsync("/v1/config/tcp-route/billing", "RouteConflict");
        Assert.StartsWith("200 orders", await GatewaySteps.CallAsync(Agent, port), StringComparison.Ordinal);
        Assert.DoesNotContain("billing", (await Agent.GetAsync("/v1/catalog/gateway-services/edge")).Body, StringComparison.Ordinal);
        (int code, string text, _) = await Agent.RunAsync(["connect", "explain", "edge", "billing"]);
        Assert.True(code == 2 && text.Contains(conflict, StringComparison.Ordinal), text);
        await Agent.WriteAsync("/v1/config/tcp-route/orders", method: "DELETE");
        await UntilServedByAsync("billing");

        Task RouteAsync(string name) =>
            Agent.EntryAsync("tcp-route", name, $"'Parents':[{{'Name':'edge'}}],'Services':[{{'Name':'{name}'}}]");

        Task UntilServedByAsync(string name) => MeshSteps.UntilTextAsync(() => GatewaySteps.CallAsync(Agent, port), $"200 {name}");
    }
}
