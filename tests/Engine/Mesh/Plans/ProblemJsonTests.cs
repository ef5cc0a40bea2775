using System.Text;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Proxies;

namespace Praetor.Tests.Mesh.Plans;

public sealed class ProblemJsonTests
{
    [Theory]
    [InlineData("db is out of reach")]
    [InlineData("listener x: words that suggest another kind")]
    public void Kind_and_subject_arrive_whatever_the_text_says(string text)
    {
        var problem = new ProxyProblem(text, ProblemKind.Calls, "db") { IsOfToken = true };
        Assert.Equal([problem], Read(Json(problem)));
    }

    [Fact]
    public void Only_the_text_names_the_service_because_an_older_leader_hides_nothing_else() =>
        Assert.Equal(2, Json(ProxyProblem.OfCalls("billing", "why")).Split("billing").Length);

    [Theory]
    [InlineData("calls to \"db\" fail: the proxy's token lacks permission 'service:read' on \"db\"", ProblemKind.Calls, "db", true)]
    [InlineData("no sidecar of \"db\" has a port named \"a\"", ProblemKind.NamedPort, "db", false)]
    [InlineData("the port \"a\" of \"db\" cannot be called: why", ProblemKind.NamedPort, "db", false)]
    [InlineData("listener db:127.0.0.1:1: in use", ProblemKind.Bind, "db:127.0.0.1:1", false)]
    [InlineData("listener a stays closed: why", ProblemKind.ClosedListener, "", false)]
    [InlineData("leaf/web: Permission denied", ProblemKind.Certificate, "leaf/web", true)]
    [InlineData("protocol mismatch at a:1: why", ProblemKind.Protocol, "", false)]
    [InlineData("plan: ACL not found", ProblemKind.Plan, "", true)]
    [InlineData("", ProblemKind.Configuration, "", false)]
    public void The_texts_of_an_older_release_get_their_kinds(string text, ProblemKind kind, string subject, bool isOfToken) =>
        Assert.Equal(new ProxyProblem(text, kind, subject) { IsOfToken = isOfToken }, ProblemJson.OfOlderRelease(text));

    [Theory]
    [InlineData("7")]
    [InlineData("""[{},{"Kind":"OfANewerRelease"}]""")]
    [InlineData("""[null,{"Kind":"Plan","Start":1e30,"Length":-4}]""")]
    public void Malformed_kinds_lose_no_problem(string kinds) =>
        Assert.Equal([new("plan: x", ProblemKind.Plan)], Read($$"""{"Problems":[1,"plan: x"],"ProblemKinds":{{kinds}}}"""));

    private static ProxyProblem[] Read(string json) =>
        [.. ProblemJson.Read((SortedList<string, object?>)new GoJsonReader(Encoding.UTF8.GetBytes(json)).ReadAny()!)];

    private static string Json(ProxyProblem problem) => CompactJson.Of(json =>
    {
        json.BeginObject();
        ProblemJson.Write(json, [problem]);
        json.EndObject();
    });
}
