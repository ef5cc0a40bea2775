using System.Text;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Identities;

namespace Praetor.Tests.Mesh.Identities;

/// <summary>Settings of the certificate authority (mesh 1.2).</summary>
public class AuthoritySettingsTests
{
    [Theory]
    [InlineData("""{}""", null)]
    [InlineData("""{"LeafCertTTL":"59m"}""", "leaf cert TTL must be greater or equal than 1h0m0s")]
    [InlineData("""{"LeafCertTTL":"8761h"}""", "leaf cert TTL must be less than 8760h0m0s")]
    [InlineData("""{"leafcertttl":3600000000000,"IntermediateCertTTL":"2h"}""", "Intermediate Cert TTL must be greater or equal than 3h")]
    [InlineData("""{"IntermediateCertTTL":"100h"}""", "Intermediate Cert TTL must be greater or equal than 3 * LeafCertTTL (>=216h0m0s).")]
    [InlineData("""{"RootCertTTL":"8759h","LeafCertTTL":"1m"}""", "root cert TTL is set and is not greater than intermediate cert ttl. root cert ttl: 8759h0m0s, intermediate cert ttl: 8760h0m0s")]
    [InlineData("""{"PrivateKeyType":"dsa"}""", "private key type must be either 'ec' or 'rsa'")]
    [InlineData("""{"PrivateKeyBits":255}""", "EC key length must be one of (224, 256, 384, 521) bits")]
    [InlineData("""{"PrivateKeyType":"rsa"}""", "RSA key length must be 2048 or 4096 bits")]
    [InlineData("""{"PrivateKeyType":"rsa","SkipValidate":true}""", null)]
    [InlineData("""{"leaf_cert_ttl":"1m","RotationPeriod":"1m"}""", null)]
    public void Each_rule_has_its_text(string document, string? problem) => Assert.Equal(problem, AuthoritySettings.Read(Encoding.UTF8.GetBytes(document), out _).Problem());

    [Fact]
    public void A_value_of_the_wrong_type_is_named_without_its_content()
    {
        AuthoritySettings.Read("""{"PrivateKey":["top-secret"]}"""u8, out string? problem);

        Assert.Equal("'PrivateKey' expected type 'string', got 'slice'", problem);
    }

    [Fact]
    public void A_file_may_use_underscores_and_gets_the_defaults()
    {
        string document = Encoding.UTF8.GetString(AuthoritySettings.FromFile(Members(
            """{"leaf_cert_ttl":"1h","CSRMaxPerSecond":7,"root_pki_path":"root","other_key":1,"auth_method":[{"type":"approle","params":{"role_id":"r"}}]}""")));

        Assert.Equal("""{"AuthMethod":{"Params":{"role_id":"r"},"Type":"approle"},"CSRMaxPerSecond":7,"IntermediateCertTTL":"8760h","LeafCertTTL":"1h","RootCertTTL":"87600h","RootPKIPath":"root","other_key":1}""", document);
        Assert.Equal("""{"IntermediateCertTTL":"8760h","LeafCertTTL":"72h","RootCertTTL":"87600h"}""", Encoding.UTF8.GetString(AuthoritySettings.FromFile(null)));
    }

    [Fact]
    public void Secrets_are_shown_as_hidden_and_come_back_when_that_is_written()
    {
        byte[] stored = """{"AuthMethod":{"Params":{"secret_id":"s3"}},"LeafCertTTL":"72h","PrivateKey":"s1","Token":"s2"}"""u8.ToArray();

        SortedList<string, object?> shown = AuthoritySettings.Shown(stored);

        Assert.Equal("""{"AuthMethod":{"Params":{"secret_id":"hidden"}},"LeafCertTTL":"72h","PrivateKey":"hidden","Token":"hidden"}""", CompactJson.Of(json => json.Any(shown)));
        Assert.Equal(stored, AuthoritySettings.FromClient(shown, stored));
        Assert.Equal("""{"PrivateKey":null}""", Encoding.UTF8.GetString(AuthoritySettings.FromClient(Members("""{"PrivateKey":"hidden"}"""), default)));
    }

    [Theory]
    [InlineData("\"Address\":\"https://vault\"", "s1")]
    [InlineData("\"Address\":\"https://evil\"", null)]
    [InlineData("\"Address\":\"https://vault\",\"TLSSkipVerify\":true", null)]
    [InlineData("\"Address\":\"https://vault\",\"tlsservername\":\"evil\"", null)]
    public void Hidden_secrets_do_not_come_back_for_another_server(string change, string? token)
    {
        byte[] stored = "{\"Address\":\"https://vault\",\"Token\":\"s1\"}"u8.ToArray();
        var reader = new GoJsonReader(AuthoritySettings.FromClient(Members($$"""{ {{change}},"Token":"hidden"}"""), stored));
        Assert.Equal(token, ((SortedList<string, object?>)reader.ReadAny()!)["Token"]);
    }

    [Fact]
    public void Secrets_in_lists_are_hidden_too()
    {
        byte[] stored = """{"AuthMethod":[{"Params":[{"secret_id":"s3"}]}]}"""u8.ToArray();
        SortedList<string, object?> shown = AuthoritySettings.Shown(stored);
        Assert.Equal("""{"AuthMethod":[{"Params":[{"secret_id":"hidden"}]}]}""", CompactJson.Of(json => json.Any(shown)));
        Assert.Equal(stored, AuthoritySettings.FromClient(shown, stored));
    }

    private static SortedList<string, object?> Members(string json)
    {
        var reader = new GoJsonReader(Encoding.UTF8.GetBytes(json));
        return (SortedList<string, object?>)reader.ReadAny()!;
    }
}
