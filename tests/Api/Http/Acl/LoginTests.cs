using System.Text.Json;
using Praetor.Core.State;
using Praetor.Tests.AuthMethods;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>Login and logout (acl 5.7).</summary>
public class LoginTests
{
    private static async Task<AclServer> StartAsync(string nameFormat = "")
    {
        AclServer server = await AclServer.StartAsync(time: new ManualTime());
        if (nameFormat.Length > 0)
            await server.Server.Runtime.ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), CancellationToken.None);
        string method = JsonSerializer.Serialize(new
        {
            Name = "j",
            Type = "jwt",
            MaxTokenTTL = "5m",
            TokenNameFormat = nameFormat,
            Config = new { JWTValidationPubKeys = new[] { TestTokens.PublicPem }, ClaimMappings = new Dictionary<string, string> { ["team"] = "team" } },
        });
        await server.JsonAsync("PUT", "/v1/acl/auth-method", method);
        await server.JsonAsync("PUT", "/v1/acl/binding-rule", """{"AuthMethod":"j","Selector":"value.team==web","BindType":"service","BindName":"${value.team}-api"}""");
        return server;
    }

    private static string Login(string team, string meta = "") =>
        $$"""{"AuthMethod":"j","BearerToken":"{{TestTokens.Sign(TestTokens.Claims($"\"team\":\"{team}\""))}}"{{meta}}}""";

    [Fact]
    public async Task A_login_answers_with_a_token_that_has_what_the_binding_rules_give()
    {
        await using AclServer server = await StartAsync();

        JsonElement token = await server.JsonAsync("POST", "/v1/acl/login", Login("web", ""","Meta":{"pod":"p1","app":"a"}"""));

        Assert.Equal("web-api", token.GetProperty("ServiceIdentities")[0].GetProperty("ServiceName").GetString());
        Assert.Equal(("""token created via login: {"app":"a","pod":"p1"}""", "j", true), (token.GetProperty("Description").GetString(), token.GetProperty("AuthMethod").GetString(), token.GetProperty("Local").GetBoolean()));
        Assert.Equal(TimeSpan.FromMinutes(5), token.GetProperty("ExpirationTime").GetDateTimeOffset() - token.GetProperty("CreateTime").GetDateTimeOffset());
        Assert.Equal(36, token.GetProperty("SecretID").GetString()!.Length);
    }

    [Theory]
    [InlineData("""{"AuthMethod":"none","BearerToken":"x"}""", 403, "ACL not found: auth method \"none\" not found")]
    [InlineData("""{"AuthMethod":"j","BearerToken":""}""", 500, "missing jwt")]
    [InlineData("""{"Nope":1}""", 400, "Failed to decode request body: json: unknown field \"Nope\"")]
    public async Task A_login_that_proves_nothing_is_refused(string body, int status, string text)
    {
        await using AclServer server = await StartAsync();

        Reply reply = await server.Server.SendAsync("POST", "/v1/acl/login", body);

        Assert.Equal((status, text), (reply.Status, reply.Body));
    }

    [Fact]
    public async Task A_token_is_named_by_the_format_of_its_auth_method_and_keeps_the_name_in_an_update()
    {
        await using AclServer server = await StartAsync("${auth_method_type}-${auth_method_name}-${value.team}");

        JsonElement token = await server.JsonAsync("POST", "/v1/acl/login", Login("web"));
        JsonElement updated = await server.JsonAsync("PUT", $"/v1/acl/token/{token.GetProperty("AccessorID")}", """{"Local":true}""");

        Assert.Matches(@"^jwt-j-web-\d+$", token.GetProperty("Name").GetString());
        Assert.Equal(token.GetProperty("Name").GetString(), updated.GetProperty("Name").GetString());
    }

    [Fact]
    public async Task Without_a_format_a_token_has_no_name()
    {
        await using AclServer server = await StartAsync();

        Assert.False((await server.JsonAsync("POST", "/v1/acl/login", Login("web"))).TryGetProperty("Name", out _));
    }

    [Fact]
    public async Task A_format_with_an_unknown_variable_is_refused()
    {
        await using AclServer server = await StartAsync("x");
        string stored = (await server.JsonAsync("GET", "/v1/acl/auth-method/j")).GetRawText();

        Reply reply = await server.Server.SendAsync("PUT", "/v1/acl/auth-method/j", stored.Replace("\"x\"", "\"${value.other}\""));

        Assert.StartsWith("Invalid Auth Method: TokenNameFormat is invalid: ", reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_login_that_no_rule_binds_is_refused()
    {
        await using AclServer server = await StartAsync();

        Reply reply = await server.Server.SendAsync("POST", "/v1/acl/login", Login("other"));

        Assert.Equal((403, "Permission denied"), (reply.Status, reply.Body));
    }

    [Fact]
    public async Task A_logout_deletes_a_token_from_a_login_and_no_other_one()
    {
        await using AclServer server = await StartAsync();
        string secret = (await server.JsonAsync("POST", "/v1/acl/login", Login("web"))).GetProperty("SecretID").GetString()!;
        string ordinary = (await server.JsonAsync("PUT", "/v1/acl/token", "{}")).GetProperty("SecretID").GetString()!;
        Task<Reply> LogoutAsync(string token) => server.Server.SendAsync("POST", "/v1/acl/logout", "", ("X-Consul-Token", token));

        Reply refused = await LogoutAsync(ordinary);
        Assert.Equal((403, "Permission denied: token wasn't created via login"), (refused.Status, refused.Body));
        Assert.Equal("true", (await LogoutAsync(secret)).Body);
        Reply again = await LogoutAsync(secret);
        Assert.Equal((403, "ACL not found"), (again.Status, again.Body));
        Assert.Equal(401, (await server.Server.SendAsync("POST", "/v1/acl/logout", "")).Status);
    }

    [Theory]
    [InlineData("web", """{"Matches":true,"BindType":"service","BindName":"web-api","Exists":true}""", """{"Matches":true,"BindType":"service","BindName":"web","Exists":true}""")]
    [InlineData("a/b", """{"Matches":false}""", """{"Matches":true,"Refusal":"invalid bind name: \"a/b\""}""")]
    public async Task What_a_login_would_get_is_told_without_a_login(string team, string first, string last)
    {
        await using AclServer server = await StartAsync();
        await server.JsonAsync("PUT", "/v1/acl/binding-rule", """{"AuthMethod":"j","BindType":"role","BindName":"none"}""");
        await server.JsonAsync("PUT", "/v1/acl/binding-rule", """{"AuthMethod":"j","BindType":"service","BindName":"${value.team}"}""");

        Reply reply = await server.Server.SendAsync("POST", "/v1/acl/login/explain", $$"""{"AuthMethod":"j","Claims":{{TestTokens.Claims($"\"team\":\"{team}\"")}}}""");

        string rules = string.Join(',', new[] { first, """{"Matches":true,"BindType":"role","BindName":"none","Exists":false}""", last }.Select(static (rule, i) => $$"""{"ID":"{{AclServer.Id(i + 1)}}",{{rule[1..]}}"""));
        Assert.Equal($$$"""{"Fields":{"value.team":["{{{team}}}"]},"Rules":[{{{rules}}}],"More":false}""", reply.Body);
        Assert.Empty((await server.JsonAsync("GET", "/v1/acl/tokens")).EnumerateArray());
    }

    [Theory]
    [InlineData("""{"AuthMethod":"none"}""", 404, "Requested auth method does not exist: ACL not found")]
    [InlineData("""{"AuthMethod":"j","Claims":[]}""", 400, "error parsing token: the claims are not a JSON object")]
    [InlineData("""{"Token":"x"}""", 400, "Failed to decode request body: json: unknown field \"Token\"")]
    public async Task What_is_no_login_is_not_explained(string body, int status, string text)
    {
        await using AclServer server = await StartAsync();

        Reply reply = await server.Server.SendAsync("POST", "/v1/acl/login/explain", body);

        Assert.Equal((status, text), (reply.Status, reply.Body));
    }
}
