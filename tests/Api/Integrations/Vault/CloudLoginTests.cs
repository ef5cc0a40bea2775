using System.Text;
using System.Text.Json;
using Praetor.Tests.Integrations.CloudJoin;

namespace Praetor.Tests.Integrations.Vault;

/// <summary>Logins at Vault with the identity of a machine in a cloud (mesh 1.2).</summary>
public sealed class CloudLoginTests
{
    private const string OwnOnly = "so connect.ca_config of the servers must have the same Address, TLS settings and AuthMethod";

    [Theory]
    [InlineData("""{"role":"r","header_value":"v"}""", "MACHINE", "sts.amazonaws.com", "us-east-1")]
    [InlineData("""{"role":"r","header_value":"v","region":"eu-west-1"}""", "MACHINE", "sts.eu-west-1.amazonaws.com", "eu-west-1")]
    [InlineData("""{"role":"r","header_value":"v","role_arn":"a"}""", "ASSUMED", "sts.amazonaws.com", "us-east-1")]
    [InlineData("""{"role":"r","header_value":"v","role_arn":"a","web_identity_token_file":"/t"}""",
        "WEB", "sts.amazonaws.com", "us-east-1")]
    public async Task Aws_sends_a_signed_request_for_the_identity(string parameters, string key, string host, string region)
    {
        await using var cloud = new Cloud(static request =>
            request.Contains("WebIdentityToken=pod", StringComparison.Ordinal) ? Assumed("AssumeRoleWithWebIdentity", "WEB")
            : Assumed("AssumeRole", "ASSUMED"));
        cloud.Set("AWS_ACCESS_KEY_ID=MACHINE AWS_SECRET_ACCESS_KEY=s");
        cloud.Files["/t"] = "pod";

        JsonElement login = await LoginAsync(cloud, "aws", parameters);

        string Decoded(string name) => Encoding.UTF8.GetString(login.GetProperty(name).GetBytesFromBase64());
        Assert.Equal(("r", "POST"), (login.GetProperty("role").GetString(), login.GetProperty("iam_http_request_method").GetString()));
        Assert.Equal($"https://{host}/", Decoded("iam_request_url"));
        Assert.Equal("Action=GetCallerIdentity&Version=2011-06-15", Decoded("iam_request_body"));
        Assert.Matches($"Credential={key}/20260102/{region}/sts/.*;x-vault-aws-iam-server-id, Signature=", Decoded("iam_request_headers"));
    }

    [Fact]
    public async Task Azure_sends_the_token_and_the_names_of_the_machine()
    {
        await using var cloud = new Cloud(static request => request.Split(' ')[1] switch
        {
            "/metadata/instance?api-version=2018-02-01" =>
                Cloud.Ok("""{"compute":{"name":"vm","resourceGroupName":"g","subscriptionId":"s","vmScaleSetName":"set"}}"""),
            "/metadata/identity/oauth2/token?api-version=2018-02-01&resource=api&client_id=c" => Cloud.Ok("""{"access_token":"j"}"""),
            _ => Cloud.NotFound,
        });

        JsonElement login = await LoginAsync(cloud, "azure", """{"role":"r","resource":"api","client_id":"c"}""");

        Assert.Equal(
            """{"jwt":"j","resource_group_name":"g","role":"r","subscription_id":"s","vm_name":"vm","vmss_name":"set"}""",
            login.GetRawText());
    }

    [Theory]
    [InlineData("""{"role":"r","type":"gce"}""", "of-instance")]
    [InlineData("""{"role":"r","service_account_email":"sa"}""", "of-account")]
    public async Task Gcp_sends_a_jwt_for_the_role(string parameters, string jwt)
    {
        const string Claims = """{"payload":"{\"aud\":\"vault/r\",\"sub\":\"sa\",\"exp\":1767312600}"}""";
        await using var cloud = new Cloud(static request => request.Split(' ')[1].Split("127.")[0] switch
        {
            "/computeMetadata/v1/instance/service-accounts/default/identity?format=full&audience=http%3A%2F%2F"
                when request.Contains("%2Fvault%2Fr ", StringComparison.Ordinal) => Cloud.Ok("of-instance"),
            "/computeMetadata/v1/instance/service-accounts/default/token" => Cloud.Ok("""{"access_token":"t"}"""),
            "/v1/projects/-/serviceAccounts/sa:signJwt"
                when Cloud.Has(request, "Authorization: Bearer t") && Cloud.BodyOf(request) == Claims =>
                Cloud.Ok("""{"signedJwt":"of-account"}"""),
            _ => Cloud.NotFound,
        });
        cloud.Set("CLOUDSDK_API_ENDPOINT_OVERRIDES_IAMCREDENTIALS=$URL");

        Assert.Equal($$"""{"jwt":"{{jwt}}","role":"r"}""", (await LoginAsync(cloud, "gcp", parameters)).GetRawText());
    }

    [Theory]
    [InlineData("aws", """{"role":"r"}""")]
    [InlineData("aws", """{"access_key":"k","secret_key":"s","role_arn":"a","web_identity_token_file":"/t"}""")]
    [InlineData("azure", """{"role":"r","resource":"api"}""")]
    [InlineData("gcp", """{"role":"r","type":"gce"}""")]
    public async Task A_client_cannot_have_the_identity_of_the_machine_sent_to_its_address(string type, string parameters)
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        await mesh.ConfigureAsync();

        Assert.EndsWith(OwnOnly, await mesh.RefusalAsync(VaultLoginTests.Method(type, parameters)), StringComparison.Ordinal);
        Assert.Empty(mesh.Vault.Logins);
    }

    [Theory]
    [InlineData("aws", """{"access_key":"k","secret_key":"s","role":"r"}""", "iam_request_headers")]
    [InlineData("aws", """{"pkcs7":"p","role":"r"}""", """{"pkcs7":"p","role":"r"}""")]
    [InlineData("azure", """{"jwt":"j","role":"r"}""", """{"jwt":"j","role":"r"}""")]
    [InlineData("gcp", """{"jwt":"j","role":"r"}""", """{"jwt":"j","role":"r"}""")]
    [InlineData("alicloud", """{"identity_request_url":"u","role":"r"}""", """{"identity_request_url":"u","role":"r"}""")]
    public async Task A_client_may_bring_credentials_of_its_own(string type, string parameters, string sent)
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();

        await mesh.ConfigureAsync(VaultLoginTests.Method(type, parameters));

        Assert.Contains(sent, Assert.Single(mesh.Vault.Logins), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cloud_that_gives_no_credentials_is_named()
    {
        await using var cloud = new Cloud(static _ => Cloud.NotFound);
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        string login = VaultLoginTests.Method("gcp", """{"role":"r","type":"gce"}""");
        mesh.Restart(own: mesh.Settings(login), cloud.Client);

        string text = await mesh.RefusalAsync(login);

        Assert.StartsWith("the auth method gcp gets no credentials: 127.0.0.1 answered 404", text, StringComparison.Ordinal);
    }

    private static string Assumed(string action, string key) => Cloud.Ok($"""
        <{action}Response><{action}Result><Credentials><AccessKeyId>{key}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
        <SessionToken>t</SessionToken></Credentials></{action}Result></{action}Response>
        """);

    /// <summary>Returns the login of a server that has these settings in its own configuration.</summary>
    private static async Task<JsonElement> LoginAsync(Cloud cloud, string type, string parameters)
    {
        await using VaultMesh mesh = await VaultMesh.StartAsync();
        string login = VaultLoginTests.Method(type, parameters);
        mesh.Restart(own: mesh.Settings(login), cloud.Client);
        await mesh.ConfigureAsync(login);
        string[] sent = Assert.Single(mesh.Vault.Logins).Split(' ', 2);
        Assert.Equal($"auth/{type}/login", sent[0]);
        return JsonDocument.Parse(sent[1]).RootElement;
    }
}
