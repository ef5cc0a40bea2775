using System.Text;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Tests.Storage;

namespace Praetor.Tests.ProxyConfig;

/// <summary>What a plan may use of the agent's machine (mesh 14).</summary>
public sealed class ProxyFenceTests
{
    private static readonly ProxyFence s_fence = new(["/srv/mesh/"], static port => port is 8300 or 8500) { IsForGateways = static port => port == 8300 };

    [Theory]
    [InlineData("/srv/mesh/a/b.sock", true)]
    [InlineData("/srv/mesh/", false)]
    [InlineData("/srv/mesh-other/a", false)]
    [InlineData("/srv/mesh/../key", false)]
    [InlineData("srv/mesh/a", false)]
    [InlineData("\0abstract", false)]
    public void Only_plain_paths_below_a_directory_pass(string path, bool passes) => Assert.Equal(passes, s_fence.RefusalOf(path) is null);

    [Theory]
    [InlineData("127.0.0.2", false)]
    [InlineData("0.0.0.0", false)]
    [InlineData("::1%1", false)]
    [InlineData("::ffff:127.0.0.2", false)]
    [InlineData("localhost", false)]
    [InlineData("192.0.2.1", true)]
    public void No_call_is_passed_to_a_port_of_the_agent_on_loopback(string address, bool passes)
    {
        ProxyPlan plan = PlanReader.Read(Encoding.UTF8.GetBytes($$"""{"ID":"p","Clusters":[{"Endpoints":[{"Address":"{{address}}","Port":8500}]}]}"""));
        Assert.Equal(passes, s_fence.Confine(plan).Clusters[0].Endpoints.Count == 1);
    }

    [Theory]
    [InlineData("mesh-gateway", 8300, true)]
    [InlineData("mesh-gateway", 8500, false)]
    [InlineData("connect-proxy", 8300, false)]
    public void A_mesh_gateway_leads_to_the_port_of_servers_but_not_to_the_api(string kind, int port, bool passes)
    {
        ProxyPlan plan = PlanReader.Read(Encoding.UTF8.GetBytes($$"""{"ID":"p","Kind":"{{kind}}","Clusters":[{"Endpoints":[{"Address":"127.0.0.1","Port":{{port}}}]}]}"""));
        Assert.Equal(passes, s_fence.Confine(plan).Clusters[0].Endpoints.Count == 1);
    }

    [Fact]
    public void A_link_does_not_lead_out()
    {
        using var directory = new TemporaryDirectory();
        string link = Directory.CreateSymbolicLink(Path.Combine(directory.Path, "link"), "/etc").FullName;
        var fence = new ProxyFence([directory.Path], static _ => false);
        Assert.All([link, link + "/passwd"], path => Assert.NotNull(fence.RefusalOf(path)));
    }

    [Theory]
    [InlineData("../archive/cert1.pem", true)]
    [InlineData("..data/tls.crt", true)]
    [InlineData("../live/missing.sock", true)]
    [InlineData("../key.pem", false)]
    [InlineData("../archive-other/cert1.pem", false)]
    [InlineData("out/key.pem", false)]
    [InlineData("out/../key.pem", false)]
    [InlineData("cert.pem", false)]
    public void A_link_passes_if_its_last_target_is_inside(string target, bool passes)
    {
        using var directory = new TemporaryDirectory();
        string Make(string name) => Directory.CreateDirectory(Path.Combine(directory.Path, name)).FullName;
        (string live, string archive) = (Make("live"), Make("archive"));
        Directory.CreateSymbolicLink(Path.Combine(live, "..data"), Make("live/..2026_01"));
        Directory.CreateSymbolicLink(Path.Combine(live, "out"), Make("private"));
        string link = File.CreateSymbolicLink(Path.Combine(live, "cert.pem"), target).FullName;
        Assert.Equal(passes, new ProxyFence([live, archive], static _ => false).RefusalOf(link) is null);
    }

    [Fact]
    public void A_directory_of_the_setting_may_itself_be_a_link()
    {
        using var directory = new TemporaryDirectory();
        string run = Directory.CreateDirectory(Path.Combine(directory.Path, "run")).FullName;
        string link = Directory.CreateSymbolicLink(Path.Combine(directory.Path, "var-run"), run).FullName;
        Assert.Null(new ProxyFence([link], static _ => false).RefusalOf(link + "/a.sock"));
    }

    [Theory]
    [InlineData("'Listeners':[{'SocketPath':'/8500'}]")]
    [InlineData("'Listeners':[{'Port':8500}]")]
    [InlineData("'Clusters':[{'Endpoints':[{'Address':'/8500'}]}]")]
    [InlineData("'Clusters':[{'TLS':{'RootsFile':'/8500'},'Endpoints':[{'Port':8500}]}]")]
    [InlineData("'Clusters':[{'TLS':{'CertificateFile':'/8500'}}]")]
    [InlineData("'Clusters':[{'TLS':{'KeyFile':'/8500'}}]")]
    [InlineData("'PrometheusAddress':'0.0.0.0:8500'")]
    [InlineData("'AccessLogs':{'Type':'file','Path':'/8500'}")]
    [InlineData("'TokenProviders':[{'JSONWebKeySet':{'Local':{'Filename':'/8500'}}}]")]
    [InlineData("'TokenProviders':[{'JSONWebKeySet':{'Remote':{'JWKSCluster':{'TLSCertificates':{'TrustedCA':{'Filename':'/8500'}}}}}}]")]
    public void What_is_forbidden_leaves_the_plan_and_becomes_a_problem(string part)
    {
        ProxyPlan plan = s_fence.Confine(PlanReader.Read(Encoding.UTF8.GetBytes($"{{'ID':'p',{part}}}".Replace('\'', '"'))));
        Assert.Contains("8500", Assert.Single(plan.Problems).Text, StringComparison.Ordinal);
        Assert.DoesNotContain("8500", CompactJson.Of(json => PlanJson.Write(json, plan with { Problems = [] })), StringComparison.Ordinal);
    }
}
