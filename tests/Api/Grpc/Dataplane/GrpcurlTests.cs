using System.Diagnostics;
using System.Text.Json;
using Praetor.Api.Dns.Preview;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Dataplane;

/// <summary>A real gRPC client makes the calls of consul-dataplane in their order (dataplane 1.1).</summary>
[Collection(nameof(DataplaneCluster))]
[Slow]
public sealed class GrpcurlTests(DataplaneCluster cluster)
{
    [Fact]
    public async Task Grpcurl_logs_in_uses_each_service_and_logs_out()
    {
        string[] folders = Environment.GetEnvironmentVariable("PATH")!.Split(':');
        Assert.SkipUnless(
            Array.Exists(folders, static each => File.Exists(Path.Combine(each, "grpcurl"))), "needs grpcurl: .ci/grpc-clients");
        var login = new { auth_method = "j", bearer_token = DataplaneCluster.Bearer("web") };
        string token = (await CallAsync("acl", Methods.Login, login, "")).GetProperty("token").GetProperty("secretId").GetString()!;

        JsonElement features = await CallAsync("dataplane", Methods.Features, new { }, token);
        JsonElement bootstrap = await CallAsync("dataplane", Methods.Bootstrap, new { node_name = "n1", proxy_id = "web-1-proxy" }, token);
        var request = new { csr = await DataplaneServiceTests.CsrAsync(cluster.Follower, "dc1/svc/web") };
        JsonElement signed = await CallAsync("connect_ca", Methods.Sign, request, token);
        var question = new { msg = AnswerPreview.Ask("db.service.consul", "A"), protocol = 1 };
        JsonElement answer = await CallAsync("dns_query", Methods.Query, question, token);

        Assert.Equal(4, features.GetProperty("supportedDataplaneFeatures").GetArrayLength());
        Assert.Equal("web", bootstrap.GetProperty("identity").GetString());
        Assert.Equal("own", bootstrap.GetProperty("config").GetProperty("both").GetString());
        Assert.StartsWith("-----BEGIN CERTIFICATE-----", signed.GetProperty("certPem").GetString(), StringComparison.Ordinal);
        Assert.EndsWith(
            "10.0.0.1", AnswerPreview.Of(answer.GetProperty("msg").GetBytesFromBase64(), [], null).Answers[0], StringComparison.Ordinal);

        using Process servers = Start("server_discovery", Methods.WatchServers, new { }, token);
        using Process roots = Start("connect_ca", Methods.WatchRoots, new { }, token);
        Assert.Equal("{", await servers.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken));
        Assert.Equal("{", await roots.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken));
        await CallAsync("acl", Methods.Logout, new { token }, "");
        foreach ((Process stream, string field) in new[] { (servers, "\"address\": \"127."), (roots, "\"trustDomain\"") })
        {
            (string output, string error) = await EndAsync(stream);
            Assert.Contains(field, output, StringComparison.Ordinal);
            Assert.Contains("Code: Unauthenticated\n  Message: ACL not found", error, StringComparison.Ordinal);
        }
    }

    private static string Protos() => Repository.PathOf("api/Grpc/Protos");

    private static async Task<(string Output, string Error)> EndAsync(Process grpcurl)
    {
        string output = await grpcurl.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        return (output, await grpcurl.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken));
    }

    private async Task<JsonElement> CallAsync(string file, string method, object request, string token)
    {
        using Process grpcurl = Start(file, method, request, token);
        (string output, string error) = await EndAsync(grpcurl);
        Assert.True(error.Length == 0, $"{method}: {error}");
        return JsonDocument.Parse(output).RootElement;
    }

    private Process Start(string file, string method, object request, string token)
    {
        string[] arguments =
        [
            "-plaintext", "-max-time", "60", "-import-path", Protos(), "-proto", $"{file}.proto",
            "-H", $"x-consul-token: {token}", "-d", JsonSerializer.Serialize(request),
            $"{cluster.Follower.Address}:8502", $"hashicorp.consul.{method}",
        ];
        var start = new ProcessStartInfo("grpcurl", arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["no_proxy"] = start.Environment["NO_PROXY"] = "*";
        return Process.Start(start)!;
    }
}
