using Praetor.Api.Grpc.Xds;
using Praetor.Api.Grpc.Xds.Accepted;

namespace Praetor.Tests.Grpc.Xds;

/// <summary>Which operators reach Envoy's formatter (dataplane 5.7).</summary>
public sealed class FormatsTests
{
    private static readonly Formats s_formats = new(is140: false, null);

    [Theory]
    [InlineData("%PROTOCOL%%DURATION% %%PROTOCOL%% %PROTOCOL()%")]
    [InlineData("%REQ(:path)% %RESP(a?b):5% %PATH(NQ:ORIG)% %QUERY_PARAM(a)%")]
    [InlineData("%START_TIME(%Y-%m-%dT%H:%M:%S%z)% %START_TIME(%s.%3f)%")]
    [InlineData("""%DYNAMIC_METADATA(consul:service)% %UPSTREAM_METADATA(["a", "b"])% %PER_REQUEST_STATE(a)%""")]
    public void Listed_operators_stay(string text) => Assert.Equal(text, s_formats.OfHeader(text));

    [Theory]
    [InlineData("a%ENVIRONMENT(CONSUL_HTTP_TOKEN)%b%ENVIRONMENT(A):5%", "ab")]
    [InlineData("%USERNAME%%CEL(request.path)%%FILE_CONTENT(a)%", "")]
    [InlineData("%REQ% %REQ()% %REQ(a?b?c)% %REQ(a)b)% %PROTOCOL(a)% %PROTOCOL:5%", "     ")]
    [InlineData("%START_TIME(%n)%%START_TIME(%-2n)%%START_TIME(a):5%%FILTER_STATE(a:b)%", "")]
    [InlineData("%REQ(a):99999999999999999999%", "")]
    [InlineData("p%40ss %C3%A9 100%", "p%%40ss %%C3%%A9 100%%")]
    [InlineData("%%FOO%ENVIRONMENT(A)%", "%%FOO")]
    [InlineData("%ENVIRON%FOO%MENT(A)%", "FOO")]
    [InlineData("""%DYNAMIC_METADATA(["a\u0029\u0025\u0025ENVIRONMENT(A"])%""", "")]
    [InlineData("""%%DYNAMIC_METADATA(["\u0025ENVIRONMENT(A\u0029\u0025"])%%""", "")]
    [InlineData("""%PROTOCOL%UPSTREAM_%FOO%METADATA(["\u0025ENVIRONMENT(A\u0029\u0025"])%%""", "")]
    public void Other_operators_are_left_out_of_a_header(string text, string sent) => Assert.Equal(sent, s_formats.OfHeader(text));

    [Theory]
    [InlineData("", false)]
    [InlineData("1.36.4", false)]
    [InlineData("1.40.2", true)]
    public void A_new_operator_reaches_only_an_Envoy_that_knows_it(string version, bool isKnown)
    {
        const string Value = "%SPAN_ID%%REQUEST_HEADER(a)%";

        Assert.Equal(isKnown, ProxyResources.Of(Routed(Value).Setup(), version).Routes.All("value").Texts().Contains(Value));
    }

    [Fact]
    public void A_stored_router_cannot_read_the_environment_of_its_callers_nor_let_them_set_its_header()
    {
        EnvoyResources made = Routed("%ENVIRONMENT(CONSUL_HTTP_TOKEN)%").Resources();

        Assert.DoesNotContain(made.Routes, static routes => routes.ToJsonString().Contains("ENVIRONMENT", StringComparison.Ordinal));
        Assert.Equal(["x-a"], made.Routes.All("requestHeadersToRemove").Texts());
        Assert.Contains("\"ENVIRONMENT\" is left out", Assert.Single(made.Problems), StringComparison.Ordinal);
        Strict.CheckSchema(made);
    }

    [Fact]
    public void A_log_may_read_the_environment_and_loses_an_operator_that_Envoy_would_refuse() =>
        Assert.Equal("%ENVIRONMENT(POD)% ", s_formats.OfLog("%ENVIRONMENT(POD)% %RESPONSE_STATUS%"));

    [Theory]
    [InlineData("%CEL(size(request.path))% %TYPED_CEL(request.headers['x-a']):5%")]
    [InlineData("""%CEL(has(request.id) && !(response.code in [200, 204]) ? "a\"b" : -1.5 * 2u)%""")]
    [InlineData("%TYPED_CEL({'a': request.path.startsWith('/a'), 'b': request.time.getHours(), 'c': a.matches('^/v[12]/.*')})%")]
    [InlineData(@"%CEL(!!a.matches('^/\\d+\\.js$') && b.matches(r'\w+') && 0x1F < 1e3 + 2.5E-2)%")]
    [InlineData(@"%CEL(a.matches(r'(?i)\pL{2,3}') || a.matches(b) || matches(a, 'b'))%")]
    [InlineData(@"%CEL(b'\x00\377' + bytes('\u00e4\a') == b'''it's''')%")]
    [InlineData("%CEL(.request.size > .5 && bool('true') && 9223372036854775807 in [1, 2,])%")]
    [InlineData("%CEL(has(a['b'].namespace) ? google.protobuf.Int64Value{value: 1} : 0)%")]
    public void A_log_keeps_a_well_formed_expression(string text) => Assert.Equal(text, s_formats.OfLog(text));

    [Theory]
    [InlineData("1+")]
    [InlineData(" ")]
    [InlineData("a b")]
    [InlineData("a = 1")]
    [InlineData("a ? b")]
    [InlineData("(a")]
    [InlineData("a['b]")]
    [InlineData("'")]
    [InlineData(@"'\q'")]
    [InlineData("99999999999999999999")]
    [InlineData("nope(a)")]
    [InlineData("size(a, b)")]
    [InlineData("a.contains()")]
    [InlineData("has(a)")]
    [InlineData("a.all(b, b)")]
    [InlineData("a.matches('[')")]
    [InlineData(@"a.matches('\d')")]
    [InlineData("!-a")]
    [InlineData("0x")]
    [InlineData("1e999")]
    public void A_log_loses_an_expression_that_Envoy_would_refuse(string expression) =>
        Assert.Equal("a b", s_formats.OfLog($"a%CEL({expression})% %TYPED_CEL({expression}):5%b"));

    [Slow]
    [Fact]
    public void An_expression_may_be_long_but_not_nested_without_end()
    {
        Assert.True(CelSyntax.IsAccepted(string.Join(" || ", Enumerable.Repeat("a.b == 1", 10_000))));
        Assert.False(CelSyntax.IsAccepted(new string('(', 100_000) + "a" + new string(')', 100_000)));
    }

    private static Scene Routed(string value) => Scene.Sidecar().Speaks("http").Entry("service-router", "db",
        $"'Routes':[{{'Match':{{'HTTP':{{'PathPrefix':'/'}}}},'Destination':{{'RequestHeaders':{{'Set':{{'x-a':'{value}'}}}}}}}}]");
}
