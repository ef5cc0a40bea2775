using Praetor.Core.State.Catalog;
using static Praetor.Tests.Grpc.Patches.TestProxy;

namespace Praetor.Tests.Grpc.Patches;

/// <summary>Arguments that work with Consul. A stored extension is read as a written one is, however it got into the state.</summary>
public sealed class ConsulArgumentTests
{
    private const string Authz = "ext-authz";
    private const string Otel = "otel-access-logging";
    private const string Override = "property-override";
    private const string Lambda = "aws/lambda";
    private const string Local = "'URI':'localhost:8082'";
    private const string Grpc = "'GrpcService':{'Target':{" + Local + "}}";
    private const string Rbac = "'FilterName':'envoy.filters.http.rbac'";
    private const string File = "'Local':{'Filename':'/p.wasm'}";
    private const string Arn = "'ARN':'arn:aws:lambda:eu-west-1:1:function:pay'";
    private const string Timeout = "/connect_timeout";
    private const string Limit = "/per_connection_buffer_limit_bytes";

    /// <summary>The extension, arguments that Consul takes, and plain ones with the same meaning.</summary>
    public static TheoryData<string, string, string> Spellings => new()
    {
        { Authz, Target("'URI':'http://127.0.0.1:8082'"), Target("'URI':'127.0.0.1:8082'") },
        { Authz, Target("'URI':'grpc://localhost:8082'"), Target(Local) },
        { Authz, Target("'URI':'https://::1:8082'"), Target("'URI':'[::1]:8082'") },
        { Authz, Target("'URI':':8082'"), Target(Local) },
        { Authz, Target("'URI':'tcp://:8082'"), Target(Local) },
        { Authz, Target("'URI':'localhost:+8082'"), Target(Local) },
        { Authz, Target(Local + ",'Service':{}"), Target(Local) },
        { Authz, Target(Local + ",'Service':{'Name':'','Namespace':'','Partition':'p'}"), Target(Local) },
        { Authz, Target("'Service':{'Name':'pay','Namespace':'n','Partition':'p'}"), Target("'Service':{'Name':'pay'}") },
        { Authz, Target(Local + ",'uri':'localhost:1'"), Target(Local) },
        { Authz, Target(Local + ",'Timeout':'1s'", ",'Timeout':'2s'"), Target(Local + ",'Timeout':'2s'") },
        { Authz, Http(",'PathPrefix':'check'"), Http(",'PathPrefix':'/check'") },
        {
            Authz, Http(",'AuthorizationRequest':{}", ",'AllowedHeaders':[{'Exact':'a'}]"),
            Http(",'AuthorizationRequest':{'AllowedHeaders':[{'Exact':'a'}]}")
        },
        {
            Authz, Http(",'AuthorizationRequest':{'AllowedHeaders':[{'Exact':'b'}]}", ",'AllowedHeaders':[{'Exact':'a'}]"),
            Http(",'AuthorizationRequest':{'AllowedHeaders':[{'Exact':'a'},{'Exact':'b'}]}")
        },
        { Authz, Config(",'WithRequestBody':{}"), Config("") },
        { Authz, Config(",'WithRequestBody':{'MaxRequestBytes':null,'PackAsBytes':null}"), Config("") },
        { Authz, Config(",'WithRequestBody':{'MaxRequestBytes':1e3}"), Config(",'WithRequestBody':{'MaxRequestBytes':1000}") },
        { Authz, Config(",'WithRequestBody':{'MaxRequestBytes':-1}"), Config(",'WithRequestBody':{'MaxRequestBytes':4294967295}") },
        { Authz, Config(",'StatusOnError':503.0"), Config(",'StatusOnError':503") },
        { Authz, Placed("'Location':'First'," + Rbac), Placed("'Location':'First'") },
        { Authz, Placed("'Location':'BeforeLast'," + Rbac), Placed("'Location':'First'") },
        { Authz, Placed("'Location':'afterfirstmatch'," + Rbac), Placed("'Location':'First'") },
        { Authz, Placed("'FilterName':'absent'"), Config("") },
        { Otel, Target("'URI':'http://127.0.0.1:4317'"), Target("'URI':'127.0.0.1:4317'") },
        { Otel, Target("'URI':':8082','Service':{'Name':''}"), Target(Local) },
        { Otel, Config(",'BufferSizeBytes':1.5"), Config(",'BufferSizeBytes':1") },
        { Otel, Config(",'BufferSizeBytes':4294967301"), Config(",'BufferSizeBytes':5") },
        { Otel, Config(",'BufferFlushInterval':1e9"), Config(",'BufferFlushInterval':'1s'") },
        { "lua", "{'Listener':'inbound','script':'b','Script':'a'}", "{'Listener':'inbound','Script':'a'}" },
        { "lua", "{'Listener':'inbound','script':'a','Script_':'b'}", "{'Listener':'inbound','Script':'a'}" },
        { "wasm", Plugin(File + ",'Remote':{}"), Plugin(File) },
        { "wasm", Plugin(File + ",'Remote':{'SHA256':'x','HttpURI':{'URI':'','Service':{},'Timeout':'x'}}"), Plugin(File) },
        { "wasm", Plugin("'Local':{'Filename':''}," + Remote("")), Plugin(Remote("")) },
        { "wasm", Plugin(Remote(",'Timeout':'-1s'")), Plugin(Remote("")) },
        { "wasm", Plugin(File, "{'fd_read':'','fd_write':{'a':true}}"), Plugin(File, "{'fd_read':{},'fd_write':{}}") },
        { Lambda, "{" + Arn + ",'InvocationMode':'ASYNCHRONOUS'}", "{" + Arn + "}" },
        { Override, Patches(Add(Limit[1..], "7")), Patches(Add(Limit, "7")) },
        { Override, Patches(Add("/" + Limit, "7")), Patches(Add(Limit, "7")) },
        { Override, Patches(Add(Limit, "7.9")), Patches(Add(Limit, "7")) },
        { Override, Patches(Add(Limit, "-1")), Patches(Add(Limit, "4294967295")) },
        { Override, Patches(Add(Limit + "/value", "7")), Patches(Add(Limit, "7")) },
        { Override, Patches(Add(Limit, "{'value':7}")), Patches(Add(Limit, "7")) },
        { Override, Patches(Add(Limit, "{}")), Patches(Add(Limit, "0")) },
        { Override, Patches(Add(Limit, "7"), Remove(Limit + "/value")), Patches(Add(Limit, "0")) },
        { Override, Patches(Add("/outlier_detection", "{'consecutive5xx':7.5}")), Patches(Add("/outlier_detection/consecutive5xx", "7")) },
        { Override, Patches(Add(Timeout, "{'seconds':2.5,'nanos':5e8}")), Patches(Add(Timeout, "'2.5s'")) },
        { Override, Patches(Add(Timeout + "/nanos", "250000000")), Patches(Add(Timeout, "'5.25s'")) },
        {
            Override, Patches(Add(Timeout + "/seconds", "0"), Add(Timeout + "/nanos", "250000000")),
            Patches(Add(Timeout, "'0.25s'"))
        },
        {
            Override, Patches(Add(Timeout + "/nanos", "250000000"), Add(Timeout + "/seconds", "1")),
            Patches(Add(Timeout, "'1.25s'"))
        },
        { Override, Patches(Add(Timeout, "'2.5s'"), Remove(Timeout + "/nanos")), Patches(Add(Timeout, "'2s'")) },
        { Override, Patches(Add(Limit, "7"), Remove("/typed_extension_protocol_options")), Patches(Add(Limit, "7")) },
        { Override, Patches(Add(Limit, "7"), Remove("/typed_dns_resolver_config/typed_config")), Patches(Add(Limit, "7")) },
        { Override, Patches(Add(Limit, "7", "{}")), Patches(Add(Limit, "7")) },
        { Override, Patches(Add(Limit, "7", "[{'Name':'db'},{'Name':'pay','Namespace':'n'}]")), Patches(Add(Limit, "7", "{'Name':'db'}")) },
        { Override, Patches(Add(Limit, "7"), Add(Limit, "8", "{'Name':'pay','Partition':'p'}")), Patches(Add(Limit, "7")) },
        { Override, "{'Debug':2," + Patches(Add(Limit, "7"))[1..], Patches(Add(Limit, "7")) },
    };

    [Theory]
    [MemberData(nameof(Spellings))]
    public void What_Consul_takes_can_be_written(string name, string arguments, string _) =>
        Assert.Empty(PatchRulesTests.ProblemsOf(null, [Extension(name, arguments)]));

    [Theory]
    [MemberData(nameof(Spellings))]
    public void What_Consul_takes_is_applied_if_stored(string name, string arguments, string plain)
    {
        TestProxy proxy = Applied(name, arguments);

        Assert.Empty(proxy.Resources.Problems);
        Assert.NotEqual(new TestProxy().Text, proxy.Text);
        Assert.Equal(Applied(name, plain).Text, proxy.Text);
    }

    [Theory]
    [InlineData("http://s3cret.example:8082")]
    [InlineData("http://10.0.0.1:8082")]
    [InlineData("http://localhost@s3cret.example:8082")]
    [InlineData("http://localhost:1@s3cret.example:8082")]
    [InlineData("http://s3cret.example/a://localhost:8082")]
    [InlineData("localhost://s3cret.example:8082")]
    [InlineData("http://localhost:8082/check")]
    [InlineData("http://localhost")]
    [InlineData("8082")]
    [InlineData(":-1")]
    [InlineData(":0")]
    public void A_target_that_is_no_port_of_the_same_host_is_refused(string uri) => Assert.EndsWith(
        "Target.URI must be localhost, 127.0.0.1 or [::1], with a port",
        Assert.Single(PatchRulesTests.ProblemsOf(null, [Extension(Authz, Target($"'URI':'{uri}'"))])),
        StringComparison.Ordinal);

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public void FailureModeAllow_decides_in_place_of_Required(bool isRequired, bool allows)
    {
        EnvoyExtension authorizer = Extension(Authz, Config($",'FailureModeAllow':{(allows ? "true" : "false")}"), isRequired);

        Assert.Equal(allows, new TestProxy().With(authorizer).Patch().Added(Public).ContainsKey("failureModeAllow"));
    }

    [Fact]
    public void A_gRPC_authorizer_gets_only_the_allowed_headers() => AssertJson(
        "{'patterns':[{'exact':'a'}]}", Applied(Authz, Config(",'AllowedHeaders':[{'Exact':'a'}]")).Added(Public)["allowedHeaders"]);

    [Fact]
    public void A_FilterName_without_a_Location_puts_the_filter_before_that_one() =>
        Assert.Equal("jwt_authn ext_authz rbac router", Applied(Authz, Placed(Rbac)).HttpFilters(Public));

    [Fact]
    public void The_address_of_a_plugin_needs_no_scheme() => Assert.Contains(
        "'uri':'pay/p.wasm'", Applied("wasm", Plugin(Remote("", "pay/p.wasm"))).Text, StringComparison.Ordinal);

    [Fact]
    public void A_map_can_be_removed()
    {
        var proxy = new TestProxy();
        proxy.Cluster("db.dc1")["metadata"] = Node("{'filterMetadata':{'a':{}}}");

        proxy.With(Extension(Override, Patches(Remove("/metadata/filter_metadata")))).Patch();

        AssertJson("{}", proxy.Cluster("db.dc1")["metadata"]);
    }

    [Fact]
    public void Parts_of_a_duration_that_Envoy_would_refuse_together_are_left_out()
    {
        TestProxy proxy = Applied(Override, Patches(Add(Timeout + "/seconds", "0"), Add(Timeout + "/nanos", "0")));

        Assert.EndsWith("connect_timeout must be at least 0.000000001", Assert.Single(proxy.Resources.Problems), StringComparison.Ordinal);
        Assert.Equal(new TestProxy().Text, proxy.Text);
    }

    [Fact]
    public void A_version_needs_no_hyphen_before_its_pre_release()
    {
        EnvoyExtension script = Extension("lua", "{'Listener':'inbound','Script':'a'}") with { EnvoyVersion = ">= 1.35.2rc1" };

        Assert.Equal("jwt_authn rbac lua router", new TestProxy().With(script).Patch().HttpFilters(Public));
    }

    [Fact]
    public void An_argument_without_an_effect_is_named_in_a_remark() => Assert.EndsWith(
        "Config.GrpcService.Target.Service.Namespace has no effect",
        Assert.Single(Applied(Authz, Target("'Service':{'Name':'pay','Namespace':'n'}")).Resources.Remarks),
        StringComparison.Ordinal);

    private static TestProxy Applied(string name, string arguments)
    {
        EnvoyExtension optional = Extension(name, arguments, required: false);
        return (name == Lambda ? new TestProxy().WithCalled("pay", optional) : new TestProxy().With(optional)).Patch();
    }

    private static string Target(string members, string ofService = "") =>
        "{'Config':{'GrpcService':{'Target':{" + members + "}" + ofService + "}}}";

    private static string Http(string ofService, string ofConfig = "") =>
        "{'Config':{'HttpService':{'Target':{" + Local + "}" + ofService + "}" + ofConfig + "}}";

    private static string Config(string members) => "{'Config':{" + Grpc + members + "}}";

    private static string Placed(string options) => "{'InsertOptions':{" + options + "},'Config':{" + Grpc + "}}";

    private static string Plugin(string code, string capabilities = "{}") =>
        "{'Protocol':'http','ListenerType':'inbound','PluginConfig':{'VmConfig':{'Code':{" + code + "}},"
        + "'CapabilityRestrictionConfiguration':{'AllowedCapabilities':" + capabilities + "}}}";

    private static string Remote(string members, string uri = "http://pay/p.wasm") =>
        $"'Remote':{{'SHA256':'{new string('a', 64)}','HttpURI':{{'Service':{{'Name':'pay'}},'URI':'{uri}'{members}}}}}";

    private static string Patches(params string[] patches) => "{'Patches':[" + string.Join(',', patches) + "]}";

    private static string Add(string path, string value, string services = "null") =>
        Patch($"'Op':'add','Path':'{path}','Value':{value}", services);

    private static string Remove(string path) => Patch($"'Op':'remove','Path':'{path}'", "null");

    private static string Patch(string members, string services) =>
        "{'ResourceFilter':{'ResourceType':'cluster','TrafficDirection':'outbound','Services':" + services + "}," + members + "}";
}
