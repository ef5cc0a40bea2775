using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Proxy;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Grpc.Patches;
using Praetor.Tests.Grpc.Xds;
using static Praetor.Tests.Grpc.Patches.TestProxy;

namespace Praetor.Tests.Grpc.Verdicts;

/// <summary>Arguments of extensions for which Envoy would refuse a resource (dataplane 10).</summary>
public sealed class RefusedArgumentTests
{
    private const string Target = "'Target':{'URI':'localhost:1'}";
    private const string Pattern = "{'Config':{'HttpService':{" + Target + ",'AuthorizationRequest':{'AllowedHeaders':[{'SafeRegex':";
    private const string Metadata = "{'Config':{'GrpcService':{" + Target + ",'InitialMetadata':[";
    private const string Patch =
        "{'Patches':[{'ResourceFilter':{'ResourceType':'cluster','TrafficDirection':'outbound'},'Op':'add','Path':";

    /// <summary>The extension, its arguments, the fault, and whether it guards the public listener.</summary>
    public static TheoryData<string, string, string, bool> Faults => new()
    {
        { "ext-authz", Pattern + "'x-(?!a)'}]}}}}", "AllowedHeaders[0].SafeRegex is no regular expression", true },
        { "ext-authz", Metadata + "{'Key':'Host','Value':'a'}]}}}", "InitialMetadata[0].Key must not be Host or begin with a colon", true },
        {
            "wasm", "{'Protocol':'http','ListenerType':'inbound',"
                + "'PluginConfig':{'VmConfig':{'Runtime':'wavm','Code':{'Local':{'Filename':'f'}}}}}",
            "Runtime must not be wavm, which Envoy no longer has", true
        },
        { "property-override", Patch + "'/outlier_detection/max_ejection_percent','Value':150}]}", "at least 0 and at most 100", false },
        { "property-override", Patch + "'/outlier_detection','Value':{'enforcing_success_rate':101}}]}", "at most 100", false },
        { "property-override", Patch + "'/connect_timeout','Value':'0s'}]}", "connect_timeout must be at least 0.000000001", false },
        { "property-override", Patch + "'/common_lb_config/healthy_panic_threshold/value','Value':100.5}]}", "at most 100", false },
    };

    [Theory]
    [MemberData(nameof(Faults))]
    public void What_no_Envoy_takes_cannot_be_written_and_is_left_out_if_stored(string name, string arguments, string fault, bool _)
    {
        TestProxy proxy = Applied(new TestProxy().With(Extension(name, arguments, required: false)));

        Assert.EndsWith(fault, Assert.Single(PatchRulesTests.ProblemsOf(null, [Extension(name, arguments)])), StringComparison.Ordinal);
        Assert.EndsWith(fault, Assert.Single(proxy.Resources.Problems), StringComparison.Ordinal);
        Assert.Equal(new TestProxy().Text, proxy.Text);
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void A_required_one_closes_only_what_it_would_guard(string name, string arguments, string fault, bool guards)
    {
        EnvoyResources made = Applied(new TestProxy().With(Extension(name, arguments))).Resources;

        Assert.Equal(((string[])[Public, Pay, Db, Shop, Exposed]).Skip(guards ? 1 : 0), made.Listeners.Select(Strict.NameOf));
        Assert.EndsWith(fault, Assert.Single(made.Problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(@"\\x{400}")]
    [InlineData(@"\\pL{500}")]
    public void What_one_version_takes_can_be_written(string expression) =>
        Assert.Empty(PatchRulesTests.ProblemsOf(null, [Extension("ext-authz", Pattern + $"'{expression}'}}]}}}}}}}}")]));

    [Theory]
    [InlineData("1.36.4", "", 1)]
    [InlineData("1.40.2", "%SPAN_ID%", 0)]
    public void An_operator_follows_the_version_and_is_not_left_out_in_silence(string version, string sent, int problems)
    {
        TestProxy proxy = new TestProxy().With(Extension("ext-authz", Metadata + "{'Key':'a','Value':'%SPAN_ID%'}]}}}"));
        proxy.Proxy = proxy.Proxy with { EnvoyVersion = version };

        Assert.Equal(sent, string.Concat(Applied(proxy).Added(Public).All("value")));
        Assert.Equal(problems, proxy.Resources.Problems.Count);
    }

    [Fact]
    public void A_program_on_localhost_is_sought_over_IPv4_first() => Assert.Equal(
        "V4_PREFERRED",
        (string?)Applied(new TestProxy().With(Extension("ext-authz", Metadata + "]}}}"))).Cluster("local_ext_authz")["dnsLookupFamily"]);

    [Fact]
    public void A_script_for_an_API_gateway_can_be_written_and_reaches_its_listeners()
    {
        const string Script = "{'ProxyType':'api-gateway','Listener':'outbound','Script':'x'}";
        ProxySetup setup = GatewayScenes.All["Api/hosts"]().Entry("service-defaults", "api-gateway",
            $"'EnvoyExtensions':[{{'Name':'builtin/lua','Required':true,'Arguments':{Script}}}]").Setup();
        EnvoyResources made = ProxyResources.Of(setup);

        EnvoyPatches.Apply(made, setup.Plan.Envoy!, new PatchedProxy(ServiceKinds.ApiGateway, setup.Plan.Service, "1.40.2", "1.21.4"));

        Assert.Empty(PatchRulesTests.ProblemsOf(null, [Extension("lua", Script)]));
        Assert.Equal("envoy.filters.http.lua", Strict.NameOf(made.Listeners.All("httpFilters").SkipLast(1).Last()));
    }

    private static TestProxy Applied(TestProxy proxy)
    {
        EnvoyPatches.Apply(proxy.Resources, proxy.Envoy, proxy.Proxy);
        return proxy;
    }
}
