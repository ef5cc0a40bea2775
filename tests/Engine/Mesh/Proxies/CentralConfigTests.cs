using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Mesh.Proxies;

/// <summary>What config entries add to the registration of a proxy (mesh 4.2).</summary>
public class CentralConfigTests
{
    private const string All = """
        {"Kind":"proxy-defaults","Name":"global","Mode":"direct","MeshGateway":{"Mode":"remote"},"Config":{"protocol":"http","local_connect_timeout_ms":1,"other":true},
         "Expose":{"Checks":true,"Paths":[{"Path":"/a","ListenerPort":1}]},"TransparentProxy":{"OutboundListenerPort":15001},"AccessLogs":{"Enabled":true},"EnvoyExtensions":[{"Name":"builtin/lua"}]}
        """;

    private const string Web = """
        {"Kind":"service-defaults","Name":"web","Protocol":"grpc","MaxInboundConnections":7,"TransparentProxy":{"DialedDirectly":true},"EnvoyExtensions":[{"Name":"builtin/wasm"}],
         "UpstreamConfig":{"Defaults":{"ConnectTimeoutMs":100,"Limits":{"MaxConnections":0}},"Overrides":[{"Name":"db","ConnectTimeoutMs":200,"MeshGateway":{"Mode":"local"}},{"Name":"far","Protocol":"http2"}]}}
        """;

    [Fact]
    public void The_settings_of_the_service_win_over_those_of_all_services()
    {
        ServiceProxy merged = Merge(new ServiceProxy(), All, Web);
        Assert.Equal("""{"local_connect_timeout_ms":1,"max_inbound_connections":7,"other":true,"protocol":"grpc"}""", merged.ConfigJson);
        Assert.Equal(("direct", "remote", true, "/a"), (merged.Mode, merged.MeshGatewayMode, merged.ExposeChecks, merged.ExposePaths![0].Path));
        Assert.Equal(new TransparentProxy(15001, true), merged.TransparentProxy);
        Assert.Equal(["builtin/lua", "builtin/wasm"], merged.EnvoyExtensions!.Select(static extension => extension.Name));
        Assert.True(merged.AccessLogs!.Enabled);
    }

    [Fact]
    public void The_registration_wins()
    {
        ServiceProxy merged = Merge(new ServiceProxy
        {
            Mode = "transparent",
            MeshGatewayMode = "none",
            ConfigJson = """{"protocol":"tcp"}""",
            ExposePaths = [new ExposePath(2, "/b", 3, "http", false)],
            TransparentProxy = new TransparentProxy(9, false),
        }, All, Web);
        Assert.Equal("""{"local_connect_timeout_ms":1,"max_inbound_connections":7,"other":true,"protocol":"tcp"}""", merged.ConfigJson);
        Assert.Equal(("transparent", "none", "/b", 9), (merged.Mode, merged.MeshGatewayMode, merged.ExposePaths![0].Path, merged.TransparentProxy!.OutboundListenerPort));
    }

    [Theory]
    [InlineData("db", null, """{"connect_timeout_ms":200,"limits":{"MaxConnections":0},"protocol":"http"}""", "local")]
    [InlineData("api", null, """{"connect_timeout_ms":100,"limits":{"MaxConnections":0},"protocol":"http2"}""", "remote")]
    [InlineData("api", """{"protocol":"tcp","connect_timeout_ms":5}""", """{"connect_timeout_ms":5,"limits":{"MaxConnections":0},"protocol":"tcp"}""", "remote")]
    public void An_upstream_has_the_strongest_of_all_settings(string name, string? config, string merged, string gateway)
    {
        ServiceUpstream upstream = Merge(new ServiceProxy { Upstreams = [new ServiceUpstream { DestinationName = name, ConfigJson = config }] }, All, Web, """{"Kind":"service-defaults","Name":"api","Protocol":"http2"}""").Upstreams!.Single();
        Assert.Equal((merged, gateway, false), (upstream.ConfigJson, upstream.MeshGatewayMode, upstream.IsCentral));
    }

    [Fact]
    public void A_transparent_proxy_also_has_the_upstreams_that_only_entries_name()
    {
        ServiceUpstream[] upstreams = Merge(new ServiceProxy { Mode = "transparent", Upstreams = [new ServiceUpstream { DestinationName = "db" }] }, Web).Upstreams!;
        Assert.Equal([("db", false), ("far", true)], upstreams.Select(static upstream => (upstream.DestinationName, upstream.IsCentral)));
    }

    [Fact]
    public void A_service_that_is_no_proxy_stays_as_it_is()
    {
        var service = new ServiceRecord { Name = "web" };
        Assert.Same(service, CentralConfig.Merge(service, new TestEntries(All, Web)));
    }

    private static ServiceProxy Merge(ServiceProxy registered, params string[] entries) =>
        CentralConfig.Merge(new ServiceRecord { Name = "web-proxy", Kind = ServiceKinds.ConnectProxy, Proxy = registered with { DestinationServiceName = "web" } }, new TestEntries(entries)).Proxy!;
}
