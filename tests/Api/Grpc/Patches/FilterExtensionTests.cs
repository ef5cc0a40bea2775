using System.Text.Json.Nodes;
using static Praetor.Tests.Grpc.Patches.TestProxy;

namespace Praetor.Tests.Grpc.Patches;

/// <summary>The extensions lua, wasm and otel-access-logging.</summary>
public sealed class FilterExtensionTests
{
    private const string Hash = "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff";
    private const string Text = "'@type':'type.googleapis.com/google.protobuf.StringValue'";

    [Theory]
    [InlineData("{'ProxyType':'connect-proxy','Listener':'inbound','Script':'x = 1'}", new[] { Public })]
    [InlineData("{'proxy_type':'connect-proxy','LISTENER':'outbound','script':'x = 1'}", new[] { Pay, Shop })]
    public void A_script_runs_before_the_router_in_its_direction(string arguments, string[] listeners)
    {
        TestProxy proxy = new TestProxy().With(Extension("lua", arguments)).Patch();

        Assert.Equal(listeners, Having(proxy, "http.lua"));
        AssertJson("{'defaultSourceCode':{'inlineString':'x = 1'}}", proxy.Added(listeners[0]));
    }

    [Theory]
    [InlineData("http", "inbound", "http.wasm", new[] { Public })]
    [InlineData("http", "outbound", "http.wasm", new[] { Pay, Shop })]
    [InlineData("tcp", "outbound", "network.wasm", new[] { Db })]
    public void A_plugin_runs_in_the_chains_of_its_protocol_and_direction(
        string protocol, string direction, string filter, string[] listeners)
    {
        string arguments = $"{{'Protocol':'{protocol}','ListenerType':'{direction}',"
            + "'plugin_config':[{'vm_config':[{'code':[{'local':[{'filename':'/p.wasm'}]}]}]}]}";

        TestProxy proxy = new TestProxy().With(Extension("wasm", arguments, required: false)).Patch();

        Assert.Equal(listeners, Having(proxy, filter));
        AssertJson(
            "{'config':{'failOpen':true,'vmConfig':{'runtime':'envoy.wasm.runtime.v8','code':{'local':{'filename':'/p.wasm'}}}}}",
            proxy.Added(listeners[0]));
    }

    [Fact]
    public void Every_argument_of_a_remote_plugin_reaches_Envoy()
    {
        TestProxy proxy = new TestProxy(isHttp: false).With(Extension("wasm", $$$$"""
            {'Protocol':'tcp','ListenerType':'inbound','PluginConfig':{'Name':'n','RootID':'r','Configuration':'c',
             'CapabilityRestrictionConfiguration':{'AllowedCapabilities':{'fd_read':{}}},
             'VmConfig':{'VmID':'v','Runtime':'wamr','Configuration':'vc','EnvironmentVariables':{'HostEnvKeys':'A','KeyValues':{'b_B':2}},
              'Code':{'Remote':{'SHA256':'{{{{Hash}}}}','HttpURI':{'Service':{'Name':'pay'},'URI':'https://pay/p','Timeout':'1m'},
               'RetryPolicy':{'NumRetries':'3','RetryBackOff':{'BaseInterval':'250ms','MaxInterval':'2s'} } } } } } }
            """)).Patch();

        AssertJson($$$$"""
            {'name':'n','rootId':'r','configuration':{ {{{{Text}}}},'value':'c'},
             'capabilityRestrictionConfig':{'allowedCapabilities':{'fd_read':{}}},
             'vmConfig':{'vmId':'v','runtime':'envoy.wasm.runtime.wamr','configuration':{ {{{{Text}}}},'value':'vc'},
              'environmentVariables':{'hostEnvKeys':['A'],'keyValues':{'b_B':'2'}},
              'code':{'remote':{'sha256':'{{{{Hash}}}}','httpUri':{'uri':'https://pay/p','cluster':'pay.dc1','timeout':'60s'},
               'retryPolicy':{'numRetries':3,'retryBackOff':{'baseInterval':'0.25s','maxInterval':'2s'} } } } } }
            """, proxy.Added(Public)["config"]);
    }

    [Fact]
    public void Every_argument_of_the_access_log_reaches_Envoy()
    {
        TestProxy proxy = new TestProxy().With(Extension("otel-access-logging", """
            {'Config':{'LogName':'l','GrpcService':{'Target':{'Service':{'Name':'pay'}}},'BufferFlushInterval':1000000,'BufferSizeBytes':0,
             'FilterStateObjectsToLog':['o'],'RetryPolicy':{'NumRetries':-1,'RetryBackOff':{}},'Body':'%PROTOCOL%',
             'Attributes':{'a':7,'b':['x']},'ResourceAttributes':{'c':{'d':true}}}}
            """)).Patch();

        JsonNode logger = Assert.Single(proxy.Last(Public)["accessLog"]!.AsArray())!;
        Assert.Equal("envoy.access_loggers.open_telemetry", (string?)logger["name"]);
        logger["typedConfig"]!.AsObject().Remove("@type");
        AssertJson("""
            {'commonConfig':{'logName':'l','transportApiVersion':'V3','grpcService':{'envoyGrpc':{'clusterName':'pay.dc1'}},
              'bufferFlushInterval':'0.001s','bufferSizeBytes':0,'filterStateObjectsToLog':['o'],
              'grpcStreamRetryPolicy':{'retryBackOff':{'baseInterval':'1s'}}},
             'body':{'stringValue':'%PROTOCOL%'},
             'attributes':{'values':[{'key':'a','value':{'stringValue':'7'}},
                 {'key':'b','value':{'arrayValue':{'values':[{'stringValue':'x'}]}}}]},
             'resourceAttributes':{'values':[{'key':'c','value':{'kvlistValue':{'values':[{'key':'d','value':{'stringValue':'true'}}]}}}]}}
            """, logger["typedConfig"]);
    }

    [Fact]
    public void Outbound_access_logs_share_one_cluster_for_a_local_collector()
    {
        const string Arguments = "{'ListenerType':'outbound','Config':{'GrpcService':{'Target':{'URI':'[::1]:4317'}}}}";

        TestProxy proxy = new TestProxy().With(Extension("otel-access-logging", Arguments)).Patch();

        Assert.Equal([Pay, Shop], Having(proxy, "'logName':'outbound'"));
        Assert.Same(proxy.Resources.Clusters[^1], proxy.Cluster("local_access_log"));
        Assert.Contains("{'address':'::1','portValue':4317}", Quoted(proxy.Cluster("local_access_log")), StringComparison.Ordinal);
    }

    private static IEnumerable<string> Having(TestProxy proxy, string text) =>
        proxy.Resources.Listeners.Where(each => Quoted(each).Contains(text, StringComparison.Ordinal))
            .Select(each => (string)each["name"]!);
}
