using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>Where gateways listen, and where they lead (dataplane 7, datacenters 5).</summary>
public sealed class GatewayWayTests
{
    private const string Pay = "10000 pay.default.dc1.internal.td.consul";
    private const string ToPay = "'Rules':[{'Services':[{'Name':'pay'}]}]";

    private readonly MeshState _mesh = new();

    [Fact]
    public void A_mesh_gateway_leads_to_the_servers_here_and_to_the_gateways_of_other_datacenters()
    {
        ProxyPlan plan = Federated(leadsToServers: true);

        Assert.Equal(["*.dc2.internal.td.consul > dc2.internal.td.consul", "*.server.dc2.consul > server.dc2.consul", "> server name"], MeshState.Ways(plan).Select(static way => way.Split(' ', 2)[1]));
        Assert.Equal("wan.example:2*1 wan.example:3*1", MeshState.Endpoints(plan, "dc2.internal.td.consul"));
        Assert.Equal("wan.example:2*1", MeshState.Endpoints(plan, "server.dc2.consul"));
        Assert.Equal("10.0.0.50:8300*1 !10.0.0.51:8301*1", MeshState.Endpoints(plan, "server.dc1.consul"));
        Assert.Equal("10.0.0.51:8301*1", MeshState.Endpoints(plan, "node-b-1.server.dc1.consul"));
    }

    [Fact]
    public void A_mesh_gateway_without_the_metadata_leads_to_no_server() =>
        Assert.Equal("dc2.internal.td.consul", Assert.Single(Federated(leadsToServers: false).Clusters).Name);

    [Theory]
    [InlineData("legacy")]
    [InlineData("*")]
    public void A_mesh_gateway_leads_to_terminating_gateways(string linked)
    {
        _mesh.Register(new ServiceRecord { Id = "legacy", Name = "legacy", Port = 81 });
        _mesh.Register(new ServiceRecord { Id = "out", Name = "out", Kind = ServiceKinds.TerminatingGateway, Port = 82 });

        ProxyPlan plan = Plan(ServiceKinds.MeshGateway, $"{{'Kind':'terminating-gateway','Name':'out','Services':[{{'Name':'{linked}'}}]}}");

        Assert.Equal("10.0.0.82:82*1", MeshState.Endpoints(plan, "legacy.default.dc1.internal.td.consul"));
    }

    [Theory]
    [InlineData("'envoy_gateway_bind_tagged_addresses':true", "default:0.0.0.0:1 wan:wan.example:1")]
    [InlineData("'envoy_gateway_no_default_bind':true,'envoy_gateway_bind_addresses':{'b':{'address':'::1','port':2},'a':{'Address':'::1','Port':'2'}}", "a:::1:2")]
    [InlineData("'envoy_mesh_gateway_no_default_bind':true,'envoy_mesh_gateway_bind_tagged_addresses':true", "wan:wan.example:1")]
    [InlineData("'envoy_gateway_bind_addresses':{'a':7}", "default:0.0.0.0:1")]
    public void Settings_choose_the_addresses(string config, string listeners) =>
        Assert.Equal(listeners, string.Join(' ', Plan(ServiceKinds.MeshGateway, $"{{'Kind':'proxy-defaults','Config':{{{config}}}}}").Listeners.Select(static listener => listener.Name)));

    [Fact]
    public void A_terminating_gateway_has_a_cluster_for_each_address_of_a_destination()
    {
        ProxyPlan plan = Plan(ServiceKinds.TerminatingGateway, "{'Kind':'proxy-defaults','Config':{'connect_timeout_ms':7}}",
            "{'Kind':'service-defaults','Name':'bank','Destination':{'Addresses':['bank.example','192.0.2.1'],'Port':443}}", "{'Kind':'terminating-gateway','Name':'gw','Services':[{'Name':'bank'}]}");

        Assert.Equal("bank.example:443*1", MeshState.Endpoints(plan, "destination.bank-example.bank.default.dc1.internal.td.consul"));
        Assert.Equal([7_000_000, 7_000_000], plan.Clusters.Select(static cluster => cluster.ConnectTimeoutNs));
    }

    [Fact]
    public void A_service_with_its_own_certificate_is_not_served_in_plain_text_by_an_ingress_gateway()
    {
        ProxyPlan plan = Plan(ServiceKinds.IngressGateway, "{'Kind':'service-defaults','Name':'pay','Protocol':'http'}",
            "{'Kind':'ingress-gateway','Name':'gw','Listeners':[{'Port':80,'Protocol':'http','Services':[{'Name':'pay','Hosts':['pay.example'],'TLS':{'SDS':{'ClusterName':'a','CertResource':'b'}}}]}]}");

        Assert.Equal([("sds/a/b", 1), (null, 0)], plan.Listeners[0].Entrances.Select(static entrance => (entrance.Tls?.Certificate, entrance.Hosts!.Count)));
    }

    [Fact]
    public void A_listener_with_a_missing_certificate_stays_closed()
    {
        ProxyPlan plan = Api(",'TLS':{'Certificates':[{'Kind':'inline-certificate','Name':'gone'}]}", ToPay, ToPay);

        Assert.Empty(plan.Listeners);
        Assert.Contains("listener a stays closed: there is no inline-certificate \"gone\"", plan.Problems.Select(static each => each.Text));
    }

    [Fact]
    public void Listeners_of_one_port_are_merged_and_serve_only_their_hosts() => Assert.Equal(
        [$"http:0.0.0.0:80 > a.example,a.example:80 : {Pay} | b.example,b.example:80 : {Pay}"],
        MeshState.Ways(Api(",'Hostname':'*.example'", $"'Hostnames':['a.example','a.other'],{ToPay}", $"'Hostnames':['b.example'],{ToPay}")));

    [Fact]
    public void The_token_of_a_route_replaces_the_default_of_its_listener_but_not_the_override()
    {
        static string Jwt(string name) => $"{{'JWT':{{'Providers':[{{'Name':'{name}'}}]}}}}";

        ProxyPlan plan = Api($",'Override':{Jwt("always")},'Default':{Jwt("usual")}", "'Rules':[{'Filters':{'JWT':{}},'Services':[{'Name':'pay'}]}]", $"'Rules':[{{'Filters':{Jwt("own")},'Services':[{{'Name':'pay'}}]}}]");

        Assert.Equal(["always usual", "always own"], plan.Listeners[0].Entrances[0].Hosts![0].Routes.Select(static route => string.Join(' ', route.Tokens.Select(static token => token.Providers![0].Name))));
    }

    [Theory]
    [InlineData("10.96.0.5", true)]
    [InlineData("240.0.0.9", false)]
    public void A_transparent_sidecar_knows_the_tagged_address_of_a_service_unless_it_is_a_virtual_one(string address, bool isKnown)
    {
        _mesh.Register(new ServiceRecord { Id = "pay", Name = "pay", Port = 1, ConnectNative = true, TaggedAddresses = new Dictionary<string, ServiceAddress> { ["virtual"] = new(address, 80) } });
        _mesh.RegisterSidecar("web", 2, proxy: new ServiceProxy { Mode = "transparent" });

        Assert.Equal(isKnown, MeshState.Json(_mesh.Plan("web-2")).Contains(address, StringComparison.Ordinal));
    }

    private ProxyPlan Federated(bool leadsToServers)
    {
        _mesh.Register(new ServiceRecord { Id = "a", Name = "consul", Port = 8300 });
        _mesh.Register(new ServiceRecord { Id = "B_1", Name = "consul", Port = 8301 }, CheckStatus.Critical);
        _mesh.Register(MeshState.Gateway(1, leadsToServers));
        PlannedProxy before = _mesh.Make("gw1");
        _mesh.Federate("dc1", MeshState.Gateway(1));
        _mesh.Federate("dc2", MeshState.Gateway(2), MeshState.Gateway(3, leadsToServers: false));
        return before.At(_mesh.Root).Plan!;
    }

    /// <summary>An API gateway with two equal listeners on one port, and one route for each.</summary>
    private ProxyPlan Api(string listener, string first, string second) => Plan(ServiceKinds.ApiGateway,
        "{'Kind':'proxy-defaults','Config':{'protocol':'http'}}",
        $"{{'Kind':'api-gateway','Name':'gw','Listeners':[{{'Name':'a','Port':80,'Protocol':'http'{listener}}},{{'Name':'b','Port':80,'Protocol':'http'{listener}}}]}}",
        "{'Kind':'bound-api-gateway','Name':'gw','Listeners':[{'Name':'a','Routes':[{'Kind':'http-route','Name':'a'}]},{'Name':'b','Routes':[{'Kind':'http-route','Name':'b'}]}]}",
        $"{{'Kind':'http-route','Name':'a',{first}}}", $"{{'Kind':'http-route','Name':'b',{second}}}");

    private ProxyPlan Plan(string kind, params string[] entries)
    {
        foreach (string entry in entries)
            _mesh.Write(entry.Replace('\'', '"'));
        _mesh.Register(MeshState.Gateway(1, leadsToServers: false) with { Kind = kind });
        return _mesh.Plan("gw1");
    }
}
