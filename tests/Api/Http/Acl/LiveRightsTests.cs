using System.Text.Json;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Reads;
using Praetor.Api.Http.Session;
using Praetor.Api.Http.Ui;
using Praetor.Api.Http.Watch;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>What happens to waiting requests and streams when rights change (acl 7).</summary>
public sealed class LiveRightsTests : IAsyncLifetime
{
    private const string Everything = """node_prefix "" { policy = "read" } session_prefix "" { policy = "write" } key_prefix "" { policy = "write" }""";
    private const string PolicyId = "22222222-2222-2222-2222-222222222222";
    private const string OtherPolicyId = "22222222-2222-2222-2222-222222222223";
    private const string RoleId = "44444444-4444-4444-4444-444444444444";
    private const string Accessor = "33333333-3333-3333-3333-333333333333";

    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        TestServer? server = null;
        _server = server = await TestServer.StartAsync(new TestServerOptions
        {
            Callers = new StateCallers(() => server!.Runtime.Root, "dc1", allowsByDefault: false, TimeProvider.System),
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                WatchEndpoints.Map(routes);
                UiEndpoints.Map(routes, IntentionDecision.Default("", aclAllows: false), []);
                new SessionEndpoints(TimeSpan.FromSeconds(10), Guid.NewGuid).Map(routes);
            },
        });
        await ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor));
        await AllowAsync(Everything);
        await ProposeAsync(new SetToken(new AclToken { AccessorId = Accessor, SecretId = "secret", PolicyIds = [PolicyId] }, AclWrite.Put));
        await ProposeAsync(new RegisterRequest { Node = new NodeRecord { Name = "n1", Address = "a", Datacenter = "dc1" } });
        Assert.Equal(200, (await SendAsync("PUT", "/v1/kv/a", "1")).Status);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("/v1/catalog/nodes?")]
    [InlineData("/v1/session/list?")]
    [InlineData("/v1/kv/a?")]
    [InlineData("/v1/kv/?recurse")]
    [InlineData("/v1/kv/?keys")]
    public async Task A_wait_ends_when_its_token_is_deleted(string target)
    {
        (_, Task<Reply> waiting) = await BeginWaitAsync(target);

        await ProposeAsync(new DeleteTokens([Accessor]));

        Reply reply = await waiting;
        Assert.Equal(403, reply.Status);
        Assert.EndsWith("ACL not found", reply.Body, StringComparison.Ordinal);
        Assert.Equal(0, _server.Runtime.Watches.Count);
    }

    [Theory]
    [InlineData("/v1/kv/a?", 403)]
    [InlineData("/v1/kv/?recurse", 404)]
    public async Task A_wait_for_keys_ends_without_them_when_its_policy_is_narrowed(string target, int status)
    {
        (_, Task<Reply> waiting) = await BeginWaitAsync(target);

        await AllowAsync("""key "other" { policy = "read" }""");

        Assert.Equal(status, (await waiting).Status);
    }

    [Theory]
    [InlineData("policy")]
    [InlineData("role")]
    [InlineData("token")]
    public async Task A_wait_ends_with_a_higher_index_when_its_rights_show_more(string changed)
    {
        await AllowAsync("");
        await ProposeAsync(new SetPolicy(new AclPolicyRecord { Id = OtherPolicyId, Name = "other", Rules = Everything }, AclWrite.Put));
        await ProposeAsync(new SetRole(new AclRole { Id = RoleId, Name = "role" }, AclWrite.Put));
        await GrantAsync([PolicyId], [RoleId]);
        (long index, Task<Reply> waiting) = await BeginWaitAsync("/v1/catalog/nodes?");

        await (changed switch
        {
            "policy" => AllowAsync(Everything),
            "role" => ProposeAsync(new SetRole(new AclRole { Id = RoleId, Name = "role", PolicyIds = [OtherPolicyId] }, AclWrite.Put)),
            _ => GrantAsync([OtherPolicyId], []),
        });

        Reply reply = await waiting;
        Assert.Contains("\"n1\"", reply.Body, StringComparison.Ordinal);
        Assert.InRange(reply.Index, index + 1, _server.Runtime.Root.ClientIndex);
    }

    [Fact]
    public async Task A_wait_goes_on_while_other_tokens_and_policies_are_written()
    {
        (_, Task<Reply> waiting) = await BeginWaitAsync("/v1/kv/a?raw");

        await ProposeAsync(new SetPolicy(new AclPolicyRecord { Id = OtherPolicyId, Name = "other", Rules = Everything }, AclWrite.Put));
        await ProposeAsync(new SetToken(new AclToken { AccessorId = RoleId, SecretId = "login" }, AclWrite.Put));
        await SendAsync("PUT", "/v1/kv/a", "2");

        Assert.Equal("2", (await waiting).Body);
    }

    [Fact]
    public void A_login_is_no_topic_of_a_wait()
    {
        StateRoot root = _server.Runtime.Root;
        var caller = new Caller(Accessor, Authorizer.Everything);

        WatchableQuery read = TokenBoundRead.Of(new KvEntryRead([1]), caller, root.Acl);

        Assert.Equal([WatchTopic.Named(WatchKind.Token, Accessor), WatchTopic.Table(WatchTable.AclPolicies)], read.FurtherTopics(root));
    }

    [Theory]
    [InlineData("type=keyprefix&prefix=")]
    [InlineData("type=key&key=a")]
    [InlineData("type=nodes")]
    public async Task A_stream_ends_with_its_token(string target)
    {
        using StreamReader events = await OpenAsync(target);
        await SkipToAsync(events, "event: state");

        await ProposeAsync(new DeleteTokens([Accessor]));

        Assert.DoesNotContain("event: ", await events.ReadToEndAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
        Assert.Equal(403, (await SendAsync("GET", $"/v1/watch?{target}")).Status);
    }

    [Fact]
    public async Task A_stream_shows_what_may_be_read_now()
    {
        await SendAsync("PUT", "/v1/kv/b", "1");
        using StreamReader events = await OpenAsync("type=keyprefix&prefix=");
        Assert.Equal(["a", "b"], await KeysAsync(events, "state"));

        await AllowAsync("""key_prefix "" { policy = "write" } key "b" { policy = "deny" }""");
        Assert.Equal(["a"], await KeysAsync(events, "resync"));

        await _server.Runtime.ProposeAsync(DeletionOf("b"u8), CancellationToken.None);
        await SendAsync("PUT", "/v1/kv/a", "2");
        Assert.Equal(["a"], await KeysAsync(events, "change"));
    }

    [Fact]
    public async Task A_stream_of_one_key_ends_with_the_right_to_it()
    {
        using StreamReader events = await OpenAsync("type=key&key=a");
        Assert.Equal(["a"], await KeysAsync(events, "state"));

        await AllowAsync("""key_prefix "" { policy = "write" } key "a" { policy = "deny" }""");

        Assert.DoesNotContain("event: ", await events.ReadToEndAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("policy")]
    [InlineData("role")]
    [InlineData("token")]
    public async Task Rows_of_the_ui_come_and_go_with_the_rights(string changed)
    {
        const string Web = """node_prefix "" { policy = "read" } service "web" { policy = "read" }""", Db = """service "db" { policy = "read" }""";
        await AllowAsync(Web);
        await ProposeAsync(new SetPolicy(new AclPolicyRecord { Id = OtherPolicyId, Name = "other", Rules = Db }, AclWrite.Put));
        await ProposeAsync(new SetRole(new AclRole { Id = RoleId, Name = "role" }, AclWrite.Put));
        await GrantAsync([PolicyId], [RoleId]);
        await RegisterAsync("web");
        await RegisterAsync("db");
        using StreamReader events = await OpenAsync("topic=services", "/v1/internal/ui/live");
        Assert.Equal("services: web", await NextOfUiAsync(events));

        Task SetAsync(bool hasDb) => changed switch
        {
            "policy" => AllowAsync(hasDb ? Web + Db : Web),
            "role" => ProposeAsync(new SetRole(new AclRole { Id = RoleId, Name = "role", PolicyIds = hasDb ? [OtherPolicyId] : [] }, AclWrite.Put)),
            _ => GrantAsync(hasDb ? [PolicyId, OtherPolicyId] : [PolicyId], []),
        };
        await SetAsync(hasDb: true);
        Assert.Equal("services: db web", await NextOfUiAsync(events));

        await SetAsync(hasDb: false);
        Assert.Equal("services: web", await NextOfUiAsync(events));
    }

    [Fact]
    public async Task A_topic_of_the_ui_that_is_denied_does_not_end_the_others_and_comes_back_with_the_right()
    {
        const string Services = """node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }""";
        await AllowAsync($$"""{{Services}} key "a" { policy = "read" }""");
        await ProposeAsync(new SetPolicy(new AclPolicyRecord { Id = OtherPolicyId, Name = "other", Rules = Services }, AclWrite.Put));
        using StreamReader events = await OpenAsync("topic=key:a&topic=services", "/v1/internal/ui/live");
        Assert.Equal("key:a: a", await NextOfUiAsync(events));
        Assert.Equal("services: ", await NextOfUiAsync(events));

        await GrantAsync([OtherPolicyId], []);
        Assert.StartsWith("denied: key:a Permission denied", await NextOfUiAsync(events), StringComparison.Ordinal);
        Assert.Equal("services: ", await NextOfUiAsync(events));
        await RegisterAsync("web");
        Assert.Equal("services: web", await NextOfUiAsync(events));

        await GrantAsync([PolicyId], []);
        Assert.Equal("key:a: a", await NextOfUiAsync(events));
    }

    [Fact]
    public async Task The_stream_of_the_ui_ends_with_its_token()
    {
        using StreamReader events = await OpenAsync("topic=services", "/v1/internal/ui/live");
        Assert.Equal("services: ", await NextOfUiAsync(events));

        await ProposeAsync(new DeleteTokens([Accessor]));

        Assert.DoesNotContain(": ", await events.ReadToEndAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
    }

    /// <summary>Returns when a blocking query waits.</summary>
    private async Task<(long Index, Task<Reply> Answer)> BeginWaitAsync(string target)
    {
        long index = (await SendAsync("GET", target)).Index;
        Task<Reply> waiting = SendAsync("GET", $"{target}&index={index}&wait=10m");
        await _server.WaitForWaitersAsync(1);
        return (index, waiting);
    }

    /// <summary>Topic and keys of the next rows. They have to come before a sign of life, which is sent when nothing has changed for a while.</summary>
    private static async Task<string> NextOfUiAsync(StreamReader events)
    {
        string line = "";
        while (!line.StartsWith("event: ", StringComparison.Ordinal))
        {
            Assert.DoesNotContain("nothing new", line, StringComparison.Ordinal);
            line = (await events.ReadLineAsync(TestContext.Current.CancellationToken))!;
        }

        JsonElement data = JsonDocument.Parse((await events.ReadLineAsync(TestContext.Current.CancellationToken))!["data: ".Length..]).RootElement;
        return $"{line["event: ".Length..]}: " + (data.TryGetProperty("rows", out JsonElement rows)
            ? string.Join(' ', rows.EnumerateArray().Select(static row => row[0].GetString()))
            : $"{data.GetProperty("topic")} {data.GetProperty("error")}");
    }

    private Task RegisterAsync(string service) =>
        ProposeAsync(new RegisterRequest { Node = new NodeRecord { Name = "n1", Address = "a", Datacenter = "dc1" }, Service = new ServiceRecord { Id = service, Name = service } });

    private Task GrantAsync(string[] policies, string[] roles) =>
        ProposeAsync(new SetToken(new AclToken { AccessorId = Accessor, SecretId = "secret", PolicyIds = policies, RoleIds = roles }, AclWrite.Put));

    private static CommandBuffer DeletionOf(ReadOnlySpan<byte> prefix) => new DeleteTree(prefix).Encode();

    private static async Task<string[]> KeysAsync(StreamReader events, string kind)
    {
        await SkipToAsync(events, $"event: {kind}");
        string data = (await events.ReadLineAsync(TestContext.Current.CancellationToken))!["data: ".Length..];
        return [.. JsonDocument.Parse(data).RootElement.EnumerateArray().Select(static entry => entry.GetProperty("Key").GetString()!)];
    }

    private static async Task SkipToAsync(StreamReader events, string wanted)
    {
        while (await events.ReadLineAsync(TestContext.Current.CancellationToken) is { } line && line != wanted)
            Assert.DoesNotContain("event: ", line, StringComparison.Ordinal);
    }

    private async Task<StreamReader> OpenAsync(string target, string path = "/v1/watch")
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{path}?{target}");
        request.Headers.Add("X-Consul-Token", "secret");
        HttpResponseMessage response = await _server.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, TestContext.Current.CancellationToken);
        Assert.True(response.IsSuccessStatusCode);
        return new StreamReader(await response.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken));
    }

    private Task<Reply> SendAsync(string method, string target, string? body = null) => _server.SendAsync(method, target, body, ("X-Consul-Token", "secret"));

    private Task AllowAsync(string rules) => ProposeAsync(new SetPolicy(new AclPolicyRecord { Id = PolicyId, Name = "policy", Rules = rules }, AclWrite.Put));

    private async Task ProposeAsync<T>(T command) where T : ICommand<T>
    {
        CommandResult result = await _server.Runtime.ProposeAsync(command.Encode(), CancellationToken.None);
        Assert.Null(result.Refusal);
    }
}
