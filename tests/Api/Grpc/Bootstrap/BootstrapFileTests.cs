using System.Net;
using Praetor.Api.Config;
using Praetor.Api.Grpc.Bootstrap;
using static Praetor.Tests.Grpc.Bootstrap.Bootstraps;

namespace Praetor.Tests.Grpc.Bootstrap;

/// <summary>What a built-in proxy reads from a bootstrap.</summary>
public sealed class BootstrapFileTests
{
    [Fact]
    public void What_is_written_is_read_again()
    {
        var file = BootstrapFile.Parse(Text(EnvoyBootstrapTests.Everything));

        Assert.Equal(("cart-sidecar-proxy", "rack-7", "a-token", "127.0.0.1:19000"),
            (file.ProxyId, file.NodeName, file.Token, $"{file.Admin}"));
        Assert.Equal(("unix://alloc/tmp/consul_grpc.sock", true, "authority\n"), (file.AgentAddress, file.UsesTls, file.CaPem));
        Assert.Equal(["0.0.0.0:9102/scrape False /stats/prometheus 20100 True", "[::]:9103/stats True /stats  False",
            "127.0.0.1:19101/ready False /ready  False"],
            file.Listeners.Select(static it => $"{it.Address}{it.Path} {it.IsPrefix} {it.AdminPath} {it.BackendPort} {it.UsesTls}"));
        Assert.Equal(["listener own", "stats_sinks", "tracing", "admin.access_log"], file.OnlyForEnvoy);
    }

    [Theory]
    [InlineData("127.0.0.1:8502", null, "http://127.0.0.1:8502")]
    [InlineData("[::1]:8503", "authority", "https://[::1]:8503")]
    public void The_agents_address_tells_whether_it_has_tls(string address, string? ca, string read) => Assert.Equal(read,
        BootstrapFile.Parse(Text(Cart() with { Agent = new ListenAddress(IPEndPoint.Parse(address), null), CaPem = ca })).AgentAddress);

    [Fact]
    public void Both_spellings_and_a_list_without_brackets_are_read()
    {
        var file = BootstrapFile.Parse("""
            {"node":{"id":"p"},"dynamicResources":{"ads_config":{"grpcServices":
              {"initial_metadata":[{"key":"other"},{"key":"x-consul-token","value":"t"}],"envoyGrpc":{"clusterName":"a"}}}},
             "staticResources":{"clusters":[{"name":"a","load_assignment":{"endpoints":[{"lb_endpoints":[{"endpoint":{"address":
              {"socketAddress":{"address":"127.0.0.9","portValue":"1"}}}}]}]}}]}}
            """);
        Assert.Equal(("t", "http://127.0.0.9:1", null), (file.Token, file.AgentAddress, file.Admin));
    }

    [Theory]
    [InlineData("", "invalid JSON at line 1")]
    [InlineData("{\"node\": s3cret}", "invalid JSON at line 1, byte 10")]
    [InlineData("[]", "node.id is missing")]
    [InlineData("{\"node\":{\"id\":\"\\ud800\"}}", "a string is not valid Unicode")]
    [InlineData("{\"node\":{\"id\":\"p\"},\"static_resources\":7}", "the cluster of dynamic_resources.ads_config has no IP address")]
    public void A_wrong_file_is_an_error(string text, string error) =>
        Assert.StartsWith(error, Assert.Throws<FormatException>(() => BootstrapFile.Parse(text)).Message, StringComparison.Ordinal);
}
