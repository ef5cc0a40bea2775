using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;

namespace Praetor.Tests.Integrations.CloudJoin;

public class AzureTests
{
    private const string Line = "provider=azure tag_name=role tag_value=consul";
    private const string Application = "AZURE_SUBSCRIPTION_ID=sub AZURE_TENANT_ID=ten AZURE_CLIENT_ID=app ";
    private const string Entra = "POST /ten/oauth2/v2.0/token ";
    private const string Metadata = "GET /metadata/identity/oauth2/token?";

    [Fact]
    public async Task Interfaces_with_the_tag_are_found_with_a_clients_secret()
    {
        string url = "";
        await using var cloud = new Cloud(request => request.Split(' ') switch
        {
            ["POST", "/my-tenant/oauth2/v2.0/token", ..] when request.Contains("client_id=me&client_secret=TOP%2BSECRET%3D", StringComparison.Ordinal) => Cloud.Ok("""{"access_token":"T0KEN"}"""),
            ["GET", "/subscriptions/sub/providers/Microsoft.Network/networkInterfaces?api-version=2023-09-01", ..] when HasToken(request) =>
                Cloud.Ok($$"""{"value":[{{Card("10.0.0.1", "\"ROLE\":\"consul\"")}},{{Card("10.0.0.2", "\"role\":\"other\"")}}],"nextLink":"{{url}}/page2"}"""),
            ["GET", "/page2", ..] when HasToken(request) => Cloud.Ok($$"""{"value":[{{Card("10.0.0.3", "\"role\":\"consul\"")}}]}"""),
            _ => Cloud.NotFound,
        });
        url = cloud.Server.Url;
        cloud.Variables["ARM_TENANT_ID"] = "my-tenant";

        Assert.Equal(["10.0.0.1", "10.0.0.3"], await cloud.FindAsync("provider=azure tag_name=role tag_value=consul subscription_id=sub client_id=me secret_access_key='TOP+SECRET='"));
    }

    [Fact]
    public async Task A_scale_set_is_found_with_the_identity_of_this_machine()
    {
        await using var cloud = new Cloud(static request => request.Split(' ')[1] switch
        {
            var path when path.StartsWith("/metadata/identity/oauth2/token?api-version=2018-02-01&resource=", StringComparison.Ordinal) && request.Contains("\r\nMetadata: true\r\n", StringComparison.Ordinal) =>
                Cloud.Ok("""{"access_token":"T0KEN"}"""),
            "/subscriptions/sub/resourceGroups/my-group/providers/Microsoft.Compute/virtualMachineScaleSets/my-set/networkInterfaces?api-version=2018-10-01" when HasToken(request) =>
                Cloud.Ok($$"""{"value":[{{Card("10.0.0.1", "")}}]}"""),
            _ => Cloud.NotFound,
        });

        Assert.Equal(["10.0.0.1"], await cloud.FindAsync("provider=azure subscription_id=sub resource_group=my-group vm_scale_set=my-set"));
    }

    [Fact]
    public async Task The_token_does_not_follow_a_link_to_another_host()
    {
        await using var cloud = new Cloud(static request => Cloud.Ok(request.StartsWith("POST", StringComparison.Ordinal) ? """{"access_token":"T0KEN"}""" : """{"value":[],"nextLink":"http://127.0.0.1:1/steal"}"""));
        Assert.Equal("the answer's next page is at another host", await cloud.ErrorAsync("provider=azure tag_name=a tag_value=b subscription_id=s tenant_id=t client_id=c secret_access_key=d"));
    }

    [Theory]
    [InlineData("AZURE_CLIENT_SECRET=s3", "", Entra, "client_id=app&client_secret=s3&")]
    [InlineData("AZURE_CLIENT_SECRET=s3", " secret_access_key=own", Entra, "client_id=app&client_secret=own&")]
    [InlineData("AZURE_FEDERATED_TOKEN_FILE=/token", "", Entra, "client_id=app&client_assertion=pod-token&")]
    [InlineData("AZURE_FEDERATED_TOKEN_FILE=/token", "", Entra, "&client_assertion_type=urn%3Aietf%3Aparams%3Aoauth%3Aclient-assertion")]
    [InlineData("", "", Metadata, "&client_id=app ")]
    [InlineData("AZURE_CLIENT_SECRET=s3", " client_id=other", Metadata, "&client_id=other ")]
    [InlineData("IDENTITY_ENDPOINT=$URL/msi IDENTITY_HEADER=h", "", "GET /msi?api-version=2019-08-01&", "\r\nX-IDENTITY-HEADER: h\r\n")]
    public async Task The_variables_of_the_Azure_SDK_choose_the_identity(string variables, string more, string start, string part)
    {
        await using Cloud cloud = WithOneMember(variables);
        cloud.Files["/token"] = "pod-token\n";

        Assert.Equal(["10.0.0.1"], await cloud.FindAsync(Line + more));

        Assert.StartsWith(start, cloud.Server.Requests.First(), StringComparison.Ordinal);
        Assert.Contains(part, cloud.Server.Requests.First(), StringComparison.Ordinal);
    }

    [Slow]
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_certificate_signs_for_the_token(bool isPem)
    {
        using var key = RSA.Create(2048);
        using X509Certificate2 certificate = new CertificateRequest("CN=app", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(70));
        await using Cloud cloud = WithOneMember("AZURE_CLIENT_CERTIFICATE_PATH=/app AZURE_CLIENT_CERTIFICATE_PASSWORD=pw");
        cloud.Files["/app"] = isPem
            ? $"{key.ExportPkcs8PrivateKeyPem()}\n{certificate.ExportCertificatePem()}"
            : Encoding.Latin1.GetString(certificate.Export(X509ContentType.Pkcs12, "pw"));

        Assert.Equal(["10.0.0.1"], await cloud.FindAsync(Line));

        string[] parts = Cloud.FormOf(cloud.Server.Requests.First())["client_assertion"]!.Split('.');
        string? Field(int part, string name) => JsonElement.Parse(Base64Url.DecodeFromChars(parts[part])).GetProperty(name).GetString();
        Assert.True(key.VerifyData(Encoding.ASCII.GetBytes($"{parts[0]}.{parts[1]}"), Base64Url.DecodeFromChars(parts[2]),
            HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));
        Assert.Equal((Base64Url.EncodeToString(certificate.GetCertHash()), "app", $"{cloud.Server.Url}/ten/oauth2/v2.0/token"),
            (Field(0, "x5t"), Field(1, "sub"), Field(1, "aud")));
    }

    [Fact]
    public async Task A_pod_without_its_token_does_not_use_the_identity_of_its_node()
    {
        await using Cloud cloud = WithOneMember("AZURE_FEDERATED_TOKEN_FILE=/token");

        Assert.Equal("AZURE_FEDERATED_TOKEN_FILE does not exist", await cloud.ErrorAsync(Line));
        Assert.Empty(cloud.Server.Requests);
    }

    /// <summary>The other interfaces lack tags or addresses.</summary>
    private static Cloud WithOneMember(string variables)
    {
        var cloud = new Cloud(static request => Cloud.Ok(HasToken(request)
            ? $$$"""{"value":[{"tags":null},{"tags":{"role":"consul"}},{{{Card("10.0.0.1", "\"role\":\"consul\"")}}}],"nextLink":null}"""
            : """{"access_token":"T0KEN"}"""));
        cloud.Set(Application + variables);
        return cloud;
    }

    private static string Card(string address, string tags) =>
        $$$"""{"tags":{{{{tags}}}},"properties":{"ipConfigurations":[{"properties":{}},{"properties":{"privateIPAddress":"{{{address}}}"}}]}}""";

    private static bool HasToken(string request) => request.Contains("\r\nAuthorization: Bearer T0KEN\r\n", StringComparison.Ordinal);
}
