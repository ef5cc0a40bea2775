using Praetor.Tests.Host.Proxies;

namespace Praetor.Tests.Host.Gateways;

/// <summary>A server and a client agent with ACLs, and the HTTP service shop. Each test adds a gateway at the client agent.</summary>
public sealed class GuardedShop : IAsyncLifetime
{
    private readonly NamedApp _shop = NamedApp.Echoing("shop");
    private AgentCluster? _cluster;

    internal HostedAgent Agent => _cluster!.Agents[1];

    public async ValueTask InitializeAsync()
    {
        _cluster = await AgentCluster.StartAsync(1, 1, MeshSteps.Settings("'default_intention_policy':'allow','acl':{'enabled':true,"
            + "'default_policy':'deny','tokens':{'initial_management':'root','default':'root'}},"));
        await Agent.EntryAsync("service-defaults", "shop", "'Protocol':'http'");
        await MeshSteps.SidecarAsync(Agent, "shop", _shop.Port);
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _shop.Dispose();
    }
}

/// <summary>What a service learns about the visitors of a gateway (dataplane 12.2).</summary>
public sealed class VisitorTests(GuardedShop shop) : IClassFixture<GuardedShop>
{
    private const string Forged = "X-Forwarded-For: 6.6.6.6\r\nX-Forwarded-For: 7.7.7.7\r\nX-Forwarded-Proto: https\r\nX_Forwarded_Host: a";
    private const string Believed = "6.6.6.6, 7.7.7.7, 127.0.0.1 https a";

    /// <summary>The service shows only headers that begin with x-show, so the gateway's last rule copies the others.</summary>
    private const string Shown = "'x-show':'%REQ(x-forwarded-for)% %REQ(x-forwarded-proto)% %REQ(x_forwarded_host)%'";

    private HostedAgent Agent => shop.Agent;

    [Theory]
    [InlineData("", "", Believed)]
    [InlineData("'trusted_proxies':['10.0.0.0/8','127.0.0.0/8']", "", Believed)]
    [InlineData("'trusted_proxies':'::1, 127.0.0.1'", "", Believed)]
    [InlineData("'trusted_proxies':['10.0.0.0/8']", "", "127.0.0.1 http")]
    [InlineData("'trusted_proxies':[]", "", "127.0.0.1 http")]
    [InlineData("", "'Add':{'X-Forwarded-For':'%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%'},", "6.6.6.6,7.7.7.7,127.0.0.1 https a")]
    public async Task An_api_gateway_appends_the_visitor_once_and_believes_only_trusted_proxies(string config, string filter, string seen)
    {
        int port = await ApiGatewayAsync(config, filter);
        await GatewaySteps.UntilAsync($"200 shop / {seen}", () => GatewaySteps.CallAsync(Agent, port, header: Forged));
    }

    [Fact]
    public async Task A_wrong_range_is_reported_and_trusts_no_client()
    {
        int port = await ApiGatewayAsync("'trusted_proxies':['127.0.0.0/99']", "");
        await GatewaySteps.UntilAsync("200 shop / 127.0.0.1 http", () => GatewaySteps.CallAsync(Agent, port, header: Forged));
        await Agent.UntilReportedAsync($"door{port}", "is no IP address, and no range");
    }

    [Theory]
    [InlineData("", "6.6.6.6,7.7.7.7 https a")]
    [InlineData("'trusted_proxies':[]", "127.0.0.1 http")]
    public async Task An_ingress_gateway_names_the_visitor_only_with_the_setting(string config, string seen)
    {
        int port = MeshSteps.NextPort();
        string service = $"{{'Name':'shop','Hosts':['any'],'RequestHeaders':{{'Set':{{{Shown}}}}}}}";
        string listener = $"{{'Port':{port},'Protocol':'http','Services':[{service}]}}";
        await Agent.EntryAsync("ingress-gateway", $"door{port}", $"'Listeners':[{listener}]");
        await RegisterAsync("ingress", port, config);
        await GatewaySteps.UntilAsync($"200 shop / {seen}", () => GatewaySteps.CallAsync(Agent, port, header: Forged));
    }

    private async Task<int> ApiGatewayAsync(string config, string filter)
    {
        int port = MeshSteps.NextPort();
        string rule = $"{{'Filters':{{'Headers':[{{{filter}'Set':{{{Shown}}}}}]}},'Services':[{{'Name':'shop'}}]}}";
        await Agent.EntryAsync("api-gateway", $"door{port}", $"'Listeners':[{{'Name':'web','Protocol':'http','Port':{port}}}]");
        await Agent.EntryAsync("http-route", $"door{port}", $"'Parents':[{{'Name':'door{port}'}}],'Rules':[{rule}]");
        await RegisterAsync("api", port, config);
        return port;
    }

    private Task RegisterAsync(string kind, int port, string config) => MeshSteps.RegisterAsync(
        Agent, $"door{port}", $"'Kind':'{kind}-gateway','Address':'{Agent.Address}','Port':1,'Proxy':{{'Config':{{{config}}}}}");
}
