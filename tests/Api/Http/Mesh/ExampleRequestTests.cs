using Praetor.Api.Http.Mesh.Troubles;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Mesh.Plans;

namespace Praetor.Tests.Http.Mesh;

/// <summary>An explanation judges its request as the called proxy sees it (mesh 14). Documents have apostrophes for quotes.</summary>
public sealed class ExampleRequestTests
{
    private const string Api = "'Matches':[{'Path':{'Match':'prefix','Value':'/api/'}}]";

    private readonly MeshState _mesh = new("""{"Kind":"proxy-defaults","Config":{"protocol":"http"}}""");

    public ExampleRequestTests()
    {
        _mesh.RegisterSidecar("web", 21000, proxy: new() { Upstreams = [new() { DestinationName = "api", LocalBindPort = 1 }] });
        _mesh.RegisterSidecar("api", 21001);
        Write("'Kind':'service-intentions','Name':'api','Sources':[{'Name':'*','Permissions':["
            + "{'Action':'deny','HTTP':{'Header':[{'Name':'x-role','Exact':'guest'}]}},{'Action':'allow','HTTP':{'PathPrefix':'/api/'}},"
            + "{'Action':'allow','HTTP':{'PathExact':'/own'},'JWT':{'Providers':[{'Name':'login'}]}}]}]");
    }

    [Theory]
    [InlineData("/old/x?a", "'PrefixRewrite':'/api/'", "GET /api/x?a arrives")]
    [InlineData("/old/../api/x", "", "GET /api/x arrives")]
    [InlineData("/api/../x", "", "GET /x fails")]
    [InlineData("/own", "", "GET /own fails, perhaps")]
    [InlineData("/old/x", "'PrefixRewrite':'/api/','RequestHeaders':{'Set':{'x-role':'guest'}}", "GET /api/x fails")]
    [InlineData("/old/x", "'PrefixRewrite':'/api/','RequestHeaders':{'Set':{'x-role':'%HOSTNAME%'}}", "GET /api/x arrives, perhaps")]
    public void Intentions_see_what_the_router_and_normalization_have_made(string path, string changes, string outcome)
    {
        Write("'Kind':'service-router','Name':'api',"
            + $"'Routes':[{{'Match':{{'HTTP':{{'PathPrefix':'/old/'}}}},'Destination':{{{changes}}}}}]");
        Assert.Equal(outcome, Explain("web", path));
    }

    [Theory]
    [InlineData(Api, "/shop", "", "no rule of gw leads GET /shop to api")]
    [InlineData(Api, "/api/x", "host: other.example", "no rule of gw leads GET /api/x to api")]
    [InlineData(Api, null, "", "GET /api/ arrives")]
    [InlineData(Api + ",'Filters':{'URLRewrite':{'Path':'/v2/'}}", "/api/x", "", "GET /v2/x fails")]
    [InlineData(Api + ",'Filters':{'Headers':[{'Remove':['x-role']}]}", "/api/x", "x-role: guest", "GET /api/x arrives")]
    [InlineData(Api + ",'Filters':{'JWT':{'Providers':[{'Name':'login'}]}}", "/api/x", "", "GET /api/x arrives, perhaps")]
    [InlineData("'Matches':[{'Headers':[{'Match':'present','Name':'x-key'}]}],'Filters':{'URLRewrite':{'Path':'/api/'}}",
        "/x", "", "GET /api/x arrives, perhaps")]
    public void A_gateway_needs_a_rule_for_the_request_and_applies_its_filters(string rule, string? path, string header, string outcome)
    {
        const string Bound = "[{'Kind':'http-route','Name':'r'}]";
        Write("'Kind':'api-gateway','Name':'gw','Listeners':[{'Name':'l','Port':80,'Protocol':'http','Hostname':'shop.example'}]");
        Write($"'Kind':'bound-api-gateway','Name':'gw','Listeners':[{{'Name':'l','Routes':{Bound}}}],'Services':{{'api':{Bound}}}");
        Write($"'Kind':'http-route','Name':'r','Parents':[{{'Name':'gw'}}],'Rules':[{{{rule},'Services':[{{'Name':'api'}}]}}]");
        _mesh.Register(new ServiceRecord { Kind = ServiceKinds.ApiGateway, Id = "gw", Name = "gw", Port = 1 });
        Assert.Equal(outcome, Explain("gw", path, header.Length > 0 ? [header] : []));
    }

    private string Explain(string source, string? path, params string[] headers)
    {
        var call = new CallQuestion(source, "api", path ?? "/", "GET", "dc1", IntentionDecision.Default("", aclAllows: false));
        var plans = new PlanRequest("", "", "dc1", AllowsByDefault: false);
        var example = new ExampleRequest(call, ExampleHead.HeadersOf(headers)!, _mesh.Root, plans, null) { IsOpen = path is null };
        CallExplanation explained = CallExplainer.Explain(_mesh.Root, call with { Send = example.Send });
        return explained.Parts is not [var part] ? explained.Obstacles[0]
            : $"{part.Request!.Line} {(part.Arrives ? "arrives" : "fails")}"
                + (part.IsUndecided || example.Doubt.Length > 0 ? ", perhaps" : "");
    }

    private void Write(string members) => _mesh.Write($"{{{members}}}".Replace('\'', '"'));
}
