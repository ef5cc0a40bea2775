using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Praetor.Api.Grpc.Schema;

namespace Praetor.Tests.Grpc.Schema;

public class ProtoJsonTests
{
    private const string Cluster = "envoy.config.cluster.v3.Cluster";
    private const string Listener = "envoy.config.listener.v3.Listener";
    private const string Filter = "envoy.config.listener.v3.Filter";
    private const string TcpProxy = "type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy";

    /// <summary>JSON with single quotes, which need no escapes in a table.</summary>
    internal static JsonObject Message(string text) => JsonNode.Parse(text.Replace('\'', '"'))!.AsObject();

    private static byte[] Encode(string type, string json) => ProtoJson.Encode(type, Message(json));

    private static string Refusal(string type, string json) =>
        Assert.Throws<FormatException>(() => ProtoJson.Parse(type, json.Replace('\'', '"'))).Message;

    /// <summary>The content of the first field that has this number.</summary>
    private static ByteString Field(byte[] message, int number)
    {
        using var input = new CodedInputStream(message);
        while (WireFormat.GetTagFieldNumber(input.ReadTag()) != number)
            input.SkipLastField();
        return input.ReadBytes();
    }

    private static Any TypedConfig(string any) => Any.Parser.ParseFrom(Field(Encode(Filter, $"{{'typedConfig':{any}}}"), 4));

    [Theory]
    [InlineData(Cluster, "{'name':'a'}", "0A0161")]
    [InlineData(Cluster, "{'name':'','lbPolicy':'ROUND_ROBIN','respectDnsTtl':false,'healthChecks':[],'metadata':null}", "")]
    [InlineData(Cluster, "{'type':'STATIC'}", "1000")]
    [InlineData(Cluster, "{'perConnectionBufferLimitBytes':0}", "2A00")]
    [InlineData(Cluster, "{'perConnectionBufferLimitBytes':300}", "2A0308AC02")]
    [InlineData("envoy.type.v3.Int64Range", "{'start':-1,'end':'9223372036854775807'}", "08FFFFFFFFFFFFFFFFFF0110FFFFFFFFFFFFFFFF7F")]
    [InlineData("envoy.type.v3.Percent", "{'value':1.5}", "09000000000000F83F")]
    [InlineData("envoy.config.core.v3.DataSource", "{'inlineBytes':'+/8='}", "1202FBFF")]
    [InlineData("envoy.config.core.v3.HealthStatusSet", "{'statuses':['UNKNOWN','HEALTHY',3]}", "0A03000103")]
    public void A_message_has_the_bytes_of_the_wire_format(string type, string json, string hex) =>
        Assert.Equal(hex, Convert.ToHexString(Encode(type, json)));

    [Theory]
    [InlineData(Cluster, "{'altStatName':'a'}", "{'alt_stat_name':'a'}")]
    [InlineData(Cluster, "{'name':'a','type':'EDS'}", "{'type':3,'name':'a'}")]
    [InlineData(Cluster, "{'type':'EDS'}", "{'type':'EDS','clusterType':null}")]
    [InlineData(Cluster, "{'name':'a'}", "{'@type':'type.googleapis.com/envoy.config.cluster.v3.Cluster','name':'a'}")]
    [InlineData(Cluster, "{'perConnectionBufferLimitBytes':1000}", "{'perConnectionBufferLimitBytes':'1000'}")]
    [InlineData(Cluster, "{'perConnectionBufferLimitBytes':1000}", "{'perConnectionBufferLimitBytes':1.0e3}")]
    [InlineData("envoy.config.core.v3.DataSource", "{'inlineBytes':'+/8='}", "{'inlineBytes':'-_8'}")]
    [InlineData("envoy.config.core.v3.Metadata", "{'filterMetadata':{'a':{'x':1,'y':2},'b':{}}}",
        "{'filterMetadata':{'b':{},'a':{'y':2,'x':1}}}")]
    public void Spellings_of_one_message_have_the_same_bytes(string type, string one, string other) =>
        Assert.Equal(Encode(type, one), Encode(type, other));

    [Fact]
    public void Numbers_of_every_type_of_the_language_are_taken()
    {
        JsonNode[] sevens = [7, 7U, 7L, 7UL, (ushort)7, (byte)7, 7.0, 7f, 7m];
        Assert.All(sevens, seven =>
            Assert.Equal([8, 7], ProtoJson.Encode("envoy.type.v3.Int64Range", new JsonObject { ["start"] = seven })));
    }

    [Theory]
    [InlineData("0s")]
    [InlineData("5s")]
    [InlineData("0.250s")]
    [InlineData("-1.000000001s")]
    [InlineData("315576000000.999999999s")]
    public void A_duration_is_encoded_as_by_Google(string text) =>
        Assert.Equal(Duration.Parser.ParseJson($"\"{text}\"").ToByteString(), Field(Encode(Cluster, $"{{'connectTimeout':'{text}'}}"), 4));

    [Theory]
    [InlineData(125)]
    [InlineData(126)]
    [InlineData(20_000)]
    [InlineData(3_000_000)]
    public void A_nested_message_of_any_length_arrives(int length)
    {
        string text = new('x', length);
        Any any = TypedConfig($"{{'@type':'type.googleapis.com/google.protobuf.StringValue','value':'{text}'}}");
        Assert.Equal(text, any.Unpack<StringValue>().Value);
    }

    [Fact]
    public void A_struct_keeps_every_kind_of_value()
    {
        const string Members = """{"a":null,"b":[1.5,"\u00e9",false,[],{}],"c":{"":0,"snake_case":""}}""";
        Any any = TypedConfig($"{{'@type':'type.googleapis.com/google.protobuf.Struct','value':{Members}}}");
        Assert.Equal(Struct.Parser.ParseJson(Members), any.Unpack<Struct>());
    }

    [Fact]
    public void An_any_of_a_known_type_holds_its_bytes()
    {
        Any any = TypedConfig($"{{'statPrefix':'a','@type':'{TcpProxy}'}}");
        Assert.Equal((TcpProxy, "0A0161"), (any.TypeUrl, Convert.ToHexString(any.Value.Span)));
    }

    [Theory]
    [InlineData("type.googleapis.com/acme.Filter", "{'some_thing':[1,{'@type':'x/y'}]}")]
    [InlineData(TcpProxy, "{'statPrefix':'a','max_connect_attempts':3}")]
    [InlineData(TcpProxy, "{'accessLog':[{'name':'a','later':true}]}")]
    public void An_any_that_our_files_cannot_hold_travels_as_a_typed_struct(string url, string members)
    {
        Any any = TypedConfig($"{{'@type':'{url}',{members[1..]}");
        Assert.Equal("type.googleapis.com/xds.type.v3.TypedStruct", any.TypeUrl);
        Assert.Equal(url, Field(any.Value.ToByteArray(), 1).ToStringUtf8());
        Assert.Equal(Struct.Parser.ParseJson(Message(members).ToJsonString()), Struct.Parser.ParseFrom(Field(any.Value.ToByteArray(), 2)));
    }

    [Fact]
    public void Only_the_innermost_any_becomes_a_typed_struct() =>
        Assert.Equal(TcpProxy, TypedConfig($"{{'@type':'{TcpProxy}','accessLog':[{{'typedConfig':{{'@type':'x/y','z':1}}}}]}}").TypeUrl);

    [Theory]
    [InlineData(Listener, "{'filterChains':[{},{'nme':1}]}", "filterChains[1].nme: unknown field of envoy.config.listener.v3.FilterChain")]
    [InlineData(Listener, "{'filterChains':[{'filters':[{'typedConfig':{'@type':'x/y'}}]},{'z':1}]}", "filterChains[1].z: unknown field")]
    [InlineData(Listener, "{'filterChains':{}}", "filterChains: must be a list")]
    [InlineData(Listener, "{'filterChains':[null]}", "filterChains: must not contain null")]
    [InlineData(Listener, "{'address':'a'}", "address: must be an object")]
    [InlineData(Listener, "{'address':{'pipe':{},'socketAddress':{}}}", "address.socketAddress: cannot be set together with pipe")]
    [InlineData(Listener, "{'address':{'pipe':{'mode':-1}}}", "address.pipe.mode: must be a whole number from 0 to 4294967295")]
    [InlineData(Listener, "{'address':{'pipe':{'mode':4294967296}}}", "address.pipe.mode: must be a whole number")]
    [InlineData(Listener, "{'address':{'pipe':{'mode':1.5}}}", "address.pipe.mode: must be a whole number")]
    [InlineData(Listener, "{'statPrefix':'a','stat_prefix':'b'}", "stat_prefix: is given both as stat_prefix and as statPrefix")]
    [InlineData(Listener, "{'trafficDirection':'inbound'}", "trafficDirection: must be one of UNSPECIFIED, INBOUND, OUTBOUND")]
    [InlineData(Listener, "{'name':1}", "name: must be a string")]
    [InlineData(Listener, "{'transparent':'true'}", "transparent: must be true or false")]
    [InlineData(Listener, "{'metadata':{'filterMetadata':{'a':null}}}", "metadata.filterMetadata: the entry a must not be null")]
    [InlineData(Listener, "{'metadata':{'filterMetadata':{'a':{'b':1e999}}}}", "metadata.filterMetadata.a.b: must be a number")]
    [InlineData(Listener, "{'@type':'type.googleapis.com/" + Cluster + "'}", "@type: must be type.googleapis.com/" + Listener)]
    [InlineData(Cluster, "{'connectTimeout':5}", "connectTimeout: must be a duration")]
    [InlineData(Cluster, "{'connectTimeout':'500ms'}", "connectTimeout: must be a duration")]
    [InlineData(Cluster, "{'connectTimeout':'0.0000000001s'}", "connectTimeout: must be a duration")]
    [InlineData(Cluster, "{'connectTimeout':'315576000001s'}", "connectTimeout: must be a duration")]
    [InlineData("envoy.config.core.v3.DataSource", "{'inlineBytes':'a'}", "inlineBytes: must be a string in base64")]
    [InlineData(Filter, "{'typedConfig':{'statPrefix':'a'}}", "typedConfig: needs a \"@type\"")]
    [InlineData(Filter, "{'typedConfig':{'@type':'x/google.protobuf.StringValue'}}", "typedConfig: must have just")]
    [InlineData(Filter, "{'typedConfig':{'@type':'" + TcpProxy + "','later':1,'cluster':1}}", "typedConfig.cluster: must be a string")]
    [InlineData(Cluster, "", "invalid or too deeply nested JSON at line 1")]
    [InlineData(Cluster, "{\n'name':}", "invalid or too deeply nested JSON at line 2, byte 8")]
    [InlineData(Cluster, "[]", "must be a JSON object")]
    [InlineData(Cluster, "{'metadata':{'a':1,'a':2}}", "an object has the same key twice")]
    [InlineData(Cluster, @"{'name':'\ud800'}", "a string is not valid Unicode")]
    [InlineData(Cluster, @"{'\ud800':1}", "a string is not valid Unicode")]
    public void A_refusal_says_where_and_why(string type, string json, string start) => Assert.StartsWith(start, Refusal(type, json));

    [Theory]
    [InlineData("{'type':'SECRET'}")]
    [InlineData("{'connectTimeout':'SECRET'}")]
    [InlineData("{'@type':'SECRET'}")]
    [InlineData("{'name':tSECRET}")]
    public void A_refusal_quotes_no_value(string json) => Assert.DoesNotContain("SECRET", Refusal(Cluster, json));

    [Fact]
    public void The_path_of_a_refusal_begins_at_the_message_and_not_at_its_parent()
    {
        JsonObject inner = Message("{'resources':[{'name':1}]}")["resources"]![0]!.AsObject();
        Assert.StartsWith("name: ", Assert.Throws<FormatException>(() => ProtoJson.Encode(Cluster, inner)).Message);
    }

    [Theory]
    [InlineData(ProtoJson.MaxDepth + 1)]
    [InlineData(5_000)]
    public void Endless_nesting_is_refused(int depth)
    {
        var principal = new JsonObject();
        for (int i = 0; i < depth; i++)
            principal = new JsonObject { ["notId"] = principal };
        FormatException error = Assert.Throws<FormatException>(() => ProtoJson.Encode("envoy.config.rbac.v3.Principal", principal));
        Assert.EndsWith("is nested too deeply", error.Message);
    }

    [Fact]
    public void Parsing_gives_one_spelling_to_all_that_we_know_and_leaves_the_rest()
    {
        string given = $$$$"""
            {"@type":"type.googleapis.com/{{{{Listener}}}}","traffic_direction":1,"name":null,
             "metadata":{"filter_metadata":{"my_key":{"my_value":null}}},
             "filter_chains":[{"filters":[
               {"typed_config":{"@type":"{{{{TcpProxy}}}}","stat_prefix":"a","max_connect_attempts":3}},
               {"typed_config":{"@type":"x/y","stat_prefix":"b"}}]}]}
            """;
        string expected = $$$$"""
            {"trafficDirection":"INBOUND",
             "metadata":{"filterMetadata":{"my_key":{"my_value":null}}},
             "filterChains":[{"filters":[
               {"typedConfig":{"@type":"{{{{TcpProxy}}}}","statPrefix":"a","max_connect_attempts":3}},
               {"typedConfig":{"@type":"x/y","stat_prefix":"b"}}]}]}
            """;
        Assert.Equal(Message(expected).ToJsonString(), ProtoJson.Parse(Listener, given).ToJsonString());
    }

    [Fact]
    public void A_path_gives_the_field_of_each_step() => Assert.Equal(
        ["outlierDetection", "consecutive5xx"],
        ProtoJson.FieldsAt(Cluster, ["outlier_detection", "consecutive5xx"]).Select(field => field.JsonName));

    [Theory]
    [InlineData("common_lb_config/x", "/common_lb_config/x: unknown field of " + Cluster + ".CommonLbConfig, which has healthy_panic")]
    [InlineData("health_checks/timeout", "/health_checks: can only be set as a whole")]
    [InlineData("connect_timeout/seconds", "/connect_timeout: can only be set as a whole")]
    [InlineData("name/x", "/name: can only be set as a whole")]
    public void A_path_that_leads_nowhere_is_refused(string path, string start) =>
        Assert.StartsWith(start, Assert.Throws<FormatException>(() => ProtoJson.FieldsAt(Cluster, path.Split('/'))).Message);

    [Theory]
    [InlineData("type", "clusterType")]
    [InlineData("name", "")]
    public void The_rivals_of_a_field_are_the_rest_of_its_oneof(string name, string rivals) =>
        Assert.Equal(rivals, string.Join(' ', ProtoJson.FieldsAt(Cluster, [name])[0].Rivals.Select(field => field.JsonName)));
}
