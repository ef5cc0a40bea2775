using System.Text;
using Praetor.Api.MeshTopics;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>The plans of the built-in API gateway (dataplane 7.3). Documents have apostrophes for quotes.</summary>
public sealed class ApiGatewayPlanTests
{
    private const string ToWeb = "'Rules':[{'Services':[{'Name':'web'}]}]";
    private const string Secret = "'SDS':{'ClusterName':'sds','CertResource':'site'}";
    private const string ToWebWithSecret = "'Rules':[{'Services':[{'Name':'web','TLS':{" + Secret + "}}]}]";
    private const string Certificate = ",'TLS':{'Certificates':[{'Name':'c'}]}";

    private readonly MeshState _mesh = new();

    [Fact]
    public void A_service_with_weight_zero_has_no_share()
    {
        ProxyPlan plan = Plan(route: "'Rules':[{'Services':[{'Name':'old','Weight':0},{'Name':'web','Weight':3}]}]");
        Assert.Equal(new PlanShare("web.default.dc1.internal.td.consul", 10_000), Assert.Single(Routes(plan)[0].Shares));
    }

    [Fact]
    public void Inverted_matches_and_tls_use_the_plain_fields_of_a_plan()
    {
        string plan = MeshState.Json(Plan("'TLS':{'Enabled':true},", route:
            "'Rules':[{'Matches':[{'Headers':[{'Name':'a','Match':'exact','Value':'1','Invert':true}]}],'Services':[{'Name':'web'}]}]"));
        Assert.Contains("""{"Name":"a","Exact":"1","Invert":true}""", plan, StringComparison.Ordinal);
        Assert.Contains("\"TLS\":{\"Certificate\":\"leaf/gw\"", plan, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "", "plain")]
    [InlineData("", Certificate, "inline-certificate/c")]
    [InlineData("'TLS':{'TLSMinVersion':'TLSv1_3'},", "", "plain")]
    [InlineData("'TLS':{'Enabled':true},", "", "leaf/gw")]
    [InlineData("'TLS':{'Enabled':true},", Certificate, "inline-certificate/c leaf/gw")]
    [InlineData("'TLS':{" + Secret + "},", Certificate, "inline-certificate/c")]
    public void The_certificates_of_a_listener_come_before_the_leaf(string gateway, string listener, string shown) =>
        Assert.Equal(shown, Certificates(Plan(gateway, listener)));

    [Theory]
    [InlineData("", true)]
    [InlineData(Certificate, false)]
    public void The_leaf_names_only_hosts_without_a_certificate(string listener, bool isNamed)
    {
        ProxyPlan plan = Plan("'TLS':{'Enabled':true},", listener, "'Hostnames':['a.example']," + ToWeb);
        Assert.Equal(isNamed, new NodeFacts("", ["consul"], []).HostsOf(plan).Contains("a.example"));
    }

    [Theory]
    [InlineData("'TLS':{" + Secret + "},", "")]
    [InlineData("", ",'TLS':{" + Secret + "}")]
    public void A_listener_with_a_secret_server_stays_closed(string gateway, string listener)
    {
        ProxyPlan plan = Plan(gateway, listener);
        Assert.Empty(plan.Listeners);
        Assert.StartsWith("listener l stays closed: TLS.SDS needs Envoy", Assert.Single(plan.Problems).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_route_with_a_secret_server_keeps_the_tls_of_its_listener()
    {
        ProxyPlan plan = Plan(listener: Certificate, route: ToWebWithSecret);
        Assert.Equal("inline-certificate/c", Certificates(plan));
        Assert.StartsWith("listener l lacks the certificate for web", Assert.Single(plan.Problems).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_route_with_a_secret_server_is_not_served_in_plain_text()
    {
        ProxyPlan plan = Plan(route: ToWebWithSecret);
        Assert.Empty(plan.Listeners[0].Entrances[0].Hosts!);
        Assert.Equal("route r is left out: it has TLS.SDS, and listener l has no TLS", Assert.Single(plan.Problems).Text);
    }

    [Fact]
    public void The_lowest_limit_of_all_rules_takes_the_place_of_the_default()
    {
        PlanCluster cluster = Plan("'Defaults':{'MaxConnections':1,'MaxPendingRequests':2,'PassiveHealthCheck':{'MaxFailures':3}},", route:
            "'Rules':[{'Services':[{'Name':'web','Limits':{'MaxConnections':9}}]},"
            + "{'Services':[{'Name':'web','Limits':{'MaxConnections':7}}]}]").Clusters.Single();
        Assert.Equal((7, 2), (cluster.Limits!.MaxConnections, cluster.Limits.MaxPendingRequests));
        Assert.Equal(3, cluster.PassiveHealthCheck!.MaxFailures);
        Assert.Null(cluster.Limits.MaxConcurrentRequests);
    }

    [Fact]
    public void The_ports_of_hosts_do_not_choose_between_routes()
    {
        ProxyPlan plan = Plan(
            listener: ",'Hostname':'*.example.com:443'", route: "'Hostnames':['a.example.com:1','a.example.com']," + ToWeb);
        Assert.Equal(["a.example.com", "a.example.com:80"], Assert.Single(plan.Listeners[0].Entrances[0].Hosts!).Domains);
        Assert.Single(Routes(plan));
    }

    [Theory]
    [InlineData("'envoy_server_header_name':'door'", """{"Set":{"server":"door"}}""")]
    [InlineData("'envoy_server_header_name':'door','envoy_suppress_envoy_headers':true", """{"Remove":["server"]}""")]
    [InlineData("'envoy_server_header_name':'a\\nb'", "envoy_server_header_name is ignored")]
    [InlineData("'max_request_headers_kb':9000", "max_request_headers_kb is ignored")]
    public void A_free_form_setting_is_followed_or_reported(string config, string part) =>
        Assert.Contains(part, MeshState.Json(Plan(config: $",{config}")), StringComparison.Ordinal);

    [Fact]
    public void The_built_in_proxy_reports_that_it_cannot_choose_curves()
    {
        Write("'Kind':'mesh','TLS':{'Incoming':{'ECDHCurves':['P-384']}}");
        Assert.StartsWith("ECDHCurves of the mesh entry need Envoy", Assert.Single(Plan().Problems).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_proxy_reads_all_that_was_planned()
    {
        ProxyPlan plan = Plan("'TLS':{'Enabled':true},", ",'MaxRequestHeadersKB':96", config: ",'max_request_headers_kb':70");
        ProxyPlan read = PlanReader.Read(Encoding.UTF8.GetBytes(MeshState.Json(plan)));
        PlanEntrance entrance = read.Listeners[0].Entrances[0];
        Assert.Equal((70, 96, true, true), (read.MaxHeadKb, entrance.MaxHeadKb, entrance.Tls!.OffersHttp2, entrance.Tls.NamesHosts));
    }

    private static IReadOnlyList<PlanRoute> Routes(ProxyPlan plan) => plan.Listeners[0].Entrances[0].Hosts![0].Routes;

    private static string Certificates(ProxyPlan plan) =>
        string.Join(' ', plan.Listeners.Single().Entrances.Select(static entrance => entrance.Tls?.Certificate ?? "plain"));

    private void Write(string members) => _mesh.Write($"{{{members}}}".Replace('\'', '"'));

    private ProxyPlan Plan(string gateway = "", string listener = "", string route = ToWeb, string config = "")
    {
        Write($"'Kind':'proxy-defaults','Name':'global','Config':{{'protocol':'http'{config}}}");
        Write("'Kind':'inline-certificate','Name':'c','Certificate':'c','PrivateKey':'c'");
        Write($"'Kind':'api-gateway','Name':'gw',{gateway}'Listeners':[{{'Name':'l','Port':80,'Protocol':'http'{listener}}}]");
        Write("'Kind':'bound-api-gateway','Name':'gw','Listeners':[{'Name':'l','Routes':[{'Kind':'http-route','Name':'r'}]}]");
        Write($"'Kind':'http-route','Name':'r','Parents':[{{'Name':'gw'}}],{route}");
        _mesh.Register(new ServiceRecord { Kind = ServiceKinds.ApiGateway, Id = "gw", Name = "gw", Port = 1 });
        return _mesh.Plan("gw");
    }
}
