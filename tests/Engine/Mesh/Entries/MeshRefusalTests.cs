using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Tests.Mesh.Entries;

/// <summary>Why entries about the whole mesh are refused (mesh 4.8, 4.9, 4.10, 4.12, 4.13). Documents have apostrophes for quotes.</summary>
public class MeshRefusalTests
{
    private const string Source = "'Name':'web','Action':'allow'";

    [Theory]
    [InlineData("", "Name is required")]
    [InlineData("'Name':'a*'", "Name: wildcard character '*' cannot be used with partial values")]
    [InlineData("'Name':'db','JWT':{'Providers':[{}]}", "JWT provider name is required")]
    [InlineData("'Name':'db'", "At least one source is required")]
    [InlineData($"'Name':'db','Sources':[{{{Source}}},{{{Source}}}]", "Sources[1] defines \"web\" more than once")]
    [InlineData($"'Name':'db','Sources':[{{{Source},'Peer':'east'}},{{{Source},'Peer':'east'}}]", "Sources[1] defines peer(\"east\") \"web\" more than once")]
    [InlineData("'Name':'*','Sources':[{'Name':'web','Permissions':[{'Action':'allow','HTTP':{'PathExact':'/'}}]}]", "Sources[0].Permissions cannot be specified on intentions with wildcarded destinations")]
    public void Service_intentions(string members, string problem) => Assert.Equal(problem, EntryTexts.Refusal("service-intentions", members));

    [Theory]
    [InlineData("'Action':'allow'", ".Name is required")]
    [InlineData("'Name':'a*','Action':'allow'", ".Name: wildcard character '*' cannot be used with partial values")]
    [InlineData($"{Source},'SamenessGroup':'x'", ".SamenessGroup: Sameness groups are a Consul Enterprise feature. ")]
    [InlineData($"{Source},'Peer':'*'", ".Peer: cannot use wildcard '*' in peer")]
    [InlineData($"{Source},'LegacyID':'x','LegacyMeta':{{'a':'b'}}", ".LegacyMeta must be omitted")]
    [InlineData("'Name':'web','Action':'x'", ".Action must be set to 'allow' or 'deny'")]
    [InlineData($"{Source},'Permissions':[{{'Action':'allow','HTTP':{{'PathExact':'/'}}}}]", ".Action must be omitted if Permissions are specified")]
    [InlineData($"{Source},'Type':'x'", ".Type must be set to 'consul'")]
    public void Source_of_intentions(string members, string problem) => Assert.Equal($"Sources[0]{problem}", EntryTexts.Refusal("service-intentions", $"'Name':'db','Sources':[{{{members}}}]"));

    [Fact]
    public void A_description_has_512_characters_at_most() => Assert.Equal(
        "Sources[0].Description exceeds maximum length 512", EntryTexts.Refusal("service-intentions", $"'Name':'db','Sources':[{{{Source},'Description':'{new string('x', 513)}'}}]"));

    [Theory]
    [InlineData("'HTTP':{'PathExact':'/'}", ".Action must be set to 'allow' or 'deny'")]
    [InlineData("'Action':'deny'", ".HTTP is required")]
    [InlineData("'Action':'deny','HTTP':{}", ".HTTP should not be empty")]
    [InlineData("'Action':'deny','HTTP':{'PathExact':'a'}", ".HTTP.PathExact doesn't start with '/': \"a\"")]
    [InlineData("'Action':'deny','HTTP':{'PathExact':'/a','PathPrefix':'/'}", ".HTTP should only contain at most one of PathExact, PathPrefix, or PathRegex")]
    [InlineData("'Action':'deny','HTTP':{'PathRegex':'*'}", ".HTTP.PathRegex is not a valid regular expression: error parsing regexp: missing argument to repetition operator: `*`")]
    [InlineData("'Action':'deny','HTTP':{'Header':[{'Present':true}]}", ".HTTP.Header[0] missing required Name field")]
    [InlineData("'Action':'deny','HTTP':{'Header':[{'Name':'a'}]}", ".HTTP.Header[0] should only contain one of Present, Exact, Prefix, Suffix, Contains, or Regex")]
    [InlineData("'Action':'deny','HTTP':{'Header':[{'Name':'a','Present':true,'IgnoreCase':true}]}", ".HTTP.Header[0] should set one of Exact, Prefix, Suffix, or Contains when using IgnoreCase")]
    [InlineData("'Action':'deny','HTTP':{'Methods':['x']}", ".HTTP.Methods contains an invalid method \"X\"")]
    [InlineData("'Action':'deny','HTTP':{'Methods':['GET','GET']}", ".HTTP.Methods contains \"GET\" more than once")]
    public void Permission(string members, string problem) => Assert.Equal(
        $"Sources[0].Permissions[0]{problem}", EntryTexts.Refusal("service-intentions", $"'Name':'db','Sources':[{{'Name':'web','Permissions':[{{{members}}}]}}]"));

    [Theory]
    [InlineData("'TLS':{'Incoming':{'TLSMinVersion':'x'}}", "error in incoming TLS configuration: no matching TLS version found for x, please specify one of [TLS_AUTO, TLSv1_0, TLSv1_1, TLSv1_2, TLSv1_3]")]
    [InlineData("'TLS':{'Outgoing':{'TLSMinVersion':'TLSv1_2','TLSMaxVersion':'TLSv1_1'}}", "error in outgoing TLS configuration: configuring max version TLSv1_1 less than the configured min version TLSv1_2 is invalid")]
    [InlineData(
        "'TLS':{'Incoming':{'TLSMinVersion':'TLSv1_3','CipherSuites':['TLS_RSA_WITH_AES_128_CBC_SHA']}}",
        "error in incoming TLS configuration: configuring CipherSuites is only applicable to connections negotiated with TLS 1.2 or earlier, TLSMinVersion is set to TLSv1_3")]
    [InlineData("'TLS':{'Incoming':{'CipherSuites':['A','B']}}", "error in incoming TLS configuration: no matching Envoy TLS cipher suite found for A,B")]
    [InlineData(
        "'HTTP':{'Incoming':{'RequestNormalization':{'PathWithEscapedSlashesAction':'x'}}}",
        "error in HTTP incoming request normalization configuration: no matching PathWithEscapedSlashesAction value found for x, please specify one of [IMPLEMENTATION_SPECIFIC_DEFAULT, KEEP_UNCHANGED, REJECT_REQUEST, UNESCAPE_AND_REDIRECT, UNESCAPE_AND_FORWARD]")]
    [InlineData(
        "'HTTP':{'Incoming':{'RequestNormalization':{'HeadersWithUnderscoresAction':'x'}}}",
        "error in HTTP incoming request normalization configuration: no matching HeadersWithUnderscoresAction value found for x, please specify one of [ALLOW, REJECT_REQUEST, DROP_HEADER]")]
    public void Mesh(string members, string problem) => Assert.Equal(problem, EntryTexts.Refusal("mesh", members));

    [Theory]
    [InlineData("'Name':'x'", "exported-services Name must be \"default\"")]
    [InlineData("'Name':'default','Services':[{'Consumers':[{'Peer':'a'}]}]", "Services[0]: service name cannot be empty")]
    [InlineData("'Name':'default','Services':[{'Name':'a'}]", "Services[0]: must have at least one consumer")]
    [InlineData("'Name':'default','Services':[{'Name':'a','Consumers':[{'Peer':'a','Partition':'b'}]}]", "Services[0].Consumers[0]: must define at most one of Peer, Partition, or SamenessGroup")]
    [InlineData("'Name':'default','Services':[{'Name':'a','Consumers':[{'peer_name':'*'}]}]", "Services[0].Consumers[0]: exporting to all peers (wildcard) is not supported")]
    [InlineData("'Name':'default','Services':[{'Name':'a','Consumers':[{'Partition':'b'}]}]", "Services[0].Consumers[0]: partitions are an enterprise-only feature")]
    [InlineData("'Name':'default','Services':[{'Name':'a','Consumers':[{'SamenessGroup':'b'}]}]", "Services[0].Consumers[0]: sameness-groups are an enterprise-only feature")]
    public void Exported_services(string members, string problem) => Assert.Equal(problem, EntryTexts.Refusal("exported-services", members));

    [Theory]
    [InlineData("'JSONWebKeySet':{'Local':{'Filename':'a'}}", "Name is required")]
    [InlineData("'Name':'a'", "JSONWebKeySet is required")]
    [InlineData("'Name':'a','JSONWebKeySet':{}", "must specify exactly one of Local or Remote JSON Web key set")]
    [InlineData("'Name':'a','JSONWebKeySet':{'Local':{}}", "must specify exactly one of String or filename for local keyset")]
    [InlineData("'Name':'a','JSONWebKeySet':{'Local':{'JWKS':'{}'}}", "JWKS must be valid base64 encoded string")]
    [InlineData("'Name':'a','JSONWebKeySet':{'Remote':{}}", "Remote JWKS URI is required")]
    [InlineData("'Name':'a','JSONWebKeySet':{'Remote':{'URI':'x'}}", "Remote JWKS URI is invalid: parse \"x\": invalid URI for request, uri: x")]
    [InlineData("'Name':'a','JSONWebKeySet':{'Local':{'Filename':'a'}},'Forwarding':{}", "Header name required for forwarding config")]
    public void Jwt_provider(string members, string problem) => Assert.Equal(problem, EntryTexts.Refusal("jwt-provider", members));

    [Theory]
    [InlineData("'RetryPolicy':{'RetryPolicyBackOff':{'BaseInterval':'2s','MaxInterval':'1s'}}", "retry policy backoff's MaxInterval should be greater or equal to BaseInterval")]
    [InlineData("'JWKSCluster':{'DiscoveryType':'x'}", "unsupported jwks cluster discovery type: \"x\"")]
    [InlineData("'JWKSCluster':{'TLSCertificates':{}}", "must specify exactly one of: CaCertificateProviderInstance or TrustedCA for JKWS' TLSCertificates")]
    public void Remote_keys(string members, string problem) =>
        Assert.Equal(problem, EntryTexts.Refusal("jwt-provider", $"'Name':'a','JSONWebKeySet':{{'Remote':{{'URI':'https://a/b',{members}}}}}"));

    [Theory]
    [InlineData("{}", "must set exactly one of: JWT location header, query param or cookie")]
    [InlineData("{'Header':{}}", "JWT location header name must be specified")]
    [InlineData("{'QueryParam':{}}", "JWT location query param name must be specified")]
    [InlineData("{'Cookie':{}}", "JWT location cookie name must be specified")]
    public void Location_of_a_token(string location, string problem) =>
        Assert.Equal(MultiError.Of([problem]), EntryTexts.Refusal("jwt-provider", $"'Name':'a','JSONWebKeySet':{{'Local':{{'Filename':'a'}}}},'Locations':[{location}]"));

    [Fact]
    public void Sameness_groups_are_known_and_refused() =>
        Assert.Equal("sameness-groups are an enterprise-only feature", EntryTexts.Refusal("sameness-group", "'Name':'g','DefaultForFailover':true,'IncludeLocal':true,'Members':[{'Partition':'a','Peer':'b'}]"));
}
