using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.AuthMethods;
using Praetor.Api.Http;
using Praetor.Api.Http.Acl;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>Bootstrap, replication status, and what endpoints answer while access control is off (acl 5, 5.1).</summary>
public sealed class BootstrapTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("acl-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task The_first_token_comes_once_until_the_reset_file_allows_another()
    {
        await using AclServer server = await AclServer.StartAsync(dataDirectory: _directory);
        await SetUpAsync(server.Server);
        JsonElement token = await server.JsonAsync("PUT", "/v1/acl/bootstrap");
        long index = server.Server.Runtime.Root.Acl.BootstrapIndex;
        Assert.StartsWith($"{{\"ID\":\"{AclServer.Id(2)}\",\"AccessorID\":\"{AclServer.Id(1)}\",\"SecretID\":\"{AclServer.Id(2)}\",\"Description\":\"Bootstrap Token (Global Management)\","
            + "\"Policies\":[{\"ID\":\"00000000-0000-0000-0000-000000000001\",\"Name\":\"global-management\"}],\"Local\":false,", token.GetRawText(), StringComparison.Ordinal);
        Assert.Equal("X2AgaFhnQGRhSSF/h0m6qpX1wj/HJWbyXcxkEM/5GrY=", token.GetProperty("Hash").GetString());

        string file = Path.Combine(_directory, "acl-bootstrap-reset");
        await server.AssertAsync($"PUT /v1/acl/bootstrap||403|=Permission denied: ACL bootstrap no longer allowed (reset index: {index})");
        File.WriteAllText(file, "99");
        await server.AssertAsync($"PUT /v1/acl/bootstrap||500|=Invalid bootstrap reset index (specified 99, reset index: {index})");
        Assert.True(File.Exists(file));
        File.WriteAllText(file, $"{index}\n");
        await server.AssertAsync($$"""PUT /v1/acl/bootstrap|{"BootstrapSecret": "{{AclServer.Id(2)}}"}|500|=Provided token cannot be used because a token with that secret already exists.""");
        Assert.False(File.Exists(file));
        File.WriteAllText(file, $"{index}");
        await server.AssertAsync("""PUT /v1/acl/bootstrap|{"BootstrapSecret": "aaaaaaaa-1111-1111-1111-111111111111"}|200|"ID":"aaaaaaaa-1111-1111-1111-111111111111",""");
        Assert.True(server.Server.Runtime.Root.Acl.BootstrapIndex > index);
    }

    [Theory]
    [InlineData('a', 200)]
    [InlineData('b', 403)]
    public async Task A_reset_that_a_follower_sends_again_gets_its_token_again_and_no_other_request_does(char second, int status)
    {
        await using AclServer server = await AclServer.StartAsync(dataDirectory: _directory);
        await SetUpAsync(server.Server);
        await server.JsonAsync("PUT", "/v1/acl/bootstrap");
        File.WriteAllText(Path.Combine(_directory, "acl-bootstrap-reset"), $"{server.Server.Runtime.Root.Acl.BootstrapIndex}");
        async Task<(int Status, string Body)> ResetAsync(char seed)
        {
            using var request = new HttpRequestMessage(HttpMethod.Put, "/v1/acl/bootstrap");
            request.Headers.Add(HeaderNames.BootstrapSeed, new string(seed, 64));
            using HttpResponseMessage answer = await server.Server.Client.SendAsync(request);
            return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync());
        }

        (int Status, string Body) lost = await ResetAsync('a'), again = await ResetAsync(second);

        Assert.Equal((200, status, status == 200), (lost.Status, again.Status, again.Body == lost.Body));
    }

    [Fact]
    public async Task An_early_request_does_not_take_the_place_of_the_configured_token()
    {
        var time = new ManualTime();
        await using AclServer server = await AclServer.StartAsync(time: time);
        Task<Reply> early = server.Server.SendAsync("PUT", "/v1/acl/bootstrap");
        await server.JsonAsync("GET", "/v1/acl/policies");

        using var end = new CancellationTokenSource();
        _ = new AclDuty(server.Server.Runtime, static () => "configured", time, NullLogger.Instance).RunAsync(end.Token);

        Assert.Equal(403, (await early).Status);
        await end.CancelAsync();
    }

    [Fact]
    public async Task Only_a_configured_token_that_is_created_after_the_bootstrap_is_logged()
    {
        var time = new ManualTime();
        await using AclServer server = await AclServer.StartAsync(time: time);

        Assert.Empty(await LogOfDutyAsync("first"));
        Assert.Empty(await LogOfDutyAsync("first"));
        Assert.Contains("initial_management does not exist", Assert.Single(await LogOfDutyAsync("deleted")), StringComparison.Ordinal);

        async Task<IReadOnlyCollection<string>> LogOfDutyAsync(string secret)
        {
            using var lines = new LogLines();
            using var end = new CancellationTokenSource();
            var finished = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var duty = new AclDuty(server.Server.Runtime, () => secret, time, lines.CreateLogger("acl"))
            {
                Finished = () => finished.TrySetResult(),
            };
            _ = duty.RunAsync(end.Token);
            await finished.Task;
            await end.CancelAsync();
            return lines.All;
        }
    }

    [Fact]
    public async Task Bad_requests_use_nothing_up()
    {
        await using AclServer server = await AclServer.StartAsync();
        await SetUpAsync(server.Server);
        await server.AssertAllAsync("""
            PUT /v1/acl/bootstrap|{"X": 1}|400|=Request decoding failed: json: unknown field "X"
            PUT /v1/acl/bootstrap|{"BootstrapSecret": "x"}|500|=uuid string is wrong length
            PUT /v1/acl/bootstrap|{"BootstrapSecret": "aaaaaaaa-1111-1111-1111-11111111111x"}|500|=uuid is improperly formatted
            PUT /v1/acl/bootstrap||200|"ID"
            GET /v1/acl/replication||200|={"Enabled":false,"Running":false,"SourceDatacenter":"","ReplicationType":"","ReplicatedIndex":0,"ReplicatedRoleIndex":0,"ReplicatedTokenIndex":0,"LastSuccess":"0001-01-01T00:00:00Z","LastError":"0001-01-01T00:00:00Z","LastErrorMessage":""}
            """);
    }

    [Fact]
    public async Task A_token_that_no_longer_exists_does_not_prevent_a_bootstrap()
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Callers = new RuledCallers(new Dictionary<string, string>()),
            Map = static (routes, _) => new AclEndpoints("extend-cache", "", Guid.NewGuid, new LoginMethods(TimeProvider.System)).Map(routes),
        });
        await server.Runtime.ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), CancellationToken.None);
        await SetUpAsync(server);

        Assert.Equal((403, "token does not exist: ACL not found"), await StatusAndBodyAsync("GET", "/v1/acl/token/self"));
        Assert.Equal((403, "ACL not found"), await StatusAndBodyAsync("GET", "/v1/acl/tokens"));
        Assert.Equal(200, (await StatusAndBodyAsync("GET", "/v1/acl/replication")).Status);
        Assert.Equal(200, (await StatusAndBodyAsync("PUT", "/v1/acl/bootstrap")).Status);

        async Task<(int Status, string Body)> StatusAndBodyAsync(string method, string target)
        {
            Reply reply = await server.SendAsync(method, target, null, ("X-Consul-Token", "gone"));
            return (reply.Status, reply.Body);
        }
    }

    [Theory]
    [InlineData("GET", "/v1/acl/tokens")]
    [InlineData("PUT", "/v1/acl/bootstrap")]
    [InlineData("POST", "/v1/acl/login")]
    [InlineData("POST", "/v1/internal/acl/authorize")]
    public async Task While_it_is_off_every_endpoint_says_so(string method, string target)
    {
        await using TestServer server = await TestServer.StartAsync();
        Reply reply = await server.SendAsync(method, target);
        Assert.Equal((401, "ACL support disabled"), (reply.Status, reply.Body));
    }

    private static ValueTask<CommandResult> SetUpAsync(TestServer server) => server.Runtime.ProposeAsync(
        new SetPolicy(AclPolicyRecord.Of(AclBuiltIn.GlobalReadOnly), AclWrite.Put).Encode(), CancellationToken.None);
}
