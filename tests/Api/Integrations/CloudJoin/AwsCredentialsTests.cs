using System.Text.RegularExpressions;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Tests.Agent.Checks;

namespace Praetor.Tests.Integrations.CloudJoin;

/// <summary>Where the key for AWS comes from. The id of each key tells its source; that of a role is the role and who assumed it.</summary>
public sealed partial class AwsCredentialsTests : IAsyncDisposable
{
    private const string Environment = "AWS_ACCESS_KEY_ID=env AWS_SECRET_ACCESS_KEY=s ";
    private const string WebIdentity = "AWS_WEB_IDENTITY_TOKEN_FILE=/token AWS_ROLE_ARN=pod ";
    private const string Container = "AWS_CONTAINER_CREDENTIALS_FULL_URI=$URL/container ";
    private const string Keys = "aws_access_key_id = file\naws_secret_access_key = s\n";

    private readonly Cloud _cloud;
    private string? _tokenAnswer = Cloud.Ok("session");
    private bool _needsToken = true;

    public AwsCredentialsTests()
    {
        _cloud = new Cloud(Answer);
        _cloud.Files["/token"] = "jwt\n";
        _cloud.Files["/home/me/.aws/credentials"] = $"[base]\n{Keys}";
    }

    public ValueTask DisposeAsync() => _cloud.DisposeAsync();

    [Theory]
    [InlineData(Environment + WebIdentity + "AWS_PROFILE=base", "env")]
    [InlineData(WebIdentity + Container + "AWS_PROFILE=base", "pod.jwt")]
    [InlineData(Container + "AWS_PROFILE=base", "file")]
    [InlineData(Container + "AWS_CONTAINER_AUTHORIZATION_TOKEN=jwt", "container")]
    [InlineData(Container + "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=/token", "container")]
    [InlineData("", "instance")]
    public async Task Sources_are_tried_in_the_order_of_the_SDKs(string variables, string expected)
    {
        _cloud.Set(variables);
        Assert.Equal(expected, await FindAsync());
    }

    [Theory]
    [InlineData(Keys, "file")]
    [InlineData("region = eu-west-1", "instance")]
    [InlineData("role_arn = a\nsource_profile = base", "a.file")]
    [InlineData("role_arn = a\nsource_profile = b\n[profile b]\nrole_arn = b\nsource_profile = base", "a.b.file")]
    [InlineData(Keys + "role_arn = a\nsource_profile = default", "a.file")]
    [InlineData("role_arn = a\ncredential_source = Ec2InstanceMetadata", "a.instance")]
    [InlineData("role_arn = a\nweb_identity_token_file = /token", "a.jwt")]
    [InlineData("""credential_process = echo warning >&2 ; echo '{"Version":1,"AccessKeyId":"run","SecretAccessKey":"s"}'""", "run")]
    public async Task A_profile_has_a_key_a_role_or_a_command(string profile, string expected)
    {
        _cloud.Files["/home/me/.aws/config"] = $"[default]\n{profile}\n";
        Assert.Equal(expected, await FindAsync());
    }

    [Fact]
    public async Task A_role_gets_its_session_name_and_external_id_and_the_token_of_its_source()
    {
        _cloud.Files["/home/me/.aws/config"] = "[default]\nrole_arn = a\nrole_session_name = me\nexternal_id = x&y\n";

        await FindAsync();

        string request = _cloud.Server.Requests.Last();
        Assert.Equal("Action=AssumeRole&Version=2011-06-15&RoleArn=a&RoleSessionName=me&ExternalId=x%26y", Cloud.BodyOf(request));
        Assert.True(Cloud.Has(request, "X-Amz-Security-Token: temporary"));
    }

    [Theory]
    [InlineData("[profile my work]\r\nregion=right\r\n")]
    [InlineData("# top\n  [ profile   \"my work\" ] ; mine\n\tRegion : \"right\" # comment\n")]
    [InlineData("[profile my work]\nregion = right\ns3 =\n  region = wrong\n[sso-session my work]\nregion = wrong\n")]
    [InlineData("[profile my work]\ns3 =\n  a = b\n\nregion = right\n[my work]\nregion = wrong\n")]
    public void Profiles_are_read_as_people_write_them(string config) =>
        Assert.Equal("right", new AwsProfiles(config, "").Find("my work")!["region"]);

    [Theory]
    [InlineData("AWS_WEB_IDENTITY_TOKEN_FILE=/token", "", "AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN")]
    [InlineData("AWS_WEB_IDENTITY_TOKEN_FILE=/none AWS_ROLE_ARN=a", "", "the web identity token file does not exist")]
    [InlineData(WebIdentity + "AWS_ROLE_ARN=denied", "", "AssumeRoleWithWebIdentity: 127.0.0.1 answered 403 AccessDenied")]
    [InlineData("AWS_PROFILE=none", "", "the profile that AWS_PROFILE or a setting names is in neither")]
    [InlineData("", "aws_access_key_id = a", "a profile needs both")]
    [InlineData("", "role_arn = a\nsource_profile = none", "a source_profile is in neither")]
    [InlineData("", "role_arn = a\nsource_profile = b\n[profile b]\nrole_arn = b\nsource_profile = default", "form a circle")]
    [InlineData("", "role_arn = a\ncredential_source = Environment", "credential_source Environment has no credentials")]
    [InlineData("", "source_profile = base", "need role_arn")]
    [InlineData("", "role_arn = a\nmfa_serial = m", "a profile with mfa_serial is not supported")]
    [InlineData("", "sso_session = s", "a profile with single sign-on is not supported")]
    [InlineData("", "credential_process = echo TOPSECRET; exit 3", "credential_process failed with exit code 3")]
    [InlineData("", "credential_process = echo TOPSECRET", "credential_process prints no JSON")]
    public async Task A_source_that_fails_does_not_give_way_to_the_role_of_the_instance(string variables, string profile, string expected)
    {
        _cloud.Set(variables);
        _cloud.Files["/home/me/.aws/config"] = $"[default]\n{profile}\n";

        string error = await ErrorAsync(FindAsync());

        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.DoesNotContain("TOPSECRET", error, StringComparison.Ordinal);
        Assert.DoesNotContain(_cloud.Server.Requests, static request => request.Contains("/latest/", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("403 Forbidden")]
    [InlineData("404 Not Found")]
    [InlineData(null)]
    public async Task The_metadata_is_asked_without_a_token_if_that_is_refused_or_does_not_arrive(string? status)
    {
        (_tokenAnswer, _needsToken) = (status is null ? null : CannedServer.Answer(status), false);

        Task<string> found = FindAsync();
        await _cloud.Server.FirstRequest.Task;
        if (status is null)
            _cloud.Time.Advance(TimeSpan.FromSeconds(3));

        Assert.Equal("instance", await found);
        Assert.Single(_cloud.Server.Requests, static request => request.StartsWith("PUT", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "requires a session token, but 127.0.0.1 answered 404; in a container, raise")]
    [InlineData("AWS_EC2_METADATA_V1_DISABLED=true", "127.0.0.1 answered 404")]
    [InlineData("AWS_EC2_METADATA_DISABLED=true", "AWS_EC2_METADATA_DISABLED is set")]
    public async Task Metadata_that_cannot_be_read_is_explained(string variables, string expected)
    {
        (_tokenAnswer, _needsToken) = (Cloud.NotFound, variables.Length == 0);
        _cloud.Set(variables);

        Assert.Contains(expected, await ErrorAsync(FindAsync()), StringComparison.Ordinal);
    }

    private static async Task<string> ErrorAsync(Task found) => (await Assert.ThrowsAnyAsync<IOException>(() => found)).Message;

    private static string Key(string id) => Cloud.Ok($$"""{"AccessKeyId":"{{id}}","SecretAccessKey":"s","Token":"temporary"}""");

    private static string Assume(string request)
    {
        var form = Cloud.FormOf(request);
        string id = $"{form["RoleArn"]}.{form["WebIdentityToken"] ?? Signer().Match(request).Groups[1].Value}";
        return form["RoleArn"] == "denied" ? CannedServer.Answer("403 Forbidden", "<Code>AccessDenied</Code>") : Cloud.Ok($"""
            <Response><{form["Action"]}Result><Credentials>
            <AccessKeyId>{id}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>
            </Credentials></{form["Action"]}Result></Response>
            """);
    }

    private async Task<string> FindAsync() =>
        (await new AwsSession(_cloud.Client).CredentialsAsync("eu-west-1", TestContext.Current.CancellationToken)).AccessKeyId;

    private string? Answer(string request) => request.Split(' ')[1] switch
    {
        "/" => Assume(request),
        "/container" when Cloud.Has(request, "Authorization: jwt") => Key("container"),
        "/latest/api/token" => _tokenAnswer,
        _ when _needsToken && !Cloud.Has(request, "X-aws-ec2-metadata-token: session") => CannedServer.Answer("401 Unauthorized"),
        "/latest/meta-data/iam/security-credentials/" => Cloud.Ok("my-role"),
        "/latest/meta-data/iam/security-credentials/my-role" => Key("instance"),
        _ => Cloud.NotFound,
    };

    [GeneratedRegex("Credential=([^/]+)/20260102/eu-west-1/sts/")]
    private static partial Regex Signer();
}
