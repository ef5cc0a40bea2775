using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Praetor.Api.AuthMethods;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Support;

namespace Praetor.Tests.AuthMethods;

/// <summary>Logins of service accounts, against a server that answers as the API of Kubernetes is documented to (acl 5.5).</summary>
public sealed class KubernetesLoginTests : IDisposable
{
    private const string Reviewed = """{"kind":"TokenReview","apiVersion":"authentication.k8s.io/v1","status":{"authenticated":true,"user":{"username":"system:serviceaccount:prod:web","uid":"u-1","groups":["system:serviceaccounts"]}}}""";
    private const string Account = """{"kind":"ServiceAccount","apiVersion":"v1","metadata":{"name":"web","namespace":"prod","uid":"u-1"}}""";

    private readonly X509Certificate2 _certificate = Probe.Certificate([], [IPAddress.Loopback]);
    private readonly string _ownToken = TestTokens.Sign("""{"sub":"consul"}""");
    private readonly string _token = TestTokens.Sign("""{"sub":"web"}""");

    public void Dispose() => _certificate.Dispose();

    private CannedServer Cluster(string review, string account) =>
        new(request => request.StartsWith("POST ", StringComparison.Ordinal) ? Answer(review, "201 Created") : Answer(account, "200 OK"), _certificate);

    /// <summary>A status as the API sends it has the code of the answer.</summary>
    private static string Answer(string body, string status) => CannedServer.Answer(body.Contains("\"code\":403", StringComparison.Ordinal) ? "403 Forbidden" : status, body);

    private Task<LoginAnswer> LoginAsync(CannedServer cluster, string? token = null) => new LoginMethods(new ManualTime()).LoginAsync("kubernetes",
        JsonSerializer.Serialize(new { Host = $"127.0.0.1:{cluster.Port}", CACert = _certificate.ExportCertificatePem(), ServiceAccountJWT = _ownToken }), token ?? _token, TestContext.Current.CancellationToken);

    [Theory]
    [InlineData("", "web")]
    [InlineData("""{"consul.hashicorp.com/service-name":"shop"}""", "shop")]
    public async Task The_cluster_says_whose_token_it_is(string annotations, string name)
    {
        await using CannedServer cluster = Cluster(Reviewed, annotations.Length == 0 ? Account : Account.Replace("\"uid\"", $"\"annotations\":{annotations},\"uid\"", StringComparison.Ordinal));

        LoginAnswer answer = await LoginAsync(cluster);

        Assert.Equal("", answer.Refusal);
        Assert.Equal(["prod", name, "u-1"], new[] { "namespace", "name", "uid" }.Select(field => answer.Fields!.Values[field]));
        string[] requests = [.. cluster.Requests];
        Assert.All(requests, request => Assert.Contains($"\r\nAuthorization: Bearer {_ownToken}\r\n", request, StringComparison.Ordinal));
        Assert.StartsWith("POST /apis/authentication.k8s.io/v1/tokenreviews HTTP/1.1\r\n", requests[0], StringComparison.Ordinal);
        Assert.EndsWith($$$"""{"kind":"TokenReview","apiVersion":"authentication.k8s.io/v1","spec":{"token":"{{{_token}}}"}}""", requests[0], StringComparison.Ordinal);
        Assert.StartsWith("GET /api/v1/namespaces/prod/serviceaccounts/web HTTP/1.1\r\n", requests[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_IgnoreServiceName_no_annotation_changes_the_name()
    {
        await using CannedServer cluster = Cluster(Reviewed, """{"metadata":{"annotations":{"consul.hashicorp.com/service-name":"db"}}}""");
        string config = JsonSerializer.Serialize(new
        {
            Host = $"127.0.0.1:{cluster.Port}",
            CACert = _certificate.ExportCertificatePem(),
            ServiceAccountJWT = _ownToken,
            IgnoreServiceName = true,
        });

        LoginAnswer answer = await new LoginMethods(new ManualTime()).LoginAsync("kubernetes", config, _token, default);

        Assert.Equal("web", answer.Fields!.Values["name"]);
    }

    [Slow]
    [Theory]
    [InlineData("""{"status":{"authenticated":false}}""", "lookup failed: service account jwt not valid")]
    [InlineData("""{"status":{"error":"[invalid bearer token, TOKEN]"}}""", "lookup failed: [invalid bearer token, <hidden>]")]
    [InlineData("""{"status":{"authenticated":true,"user":{"username":"admin"}}}""", "lookup failed: unexpected username format")]
    [InlineData("""{"status":{"authenticated":true,"user":{"username":"system:node:a:b"}}}""", "lookup failed: username returned is not a service account")]
    [InlineData("""{"status":{"authenticated":true,"user":{"username":"system:serviceaccount:..:secrets/x"}}}""", "lookup failed: unexpected username format")]
    [InlineData("""{"kind":"Status","message":"tokenreviews is forbidden: User \"x\" cannot create","code":403}""", "lookup failed: tokenreviews is forbidden: User \"x\" cannot create")]
    [InlineData("""{"secret":"of another server","code":403}""", "lookup failed: 127.0.0.1:PORT answered 403")]
    [InlineData("secret of another server", "lookup failed: 127.0.0.1:PORT answered 201")]
    public async Task Whom_the_cluster_does_not_know_is_refused(string review, string expected)
    {
        await using CannedServer cluster = Cluster(review.Replace("TOKEN", _token, StringComparison.Ordinal), Account);

        Assert.Equal(expected.Replace("PORT", $"{cluster.Port}", StringComparison.Ordinal), (await LoginAsync(cluster)).Refusal);
    }

    [Slow]
    [Theory]
    [InlineData("""["other","consul"]""", "")]
    [InlineData("""["https://kubernetes.default.svc"]""", "lookup failed: service account jwt has none of the bound audiences")]
    [InlineData("null", "lookup failed: service account jwt has none of the bound audiences")]
    public async Task The_cluster_must_confirm_one_of_the_bound_audiences(string confirmed, string refusal)
    {
        string review = Reviewed.Replace("\"user\":", $"\"audiences\":{confirmed},\"user\":", StringComparison.Ordinal);
        await using CannedServer cluster = Cluster(review, Account);
        string settings = JsonSerializer.Serialize(new
        {
            Host = $"127.0.0.1:{cluster.Port}",
            CACert = _certificate.ExportCertificatePem(),
            ServiceAccountJWT = _ownToken,
            BoundAudiences = (string[])["consul", "praetor"],
        });

        LoginAnswer answer = await new LoginMethods(new ManualTime()).LoginAsync("kubernetes", settings, _token, CancellationToken.None);

        Assert.Equal(refusal, answer.Refusal);
        Assert.EndsWith(""","audiences":["consul","praetor"]}}""", cluster.Requests.First(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_in_a_pod_reviews_with_the_token_that_its_file_has_now()
    {
        await using CannedServer cluster = Cluster(Reviewed, Account);
        string inFile = _ownToken;
        LoginMethods methods = InPod($"{cluster.Port}", name => name == "token" ? $"{inFile}\n" : _certificate.ExportCertificatePem());
        Assert.Null(await methods.RefusalAsync("kubernetes", """{"InCluster":true}"""));
        inFile = TestTokens.Sign("""{"sub":"renewed"}""");

        LoginAnswer answer = await methods.LoginAsync("kubernetes", """{"InCluster":true}""", _token, CancellationToken.None);

        Assert.Equal("", answer.Refusal);
        Assert.Contains($"\r\nAuthorization: Bearer {inFile}\r\n", cluster.Requests.First(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"InCluster":true,"Host":"127.0.0.1:1"}""", "Config.InCluster cannot be set with Host, CACert or ServiceAccountJWT")]
    [InlineData("""{"InCluster":true}""", "Config.InCluster: the service account's ca.crt does not exist")]
    public async Task The_pods_token_needs_the_pods_own_cluster(string settings, string refusal) => Assert.Equal(
        $"Invalid Auth Method: {refusal}",
        await InPod("1", static name => throw new FileNotFoundException(name)).RefusalAsync("kubernetes", settings));

    [Theory]
    [InlineData("""{"authentication.kubernetes.io/pod-name":["web-1"],"authentication.kubernetes.io/pod-uid":["p-1"]}""", "prod/web-1 p-1")]
    [InlineData("{}", "lookup failed: service account jwt is not bound to a pod, which EndWithPod requires")]
    public async Task A_login_that_ends_with_its_pod_needs_the_pod_from_the_review(string extra, string expected)
    {
        await using CannedServer cluster = Cluster(Reviewed.Replace("\"groups\"", $"\"extra\":{extra},\"groups\""), Account);
        LoginMethods methods = InPod($"{cluster.Port}", name => name == "token" ? _ownToken : _certificate.ExportCertificatePem());

        LoginAnswer answer = await methods.LoginAsync("kubernetes", """{"InCluster":true,"EndWithPod":true}""", _token, default);

        Assert.Equal(expected, answer.Fields is { Meta: var meta } ? $"{meta["pod"]} {meta["pod-uid"]}" : answer.Refusal);
    }

    [Theory]
    [InlineData("""token created via login: {"pod":"prod/web-1","pod-uid":"p-1"}""", "prod")]
    [InlineData("""token created via login: {"pod":"prod/web-1"}""", null)]
    [InlineData("""token created via login: {"pod":"../web-1","pod-uid":"p-1"}""", null)]
    [InlineData("token created via login", null)]
    [InlineData("edited {", null)]
    public void Only_a_token_with_a_namespace_and_a_uid_has_a_pod(string description, string? expected) =>
        Assert.Equal(expected, PodLogin.Of(new() { Description = description })?.Namespace);

    private static LoginMethods InPod(string port, Func<string, string> file) => new(new ManualTime())
    {
        Machine = new CloudClient(new ManualTime(), name => name == "KUBERNETES_SERVICE_HOST" ? "127.0.0.1" : port,
            (path, _) => Task.FromResult(Encoding.UTF8.GetBytes(file(Path.GetFileName(path))))),
    };

    [Fact]
    public async Task The_account_must_be_readable()
    {
        await using CannedServer cluster = Cluster(Reviewed, """{"kind":"Status","message":"serviceaccounts \"web\" not found","code":403}""");

        Assert.Equal("annotation lookup failed: serviceaccounts \"web\" not found", (await LoginAsync(cluster)).Refusal);
    }

    [Fact]
    public async Task What_is_no_token_does_not_reach_the_cluster()
    {
        await using CannedServer cluster = Cluster(Reviewed, Account);

        Assert.Equal("failed to parse and validate JWT: a signed JWT has three parts", (await LoginAsync(cluster, "secret")).Refusal);
        Assert.Empty(cluster.Requests);
    }
}
