using Praetor.Api.Grpc.Patches;
using Praetor.Core.State.Catalog;
using static Praetor.Tests.Grpc.Patches.TestProxy;

namespace Praetor.Tests.Grpc.Patches;

public sealed class PatchRulesTests
{
    private const string Target = "'Target':{'URI':'localhost:1'}";
    private const string Grpc = "'GrpcService':{" + Target + "}";
    private const string Plugin = "{'Protocol':'http','ListenerType':'inbound','PluginConfig':{'VmConfig':";
    private const string Source = "'HttpURI':{'Service':{'Name':'a'},'URI':'http://a/b'}";

    [Fact]
    public void Sound_settings_have_no_problems() => Assert.Empty(ProblemsOf(
        ConfigOf("envoy_cluster_json", "{'name':'a'}"),
        [Extension("ext-authz", "{'Config':{'GrpcService':{'Target':{'Service':{'Name':'not-known-yet'}}}}}")]));

    [Fact]
    public void Each_broken_override_is_a_line_of_its_own() => Assert.Equal(
        [
            "invalid envoy_local_cluster_json: the key is set in two spellings, with different values",
            "invalid envoy_listener_json: the value must be a string that holds JSON",
            "invalid envoy_cluster_json: name is required",
            "invalid envoy_listener_tracing_json: must be a JSON object",
        ],
        ProblemsOf(
            """
            {"envoy_local_cluster_json":"1","ENVOY_LOCAL_CLUSTER_JSON":"2","envoy_listener_json":{},"Envoy_Cluster_Json":"{}",
             "envoy_listener_tracing_json":"7","envoy_public_listener_json":""}
            """,
            null));

    [Theory]
    [InlineData("nothing", "{}", "name \"builtin/nothing\" is not a built-in extension")]
    [InlineData("lua", "[s3cret", "Arguments must be a JSON object")]
    [InlineData("lua", "{'Listener':'inbound','Script':'\\ud800'}", "Arguments must be a JSON object")]
    [InlineData("lua", "{'a':[[[[[[[[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]]]]]]]]}", "at most 24 levels deep")]
    [InlineData("ext-authz", "{'Config':{'GrpcService':{'InitialMetadata':{'Key':'a','Value':'s3cret\\n'}}}}", "must be one line")]
    [InlineData("lua", "{'Listener':'inbound'}", "Script is required")]
    [InlineData("lua", "{'Listener':'inbound','Script':['s3cret']}", "Script must be a single value")]
    [InlineData("lua", "{'Listener':'inbound','SCRIPT':'a','script':'b'}", "Script is given twice")]
    [InlineData("lua", "{'Listener':'inbound','Script':'a','Token':'s3cret'}", "unknown argument \"Token\"")]
    [InlineData("aws/lambda", "{'ARN':'arn:aws:lambda:a.example/:1:function:f'}", "ARN must have the form")]
    [InlineData("ext-authz", "{'Config':{}}", "Config needs either GrpcService or HttpService")]
    [InlineData("ext-authz", "{'Config':{" + Grpc + ",'HttpService':{}}}", "Config needs either GrpcService or HttpService")]
    [InlineData("ext-authz", "{'Config':{'GrpcService':{" + Target + ",'Tls':true}}}", "unknown argument \"Config.GrpcService.Tls\"")]
    [InlineData("ext-authz", "{'Config':{'GrpcService':{'Target':{}}}}", "Config.GrpcService.Target needs either Service or URI")]
    [InlineData("ext-authz", "{'Config':{'GrpcService':{'Target':{'URI':'s3cret.example:1'}}}}", "Target.URI must be localhost")]
    [InlineData("ext-authz", "{'Config':{'GrpcService':{'Target':{'URI':'localhost'}}}}", "Target.URI must be localhost")]
    [InlineData("ext-authz", "{'Config':{'GrpcService':{'Target':{'URI':'localhost:65536'}}}}", "Target.URI must be localhost")]
    [InlineData("ext-authz", "{'Config':{'GrpcService':{'Target':{'Timeout':'s3cret'}}}}", "Timeout must be a duration")]
    [InlineData("ext-authz", "{'Config':{'GrpcService':{'Target':{'Service':{'Namespace':'n'}}}}}", "needs either Service or URI")]
    [InlineData("ext-authz", "{'Config':{" + Grpc + ",'StatusOnError':418}}", "Config.StatusOnError must be a status code")]
    [InlineData("ext-authz", "{'Config':{" + Grpc + ",'ClearRouteCache':'s3cret'}}", "ClearRouteCache must be true or false")]
    [InlineData("ext-authz", "{'Config':{" + Grpc + ",'WithRequestBody':{'PackAsBytes':true}}}", "MaxRequestBytes is required")]
    [InlineData("ext-authz", "{'InsertOptions':{'Location':'Last','FilterName':'a'}}", "InsertOptions.Location must be First or")]
    [InlineData("ext-authz", "{'Config':{'HttpService':{" + Target + ",'AuthorizationRequest':{'AllowedHeaders':[{}]}}}}", "only one of")]
    [InlineData("otel-access-logging", "{'Config':{" + Grpc + ",'BufferSizeBytes':-1}}", "BufferSizeBytes must be a whole number")]
    [InlineData("otel-access-logging", "{'Config':{" + Grpc + ",'RetryPolicy':{'RetryBackOff':{'MaxInterval':'1ms'}}}}", "not be less")]
    [InlineData("property-override", "{'Patches':[]}", "Patches is required")]
    [InlineData("wasm", Plugin + "{'Code':{}}}}", "PluginConfig.VmConfig.Code needs either Local or Remote")]
    [InlineData("wasm", Plugin + "{'Code':{'Remote':{" + Source + ",'SHA256':'s3cret'}}}}}", "SHA256 must be 64 hexadecimal digits")]
    public void A_wrong_argument_is_named_and_not_quoted(string name, string arguments, string expected)
    {
        string problem = Assert.Single(ProblemsOf(null, [Extension(name, arguments, required: false)]));

        Assert.StartsWith($"invalid EnvoyExtensions[0][builtin/{name}]: ", problem, StringComparison.Ordinal);
        Assert.Contains(expected, problem, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("new")]
    [InlineData(">= 1.2,")]
    [InlineData("=> 1")]
    [InlineData("1..2")]
    [InlineData("> 1 < 2")]
    public void A_wrong_constraint_is_refused(string constraint) => Assert.Contains(
        "is no version constraint",
        Assert.Single(ProblemsOf(null, [Extension("lua", "{}") with { EnvoyVersion = constraint }])),
        StringComparison.Ordinal);

    [Theory]
    [InlineData(null, false)]
    [InlineData("{'protocol':'http','envoy_stats_tags':['a'],'my_json':'x'}", false)]
    [InlineData("{'envoy_listener_json':'','envoy_cluster_json':null}", false)]
    [InlineData("{'envoy_public_listener_json':'x'}", true)]
    [InlineData("{'ENVOY_Listener_Tracing_JSON':'x'}", true)]
    [InlineData("{'envoy_cluster_json':'x','envoy_cluster_json':''}", true)]
    [InlineData("{'envoy_\\u0063luster_json':{}}", true)]
    [InlineData("{'envoy_extra_static_listeners_json':'x'}", true)]
    [InlineData("{'envoy_bootstrap_json_tpl':'x'}", true)]
    [InlineData("['envoy_cluster_json'", true)]
    public void Raw_configuration_needs_mesh_write(string? config, bool expected) =>
        Assert.Equal(expected, NeedsMeshWrite(config?.Replace('\'', '"'), null));

    [Theory]
    [InlineData("lua", true)]
    [InlineData("wasm", true)]
    [InlineData("ext-authz", false)]
    [InlineData("property-override", false)]
    public void Extensions_that_run_code_need_mesh_write(string name, bool expected) =>
        Assert.Equal(expected, NeedsMeshWrite(null, [Extension("aws/lambda", "{}"), Extension(name, "{}", required: false)]));

    internal static List<string> ProblemsOf(string? config, IReadOnlyList<EnvoyExtension>? extensions) =>
        [.. ProxyPatch.In(config, extensions).Select(PatchRules.Problem).OfType<string>()];

    private static bool NeedsMeshWrite(string? config, IReadOnlyList<EnvoyExtension>? extensions) =>
        ProxyPatch.In(config, extensions).Exists(static patch => patch.NeedsMeshWrite);
}
