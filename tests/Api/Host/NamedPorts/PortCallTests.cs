using Praetor.Tests.Host.Proxies;
using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.NamedPorts;

/// <summary>Calls to a named port reach that port or fail (mesh 6.3).</summary>
[Collection(nameof(ProxyDatacenters))]
public sealed class PortCallTests(ProxyDatacenters mesh) : IDisposable
{
    private readonly NamedApp _main = new("main");
    private readonly NamedApp _admin = new("admin");

    public void Dispose()
    {
        _main.Dispose();
        _admin.Dispose();
    }

    [Fact]
    public async Task Requests_follow_the_subset_to_the_named_port()
    {
        await mesh.Server.EntryAsync("service-defaults", "subsets", "'Protocol':'http'");
        await mesh.Server.EntryAsync("service-resolver", "subsets",
            "'DefaultSubset':'v1','Subsets':{'v1':{'Filter':'v1 in Service.Tags'}}");
        await mesh.Server.PortsAsync("subsets", _main, _admin, Passing + ",'Tags':['v1']");

        (int toDefault, int toAdmin) = await mesh.Client.CallsBothAsync("subsets");

        await mesh.Client.UntilAnswerAsync(toAdmin, "admin");
        await mesh.Client.UntilAnswerAsync(toDefault, "main");
    }

    [Theory]
    [InlineData("none")]
    [InlineData("remote")]
    public async Task Calls_to_another_datacenter_pass_over_sidecars_without_the_port(string mode)
    {
        await mesh.Far.GatewayAsync("mesh", "border");
        await mesh.Far.SidecarAsync($"far-{mode}.old", _main.Port);
        await mesh.Far.PortsAsync($"far-{mode}", _main, _admin);

        (_, int toAdmin) = await mesh.Client.CallsBothAsync($"far-{mode}", $"'Datacenter':'dc2','MeshGateway':{{'Mode':'{mode}'}},");

        await mesh.Client.UntilAnswerAsync(toAdmin, "admin");
        for (int i = 0; i < 6; i++)
            Assert.Equal("admin", await mesh.Client.CallAsync(toAdmin));
    }

    [Fact]
    public async Task A_probe_calls_the_named_port_of_a_caller_that_has_no_other()
    {
        await mesh.Server.EntryAsync("service-defaults", "probed-port", "'Protocol':'http'");
        await mesh.Server.PortsAsync("probed-port", _main, _admin);
        await mesh.Client.UntilAnswerAsync(await mesh.Client.CallerAsync("probed-port", "'DestinationPort':'admin',"), "admin");

        await UntilTextAsync(
            async () => (await mesh.Client.RunAsync("connect", "explain", "-probe", "to-probed-port", "probed-port")).Output,
            "to-probed-port reaches probed-port\nProbe:    GET / gets status 200 from ");
        Assert.Equal(0, _main.Connections);
    }

    [Fact]
    public async Task A_port_that_no_sidecar_has_is_reported()
    {
        await mesh.Server.SidecarAsync("single", _main.Port);

        (_, int toAdmin) = await mesh.Client.CallsBothAsync("single");

        await mesh.Client.UntilReportedAsync("to-single", "has a port named");
        Assert.Equal(("closed", 0), (await mesh.Client.CallAsync(toAdmin), _main.Connections));
    }

    [Theory]
    [InlineData("none", "")]
    [InlineData("others", ",'LocalServicePorts':[{'Name':'other','Port':1,'Default':true}]")]
    public async Task A_sidecar_that_lacks_the_port_refuses_the_call(string name, string proxy)
    {
        // The second registration stands for what an older plan of the caller says about the sidecar.
        string service = $"lacking-{name}";
        int port = await mesh.Server.SidecarAsync(service, _main.Port, $"'LocalServicePort':{_main.Port}{proxy}");
        await mesh.Server.WriteAsync("/v1/catalog/register", $"{{'Node':'{service}','Address':'{mesh.Server.Address}','Service':{{"
            + $"'Kind':'connect-proxy','Service':'claim','Port':{port},'Proxy':{{'DestinationServiceName':'{service}',"
            + "'LocalServicePorts':[{'Name':'admin','Port':2,'Default':true}]}}}");
        (int toDefault, int toAdmin) = await mesh.Client.CallsBothAsync(service);
        await mesh.Client.UntilAnswerAsync(toDefault, "main");
        int before = _main.Connections;

        await mesh.Client.UntilAnswerAsync(toAdmin, "closed");

        Assert.Equal(before, _main.Connections);
    }
}
