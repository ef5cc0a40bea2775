using System.Text;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Move;
using Praetor.Core.Doctor;
using Praetor.Tests.Cli;
using Praetor.Tests.Support;

namespace Praetor.Tests.Move;

/// <summary>The doctor in front of Consul (http-core 10.2).</summary>
public sealed class MoveDoctorTests
{
    [Fact]
    public void Obstacles_the_abort_and_the_next_step_are_findings()
    {
        List<Finding> found = FindingsOf("""
            {"Phase":"copying","Attempt":2,"Abort":"late","Next":"Go on.","Hosts":[{"Node":"a"},{"Node":"b"}],"Obstacles":[
             {"Subject":"a","Text":"Old."},{"Subject":"east","Text":"Peered."},{"Subject":"b","Text":"Old."}]}
            """);

        Assert.Equal(
            ["a,b|Old.", "|east: Peered.", "|Attempt 2 to switch was aborted: late",
                "|The move from Consul is not finished: its phase is copying."],
            found.Select(static each => $"{string.Join(',', each.Nodes)}|{each.Text}"));
        Assert.Equal("Go on.", found[^1].Remedy);
    }

    [Theory]
    [InlineData("none")]
    [InlineData("finished")]
    public void Without_a_running_move_there_is_no_finding(string phase) => Assert.Empty(FindingsOf($$"""{"Phase":"{{phase}}"}"""));

    [Theory]
    [InlineData(1, 4950)]
    [InlineData(5000, 4980)]
    public void What_does_not_fit_is_counted(int texts, int more)
    {
        string all = string.Join(',', Enumerable.Range(0, 5000)
            .Select(i => $$"""{"Node":"n{{i}}","Subject":"n{{i}}","Text":"{{i % texts}}"}"""));

        List<Finding> found = FindingsOf($$"""{"Phase":"none","Hosts":[{{all}}],"Obstacles":[{{all}}]}""");

        Assert.Equal($"Obstacles that are not shown: {more}.", found[^1].Text);
    }

    [Theory]
    [InlineData("-skip=backups", 1, "WARNING move\n  This agent runs in front of Consul, so only the move was examined.")]
    [InlineData("-skip=move", 0, "No findings.")]
    [InlineData("-datacenter=other", 3, "knows only the datacenter of the asked agent")]
    public async Task A_front_says_what_it_has_not_examined(string flag, int code, string text)
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Map = static (routes, _) => routes.Map("GET", "/v1/operator/doctor",
                static request => MoveDoctor.AnswerAsync(request, """{"Phase":"none"}"""u8.ToArray()), RouteRules.Public),
        });
        var console = new TestConsole(("CONSUL_HTTP_ADDR", server.EndPoint.ToString()));

        Assert.Equal(code, await console.RunAsync("doctor", flag));
        Assert.Contains(text, console.Output + console.Error, StringComparison.Ordinal);
    }

    private static List<Finding> FindingsOf(string status) => MoveDoctor.FindingsOf(Encoding.UTF8.GetBytes(status));
}
