using Praetor.Tests.Cli;

namespace Praetor.Tests.Host.Health;

/// <summary>What <c>health</c> makes of reports of proxies, and of answers that a sound cluster does not give.</summary>
public sealed class HealthAnswerTests
{
    private const string Live = "GET /v1/internal/ui/live";
    private const string Troubles = "GET /v1/internal/mesh/troubles";
    private const string Cluster = "event: cluster\ndata: {\"value\":{\"leader\":\"s1\",\"seesAll\":true}}\n\n";
    private const string NoChecks = "event: failing\ndata: {\"cols\":[],\"rows\":[]}\n\n";

    private const string Reports = """
        {"Troubles":[
          {"Service":"db","Harm":"outage","Text":"db seems to be down","Affected":1,"Total":1,"Callers":["db","web"]},
          {"Service":"mail","Harm":"outage","Text":"no instance","Affected":1,"Total":1},
          {"Service":"web","Harm":"risk","Text":"its certificate ends soon","Affected":2,"Total":2}],"More":0}
        """;

    [Fact]
    public async Task Reports_of_proxies_count_in_the_overview_unless_all_instances_are_in_maintenance()
    {
        await using FakeAgent agent = new FakeAgent().Answer(Troubles, Reports).Answer(Live,
            Overview("""["web",2,1,0,"Probe: slow"],["mail",1,0,1,"Maintenance: disk"],["\u0000east\u0000db",1,1,0,"Probe: full"]"""));

        Assert.Equal((2, """
            3 services need attention

            Trouble in the mesh
              db              at 1 of 1 proxy    db seems to be down (callers: web)
              web             0 of 2 ok          its certificate ends soon | Probe: slow

            Warnings
              db (peer east)  0 of 1 ok          Probe: full

            In maintenance
              mail            0 of 1 ok          Maintenance: disk

            """, ""), await RunAsync(agent));
        Assert.Equal(2, agent.Requests.Count);
    }

    [Fact]
    public async Task A_service_whose_checks_pass_fails_by_the_report_of_all_its_proxies()
    {
        await using FakeAgent agent = new FakeAgent().Answer(Troubles, Reports).Answer(Live, Cluster + """
            event: service:db
            data: {"cols":["id","node","service","address","port","checks"],"rows":[["db","n1","db","::1",5432,[]]]}
            """);

        Assert.Equal((2, """
            Service db: critical, 0 of 1 ok

            Proxies report
              db, at 1 of 1 proxy: db seems to be down (callers: web)

            critical  db  on n1  [::1]:5432

            """, ""), await RunAsync(agent, "service", "db"));
    }

    [Fact]
    public async Task Reports_that_cannot_be_read_are_named()
    {
        await using FakeAgent agent = new FakeAgent().Answer(Troubles, "busy", 500).Answer(Live, Overview(""));

        const string Error = "What proxies report is not known: Unexpected response code: 500 (busy)\n";
        Assert.Equal((0, "Nothing needs attention\n", Error), await RunAsync(agent));
    }

    [Fact]
    public async Task A_cluster_without_a_leader_is_critical()
    {
        await using FakeAgent agent = new FakeAgent().Answer(Live, Overview("").Replace("s1", "", StringComparison.Ordinal));

        (int code, string output, _) = await RunAsync(agent);

        Assert.Equal(2, code);
        Assert.StartsWith("There is no leader", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_leader_a_stale_request_follows()
    {
        await using FakeAgent agent = new FakeAgent().Answer(Live, "No cluster leader", 500);

        Assert.Equal(3, (await RunAsync(agent)).Code);
        Assert.Equal([false, true], agent.Requests.ConvertAll(static request => request.Contains("&stale&", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Causes_come_first_and_a_service_that_is_down_names_its_callers()
    {
        const string Row = """
            {"causes":[{"text":"3 of 3 nodes with rack=r7 are down","output":"gone",
            "services":["db","web"],"serviceCount":5,"downCount":1}],
            "services":[{"name":"db","callers":["web"],"callerCount":1,"dependents":1}],"moreCauses":2}
            """;
        await using FakeAgent agent = new FakeAgent().Answer(Troubles, "{}").Answer(Live, Cluster + NoChecks + $$"""
            event: overview
            data: {"cols":["id","overview"],"rows":[["overview",{{Row.ReplaceLineEndings("")}}]]}

            event: troubled
            data: {"cols":["name","instances","critical","why"],"rows":[["db",3,3,"gone"]]}
            """);

        Assert.Equal((2, """
            1 service needs attention

            Causes
              3 of 3 nodes with rack=r7 are down    down: db | partly down: web and 3 more | gone
              and 2 more

            Down
              db  0 of 3 ok    gone | called by web

            """, ""), await RunAsync(agent));
    }

    [Fact]
    public async Task Services_that_are_down_or_gone_come_in_the_order_of_their_ranks()
    {
        const string Row = """
            {"services":[{"name":"db","rank":1},{"name":"api","rank":2,"callers":["a","b"],"callerCount":2,"dependents":2}],
            "gone":[{"name":"mail","rank":3,"callers":["a"],"callerCount":1}]}
            """;
        await using FakeAgent agent = new FakeAgent().Answer(Troubles, "{}").Answer(Live, Cluster + NoChecks + $$"""
            event: overview
            data: {"cols":["id","overview"],"rows":[["overview",{{Row.ReplaceLineEndings("")}}]]}

            event: troubled
            data: {"cols":["name","instances","critical","why"],"rows":[["api",3,3,"no db"],["db",1,1,"full"]]}
            """);

        Assert.Equal((2, """
            3 services need attention

            Down
              db    0 of 1 ok      full
              api   0 of 3 ok      no db | called by a, b
              mail  no instance    Nothing is registered | called by a

            """, ""), await RunAsync(agent));
    }

    [Fact]
    public async Task A_service_that_is_gone_leaves_the_exit_code_while_no_call_fails()
    {
        await using FakeAgent agent = new FakeAgent().Answer(Troubles, "{}").Answer(Live, Cluster + NoChecks + """
            event: overview
            data: {"cols":["id","overview"],"rows":[["overview",{"gone":[{"name":"mail","rank":1,"callers":["a"],"callerCount":1}]}]]}

            event: troubled
            data: {"cols":["name"],"rows":[]}
            """);

        Assert.Equal((0, """
            1 service needs attention

            Down
              mail  no instance    Nothing is registered | called by a

            """, ""), await RunAsync(agent));
    }

    [Theory]
    [InlineData(Cluster + NoChecks)]
    [InlineData(Cluster + NoChecks + "event: troubled\ndata: {\"cols\":[")]
    public async Task An_answer_that_ends_early_is_an_error(string body)
    {
        await using FakeAgent agent = new FakeAgent().Answer(Live, body);

        Assert.Equal((3, "", "Error reading health: the agent's answer is incomplete\n"), await RunAsync(agent));
    }

    private static string Overview(string rows) => Cluster + NoChecks + $$"""
        event: overview
        data: {"cols":[],"rows":[]}

        event: troubled
        data: {"cols":["name","instances","warning","maintenance","why"],"rows":[{{rows}}]}
        """;

    private static async Task<(int Code, string Output, string Error)> RunAsync(FakeAgent agent, params string[] words)
    {
        var console = new TestConsole(("CONSUL_HTTP_ADDR", agent.Address));
        return (await console.RunAsync(["health", .. words]), console.Output, console.Error);
    }
}
