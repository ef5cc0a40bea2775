namespace Praetor.Tests.Dns;

/// <summary>Gateways behind <c>.connect</c>, <c>.ingress</c> and <c>.api-gateway</c> names (dns 2).</summary>
public class GatewayAnswerTests
{
    private readonly DnsWorld _world = new DnsWorld()
        .Node("n1", "10.0.0.1").Service("n1", "db", address: "10.0.0.11").Service("n1", "web-proxy", address: "10.0.0.12", proxyFor: "web")
        .Node("n2", "10.0.0.2").Service("n2", "out", address: "10.0.0.21", kind: "terminating-gateway").Service("n2", "in", address: "10.0.0.22", kind: "ingress-gateway");

    [Fact]
    public void A_service_outside_the_mesh_is_reached_through_its_terminating_gateway()
    {
        Assert.Equal("NXDOMAIN", _world.Ask("db.connect.consul").Code);
        _world.Entry("""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db"}]}""");
        Assert.Equal(["10.0.0.21"], AddressesOf("db.connect.consul"));
        Assert.Equal(["10.0.0.12"], AddressesOf("web.connect.consul"));
        Assert.Equal("NXDOMAIN", _world.Ask("other.connect.consul").Code);
    }

    [Fact]
    public void An_ingress_name_leads_to_the_gateways_that_expose_the_service()
    {
        Assert.Equal("NXDOMAIN", _world.Ask("web.ingress.consul").Code);
        _world.Entry("""{"Kind":"ingress-gateway","Name":"in","Listeners":[{"Port":80,"Services":[{"Name":"web"}]}]}""");
        Assert.Equal(["10.0.0.22"], AddressesOf("web.ingress.consul"));
        Assert.Equal(["10.0.0.22"], AddressesOf("x.web.ingress.dc1.consul"));
        Assert.Equal("NXDOMAIN", _world.Ask("db.ingress.consul").Code);
    }

    [Fact]
    public void An_api_gateway_name_leads_to_the_gateways_with_a_route_to_the_service()
    {
        _world.Service("n2", "api-gateway", address: "10.0.0.23", kind: "api-gateway");
        Assert.Equal("NXDOMAIN", _world.Ask("web.api-gateway.consul").Code);
        _world.Entry("""{"Kind":"bound-api-gateway","Name":"api-gateway","Services":{"Web":[{"Kind":"http-route","Name":"r"}]}}""");
        Assert.Equal(["10.0.0.23"], AddressesOf("web.api-gateway.consul"));
        Assert.Equal(["10.0.0.23"], AddressesOf("web.api-gateway.dc1.consul"));
        Assert.Equal(["10.0.0.23"], AddressesOf("api-gateway.service.consul"));
        Assert.Equal("NXDOMAIN", _world.Ask("db.api-gateway.consul").Code);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(8443)]
    public void The_SRV_record_of_an_api_gateway_has_its_registered_port(int port)
    {
        _world.Service("n2", "door", port, address: "10.0.0.23", kind: "api-gateway");
        _world.Entry("""{"Kind":"bound-api-gateway","Name":"door","Services":{"web":[{"Kind":"http-route","Name":"r"}]}}""");
        Assert.StartsWith($"1 1 {port} ", Assert.Single(_world.Ask("web.api-gateway.consul", "SRV").Answers).Data);
    }

    [Fact]
    public void A_service_with_a_config_entry_has_a_virtual_address()
    {
        Assert.Empty(_world.Ask("db.virtual.consul").Answers);
        _world.Entry("""{"Kind":"service-defaults","Name":"db"}""");
        Assert.Equal(["240.0.0.2"], AddressesOf("db.virtual.consul"));
    }

    private IEnumerable<string> AddressesOf(string name) => _world.Ask(name).Answers.Select(static record => record.Data);
}
