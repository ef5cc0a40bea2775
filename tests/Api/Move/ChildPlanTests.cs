using System.Net;
using System.Text;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Move;
using Praetor.Tests.Config;

namespace Praetor.Tests.Move;

/// <summary>What the front reads of Consul's settings, and where it sends Consul's listeners (cli 7.5).</summary>
public sealed class ChildPlanTests
{
    private const string Files = """data_dir = "/nowhere", ca_file = "ca", cert_file = "cert", key_file = "key" """;

    [Theory]
    [InlineData("client_addr = \"0.0.0.0\"", "/own/http.sock", "", "127.0.0.1:40000")]
    [InlineData("addresses { http = \"10.1.2.3 unix:///run/c.sock\", dns = \"10.1.2.3\" }", "/own/http.sock", "", "127.0.0.1:40000")]
    [InlineData("ports { http = -1, https = 8501, dns = -1 }", "/own/http.sock", "/own/https.sock", "")]
    public void No_listener_of_Consul_stays_public(string settings, string http, string https, string dns)
    {
        AgentConfig consul = ConsulWith($"{Files}, {settings}");

        Assert.Equal((http, https, dns),
            (string.Concat(consul.Addresses.Http), string.Concat(consul.Addresses.Https), string.Concat(consul.Addresses.Dns)));
    }

    [Fact]
    public void HTTPS_stays_with_a_Consul_that_has_no_certificate_in_a_file()
    {
        const string Settings = """data_dir = "/nowhere", ca_file = "ca", auto_encrypt { tls = true }, ports { https = 8501 }""";

        Assert.Empty(PlanOf(Settings).Https);
        AgentConfig consul = ConsulWith(Settings);
        Assert.Equal(("127.0.0.1:8501", 200), (Assert.Single(consul.Addresses.Https).ToString(), consul.Limits.HttpMaxConnsPerClient));
    }

    [Theory]
    [InlineData("verify_incoming = true, verify_incoming_https = false", true)]
    [InlineData("verify_incoming_rpc = true, verify_incoming_https = false", false)]
    [InlineData("verify_incoming = true, tls { https { verify_incoming = false } }", false)]
    public void The_front_demands_certificates_if_any_version_of_Consul_would(string settings, bool demands)
    {
        Assert.Equal(demands, PlanOf(settings).Config.Tls.Https.VerifyIncoming);
    }

    [Theory]
    [InlineData("HTTPPort", "-1")]
    [InlineData("HTTPAddrs", "[]")]
    [InlineData("HTTPSAddrs", """["tcp://10.1.2.3:8501"]""")]
    [InlineData("DNSAddrs", """["tcp://10.1.2.3:53","udp://10.1.2.3:53"]""")]
    [InlineData("DNSPort", "53")]
    public void The_agent_tells_its_public_addresses(string field, string json)
    {
        ChildPlan plan = PlanOf("""client_addr = "{{ GetInterfaceIP \"eth0\" }}", ports { http = -1, https = 8501, dns = 53 }""");

        Assert.Equal(json, Encoding.UTF8.GetString(plan.PublicValue(field, 200)!));
    }

    [Theory]
    [InlineData("of_a_later_release = true")]
    [InlineData("limits { of_a_later_release = 1 }")]
    [InlineData("segment = \"a\", bind_addr = \"{{ Unknown }}\", service { name = 1 }")]
    public void Other_settings_cannot_stop_the_front(string settings) =>
        Assert.True(PlanOf($"{settings}, verify_incoming_https = true").Config.Tls.Https.VerifyIncoming);

    [Theory]
    [InlineData("verify_incoming = \"yes\"", "verify_incoming")]
    [InlineData("http_config { allow_write_http_from = [\"10.0.0.0/33\"] }", "invalid cidr")]
    [InlineData("addresses { http = \"nowhere\" }", "addresses.http")]
    public void A_restriction_that_the_front_cannot_read_stops_it(string settings, string error) =>
        Assert.Contains(error, Load(settings).Error, StringComparison.Ordinal);

    [Theory]
    [InlineData("/opt/consul/praetor-move", true)]
    [InlineData("/my data/praetor-move", false)]
    [InlineData("/{{data}}/praetor-move", false)]
    [InlineData("/a/very/long/path/a/very/long/path/a/very/long/path/a/very/long/path/a/very/long/path/praetor-move", false)]
    public void Sockets_lie_only_where_Consul_can_be_told_to_put_them(string directory, bool fits) =>
        Assert.Equal(fits, ChildPlan.CanHoldSockets(directory));

    [Fact]
    public void A_front_knows_its_datacenter_and_node()
    {
        AgentConfig config = Load("datacenter = \"prod\", node_name = \"n1\"").Config!;

        Assert.Equal(("prod", "n1"), (config.Datacenter, config.NodeName));
    }

    private static ConfigLoad Load(string settings) =>
        ConfigLoader.LoadListeners(new ConfigInput { Fragments = [settings] }, ConfigHarness.Host);

    private static ChildPlan PlanOf(string settings) => new(Load(settings).Config!, "/own", new IPEndPoint(IPAddress.Loopback, 40000));

    /// <summary>Returns the settings that the child runs with.</summary>
    private static AgentConfig ConsulWith(string settings)
    {
        var input = new ConfigInput { Fragments = [settings, PlanOf(settings).Overrides()[1]] };
        ConfigLoad load = ConfigLoader.Load(input, ConfigHarness.Host);
        Assert.Null(load.Error);
        return load.Config!;
    }
}
