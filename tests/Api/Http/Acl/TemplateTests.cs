using System.Text.Json;
using Praetor.Core.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>Templated policies, and questions about one's own rights (acl 6, 5.8).</summary>
public sealed class TemplateTests
{
    [Fact]
    public async Task Templates_answer_as_the_reference_says()
    {
        await using AclServer server = await AclServer.StartAsync();
        JsonElement all = await server.JsonAsync("GET", "/v1/acl/templated-policies");
        Assert.Equal(["builtin/api-gateway", "builtin/dns", "builtin/node", "builtin/nomad-client", "builtin/nomad-server", "builtin/service"], all.EnumerateObject().Select(static template => template.Name));
        await server.AssertAllAsync($$"""
            GET /v1/acl/templated-policy/name/builtin/dns||200|={{all.GetProperty("builtin/dns").GetRawText()}}
            GET /v1/acl/templated-policy/name/||400|=Missing templated policy Name
            GET /v1/acl/templated-policy/name/x||400|=Invalid templated policy Name: x
            POST /v1/acl/templated-policy/preview/builtin/node||400|=Failed to decode request body: EOF
            POST /v1/acl/templated-policy/preview/x|null|400|=templated policy "x" does not exist
            POST /v1/acl/templated-policy/preview/builtin/node|{"name": "N"}|400|=validation error for templated policy: "builtin/node": node identity "N"  has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed
            POST /v1/acl/templated-policy/preview/builtin/node|{"name": "n"}|200|"Description":"synthetic policy generated from templated policy: builtin/node","Rules":"
            POST /v1/acl/templated-policy/preview/builtin/dns|null|200|"CreateIndex":0,"ModifyIndex":0}
            """);
    }

    [Fact]
    public async Task Callers_are_told_what_they_may_do()
    {
        Assert.True(AclRules.TryParse("""key_prefix "a/" { policy = "write" } key "a/x" { policy = "read" } operator = "read" """, out AclRules? rules, out _));
        await using AclServer server = await AclServer.StartAsync(new Caller("a", new Authorizer([new AclPolicy("", "", "", rules, [])], allowsByDefault: false)));
        await server.AssertAllAsync("""
            POST /v1/internal/acl/authorize|[]|200|=[]
            POST /v1/internal/acl/authorize|[{"Resource": "key", "Segment": "a/b", "Access": "write"}, {"Resource": "operator", "Access": "write"}]|200|=[{"Resource":"key","Segment":"a/b","Access":"write","Allow":true},{"Resource":"operator","Access":"write","Allow":false}]
            POST /v1/internal/acl/authorize|[{"Resource": "key", "Segment": "a/", "Access": "write-prefix"}]|200|"Allow":false
            POST /v1/internal/acl/authorize|[{"Resource": "key", "Segment": "a/b/", "Access": "write-prefix"}]|200|"Allow":true
            POST /v1/internal/acl/authorize|[{"Resource": "x", "Access": "read"}]|400|=Invalid ACL resource requested: "x"
            POST /v1/internal/acl/authorize|[{"Resource": "key", "Access": "foo"}]|400|=Invalid access level for key resource: foo
            POST /v1/internal/acl/authorize|[{"Resource": "node", "Access": "list"}]|400|=Invalid access level for node resource: list
            """);
        await server.AssertAsync($"POST /v1/internal/acl/authorize|[{string.Join(',', Enumerable.Repeat("{}", 65))}]|400|=Refusing to process more than 64 authorizations at once");
    }
}
