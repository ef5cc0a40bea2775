using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Praetor.Tests.Mesh.Entries;

/// <summary>Why entries about gateways are refused (mesh 4.6, 4.7, 4.11). Documents have apostrophes for quotes.</summary>
public class GatewayRefusalTests
{
    private const string On80 = " (listener on port 80)";
    private const string OnlyForRequests = "headers only valid for http, http2 and grpc protocols (service \"web\" on listener on port 80)";

    [Theory]
    [InlineData("'Port':80,'Services':[{'Name':'a'}]},{'Port':80,'Services':[{'Name':'a'}]", "port 80 declared on two listeners")]
    [InlineData("'Protocol':'x','Services':[{'Name':'a'}]", "protocol must be 'tcp', 'http', 'http2', or 'grpc'. 'x' is an unsupported protocol")]
    [InlineData("'Port':80", "No service declared for listener with port 80")]
    [InlineData("'Port':80,'Services':[{'Name':'a'},{'Name':'b'}]", $"Multiple services per listener are only supported for L7 protocols, 'http', 'grpc' and 'http2'{On80}")]
    [InlineData("'Port':80,'Services':[{'Name':'web','RequestHeaders':{'Remove':['a']}}]", $"request {OnlyForRequests}")]
    [InlineData("'Port':80,'Services':[{'Name':'web','ResponseHeaders':{'Set':{'a':'b'}}}]", $"response {OnlyForRequests}")]
    [InlineData("'Port':80,'Services':[{'Name':'*'}]", $"Wildcard service name is only valid for protocol = 'http'{On80}")]
    [InlineData("'Port':80,'Services':[{'Name':'a','Hosts':['b']}]", $"Associating hosts to a service is not supported for the tcp protocol{On80}")]
    [InlineData("'Port':80,'Services':[{}]", $"Service name cannot be blank{On80}")]
    [InlineData("'Port':80,'Protocol':'http','Services':[{'Name':'*','Hosts':['b']}]", $"Associating hosts to a wildcard service is not supported{On80}")]
    [InlineData("'Port':80,'Protocol':'http','Services':[{'Name':'web'},{'Name':'web'}]", $"Service web cannot be added multiple times{On80}")]
    [InlineData("'Port':80,'Protocol':'http','Services':[{'Name':'a','Hosts':['x']},{'Name':'b','Hosts':['x']}]", $"Hosts must be unique within a specific listener{On80}")]
    [InlineData("'Protocol':'http','TLS':{'Enabled':true},'Services':[{'Name':'a','Hosts':['*']}]", "Host '*' is not allowed when TLS is enabled, all hosts must be valid DNS records to add as a DNSSAN")]
    [InlineData("'Protocol':'http','Services':[{'Name':'a','Hosts':['a..b']}]", "Host \"a..b\" must be a valid DNS hostname")]
    [InlineData("'Protocol':'http','Services':[{'Name':'a','Hosts':['a.*.b']}]", "Host \"a.*.b\" is not valid, a wildcard specifier is only allowed as the leftmost label")]
    public void Ingress_gateway(string listener, string problem) => Assert.Equal(problem, EntryTexts.Refusal("ingress-gateway", $"'Name':'in','Listeners':[{{{listener}}}]"));

    [Theory]
    [InlineData("{}")]
    [InlineData("{'Add':{},'Set':null,'Remove':[]}")]
    public void Header_changes_without_content_are_accepted_on_a_tcp_listener(string changes) => Assert.Null(EntryTexts.Refusal(
        "ingress-gateway",
        $"'Name':'in','Listeners':[{{'Port':80,'Services':[{{'Name':'web','RequestHeaders':{changes},'ResponseHeaders':{changes}}}]}}]"));

    [Fact]
    public void Certificates_of_an_ingress_gateway_need_a_cluster_that_gives_them() =>
        Assert.Equal("TLS.SDS.ClusterName is required if CertResource is set", EntryTexts.Refusal("ingress-gateway", "'Name':'in','TLS':{'SDS':{'CertResource':'a'}}"));

    [Theory]
    [InlineData("{}", "Service name cannot be blank.")]
    [InlineData("{'Name':'x'},{'Name':'x'}", "Service \"x\" was specified more than once within a namespace")]
    [InlineData("{'Name':'x','CertFile':'a'}", "Service \"x\" must have a CertFile, CAFile, and KeyFile specified for TLS origination")]
    [InlineData("{'Name':'x','CertFile':'a','KeyFile':'b'}", "Service \"x\" must have a CertFile, CAFile, and KeyFile specified for TLS origination")]
    [InlineData("{'Name':'x','CAFile':'a'}", null)]
    public void Terminating_gateway(string services, string? problem) => Assert.Equal(problem, EntryTexts.Refusal("terminating-gateway", $"'Name':'out','Services':[{services}]"));

    [Theory]
    [InlineData("", "api gateway must have at least one listener")]
    [InlineData("{'Name':'a.b'}", "listener name \"a.b\" is invalid, must be at least 1 character and contain only letters, numbers, or dashes")]
    [InlineData("{'Name':'a'},{'Name':'a'}", "found multiple listeners with the name \"a\"")]
    [InlineData("{'Name':'a','Port':1,'Protocol':'http'},{'Name':'b','Port':1,'Protocol':'tcp'}", "listeners \"a\" and \"b\" cannot be merged")]
    [InlineData(
        "{'Name':'a','Port':1,'Protocol':'x'}", "unsupported listener protocol \"x\", must be one of 'tcp', 'http', 'http2', or 'grpc'")]
    [InlineData("{'Name':'a','Port':1,'Protocol':'tcp','Hostname':'b'}", "hostname specification is not supported when using TCP")]
    [InlineData("{'Name':'a','Protocol':'tcp'}", "listener port 0 not in the range 1-65535")]
    [InlineData("{'Name':'a','Port':1,'Protocol':'http','Hostname':'a.*'}", "host \"a.*\" is not valid, a wildcard specifier is only allowed as the left-most label")]
    [InlineData(
        "{'Name':'a','Port':1,'Protocol':'http','TLS':{'Certificates':[{'Kind':'x','Name':'c'}]}}", "unsupported certificate kind: \"x\", must be 'file-system-certificate' or 'inline-certificate'")]
    [InlineData("{'Name':'a','Port':1,'Protocol':'http','TLS':{'Certificates':[{}]}}", "certificate reference must have a name")]
    [InlineData("{'Name':'a','Port':1,'Protocol':'http','TLS':{'MinVersion':'x'}}", "no matching TLS version found for x, please specify one of [TLS_AUTO, TLSv1_0, TLSv1_1, TLSv1_2, TLSv1_3]")]
    public void Api_gateway(string listeners, string problem) => Assert.Equal(problem, EntryTexts.Refusal("api-gateway", $"'Name':'api','Listeners':[{listeners}]"));

    [Theory]
    [InlineData("'Hostnames':['a b']", "host \"a b\" must be a valid DNS hostname")]
    [InlineData("'Hostnames':['*.a']", "host \"*.a\" must not be a wildcard")]
    [InlineData("'Parents':[{'Kind':'x','Name':'a'}]", "unsupported parent kind: \"x\", must be 'api-gateway'")]
    [InlineData("'Parents':[{'Name':'a'},{'Kind':'api-gateway','Name':'a'}]", "route parents must be unique")]
    [InlineData("'Rules':[{'Services':[{'Name':'a','Weight':9e18},{'Name':'b','Weight':9e18}]}]", "Rule[0], the weight of a service must be at most 1000000")]
    public void Http_route(string members, string problem) => Assert.Equal(problem, EntryTexts.Refusal("http-route", $"'Name':'r',{members}"));

    [Theory]
    [InlineData("'Method':'x'", "Method contains an invalid method \"X\"")]
    [InlineData("'Query':[{'Match':'exact'}]", "Query[0], missing required Name field")]
    [InlineData("'Query':[{'Name':'a','Match':'prefix'}]", "Query[0], match type should be one of present, exact, or regex")]
    [InlineData("'Headers':[{'Name':'a'}]", "Headers[0], match type should be one of present, exact, prefix, suffix, or regex")]
    [InlineData("'Headers':[{'Name':'a','Match':'regex','Value':')'}]", "Headers[0], Value is not a valid regular expression: error parsing regexp: unexpected ): `)`")]
    [InlineData("'Path':{'Match':'prefix','Value':'x'}", "Path, prefix type match doesn't start with '/': \"x\"")]
    [InlineData("'Path':{'Match':'x','Value':'x'}", "Path, match type should be one of exact, prefix, or regex")]
    public void Match_of_an_http_route(string members, string problem) =>
        Assert.Equal($"Rule[0], Match[0], {problem}", EntryTexts.Refusal("http-route", $"'Name':'r','Rules':[{{'Matches':[{{{members}}}]}}]"));

    [Fact]
    public void A_tcp_route_has_one_service() => Assert.Equal("tcp-route currently only supports one service", EntryTexts.Refusal("tcp-route", "'Name':'r','Services':[{'Name':'a'},{'Name':'b'}]"));

    [Fact]
    public void An_inline_certificate_needs_its_own_key()
    {
        using var weak = RSA.Create(1024);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string certificate = CertificateOf(key, "*.example.com");

        Assert.Null(Refusal(certificate, key.ExportECPrivateKeyPem()));
        Assert.Null(Refusal(certificate, key.ExportPkcs8PrivateKeyPem()));
        Assert.Equal("failed to parse private key PEM", Refusal(certificate, "x"));
        Assert.Equal("key length must be at least 2048 bits", Refusal(certificate, weak.ExportRSAPrivateKeyPem()));
        Assert.Equal("failed to parse certificate PEM", Refusal("x", key.ExportECPrivateKeyPem()));
        Assert.StartsWith("failed to parse certificate: ", Refusal(PemEncoding.WriteString("CERTIFICATE", [1, 2, 3]), key.ExportECPrivateKeyPem()));
        Assert.Equal("tls: private key does not match public key", Refusal(certificate, other.ExportECPrivateKeyPem()));
        Assert.Equal("host \"a..b\" must be a valid DNS hostname", Refusal(CertificateOf(key, "a..b"), key.ExportECPrivateKeyPem()));
    }

    private static string? Refusal(string certificate, string key) =>
        EntryTexts.Refusal("inline-certificate", $"'Name':'c','Certificate':'{certificate.ReplaceLineEndings("\\n")}','PrivateKey':'{key.ReplaceLineEndings("\\n")}'");

    private static string CertificateOf(ECDsa key, string host)
    {
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256);
        // Written by hand: the builder of .NET refuses wrong names.
        byte[] name = [0x82, (byte)host.Length, .. System.Text.Encoding.ASCII.GetBytes(host)];
        request.CertificateExtensions.Add(new X509Extension("2.5.29.17", [0x30, (byte)name.Length, .. name], critical: false));
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));
        return certificate.ExportCertificatePem();
    }
}
