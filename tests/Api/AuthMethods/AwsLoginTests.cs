using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.AuthMethods;
using Praetor.Api.Jwt;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Support;

namespace Praetor.Tests.AuthMethods;

/// <summary>Logins of roles and users of AWS, against a server that answers as STS and IAM are documented to (acl 5.5).</summary>
public class AwsLoginTests
{
    private const string Role = "arn:aws:iam::123456789012:role/web";
    private const string Namespace = "xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\"";
    private const string Signature = "AWS4-HMAC-SHA256 Credential=AKIA/20260102/us-east-1/sts/aws4_request, SignedHeaders=content-type;host;x-amz-date;x-consul-iam-serverid, Signature=00";

    private const string Caller = $"""
        <GetCallerIdentityResponse {Namespace}><GetCallerIdentityResult>
        <Arn>arn:aws:sts::123456789012:assumed-role/web/i-0123</Arn><UserId>AROAWEB:i-0123</UserId><Account>123456789012</Account>
        </GetCallerIdentityResult><ResponseMetadata><RequestId>1</RequestId></ResponseMetadata></GetCallerIdentityResponse>
        """;

    private const string RoleDetails = """
        <GetRoleResponse xmlns="https://iam.amazonaws.com/doc/2010-05-08/"><GetRoleResult><Role>
        <Path>/shop/</Path><Arn>arn:aws:iam::123456789012:role/shop/web</Arn><RoleName>web</RoleName><RoleId>AROAWEB</RoleId>
        <Tags><member><Key>team</Key><Value>Red</Value></member><member><Key>other</Key><Value>o</Value></member></Tags>
        </Role></GetRoleResult></GetRoleResponse>
        """;

    private static CannedServer Aws(string caller = Caller, string details = RoleDetails) =>
        new(request => CannedServer.Answer("200 OK", request.Contains("Action=GetCallerIdentity", StringComparison.Ordinal) ? caller : details, "Content-Type: text/xml\r\n"));

    /// <summary>A bearer token as <c>consul login -aws-auto-bearer-token</c> makes it. A change is made to the request before it is encoded.</summary>
    private static string Token(Action<SignedRequest>? change = null, bool hasDetails = false)
    {
        var request = new SignedRequest();
        if (hasDetails)
        {
            request.Headers["X-Consul-Iam-Getentity-Method"] = ["POST"];
            request.Headers["X-Consul-Iam-Getentity-Url"] = ["https://iam.amazonaws.com/"];
            request.Headers["X-Consul-Iam-Getentity-Headers"] = [JsonSerializer.Serialize(new Dictionary<string, string[]> { ["Authorization"] = [Signature], ["X-Consul-Iam-Serverid"] = ["here"] })];
            request.Headers["X-Consul-Iam-Getentity-Body"] = ["Action=GetRole&RoleName=web&Version=2010-05-08"];
        }

        change?.Invoke(request);
        static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
        return JsonSerializer.Serialize(new
        {
            iam_http_request_method = request.Method,
            iam_request_url = Base64(request.Url),
            iam_request_headers = Base64(JsonSerializer.Serialize(request.Headers)),
            iam_request_body = Base64(request.Body),
        });
    }

    private static Task<LoginAnswer> LoginAsync(string token, CannedServer aws, string more = "{}", ManualTime? time = null)
    {
        JsonObject config = JsonNode.Parse(more)!.AsObject();
        config.TryAdd("BoundIAMPrincipalARNs", Role);
        foreach (string endpoint in new[] { "STSEndpoint", "IAMEndpoint" })
            config[endpoint] = aws.Url;
        return new LoginMethods(time ?? new ManualTime()).LoginAsync("aws-iam", config.ToJsonString(), token, TestContext.Current.CancellationToken);
    }

    private static string Show(LoginAnswer answer) =>
        answer.Fields is { } fields ? string.Join(' ', fields.Values.OrderBy(static field => field.Key, StringComparer.Ordinal).Concat(fields.Tags).Select(static field => $"{field.Key}={field.Value}")) : answer.Refusal;

    [Fact]
    public async Task Aws_says_who_has_signed()
    {
        await using CannedServer aws = Aws();

        Assert.Equal("account_id=123456789012 entity_id=AROAWEB entity_name=web", Show(await LoginAsync(Token(), aws)));

        string request = Assert.Single(aws.Requests);
        Assert.StartsWith("POST / HTTP/1.1\r\nHost: sts.amazonaws.com\r\n", request, StringComparison.Ordinal);
        Assert.Contains($"\r\nAuthorization: {Signature}\r\n", request, StringComparison.Ordinal);
        Assert.EndsWith("\r\n\r\nAction=GetCallerIdentity&Version=2011-06-15", request, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Details_of_the_role_are_fields_too()
    {
        await using CannedServer aws = Aws();

        Assert.Equal("account_id=123456789012 entity_id=AROAWEB entity_name=web entity_path=/shop/ team=Red none=",
            Show(await LoginAsync(Token(hasDetails: true), aws, """{"EnableIAMEntityDetails":true,"IAMEntityTags":["team","none"],"BoundIAMPrincipalARNs":["arn:aws:iam::123456789012:role/shop/*"],"ServerIDHeaderValue":"here"}""")));
    }

    [Theory]
    [InlineData("""{"BoundIAMPrincipalARNs":"arn:aws:iam::123456789012:role/other"}""", "the auth method does not name the principal arn:aws:iam::123456789012:role/web")]
    [InlineData("""{"ServerIDHeaderValue":"there"}""", "another server is named by the header \"X-Consul-IAM-ServerID\"")]
    [InlineData("""{"EnableIAMEntityDetails":true}""", "missing header \"X-Consul-IAM-GetEntity-Method\"")]
    public async Task Others_are_refused(string config, string expected)
    {
        await using CannedServer aws = Aws();

        Assert.Equal(expected, Show(await LoginAsync(Token(), aws, config)));
    }

    [Fact]
    public async Task Details_of_somebody_else_prove_nothing()
    {
        await using CannedServer aws = Aws(details: RoleDetails.Replace("AROAWEB", "AROAADMIN", StringComparison.Ordinal));

        Assert.Equal("STS and IAM name different principals", Show(await LoginAsync(Token(hasDetails: true), aws, """{"EnableIAMEntityDetails":true}""")));
    }

    public static TheoryData<string, string> Urls() => new()
    {
        { "https://sts.evil.com/", "not a host of STS: \"sts.evil.com\"" },
        { "https://sts.amazonaws.com.evil.com/", "not a host of STS: \"sts.amazonaws.com.evil.com\"" },
        { "https://sts.mine.s3.amazonaws.com/", "not a host of STS: \"sts.mine.s3.amazonaws.com\"" },
        { "https://sts.s3.amazonaws.com/", "not a host of STS: \"sts.s3.amazonaws.com\"" },
        { "https://iam.amazonaws.com/", "not a host of STS: \"iam.amazonaws.com\"" },
        { "http://sts.amazonaws.com/", "not a host of STS: \"sts.amazonaws.com\"" },
        { "https://sts.amazonaws.com:8443/", "not a host of STS: \"sts.amazonaws.com\"" },
        { "https://127.0.0.2/", "not a host of STS: \"127.0.0.2\"" },
        { "https://sts.eu-west-1.amazonaws.eu/", "not a host of STS: \"sts.eu-west-1.amazonaws.eu\"" },
        { "https://sts.amazonaws.com@evil.com/", "invalid STS URL" },
        { "https://sts.amazonaws.com/?Action=AssumeRole", "invalid STS URL" },
        { "https://sts.amazonaws.com/latest/meta-data", "invalid STS URL" },
        { "/", "not a host of STS: \"\"" },
        { "", "invalid STS URL" },
    };

    /// <summary>With and without an endpoint in the settings: what serves it may serve other hosts, too.</summary>
    [Theory]
    [MemberData(nameof(Urls))]
    public async Task A_client_cannot_make_the_server_call_others(string url, string expected)
    {
        await using CannedServer aws = Aws();

        Assert.Equal(expected, Show(await LoginAsync(Token(request => request.Url = url), aws)));
        // Without an endpoint the token is only parsed, so that a fault in the check cannot make this test call that host.
        string token = Token(request => request.Url = url);
        Assert.Equal(expected, Assert.Throws<AuthRefusedException>(() => AwsRequest.GetCallerIdentity(token, "", [])).Message);
        Assert.Empty(aws.Requests);
    }

    public static TheoryData<string, string, string, string> Requests() => new()
    {
        { "GET", "Action=GetCallerIdentity", "{}", "the STS request must be POST" },
        { "POST", "Action=AssumeRole&RoleArn=a", "{}", "iam_request_body: it must hold Action=GetCallerIdentity and Version alone" },
        { "POST", "Action=GetCallerIdentity&Action=AssumeRole", "{}", "iam_request_body: it must hold Action=GetCallerIdentity and Version alone" },
        { "POST", "", "{}", "iam_request_body: it must hold Action=GetCallerIdentity and Version alone" },
        { "POST", "Action=GetCallerIdentity", """{"X-Amz-Target":["a"]}""", "a header that the token may not have: \"X-Amz-Target\"" },
        { "POST", "Action=GetCallerIdentity", """{"Accept":["a\r\nX-Amz-Target: b"]}""", "a header that the token may not have: \"Accept\"" },
    };

    [Theory]
    [MemberData(nameof(Requests))]
    public async Task Only_the_question_who_has_signed_is_sent_on(string method, string body, string headers, string expected)
    {
        await using CannedServer aws = Aws();
        string token = Token(request =>
        {
            (request.Method, request.Body) = (method, body);
            foreach ((string name, string[] values) in JsonSerializer.Deserialize<Dictionary<string, string[]>>(headers)!)
                request.Headers[name] = values;
        });

        Assert.Equal(expected, Show(await LoginAsync(token, aws)));
        Assert.Empty(aws.Requests);
    }

    [Fact]
    public async Task Headers_that_no_signature_needs_are_not_sent_on()
    {
        await using CannedServer aws = Aws();

        Assert.Equal("", (await LoginAsync(Token(request => request.Headers["Transfer-Encoding"] = request.Headers["X-Forwarded-For"] = ["chunked"]), aws)).Refusal);
        Assert.DoesNotContain("chunked", Assert.Single(aws.Requests), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Amz-Sdk-Invocation-Id", "{}")]
    [InlineData("Amz-Sdk-Request", "{}")]
    [InlineData("X-Amz-User-Agent", "{}")]
    [InlineData("X-Own", """{"AllowedSTSHeaderValues":["X-Own"]}""")]
    public async Task Headers_that_current_SDKs_sign_are_sent_on(string name, string config)
    {
        await using CannedServer aws = Aws();

        Assert.Equal("", (await LoginAsync(Token(request => request.Sign(name, "attempt=1; max=3")), aws, config)).Refusal);
        Assert.Contains($"\r\n{name}: attempt=1; max=3\r\n", Assert.Single(aws.Requests), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_signed_header_that_is_not_sent_on_is_named()
    {
        await using CannedServer aws = Aws();

        Assert.Equal("the signed header \"x-own\" is not in AllowedSTSHeaderValues",
            Show(await LoginAsync(Token(request => request.Sign("X-Own", "1")), aws)));
        Assert.Empty(aws.Requests);
    }

    [Theory]
    [InlineData("sts.us-gov-east-1.amazonaws.com", "iam.us-gov.amazonaws.com")]
    [InlineData("sts.cn-north-1.amazonaws.com.cn", "iam.cn-north-1.amazonaws.com.cn")]
    [InlineData("sts.eusc-de-east-1.amazonaws.eu", "iam.eusc-de-east-1.amazonaws.eu")]
    public async Task Requests_may_be_signed_for_other_partitions(string sts, string iam)
    {
        await using CannedServer aws = Aws();
        string token = Token(request =>
        {
            request.Url = $"https://{sts}/";
            request.Headers["X-Consul-Iam-Getentity-Url"] = [$"https://{iam}/"];
        }, hasDetails: true);
        const string Config = """{"EnableIAMEntityDetails":true,"BoundIAMPrincipalARNs":"arn:aws:iam::123456789012:role/*"}""";

        Assert.Equal("", (await LoginAsync(token, aws, Config)).Refusal);
    }

    [Theory]
    [InlineData("secret")]
    [InlineData("null")]
    [InlineData("[]")]
    [InlineData("""{"iam_http_request_method":"POST","iam_request_url":"%%%"}""")]
    [InlineData("""{"iam_http_request_method":"POST","iam_request_headers":"bnVsbA=="}""")]
    public async Task Malformed_tokens_are_refused_without_being_shown(string token)
    {
        await using CannedServer aws = Aws();

        string refusal = (await LoginAsync(token, aws)).Refusal;

        Assert.StartsWith("invalid token: ", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_error_of_aws_shows_its_code_alone()
    {
        const string Error = "<ErrorResponse><Error><Type>Sender</Type><Code>SignatureDoesNotMatch</Code><Message>The Canonical String should have been x-amz-security-token:SECRET</Message></Error></ErrorResponse>";
        await using var aws = new CannedServer(CannedServer.Answer("403 Forbidden", Error));

        Assert.Equal("AWS refused the request with status 403 SignatureDoesNotMatch", Show(await LoginAsync(Token(), aws)));
    }

    [Fact]
    public async Task A_busy_aws_is_asked_again()
    {
        var time = new ManualTime();
        int asked = 0;
        await using var aws = new CannedServer(_ => Interlocked.Increment(ref asked) == 1 ? CannedServer.Answer("503 Service Unavailable") : CannedServer.Answer("200 OK", Caller));

        Task<LoginAnswer> login = LoginAsync(Token(), aws, """{"MaxRetries":1}""", time);
        // Two timers run during the pause: the limit of the login, and the pause.
        Assert.True(SpinWait.SpinUntil(() => time.ActiveTimers == 2 || login.IsCompleted, TimeSpan.FromSeconds(30)));
        time.Advance(TimeSpan.FromMilliseconds(500));

        Assert.Equal("", (await login).Refusal);
    }

    /// <summary>What a client signs.</summary>
    private sealed class SignedRequest
    {
        public string Method { get; set; } = "POST";

        public string Url { get; set; } = "https://sts.amazonaws.com/";

        public string Body { get; set; } = "Action=GetCallerIdentity&Version=2011-06-15";

        /// <summary>Go spells the names so.</summary>
        public Dictionary<string, string[]> Headers { get; } = new()
        {
            ["Authorization"] = [Signature],
            ["Content-Type"] = ["application/x-www-form-urlencoded; charset=utf-8"],
            ["Content-Length"] = ["43"],
            ["X-Amz-Date"] = ["20260102T000000Z"],
            ["X-Consul-Iam-Serverid"] = ["here"],
        };

        public void Sign(string name, string value)
        {
            Headers[name] = [value];
            string signed = $"SignedHeaders={name.ToLowerInvariant()};content-length;";
            Headers["Authorization"] = [Signature.Replace("SignedHeaders=", signed, StringComparison.Ordinal)];
        }
    }
}
