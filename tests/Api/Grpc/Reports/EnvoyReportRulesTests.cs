using System.Text;
using Praetor.Api.Http.Mesh;
using Praetor.Core.Json;
using Praetor.Runtime;
using Praetor.Tests.Cli;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Reports;

/// <summary>What the leader shows of a report about an Envoy, and what <c>connect explain</c> makes of it (mesh 14).</summary>
public sealed class EnvoyReportRulesTests
{
    private const string Web = "service 'web' { policy = 'read' } ";
    private const string Owner = "service 'web' { policy = 'write' } ";
    private const string All = "service_prefix '' { policy = 'read' } node_prefix '' { policy = 'read' }";

    [Theory]
    [InlineData(Web, false)]
    [InlineData(Owner, false)]
    [InlineData(Web + "service 'db' { policy = 'read' }", true)]
    [InlineData(All, true)]
    [InlineData(All + "service 'db' { policy = 'deny' }", false)]
    public void Names_and_words_need_the_right_to_read_all_that_the_proxy_calls(string rules, bool isShown)
    {
        string shown = Shown(new FakeEnvoy().Refuses("cannot bind").Report(), rules);
        Assert.Equal((isShown, isShown), (Has(shown, "db"), Has(shown, "cannot bind")));
        Assert.Contains("\"Refused\":1", shown, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Web, false)]
    [InlineData(Owner, true)]
    [InlineData(All, true)]
    public void Without_clusters_the_cause_is_shown_to_the_owner_and_to_readers_of_all(string rules, bool isShown) =>
        Assert.Equal(isShown, Has(Shown(new FakeEnvoy { State = [], EndCause = "broken" }.Report(), rules), "broken"));

    [Theory]
    [InlineData(Web, false)]
    [InlineData(Web + "node 'a1' { policy = 'read' }", true)]
    public void The_agent_is_named_to_readers_of_its_node(string rules, bool isShown) =>
        Assert.Equal(isShown, Has(Shown(new FakeEnvoy().Report(), rules), "a1"));

    [Theory]
    [InlineData(150, true)]
    [InlineData(151, false)]
    public void An_Envoy_whose_agent_is_silent_does_not_count_as_connected(int seconds, bool isConnected) =>
        Assert.Equal(isConnected, Has(Shown(new FakeEnvoy().Report(), All, seconds), "\"Connected\":true"));

    [Theory]
    [InlineData("a1", 0, "", 1, true)]
    [InlineData("a2", 1, null, 1, true)]
    [InlineData("a2", -1, null, 1, false)]
    [InlineData("a2", -1, "", 1, false)]
    [InlineData("a2", -1, null, 151, true)]
    public void The_agent_that_an_Envoy_has_left_does_not_replace_the_report_of_the_next(
        string agent, int since, string? end, int arrival, bool replaces)
    {
        var other = new FakeEnvoy { Since = DateTimeOffset.UnixEpoch.AddSeconds(since), EndCause = end };
        Assert.Equal(replaces, EnvoyReportRules.Replaces(Kept(other.Report(agent), arrival), Kept(new FakeEnvoy().Report())));
    }

    [Fact]
    public async Task Explain_shows_what_an_Envoy_has_refused()
    {
        FakeEnvoy envoy = new FakeEnvoy { Problems = ["listener x is left out"] }.Refuses("cannot bind");
        Assert.Equal("""
            web reaches db
            Proxy n1/web-proxy
               Envoy 1.35.2 is connected to agent a1 since 1970-01-01T00:00:00Z
               problem: listener x is left out
               clusters: 2 accepted
                  accepted: db.default.dc1, local_app
               listeners: 1 refused
                  refused db:127.0.0.1:9191: cannot bind

            """, await ExplainAsync(Shown(envoy.Report(), All)));
    }

    [Fact]
    public async Task Explain_says_what_is_hidden() => Assert.EndsWith(
        "an agent since 1970-01-01T00:00:00Z\n   clusters: 2 accepted\n"
        + "   names and causes are hidden: this token may not read all services that it calls\n",
        await ExplainAsync(Shown(new FakeEnvoy().Report(), Web)), StringComparison.Ordinal);

    [Fact]
    public async Task A_report_of_any_shape_is_shown_without_control_characters()
    {
        byte[] odd = Encoding.UTF8.GetBytes("""
            {"Version":"\u001b[2J","Agent":1,"Services":3,"Counts":[7,{"Type":"\u001b","Refused":1,"Accepted":"x"}],
            "Details":{"EndCause":"\u001b","Problems":[{},"\u001b"],"Refused":[null,{"Type":"\u001b","Words":"\u009b"}]}}
            """);
        string output = await ExplainAsync(Shown(odd, All));
        Assert.Contains("Envoy [2J is not connected", output, StringComparison.Ordinal);
        Assert.DoesNotContain(output, static each => char.IsControl(each) && each != '\n');
    }

    private static bool Has(string text, string part) => text.Contains(part, StringComparison.Ordinal);

    private static ProxyReport Kept(byte[] report, int seconds = 0) =>
        new("n1", "web-proxy", "web", "accessor", report, After(seconds));

    private static Moment After(int seconds) => new Moment(DateTimeOffset.UnixEpoch, default) + TimeSpan.FromSeconds(seconds);

    private static string Shown(byte[] report, string rules, int seconds = 0)
    {
        var callers = new RuledCallers(new Dictionary<string, string> { ["reader"] = rules.Replace('\'', '"') });
        Moment now = After(seconds);
        return CompactJson.Of(json => json.Any(EnvoyReportRules.Shown(Kept(report), callers.CallerOf("reader")!.Authorizer, now)));
    }

    private static async Task<string> ExplainAsync(string envoy)
    {
        await using FakeAgent agent = new FakeAgent()
            .Answer("GET /v1/internal/mesh/explain", """{"Source":"web","Destination":"db","Arrives":true,"Obstacles":[]}""")
            .Answer("GET /v1/internal/mesh/live/web", $$"""[{"Node":"n1","ID":"web-proxy","Envoy":{{envoy}} }]""");
        var console = new TestConsole(("CONSUL_HTTP_ADDR", agent.Address));
        Assert.Equal(0, await console.RunAsync("connect", "explain", "web", "db"));
        return console.Output;
    }
}
