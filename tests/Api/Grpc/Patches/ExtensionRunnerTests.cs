using Praetor.Api.Grpc.Patches;
using Praetor.Core.State.Catalog;
using static Praetor.Tests.Grpc.Patches.TestProxy;

namespace Praetor.Tests.Grpc.Patches;

public sealed class ExtensionRunnerTests
{
    private const string Script = "{'Listener':'inbound','Script':'x'}";
    private const string Local = "'Config':{'GrpcService':{'Target':{'URI':'127.0.0.1:9191'}}}";

    public static TheoryData<string, string, string> Failures => new()
    {
        {
            "lua", "{'Listener':'sideways','Script':'x'}",
            "failed to construct extension \"builtin/lua\" for service \"stock\": Listener must be inbound or outbound"
        },
        {
            "ext-authz", "{'Config':{'GrpcService':{'Target':{'Service':{'Name':'opa'}}}}}",
            "failed to validate arguments for extension \"builtin/ext-authz\" for service \"stock\": "
            + "no upstream definition found for service \"opa\""
        },
        {
            // It fails at the second listener, after it has changed the first one and added a cluster.
            "ext-authz",
            "{'ListenerType':'outbound','InsertOptions':{'Location':'BeforeFirstMatch','FilterName':'envoy.filters.http.router'},"
            + Local + "}",
            "failed to patch xDS resources in the \"builtin/ext-authz\" extension: "
            + "a filter chain has no filter \"envoy.filters.http.router\""
        },
    };

    [Theory]
    [MemberData(nameof(Failures))]
    public void Row_67_An_optional_extension_that_fails_leaves_the_resources_unpatched(string name, string arguments, string expected)
    {
        TestProxy proxy = new TestProxy().With(Extension(name, arguments, required: false)).Patch();

        Assert.Equal(new TestProxy().Text, proxy.Text);
        Assert.Equal([expected], proxy.Resources.Problems);
    }

    [Theory]
    [MemberData(nameof(Failures))]
    public void Row_67_A_required_extension_that_fails_is_an_error(string name, string arguments, string expected)
    {
        string error = new TestProxy().With(Extension(name, arguments)).Failure();

        Assert.Equal(expected, error);
    }

    [Theory]
    [InlineData("ext-authz", "{'Config':{'GrpcService':{'Target':{'Service':{'Name':'opa'}}}}}", "pay db shop exposed_path_health")]
    [InlineData("lua", "{'Listener':'sideways','Script':'x'}", "exposed_path_health")]
    [InlineData("ext-authz", "{'ListenerType':'outbound'}", "public_listener exposed_path_health")]
    [InlineData("otel-access-logging", "{}", "public_listener pay db shop exposed_path_health")]
    public void A_required_extension_that_fails_closes_the_listeners_that_it_may_guard(string name, string arguments, string open) =>
        Assert.Equal(open, string.Join(' ', new TestProxy().With(Extension(name, arguments)).Patch().Resources.Listeners
            .Select(static each => $"{each["name"]}".Split(':')[0])));

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void An_authorizer_that_is_left_out_is_noted_if_calls_pass(bool isRequired, bool isNoted) => Assert.Equal(
        isNoted, new TestProxy().With(Extension("ext-authz", "{}", isRequired)).Patch().Resources.LacksAuthorizer);

    [Fact]
    public void Extensions_apply_in_their_order_also_after_one_has_failed() => Assert.Equal(
        "jwt_authn rbac ext_authz lua router",
        new TestProxy().With(Extension("ext-authz", $"{{{Local}}}"), Extension("wasm", "{}", required: false), Extension("lua", Script))
            .Patch().HttpFilters(Public));

    [Theory]
    [InlineData("", "", true)]
    [InlineData(">= 1.20, < 2", "", true)]
    [InlineData("< 1.21.4", "", false)]
    [InlineData("<=1.21.4", "v1.35.2", true)]
    [InlineData("> 1.21.4-rc1", "!= 1.35", true)]
    [InlineData("", "> 1.35.2", false)]
    [InlineData("", "> 1.4", true)]
    [InlineData("", "= 1.35", false)]
    [InlineData("", "~> 1.33", true)]
    [InlineData("", "~> 1.34.0", false)]
    [InlineData("", "~> 1.35.3", false)]
    public void An_extension_for_other_versions_is_skipped(string consul, string envoy, bool applies)
    {
        TestProxy proxy = new TestProxy().With(Extension("lua", Script) with { ConsulVersion = consul, EnvoyVersion = envoy }).Patch();

        Assert.Equal(applies, proxy.HttpFilters(Public).Contains("lua", StringComparison.Ordinal));
        Assert.Empty(proxy.Resources.Problems);
    }

    [Fact]
    public void A_proxy_that_hides_its_version_does_not_escape_a_required_extension()
    {
        TestProxy proxy = new TestProxy().With(Extension("lua", Script) with { EnvoyVersion = ">= 1.30" });
        proxy.Proxy = proxy.Proxy with { EnvoyVersion = "" };

        Assert.EndsWith("EnvoyVersion cannot be checked, as the version is not known", proxy.Failure(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ServiceKinds.TerminatingGateway, Script)]
    [InlineData(ServiceKinds.IngressGateway, Script)]
    [InlineData(ServiceKinds.ConnectProxy, "{'proxy_type':'api-gateway'}")]
    public void An_extension_for_another_kind_of_proxy_is_skipped(string kind, string arguments)
    {
        TestProxy proxy = new TestProxy().With(Extension("lua", arguments));
        proxy.Proxy = proxy.Proxy with { Kind = kind };

        Assert.Equal(new TestProxy().Text, proxy.Patch().Text);
    }

    [Fact]
    public void A_gateway_does_not_run_without_an_extension_that_is_required_of_it()
    {
        TestProxy proxy = new TestProxy().With(Extension("lua", "{'ProxyType':'ingress-gateway','Listener':'inbound','Script':'x'}"));
        proxy.Proxy = proxy.Proxy with { Kind = ServiceKinds.IngressGateway };

        Assert.EndsWith("must be connect-proxy or api-gateway", proxy.Failure(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_script_of_a_called_service_does_not_run_in_its_callers() =>
        Assert.Equal(new TestProxy().Text, new TestProxy().WithCalled("pay", Extension("lua", Script)).Patch().Text);

    [Fact]
    public void A_stored_extension_applies_without_its_unknown_argument_and_names_it()
    {
        const string Authorizer = "'Config':{'GrpcService':{'Target':{'URI':'127.0.0.1:9191'}}";
        TestProxy known = new TestProxy().With(Extension("ext-authz", $"{{{Authorizer}}}}}")).Patch();

        TestProxy stored = new TestProxy().With(Extension("ext-authz", $"{{{Authorizer},'timeout':'0.25s'}}}}")).Patch();

        Assert.Equal(known.Text, stored.Text);
        Assert.EndsWith("unknown argument \"Config.timeout\" is ignored", Assert.Single(stored.Resources.Problems));
    }

    [Fact]
    public void An_extension_without_effect_says_so_and_is_no_problem()
    {
        var patched = new TestProxy(isHttp: false).With(Extension("lua", Script)).Patch().Resources;

        Assert.Equal(["extension \"builtin/lua\" for service \"stock\": it changes nothing in this proxy"], patched.Remarks);
        Assert.Empty(patched.Problems);
    }
}
