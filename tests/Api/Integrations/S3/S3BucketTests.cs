using System.Net;
using System.Net.Sockets;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.S3;
using Praetor.Tests.Cli;
using Praetor.Tests.Support;

namespace Praetor.Tests.Integrations.S3;

/// <summary>What SeaweedFS cannot show: the addresses and errors of AWS, roles, and time limits.</summary>
public sealed class S3BucketTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("s3_region=eu-west-1", "https://b.s3.eu-west-1.amazonaws.com/")]
    [InlineData("s3_region=cn-north-1 s3_bucket=a.b", "https://s3.cn-north-1.amazonaws.com.cn/a.b/")]
    [InlineData("s3_force_path_style=true", "https://s3.us-east-1.amazonaws.com/b/")]
    [InlineData("s3_endpoint=http://store.test:9000/", "http://store.test:9000/b/")]
    [InlineData("s3_endpoint=store.test s3_force_path_style=false", "https://b.store.test/")]
    public async Task The_address_of_a_bucket_follows_from_its_settings(string keys, string url) =>
        Assert.Equal(url, (await S3Access.FindAsync(Settings(keys), Cloud(TimeProvider.System), Token)).Url);

    [Theory]
    [InlineData(400, "<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region></Error>", "in the region eu-west-1, not")]
    [InlineData(403, "<Error><Code>InvalidToken</Code><Message>hidden</Message></Error>", "Renew the session token")]
    [InlineData(507, "", "The store is full")]
    [InlineData(200, "<Error><Code>InternalError</Code></Error>", "200 InternalError")]
    [InlineData(200, "<html>hidden</html>", "not one of S3")]
    [InlineData(200, "<List><IsTruncated>true</IsTruncated></List>", "not one of S3")]
    public async Task An_error_says_what_to_do_and_quotes_no_body(int status, string body, string advice)
    {
        await using FakeAgent store = new FakeAgent().Answer("GET /b/", body, status);
        IOException error = await Assert.ThrowsAnyAsync<IOException>(() => RunAsync(store.Address, "", bucket => bucket.List("", Token)));
        Assert.Contains(advice, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("s3_server_side_encryption=true", "x-amz-server-side-encryption: AES256")]
    [InlineData("s3_enable_kms=true", "x-amz-server-side-encryption: aws:kms")]
    [InlineData("s3_enable_kms=true s3_kms_key=k", "x-amz-server-side-encryption-aws-kms-key-id: k")]
    [InlineData("session_token=t", "x-amz-security-token: t")]
    [InlineData("role_arn=r", "x-amz-security-token: assumed")]
    public async Task A_setting_reaches_the_store(string keys, string header)
    {
        await using FakeAgent store = new FakeAgent().Answer("PUT /b/k", "").Answer("POST /", """
            <R><AssumeRoleResult><Credentials>
            <AccessKeyId>a</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>assumed</SessionToken>
            </Credentials></AssumeRoleResult></R>
            """);
        await RunAsync(store.Address, keys, bucket => bucket.Upload("k", new MemoryStream(), Token));
        Assert.Contains(header, store.Headers);
    }

    [Fact]
    public async Task A_silent_store_fails_at_the_time_limit()
    {
        using var store = new TcpListener(IPAddress.Loopback, 0);
        store.Start();
        var time = new ManualTime();
        Task listing = RunAsync($"{store.LocalEndpoint}", "", bucket => bucket.List("", Token), time);
        using Socket accepted = await store.AcceptSocketAsync(Token);
        time.Advance(CloudClient.Limit);
        Assert.Contains("too slow", (await Assert.ThrowsAsync<IOException>(() => listing)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("200 OK", "InternalError")]
    [InlineData("400 Bad Request", "RequestTimeout")]
    public async Task A_failure_that_passes_gets_another_attempt(string status, string code)
    {
        string error = $"<Error><Code>{code}</Code></Error>";

        await ServeAsync([Response(status, error, error.Length), Response("200 OK", "", 0)], bucket => bucket.Delete("k", Token));
    }

    [Fact]
    public async Task A_download_that_breaks_off_goes_on_behind_what_it_has()
    {
        using var output = new MemoryStream();

        await ServeAsync([Response("200 OK", "abc", 6), Response("200 OK", "abcdef", 6)], bucket => bucket.Download("k", output, 0, Token));

        Assert.Equal("abcdef"u8.ToArray(), output.ToArray());
    }

    [Fact]
    public async Task A_download_does_not_go_on_with_another_object()
    {
        string[] responses = [Response("200 OK", "abc", 6), Response("200 OK", "uvwxyz", 6, tag: "2")];

        IOException error = await Assert.ThrowsAsync<IOException>(
            () => ServeAsync(responses, bucket => bucket.Download("k", Stream.Null, 0, Token)));

        Assert.Contains("was replaced", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_listing_that_is_too_long_says_so()
    {
        await using FakeAgent store = new FakeAgent().Answer("GET /b/", new string(' ', 5 << 20));
        IOException error = await Assert.ThrowsAnyAsync<IOException>(() => RunAsync(store.Address, "", bucket => bucket.List("", Token)));
        Assert.Contains("more than 4 MB", error.Message, StringComparison.Ordinal);
    }

    private static string Response(string status, string body, int length, string tag = "1") =>
        $"HTTP/1.1 {status}\r\nETag: \"{tag}\"\r\nContent-Length: {length}\r\n\r\n{body}";

    /// <summary>Each response goes to a connection of its own, and all must be asked for.</summary>
    private static async Task ServeAsync(string[] responses, Action<S3Bucket> work)
    {
        using var store = new TcpListener(IPAddress.Loopback, 0);
        store.Start();
        Task working = RunAsync($"{store.LocalEndpoint}", "", work);
        foreach (string response in responses)
        {
            Task<Socket> accepting = store.AcceptSocketAsync(Token).AsTask();
            Assert.Same(accepting, await Task.WhenAny(accepting, working));
            await using var connection = new NetworkStream(await accepting, ownsSocket: true);
            using var request = new StreamReader(connection);
            while (await request.ReadLineAsync(Token) is { Length: > 0 })
                continue;
            await connection.WriteAsync(System.Text.Encoding.ASCII.GetBytes(response), Token);
        }

        await working;
    }

    private static Task RunAsync(string address, string keys, Action<S3Bucket> work, TimeProvider? time = null)
    {
        S3Settings settings = Settings($"s3_endpoint=http://{address} sts_endpoint=http://{address} {keys}");
        var bucket = new S3Bucket(settings, Cloud(time ?? TimeProvider.System));
        return Task.Factory.StartNew(() => work(bucket), Token, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private static CloudClient Cloud(TimeProvider time) => new(time, static _ => null, static (_, _) => throw new FileNotFoundException())
    {
        BeforeRequest = static url => Assert.True(url.IsLoopback),
    };

    private static S3Settings Settings(string keys)
    {
        Dictionary<string, string> values = [];
        foreach (string pair in $"s3_bucket=b s3_region=us-east-1 access_key_id=a secret_access_key=hidden {keys}".Trim().Split(' '))
            values[pair.Split('=')[0]] = pair.Split('=')[1];
        return new S3Settings(values);
    }
}
