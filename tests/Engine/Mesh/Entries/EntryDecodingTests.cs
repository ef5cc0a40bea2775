using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Tests.Mesh.Entries;

/// <summary>How documents are read (mesh 3.1). They have apostrophes for quotes.</summary>
public class EntryDecodingTests
{
    [Theory]
    [InlineData("{}", "Payload does not contain a kind/Kind key at the top level")]
    [InlineData("{'Kind':1}", "Kind value in payload is not a string")]
    [InlineData("{'Kind':'x'}", "invalid config entry kind: x")]
    [InlineData("{'Kind':'control-plane-request-limit'}", "invalid config entry kind: control-plane-request-limit")]
    [InlineData("[]", "'' expected a map, got 'slice'")]
    [InlineData("{'Kind':'mesh','Name':'mesh'}", "1 error occurred:\n\t* invalid config key \"Name\"\n\n")]
    [InlineData("{'Kind':'service-defaults','Namespace':'a','Partition':'b'}", "2 errors occurred:\n\t* invalid config key \"Namespace\", namespaces are a consul enterprise feature\n\t* invalid config key \"Partition\"\n\n")]
    [InlineData(
        "{'Kind':'api-gateway','Listeners':[{'Default':{'JWT':{'Provider':1}}}]}", "1 error occurred:\n\t* invalid config key \"Listeners[0].Default.JWT.Provider\"\n\n")]
    [InlineData("{'Kind':'service-router','Routes':[{'Match':{'HTTP':{'Bogus':1}}}]}", "1 error occurred:\n\t* invalid config key \"Routes[0].Match.HTTP.Bogus\"\n\n")]
    public void What_cannot_be_read_is_named(string document, string refusal) => Assert.Equal(refusal, EntryTexts.DecodingRefusal(document.Replace('\'', '"')));

    [Theory]
    [InlineData("service-resolver", "'Redirect':{'sameness_group':'a'}", "Redirect.sameness_group")]
    [InlineData("service-defaults", "'EnvoyExtensions':[{'consul_version':'a'}]", "EnvoyExtensions[0].consul_version")]
    [InlineData("ingress-gateway", "'Defaults':{'max_connections':1}", "Defaults.max_connections")]
    [InlineData("terminating-gateway", "'Services':[{'disable_auto_host_rewrite':true}]", "Services[0].disable_auto_host_rewrite")]
    [InlineData("api-gateway", "'Listeners':[{'TLS':{'min_version':'a'}}]", "Listeners[0].TLS.min_version")]
    [InlineData("api-gateway", "'Listeners':[{'TLS':{'tls_min_version':'a'}}]", "Listeners[0].TLS.tls_min_version")]
    [InlineData("http-route", "'Rules':[{'Filters':{'timeout_filter':{}}}]", "Rules[0].Filters.timeout_filter")]
    [InlineData("inline-certificate", "'private_key':'a'", "private_key")]
    public void Some_names_have_underscores_only_in_files(string kind, string members, string key)
    {
        string document = EntryTexts.Document(kind, members);
        Assert.Equal($"1 error occurred:\n\t* invalid config key \"{key}\"\n\n", EntryTexts.DecodingRefusal(document));
        EntryTexts.Read(document, DocumentSource.File);
    }

    [Theory]
    [InlineData("'MaxInboundConnections':'5','Protocol':7", "'Protocol':'7','TransparentProxy':{},'MeshGateway':{},'Expose':{},'MaxInboundConnections':5")]
    [InlineData("'MaxInboundConnections':true,'TransparentProxy':{'DialedDirectly':1}", "'Protocol':'','TransparentProxy':{'DialedDirectly':true},'MeshGateway':{},'Expose':{},'MaxInboundConnections':1")]
    [InlineData("'Expose':{'Paths':{'Path':'/'}}", "'Protocol':'','TransparentProxy':{},'MeshGateway':{},'Expose':{'Paths':[{'Path':'/'}]}")]
    [InlineData("'MeshGateway':[{'Mode':'local'}]", "'Protocol':'','TransparentProxy':{},'MeshGateway':{'Mode':'local'},'Expose':{}")]
    [InlineData("'PROTOCOL':'HTTP','hash':1,'create_index':2,'ModifyIndex':3,'Status':4", "'Protocol':'http','TransparentProxy':{},'MeshGateway':{},'Expose':{}")]
    [InlineData("'Protocol':null,'MeshGateway':null", "'Protocol':'','TransparentProxy':{},'MeshGateway':{},'Expose':{}")]
    public void Types_are_weak(string given, string stored) => ExpectMembers("service-defaults", given, stored);

    [Theory]
    [InlineData("'MaxInboundConnections':'x'", "'MaxInboundConnections' expected type 'int', got 'string'")]
    [InlineData("'Protocol':{}", "'Protocol' expected type 'string', got 'map'")]
    [InlineData("'MeshGateway':'x'", "'MeshGateway' expected a map, got 'string'")]
    [InlineData("'UpstreamConfig':{'Defaults':{'PassiveHealthCheck':{'Interval':'x'}}}", "error decoding 'UpstreamConfig.Defaults.PassiveHealthCheck.Interval': time: invalid duration \"x\"")]
    public void Values_of_other_types_are_refused(string given, string problem) =>
        Assert.Equal(MultiError.Of([problem]), EntryTexts.DecodingRefusal(EntryTexts.Document("service-defaults", $"'Name':'web',{given}")));

    [Theory]
    [InlineData("'ConnectTimeout':'1500ms'")]
    [InlineData("'ConnectTimeout':1500000000")]
    public void Some_durations_are_read_back_as_text(string given) => Assert.Equal(
        """{"ConnectTimeout":"1.5s","Kind":"service-resolver","Name":"web"}""", EntryTexts.Stored(EntryTexts.Document("service-resolver", $"'Name':'web',{given}")));

    [Theory]
    [InlineData("ingress-gateway", "", "'TLS':{'Enabled':false},'Listeners':null")]
    [InlineData("ingress-gateway", "'Listeners':[{'Services':{'Name':'a'}}]", "'TLS':{'Enabled':false},'Listeners':[{'Port':0,'Protocol':'tcp','Services':[{'Name':'a','Hosts':null}]}]")]
    [InlineData("terminating-gateway", "", "'Services':null")]
    [InlineData("tcp-route", "'Parents':{'Name':'api'}", "'Parents':[{'Kind':'api-gateway','Name':'api','SectionName':''}],'Services':null,'Status':{'Conditions':null}")]
    [InlineData("http-route", "", "'Parents':null,'Rules':null,'Hostnames':null,'Status':{'Conditions':null}")]
    [InlineData(
        "api-gateway", "'Listeners':{'Name':'a','Port':1,'Protocol':'TCP'}",
        "'Listeners':[{'Name':'a','Hostname':'','Port':1,'Protocol':'tcp','TLS':{'Certificates':null,'MaxVersion':'','MinVersion':'','CipherSuites':null}}],'Status':{'Conditions':null}")]
    [InlineData("service-router", "", "'Routes':null")]
    [InlineData("jwt-provider", "'JSONWebKeySet':{'Local':{'Filename':'a'}}", "'JSONWebKeySet':{'Local':{'Filename':'a'}},'ClockSkewSeconds':30")]
    public void Defaults_are_filled_in(string kind, string given, string stored) => ExpectMembers(kind, given, stored);

    [Fact]
    public void A_match_without_a_path_is_for_all_paths_and_a_weight_is_at_least_one()
    {
        string stored = EntryTexts.Stored(EntryTexts.Document("http-route", "'Name':'r','Rules':{'Matches':{'Method':'get'},'Services':{'Name':'a','Weight':-1}}"));
        Assert.Contains("""
            "Matches":[{"Headers":null,"Method":"GET","Path":{"Match":"prefix","Value":"/"},"Query":null}]
            """, stored, StringComparison.Ordinal);
        Assert.Contains("""
            "Services":[{"Name":"a","Weight":1,
            """, stored, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("proxy-defaults", "global")]
    [InlineData("mesh", "mesh")]
    public void Single_entries_have_their_name_without_giving_it(string kind, string name) => Assert.Equal(name, EntryTexts.Read(EntryTexts.Document(kind, "")).Name);

    [Fact]
    public void Sources_are_sorted_by_precedence_and_lose_what_only_old_endpoints_set()
    {
        const string Given = "'Sources':[{'Name':'*','Action':'deny','LegacyID':'x','LegacyCreateTime':'y','LegacyUpdateTime':'z'},{'Name':'web','Action':'allow','Precedence':1}]";
        ExpectMembers("service-intentions", Given, "'Sources':[{'Name':'web','Action':'allow','Precedence':9,'Type':'consul'},{'Name':'*','Action':'deny','Precedence':8,'Type':'consul'}]");
    }

    [Theory]
    [InlineData(33.333, 66.667, "33.33", "66.67")]
    [InlineData(0.005, 99.995, "0.01", "100")]
    public void Weights_are_rounded_to_hundredths(double first, double second, string firstStored, string secondStored)
    {
        ConfigEntry entry = EntryTexts.Read(FormattableString.Invariant($"{{\"Kind\":\"service-splitter\",\"Name\":\"web\",\"Splits\":[{{\"Weight\":{first}}},{{\"Weight\":{second},\"Service\":\"b\"}}]}}"));
        Assert.Equal($$"""{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":{{firstStored}}},{"Weight":{{secondStored}},"Service":"b"}]}""", Encoding.UTF8.GetString(entry.Kind.Encode(entry)));
    }

    private static void ExpectMembers(string kind, string given, string stored)
    {
        ConfigEntry entry = EntryTexts.Read(EntryTexts.Document(kind, given.Length > 0 ? $"'Name':'n',{given}" : "'Name':'n'"));
        Assert.Equal(EntryTexts.Document(kind, $"'Name':'n',{stored}"), Encoding.UTF8.GetString(entry.Kind.Encode(entry)));
    }
}
