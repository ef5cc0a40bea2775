using System.Security.Cryptography;
using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Datacenters;

/// <summary>
/// <c>cas</c> of ACL records and prepared queries (acl 5.9), at the leader, the follower and the client agent of a secondary datacenter.
/// </summary>
public sealed class RecordVersionTests(Secondary sites) : IClassFixture<Secondary>
{
    private const int Writers = 12;

    public static TheoryData<string> Kinds =>
        ["acl/token", "local", "acl/policy", "acl/role", "acl/auth-method", "acl/binding-rule", "query"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Of_many_writes_with_one_index_exactly_one_is_applied(string kind)
    {
        (string path, string fields) = await CreateAsync(kind);
        long index = await IndexOfAsync(path);

        Reply[] replies = await Task.WhenAll(Enumerable.Range(0, Writers).Select(writer =>
            sites.Agents[writer % sites.Agents.Count].SendAsync("PUT", $"{path}?cas={index}", BodyOf(fields, writer), Secondary.AsRoot)));

        Assert.Equal([200, .. Enumerable.Repeat(409, Writers - 1)], replies.Select(static reply => reply.Status).Order());
        int winner = Array.FindIndex(replies, static reply => reply.Status == 200);
        Assert.Contains($"writer-{winner}.", (await SendAsync("GET", path)).Body, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_deletion_needs_the_newest_index(string kind)
    {
        (string path, string fields) = await CreateAsync(kind);
        long old = await IndexOfAsync(path);
        await SendAsync("PUT", path, BodyOf(fields, 1));

        Reply outdated = await sites.Client.SendAsync("DELETE", $"{path}?cas={old}", header: Secondary.AsRoot);

        Assert.Equal(409, outdated.Status);
        await SendAsync("DELETE", $"{path}?cas={await IndexOfAsync(path)}");
    }

    [Fact]
    public async Task With_0_a_new_auth_method_replaces_none_of_its_name()
    {
        (_, string fields) = await CreateAsync("acl/auth-method");

        Reply reply = await sites.Client.SendAsync("PUT", "/v1/acl/auth-method?cas=0", BodyOf(fields, 1), Secondary.AsRoot);

        Assert.Equal((409, "The auth method exists already, and cas is 0"), (reply.Status, reply.Body));
    }

    [Fact]
    public async Task With_0_a_token_is_created_at_every_agent()
    {
        foreach (HostedAgent agent in sites.Agents)
            Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/acl/token?cas=0", """{"Local": true}""", Secondary.AsRoot)).Status);
    }

    [Fact]
    public async Task An_index_that_is_no_number_is_refused()
    {
        (string path, string fields) = await CreateAsync("acl/role");

        Assert.Equal(400, (await sites.Client.SendAsync("PUT", $"{path}?cas=new", BodyOf(fields, 1), Secondary.AsRoot)).Status);
    }

    [Theory]
    [InlineData("acl/token", "token", "-accessor-id", "-append-service-identity")]
    [InlineData("local", "token", "-accessor-id", "-append-service-identity")]
    [InlineData("acl/role", "role", "-id", "-service-identity")]
    public async Task Update_commands_that_run_at_once_all_succeed_and_keep_each_others_changes(
        string kind, string word, string idFlag, string addFlag)
    {
        (string path, _) = await CreateAsync(kind);
        string[] words = ["acl", word, "update", $"-token={Secondary.Secret}", $"{idFlag}={path.Split('/')[^1]}"];

        var runs = await Task.WhenAll(Enumerable.Range(0, 6).Select(writer => sites.Client.RunAsync([.. words, $"{addFlag}=web{writer}"])));

        Assert.All(runs, static run => Assert.Equal((0, ""), (run.Code, run.Error)));
        Assert.Equal(6, Parse(await SendAsync("GET", path)).GetProperty("ServiceIdentities").GetArrayLength());
    }

    private static JsonElement Parse(Reply reply) =>
        JsonDocument.Parse(reply.Bytes).RootElement is var json && json.ValueKind == JsonValueKind.Array ? json[0] : json;

    private static string BodyOf(string fields, int writer) => fields.Contains("\"Service\"", StringComparison.Ordinal)
        ? $$"""{"Name": "writer-{{writer}}.{{Guid.NewGuid()}}", {{fields}} }"""
        : $$"""{"Description": "writer-{{writer}}.", {{fields}} }""";

    /// <summary>Returns the path of a new object, and the fields that each update must repeat.</summary>
    private async Task<(string Path, string Fields)> CreateAsync(string kind)
    {
        string name = $"\"Name\": \"n{Guid.NewGuid():N}\"";
        string fields = kind switch
        {
            "acl/token" => "\"Local\": false",
            "local" => "\"Local\": true",
            "acl/auth-method" => $$"""{{name}}, "Type": "jwt", "Config": {"JWTValidationPubKeys": [{{PublicKey()}}]}""",
            "acl/binding-rule" => $$"""
                "AuthMethod": "{{(await CreateAsync("acl/auth-method")).Path.Split('/')[^1]}}", "BindType": "service", "BindName": "web"
                """,
            "query" => """ "Service": {"Service": "web"} """,
            _ => name,
        };
        string path = $"/v1/{(kind == "local" ? "acl/token" : kind)}";
        JsonElement made = Parse(await SendAsync(kind == "query" ? "POST" : "PUT", path, BodyOf(fields, writer: -1)));
        string idField = kind is "acl/token" or "local" ? "AccessorID" : kind == "acl/auth-method" ? "Name" : "ID";
        return ($"{path}/{made.GetProperty(idField).GetString()}", fields);
    }

    private static string PublicKey()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return JsonSerializer.Serialize(key.ExportSubjectPublicKeyInfoPem());
    }

    private async Task<long> IndexOfAsync(string path) => Parse(await SendAsync("GET", path)).GetProperty("ModifyIndex").GetInt64();

    private async Task<Reply> SendAsync(string method, string path, string? body = null)
    {
        Reply reply = await sites.Client.SendAsync(method, path, body, Secondary.AsRoot);
        Assert.True(reply.Status == 200, $"{path}: {reply.Status} {reply.Body}");
        return reply;
    }
}
