using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.State;
using static Praetor.Tests.Mesh.Entries.EntryTexts;

namespace Praetor.Tests.Mesh.Entries;

/// <summary>What Consul 1.22 to 2.1 added to config entries (mesh 4.14). Documents have apostrophes for quotes.</summary>
public sealed class NewerFieldsTests
{
    private const string Open = "'Listeners':[{'Name':'a','Port':80,'Protocol':'http'";
    private const string Listener = Open + "}]";
    private const string Header = "'Rules':[{'Matches':[{'Headers':[{'Name':'a','Match':'present'";
    private const string Service = "'Rules':[{'Services':[{'Name':'a'";

    [Theory]
    [InlineData("api-gateway", Listener, "'TLS':{'Enabled':false},'Defaults':null," + Listener)]
    [InlineData("api-gateway", Listener, "'TLS':{'SDS':{}},'Defaults':{}," + Open + ",'TLS':{'SDS':{}},'MaxRequestHeadersKB':0}]")]
    [InlineData("http-route", "'Rules':[{}]", "'Rules':[{'Filters':{'ExtProc':null,'ExtAuthz':null}}]")]
    [InlineData("http-route", "'Rules':[{}]", "'Rules':[{'Filters':{'ext_proc':[],'ExtAuthz':{'Enabled':false}}}]")]
    [InlineData("http-route", Header + "}]}]}]", Header + ",'Invert':false}]}]}]")]
    [InlineData("http-route", Service + "}]}]", Service + ",'Weight':0,'TLS':{},'Limits':{},'Filters':{'ExtProc':null}}]}]")]
    [InlineData("tcp-route", "'Services':[{'Name':'a'}]", "'Services':[{'Name':'a','TLS':null,'Limits':{'MaxConnections':0}}]")]
    [InlineData("service-defaults", "'Protocol':''", "'MaxRequestHeadersKB':null")]
    public void An_empty_form_changes_nothing(string kind, string without, string with)
    {
        Assert.Equal(Stored(Named(kind, without)), Stored(Named(kind, with)));
    }

    [Theory]
    [InlineData("{'Weight':0},{'Weight':3}", "0 3")]
    [InlineData("{'Weight':0},{},{'Weight':-2}", "0 1 1")]
    [InlineData("{'Weight':0},{'Weight':0}", "1 1")]
    [InlineData("{'Weight':0}", "1")]
    public void A_weight_of_zero_stays_beside_a_greater_one(string services, string weights)
    {
        var route = (HttpRoute)Read(Stored(Named("http-route", $"'Rules':[{{'Services':[{services}]}}]")));
        Assert.Equal(weights, string.Join(' ', route.Rules![0].Services!.Select(static service => service.Weight)));
    }

    [Theory]
    [InlineData("web.example.test:8081", true)]
    [InlineData("localhost:8080", true)]
    [InlineData("*.example.test:8080", true)]
    [InlineData("10.0.0.1:80", true)]
    [InlineData("a:", false)]
    [InlineData("a:0", false)]
    [InlineData("a:65536", false)]
    [InlineData("a:1:2", false)]
    [InlineData("*:80", false)]
    public void The_host_of_an_ingress_gateway_may_have_a_port(string host, bool isValid) => Assert.Equal(isValid, Refusal(
        "ingress-gateway", $"'Name':'x','Listeners':[{{'Protocol':'http','Services':[{{'Name':'a','Hosts':['{host}']}}]}}]") is null);

    [Theory]
    [InlineData("'Filters':{'ExtProc':[{'Name':'a'}]}", "\"Rules[0].Filters.ExtProc\" is a consul enterprise feature")]
    [InlineData("'Services':[{'Filters':{'ExtAuthz':{'Enabled':true}}}]", "Filters.ExtAuthz\" is a consul enterprise feature")]
    [InlineData("'Matches':[{'Query':[{'Invert':true}]}]", "invalid config key \"Rules[0].Matches[0].Query[0].Invert\"")]
    public void A_rule_with_a_field_that_nothing_would_follow_is_refused(string rule, string problem) =>
        Assert.Contains(problem, DecodingRefusal(Named("http-route", $"'Rules':[{{{rule}}}]")), StringComparison.Ordinal);

    [Theory]
    [InlineData("api-gateway", Open + ",'MaxRequestHeadersKB':9000}]", "MaxRequestHeadersKB 9000 not in the range 0-8192")]
    [InlineData("api-gateway", "'Listeners':[{'Name':'a','Port':1,'Protocol':'tcp','MaxRequestHeadersKB':1}]", "when using TCP")]
    [InlineData("api-gateway", Open + ",'TLS':{'SDS':{'CertResource':'r'}}}]", "ClusterName is required if CertResource is set")]
    [InlineData("api-gateway", "'Defaults':{'MaxConnections':-1}," + Listener, "error in defaults: max connections cannot be negative")]
    [InlineData("api-gateway", "'TLS':{'TLSMinVersion':'x'}," + Listener, "no matching TLS version found for x")]
    [InlineData("http-route", Service + ",'TLS':{'SDS':{'ClusterName':'c'}}}]}]", "Rule[0], Service[0], TLS.SDS.CertResource is required")]
    [InlineData("tcp-route", "'Services':[{'Limits':{'PassiveHealthCheck':{'EnforcingConsecutiveGatewayFailure':101}}}]", "percentage")]
    [InlineData("service-defaults", "'MaxRequestHeadersKB':-1", "not in the range 0-8192")]
    public void A_value_that_no_proxy_can_use_is_refused(string kind, string members, string problem) =>
        Assert.Contains(problem, Refusal(kind, $"'Name':'x',{members}"), StringComparison.Ordinal);

    [Theory]
    [InlineData("'P-1'", "no matching ECDH curve found for P-1, please specify one of [X25519MLKEM768, X25519, P-256, P-384, P-521]")]
    [InlineData("'P-256','P-256'", "ECDH curve P-256 is listed twice")]
    public void Curves_must_be_known_and_different(string curves, string problem) => Assert.Equal(
        $"error in incoming TLS configuration: {problem}", Refusal("mesh", $"'TLS':{{'Incoming':{{'ECDHCurves':[{curves}]}}}}"));

    private static string Named(string kind, string members) => Document(kind, $"'Name':'x',{members}");
}
