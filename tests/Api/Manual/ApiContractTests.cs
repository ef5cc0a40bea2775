using System.Text;
using Praetor.Tests.Support;

namespace Praetor.Tests.Manual;

/// <summary>The check that every answer of a test passes through.</summary>
public sealed class ApiContractTests
{
    [Theory]
    [InlineData("PUT /v1/session/create", 200, """{"ID":"a"}""", null)]
    [InlineData("PUT /v1/session/create", 200, """{"ID":"a","More":1}""", "body.More is not described")]
    [InlineData("PUT /v1/session/create", 200, """{"ID":1}""", "body.ID is integer, not string")]
    [InlineData("PUT /v1/session/create", 200, "{}", "body.ID is missing")]
    [InlineData("PUT /v1/session/create", 200, "", "the body is missing")]
    [InlineData("PUT /v1/session/create", 404, "", "the status is not described")]
    [InlineData("PUT /v1/agent/reload", 200, "true", "a body of the type 'application/json' is not described")]
    [InlineData("GET /v1/session/create", 200, "", "the operation is not described")]
    [InlineData("GET /v1/session/create", 405, "", null)]
    [InlineData("GET /v1/catalog/services", 200, """{"web":["a",null]}""", "body.*[] is null, not string")]
    [InlineData("PUT /v1/agent/service/register", 200, "", null)]
    [InlineData("GET /v1/config/mesh/mesh", 200, """{"Kind":"mesh","Port":1}""", "body.Port is not described")]
    [InlineData("GET /v1/config/mesh", 200, """{"Kind":"mesh"}""", "body is object, not array")]
    [InlineData("GET /v1/kv/a?keys", 200, """["a"]""", null)]
    [InlineData("GET /v1/kv/a/?recurse", 200, """["a"]""", "body[] is string, not object")]
    [InlineData("GET /v1/operator/raft/configuration", 200, """{"Servers":[],"Index":9223372036854775808}""",
        "body.Index is 9223372036854775808, which its format cannot hold")]
    public void An_answer_is_compared_with_its_description(string request, int status, string body, string? expected)
    {
        var reply = new Reply(status, [new("Content-Type", "application/json")], Encoding.UTF8.GetBytes(body));

        Assert.Equal(expected, ApiContract.Mismatch(request.Split(' ')[0], request.Split(' ')[1], reply)?.Split(": ", 2)[1]);
    }
}
