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
    public void Only_the_text_names_the_service() =>
        Assert.Equal(2, Json(ProxyProblem.OfCalls("billing", "why")).Split("billing").Length);

    [Theory]
    [InlineData("7", ProblemKind.Configuration)]
    [InlineData("""[{},{"Kind":"OfANewerRelease"}]""", ProblemKind.Configuration)]
    [InlineData("""[null,{"Kind":"Plan","Start":1e30,"Length":-4}]""", ProblemKind.Plan)]
    public void Malformed_kinds_lose_no_problem(string kinds, ProblemKind kind) =>
        Assert.Equal([new("plan: x", kind)], Read($$"""{"Problems":[1,"plan: x"],"ProblemKinds":{{kinds}}}"""));

    private static ProxyProblem[] Read(string json) =>
        [.. ProblemJson.Read((SortedList<string, object?>)new GoJsonReader(Encoding.UTF8.GetBytes(json)).ReadAny()!)];

    private static string Json(ProxyProblem problem) => CompactJson.Of(json =>
    {
        json.BeginObject();
        ProblemJson.Write(json, [problem]);
        json.EndObject();
    });
}
