using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Praetor.Tests.Agent.Checks;

namespace Praetor.Tests.Integrations.CloudJoin;

public class GceTests
{
    private const string Line = "provider=gce project_name=p ";
    private const string Federated = Line + "tag_value=consul credentials_file=/wif.json";

    private const string Instances = """
        {"items": {
          "zones/europe-west1-b": {"instances": [
            {"tags": {"items": ["web", "consul"]}, "networkInterfaces": [{"networkIP": "10.0.0.1"}, {"networkIP": "10.9.9.9"}]},
            {"tags": {"items": ["web"]}, "networkInterfaces": [{"networkIP": "10.0.0.2"}]},
            {"tags": {"items": ["consul"]}, "networkInterfaces": [{"ipv6Address": "2001:db8::1"}]},
            {"tags": {"items": ["consul"]}},
            {"tags": {}, "labels": {"env": "prod"}, "networkInterfaces": [{"networkIP": "10.0.0.3"}]}]},
          "zones/us-east1-c": {"instances": [
            {"tags": {"items": ["consul"]}, "labels": {"env": "prod"}, "networkInterfaces": [{"networkIP": "10.0.0.4"}]}]},
          "zones/asia-east1-a": {"warning": {"code": "NO_RESULTS_ON_PAGE"}}}}
        """;

    [Theory]
    [InlineData("", "10.0.0.1 10.0.0.4")]
    [InlineData(" zone_pattern=^europe-", "10.0.0.1")]
    public async Task An_instance_asks_for_its_project_as_itself(string more, string expected)
    {
        await using var cloud = new Cloud(static request => request.Split(' ')[1] switch
        {
            "/computeMetadata/v1/project/project-id" when IsFromHere(request) => Cloud.Ok("my-project"),
            "/computeMetadata/v1/instance/service-accounts/default/token" when IsFromHere(request) => Cloud.Ok("""{"access_token":"T0KEN","expires_in":3599}"""),
            var path when path.StartsWith("/compute/v1/projects/my-project/aggregated/instances?", StringComparison.Ordinal)
                && HasToken(request) => Cloud.Ok(Instances),
            _ => Cloud.NotFound,
        });
        cloud.Variables["CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE"] = cloud.Server.Url + "/compute/v1/";

        Assert.Equal(expected.Split(' '), await cloud.FindAsync("provider=gce tag_value=consul" + more));
    }

    [Fact]
    public async Task A_service_account_signs_for_its_token()
    {
        using var key = RSA.Create(2048);
        string? assertion = null;
        await using var cloud = new Cloud(request =>
        {
            if (request.StartsWith("POST /token ", StringComparison.Ordinal))
                assertion = Uri.UnescapeDataString(request[(request.IndexOf("assertion=", StringComparison.Ordinal) + 10)..]);
            return Cloud.Ok(request.StartsWith("POST", StringComparison.Ordinal) ? """{"access_token":"T0KEN"}""" : HasToken(request) ? Instances : "");
        });
        cloud.Files["/etc/key.json"] = JsonSerializer.Serialize(new Dictionary<string, string>
        {
            ["type"] = "service_account",
            ["client_email"] = "me@example.com",
            ["token_uri"] = cloud.Server.Url + "/token",
            ["private_key"] = key.ExportPkcs8PrivateKeyPem(),
        });

        Assert.Equal(2, (await cloud.FindAsync("provider=gce project_name=p tag_value=consul credentials_file=/etc/key.json")).Count);

        string[] parts = assertion!.Split('.');
        Assert.True(key.VerifyData(Encoding.ASCII.GetBytes($"{parts[0]}.{parts[1]}"), Base64Url.DecodeFromChars(parts[2]), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));
        using JsonDocument claims = JsonDocument.Parse(Base64Url.DecodeFromChars(parts[1]));
        Assert.Equal("me@example.com", claims.RootElement.GetProperty("iss").GetString());
        Assert.Equal(cloud.Server.Url + "/token", claims.RootElement.GetProperty("aud").GetString());
    }

    [Theory]
    [InlineData("tag_value=consul", "(tags.items:\"consul\")", "10.0.0.1 10.0.0.4")]
    [InlineData("label_key=env label_value=prod", "(labels.env = \"prod\")", "10.0.0.3 10.0.0.4")]
    [InlineData("tag_value=consul label_key=env label_value=prod", "(labels.env = \"prod\") AND (tags.items:\"consul\")", "10.0.0.4")]
    public async Task Tag_and_label_are_filtered_by_the_server_and_here(string keys, string filter, string expected)
    {
        await using Cloud cloud = Google();

        Assert.Equal(expected.Split(' '), await cloud.FindAsync(Line + keys));

        Assert.EndsWith($"?filter=(status = RUNNING) AND {filter}", TargetOf(cloud.Server.Requests.Last()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_that_cannot_filter_by_tag_is_asked_without_it()
    {
        await using var cloud = new Cloud(static request => !HasToken(request) ? Cloud.Ok("""{"access_token":"T0KEN"}""")
            : request.Contains("tags.items", StringComparison.Ordinal) ? CannedServer.Answer("400 Bad Request") : Cloud.Ok(Instances));

        Assert.Equal(["10.0.0.1", "10.0.0.4"], await cloud.FindAsync(Line + "tag_value=consul"));
    }

    [Theory]
    [InlineData("", "tag_value, or label_key and label_value are missing")]
    [InlineData("tag_value=consul label_key=env", "label_key and label_value must be given together")]
    public async Task An_incomplete_filter_is_an_error(string keys, string expected)
    {
        await using Cloud cloud = Google();
        Assert.Equal(expected, await cloud.ErrorAsync(Line + keys));
    }

    [Theory]
    [InlineData("{'file':'/token'}", "from-file")]
    [InlineData("{'url':'$URL/subject','headers':{'Metadata':'True'},'format':{'type':'json','subject_token_field_name':'t'}}", "from-url")]
    [InlineData("{'executable':{'command':'printf {\\'success\\':true,\\'id_token\\':\\'from-command\\'}'}}", "from-command")]
    public async Task The_token_of_another_system_is_exchanged_for_one_of_Google(string source, string subject)
    {
        await using Cloud cloud = Google(source);
        cloud.Files["/token"] = "from-file\n";
        cloud.Set("GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES=1");

        Assert.Equal(2, (await cloud.FindAsync(Federated)).Count);

        var form = Cloud.FormOf(cloud.Server.Requests.Single(static request => TargetOf(request) == "/sts"));
        Assert.Equal(("urn:ietf:params:oauth:grant-type:token-exchange", "pool", "jwt", subject),
            (form["grant_type"], form["audience"], form["subject_token_type"], form["subject_token"]));
    }

    [Fact]
    public async Task A_federated_identity_may_impersonate_a_service_account()
    {
        await using Cloud cloud = Google("{'file':'/token'},'service_account_impersonation_url':'$URL/impersonate'");
        cloud.Files["/token"] = "from-file";

        Assert.Equal(2, (await cloud.FindAsync(Federated)).Count);

        string[] requests = [.. cloud.Server.Requests];
        Assert.Equal("https://www.googleapis.com/auth/cloud-platform", Cloud.FormOf(requests[0])["scope"]);
        Assert.True(HasToken(requests[1]));
        Assert.Equal("""{"scope":["https://www.googleapis.com/auth/compute.readonly"],"delegates":[]}""", Cloud.BodyOf(requests[1]));
        Assert.True(Cloud.Has(requests[2], "Authorization: Bearer ACCOUNT"));
    }

    [Fact]
    public async Task An_identity_of_AWS_is_proved_by_a_signed_request()
    {
        await using Cloud cloud = Google("{'environment_id':'aws1','regional_cred_verification_url':'$URL/{region}?Action=A'}");
        cloud.Set("AWS_REGION=eu-west-1 AWS_ACCESS_KEY_ID=AKID AWS_SECRET_ACCESS_KEY=TOPSECRET");

        Assert.Equal(2, (await cloud.FindAsync(Federated)).Count);

        var signed = JsonElement.Parse(Uri.UnescapeDataString(Cloud.FormOf(cloud.Server.Requests.First())["subject_token"]!));
        var headers = signed.GetProperty("headers").EnumerateArray()
            .ToDictionary(static each => each.GetProperty("key").GetString()!, static each => each.GetProperty("value").GetString());
        Assert.Equal($"{cloud.Server.Url}/eu-west-1?Action=A", signed.GetProperty("url").GetString());
        Assert.Equal("pool", headers["x-goog-cloud-target-resource"]);
        Assert.Contains("AKID/20260102/eu-west-1/sts/aws4_request, SignedHeaders=host;x-amz-date;x-goog-cloud-target-resource,",
            headers["Authorization"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{'executable':{'command':'true'}}", "credential_source needs GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES=1")]
    [InlineData("{'file':'/TOPSECRET'}", "the file of credential_source does not exist")]
    [InlineData("{'certificate':{}}", "credential_source must have a file, a url, an executable, or the environment_id aws1")]
    public async Task A_source_that_gives_no_token_is_named(string source, string expected)
    {
        await using Cloud cloud = Google(source);
        Assert.EndsWith(expected, await cloud.ErrorAsync(Federated), StringComparison.Ordinal);
    }

    /// <summary>Gives a token to everybody. The file for federation has this source.</summary>
    private static Cloud Google(string source = "{}")
    {
        var cloud = new Cloud(static request => Cloud.Ok(TargetOf(request).Split('/')[1] switch
        {
            "projects" => Instances,
            "subject" when Cloud.Has(request, "Metadata: True") => """{"t":"from-url"}""",
            "impersonate" => """{"accessToken":"ACCOUNT"}""",
            _ => """{"access_token":"T0KEN"}""",
        }));
        cloud.Files["/wif.json"] = $$"""
            {'type':'external_account','audience':'pool','subject_token_type':'jwt','token_url':'$URL/sts','credential_source':{{source}}}
            """.Replace('\'', '"').Replace("$URL", cloud.Server.Url, StringComparison.Ordinal);
        return cloud;
    }

    private static string TargetOf(string request) => Uri.UnescapeDataString(request.Split(' ')[1]);

    private static bool IsFromHere(string request) => request.Contains("\r\nMetadata-Flavor: Google\r\n", StringComparison.Ordinal);

    private static bool HasToken(string request) => request.Contains("\r\nAuthorization: Bearer T0KEN\r\n", StringComparison.Ordinal);
}
