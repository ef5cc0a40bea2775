using System.Text.Json.Nodes;
using Praetor.Tests.Cli;

namespace Praetor.Tests.Grpc.Proxyless;

/// <summary>The file that <c>connect grpc-bootstrap</c> prints (dataplane 2.6). With an address, it asks no agent.</summary>
public sealed class GrpcBootstrapCommandTests
{
    [Theory]
    [InlineData("127.0.0.1:8502", "127.0.0.1:8502", """[{"type":"insecure"}]""")]
    [InlineData("[::1]:8502", "[::1]:8502", """[{"type":"insecure"}]""")]
    [InlineData("unix://run/grpc.sock", "unix:///app/run/grpc.sock", """[{"type":"insecure"}]""")]
    [InlineData("https://localhost:8503", "localhost:8503", """[{"type":"tls","config":{}}]""")]
    public async Task The_address_decides_about_the_server_and_its_credentials(string address, string uri, string credentials)
    {
        JsonNode server = (await PrintAsync($"-grpc-addr={address}"))["xds_servers"]![0]!;
        Assert.Equal((uri, credentials), ((string?)server["server_uri"], server["channel_creds"]!.ToJsonString()));
    }

    [Fact]
    public async Task The_authority_is_named_by_its_whole_path()
    {
        JsonNode file = await PrintAsync("-grpc-addr=https://localhost:8503", "-grpc-ca-file=ca.pem");
        Assert.Equal("/app/ca.pem", (string?)file["xds_servers"]![0]!["channel_creds"]![0]!["config"]!["ca_certificate_file"]);
    }

    [Fact]
    public async Task A_client_is_told_to_keep_a_cluster_that_a_new_stream_lacks() => Assert.Equal(
        """["xds_v3","ignore_resource_deletion"]""",
        (await PrintAsync("-grpc-addr=127.0.0.1:8502"))["xds_servers"]![0]!["server_features"]!.ToJsonString());

    [Fact]
    public async Task The_node_has_the_name_and_the_token() => Assert.Equal(
        """{"id":"shop","locality":{},"metadata":{"x-consul-token":"secret"}}""",
        (await PrintAsync("-grpc-addr=127.0.0.1:8502", "-name=shop", "-token=secret"))["node"]!.ToJsonString());

    [Theory]
    [InlineData("-grpc-addr=nowhere", "Invalid gRPC address")]
    [InlineData("-grpc-addr=https://localhost:8503 -grpc-ca-path=all", "use -grpc-ca-file")]
    [InlineData("-grpc-addr=127.0.0.1:8502 -name=", "-name must not be empty")]
    [InlineData("-grpc-addr=127.0.0.1:8502 web", "Too many arguments")]
    public async Task Wrong_flags_print_no_file(string words, string error)
    {
        var console = new TestConsole();
        Assert.Equal((1, ""), (await console.RunAsync(["connect", "grpc-bootstrap", .. words.Split(' ')]), console.Output));
        Assert.Contains(error, console.Error, StringComparison.Ordinal);
    }

    private static async Task<JsonNode> PrintAsync(params string[] flags)
    {
        var console = new TestConsole { Directory = "/app" };
        Assert.Equal((0, ""), (await console.RunAsync(["connect", "grpc-bootstrap", .. flags]), console.Error));
        return JsonNode.Parse(console.Output)!;
    }
}
