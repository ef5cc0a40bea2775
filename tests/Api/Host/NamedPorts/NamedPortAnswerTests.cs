using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Dns;

namespace Praetor.Tests.Host.NamedPorts;

/// <summary>Names with <c>NAME.port</c> (dns 2).</summary>
public sealed class NamedPortAnswerTests
{
    [Theory]
    [InlineData("web.service", "SRV", "NOERROR 80 8080")]
    [InlineData("web.service.http.port", "SRV", "NOERROR 8080")]
    [InlineData("web.service.metrics.port", "SRV", "NOERROR 9090")]
    [InlineData("v1.web.service.METRICS.port", "SRV", "NOERROR 9090")]
    [InlineData("_web._tcp.service.metrics.port", "SRV", "NOERROR 9090")]
    [InlineData("_web._tcp.metrics.port", "SRV", "NOERROR 9090")]
    [InlineData("web.service.metrics.port.dc1.dc", "SRV", "NOERROR 9090")]
    [InlineData("web.service.dc1.dc.query.port", "SRV", "NOERROR 7070")]
    [InlineData("web.service.query.port", "SRV", "NOERROR 7070")]
    [InlineData("web.service.metrics.port", "A", "NOERROR 10.0.0.2")]
    [InlineData("v2.web.service.metrics.port", "SRV", "NXDOMAIN")]
    [InlineData("web.service.none.port", "SRV", "NXDOMAIN")]
    [InlineData("web.service.metrics.port.dc1", "SRV", "NXDOMAIN")]
    [InlineData("old.node.metrics.port", "A", "NXDOMAIN")]
    [InlineData("port", "A", "NOERROR")]
    [InlineData("metrics.port", "A", "NOERROR")]
    [InlineData("service.metrics.port", "A", "NOERROR")]
    [InlineData("port.dc1.dc", "A", "NOERROR")]
    [InlineData("dc.metrics.port", "A", "NOERROR")]
    [InlineData("service.dc1.dc.metrics.port", "A", "NOERROR")]
    [InlineData("port.dc1", "A", "NXDOMAIN")]
    public void A_name_selects_the_instances_that_have_the_port(string name, string type, string expected)
    {
        DnsWorld world = new DnsWorld().Node("old", "10.0.0.1").Service("old", "web", port: 80).Apply(new RegisterRequest
        {
            Node = new NodeRecord { Name = "new", Address = "10.0.0.2", Datacenter = "dc1" },
            Service = new ServiceRecord
            {
                Id = "web",
                Name = "web",
                Tags = ["v1"],
                Ports = [new("http", 8080, true), new("Metrics", 9090, false), new("query", 7070, false)],
            },
        }.Encode());

        DnsMessage reply = world.Ask($"{name}.consul", type);

        IEnumerable<string> found = reply.AnswerData.Select(data => type == "SRV" ? data.Split(' ')[2] : data);
        Assert.Equal(expected, string.Join(' ', found.Order(StringComparer.Ordinal).Prepend(reply.Code)));
    }
}
