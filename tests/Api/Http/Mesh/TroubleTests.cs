using System.Text;
using System.Text.Json;
using Praetor.Api.Cli.Commands.Connect;
using Praetor.Api.Cli.Commands.Connect.Probe;
using Praetor.Api.MeshTopics;
using Praetor.Tests.Cli;
using Praetor.Tests.Grpc.Ads;
using Praetor.Tests.Host.Proxies;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Mesh;

/// <summary>
/// How the leader judges scripted reports, asked through a client agent with ACLs (mesh 14). Each test has a caller with two proxies, a
/// and b, and a called service with two, c and d.
/// </summary>
[Slow]
public sealed class TroubleTests(EnvoyMesh mesh) : IClassFixture<EnvoyMesh>, IAsyncLifetime
{
    private const string Well = "'Upstreams':[{'Name':'DB.default.dc1','Service':'DB','Protocol':'tcp','CallsPerSecond':2}]";
    private const string Idle = "'Upstreams':[{'Name':'DB.default.dc1','Service':'DB','Protocol':'tcp'}]";
    private const string Fails = "'Upstreams':[{'Name':'DB.default.dc1','Service':'DB','Protocol':'tcp','CallsPerSecond':2,"
        + "'FailuresPerSecond':2,'Failing':'all','Cause':'errors','LastError':'closed'}]";
    private const string Down = "'Upstreams':[{'Name':'local_app','Service':'DB','Failing':'all','Cause':'local-service','LastError':'x'}]";
    private const string PortFails = "{'Name':'admin.port.DB.default.dc1','Service':'DB','CallsPerSecond':2,'FailuresPerSecond':2,"
        + "'Failing':'all','Cause':'instances'}";
    private const string NotKnown = "it is not known whether calls of WEB to DB arrive";
    private const string Taken = "'Problems':['listener DB:127.0.0.1:1: in use'],'ProblemKinds':[" + OfPort + "]";
    private const string OfPort = "{'Kind':'Bind','Subject':'DB:127.0.0.1:1'}";
    private const string Refuses = "'Connected':true,'Counts':[{'Type':'listeners','Refused':1}],'KeepsOld':";
    private const string Lacks = "'Connected':true,'Details':{'Problems':['its permission denies all']}";
    private const string Unsigned =
        "'Problems':['leaf/DB: Permission denied'],'ProblemKinds':[{'Kind':'Certificate','Subject':'leaf/DB','Token':true}]";

    private readonly string _node = EnvoyMesh.Fresh("node");
    private readonly string _web = EnvoyMesh.Fresh("web");
    private readonly string _db = EnvoyMesh.Fresh("db");

    public async ValueTask InitializeAsync()
    {
        string upstream = $"'Upstreams':[{{'DestinationName':'{_db}','LocalBindPort':1}}]";
        foreach (string id in (string[])["a", "b", "c", "d"])
        {
            string service = id is "a" or "b" ? _web : _db;
            await EnvoyMesh.CatalogAsync(mesh.Server, _node, "127.0.0.1", $"'Kind':'connect-proxy','ID':'{id}','Service':'{service}-proxy',"
                + $"'Port':1,'Proxy':{{ {(service == _web ? upstream + "," : "")} 'DestinationServiceName':'{service}'}}");
        }

        await mesh.Server.EntryAsync("service-intentions", _db, $"'Sources':[{{'Name':'{_web}','Action':'allow'}}]");
        await mesh.Client.UntilBodyAsync($"/v1/internal/mesh/explain?source={_web}&destination={_db}", "\"Verdict\":\"unknown\"");
    }

    public ValueTask DisposeAsync() => default;

    [Theory]
    [InlineData(Well, Well, "", "", 0, "WEB reaches DB", "")]
    [InlineData(Fails, Idle, "", "", 2, "WEB does not reach DB", "WEB errors outage 1/1 [WEB]")]
    [InlineData(Fails, Well, "", "", 3, "some calls of WEB to DB fail", "WEB errors partial 1/2 [WEB]")]
    [InlineData(Idle, Idle, Down, "", 3, "some calls of WEB to DB fail", "DB local-service partial 1/2 []")]
    [InlineData(Fails, Fails, Down, Down, 2, "WEB does not reach DB", "DB local-service outage 2/2 [WEB]")]
    [InlineData(Taken, "", "", "", 3, "some calls of WEB to DB fail", "WEB port partial 1/2 [WEB]")]
    [InlineData(Taken, Taken, "", "", 2, "WEB does not reach DB", "WEB port outage 2/2 [WEB]")]
    [InlineData("'Problems':['listener other:127.0.0.1:1: in use'],'ProblemKinds':[{'Kind':'Bind','Subject':'other:127.0.0.1:1'}]",
        "", "", "", 0, "WEB reaches DB", "WEB port partial 1/2 [WEB]")]
    [InlineData("", "", Unsigned, Unsigned, 2, "WEB does not reach DB", "DB token outage 2/2 []")]
    [InlineData("", "", Unsigned + ",'Certificates':{'leaf/DB':'2999-01-01T00:00:00Z'}", "", 3,
        "a proxy between WEB and DB has a problem, but no call is known to fail", "DB token risk 1/2 []")]
    [InlineData("'Problems':[1,{}],'Certificates':7,'Upstreams':[null,{'Name':2},{'Name':'x','Service':'y','CallsPerSecond':'z'}]",
        "'Upstreams':{}", "", "", 0, "WEB reaches DB", "")]
    public async Task The_verdict_and_the_overview_follow_the_reports(
        string a, string b, string c, string d, int code, string line, string all)
    {
        await ReportAsync(a, b, c, d);
        (int exitCode, string output, _) = await ExplainAsync();
        Assert.Equal((code, line, all), (exitCode, Neutral(output.Split('\n')[0]), await OverviewAsync("root")));
    }

    [Theory]
    [InlineData("'Upstreams':[" + PortFails + "]", "", "WEB does not reach DB", "a sees all calls to the port admin of DB fail")]
    [InlineData("'Upstreams':[" + PortFails + ",{'Name':'DB.default.dc1','Service':'DB'}]", "",
        "some calls of WEB to DB fail", "a sees all calls to the port admin of DB fail")]
    [InlineData("", "'Upstreams':[{'Name':'local_app_port_admin','Service':'DB','Failing':'all','Cause':'connection'}]",
        "some calls of WEB to DB fail", "c sees all calls to the port admin of its service fail")]
    public async Task Failed_calls_to_a_named_port_change_the_verdict_and_name_the_port(string a, string c, string line, string obstacle)
    {
        await ReportAsync(a, "", c);
        Assert.StartsWith($"{line}\nObstacles:\n   {_node}/{obstacle}", Neutral((await ExplainAsync()).Output), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_single_failed_call_is_named_as_one_and_is_no_outage()
    {
        await ReportAsync("'Upstreams':[{'Name':'DB.default.dc1','Service':'DB','CallsPerSecond':0.5,'FailuresPerSecond':0.5,"
            + "'Failing':'some','Cause':'errors','LastError':'time-out'}]", "", "");
        (int code, string output, _) = await ExplainAsync();
        Assert.StartsWith($"some calls of WEB to DB fail\nObstacles:\n   {_node}/a sees the only recent call to DB fail: time-out\n",
            Neutral(output), StringComparison.Ordinal);
        Assert.Equal((3, "WEB errors partial 1/1 [WEB]"), (code, await OverviewAsync("root")));
    }

    [Fact]
    public async Task Explain_leaves_out_the_unused_cluster_for_unknown_ports()
    {
        await ReportAsync("", "", "'Upstreams':[{'Name':'local_app_port_','Service':'DB'},{'Name':'local_app_port_a','Service':'DB'}]");
        string output = (await ExplainAsync()).Output;
        Assert.Contains("local_app_port_a:", output, StringComparison.Ordinal);
        Assert.DoesNotContain("local_app_port_:", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_probe_sends_no_DELETE_that_the_user_has_not_named()
    {
        string door = $"door-{_db}";
        await mesh.Server.EntryAsync("service-defaults", _db, "'Protocol':'http'");
        await mesh.Server.WriteAsync("/v1/catalog/register",
            $"{{'Node':'{_node}','SkipNodeUpdate':true,'Service':{{'Kind':'api-gateway','Service':'{door}','Port':1}} }}");
        await mesh.Server.EntryAsync("api-gateway", door, "'Listeners':[{'Name':'l','Port':1,'Protocol':'http'}]");
        await mesh.Server.EntryAsync("http-route", door, $"'Parents':[{{'Kind':'api-gateway','Name':'{door}'}}],"
            + $"'Rules':[{{'Matches':[{{'Method':'DELETE'}}],'Services':[{{'Name':'{_db}'}}]}}]");
        await mesh.Client.UntilBodyAsync($"/v1/internal/mesh/explain?source={door}&destination={_db}", "\"Method\":\"DELETE\"");

        (int code, _, string error) = await mesh.Client.RunAsync("connect", "explain", "-probe", door, _db);

        Assert.Equal((1, true), (code, error.Contains("the gateway's rule is for DELETE", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_good_report_counts_no_longer_when_its_token_is_deleted()
    {
        (string secret, string accessor) = await Grpc.Ads.EnvoyMesh.TokenAsync(mesh.Server, _web);
        await ReportAsync(null, null, "", "");
        await mesh.Client.WriteAsync($"/v1/internal/mesh/report/a?node={_node}", "{}", secret);

        await mesh.Server.WriteAsync($"/v1/acl/token/{accessor}", method: "DELETE");

        (int code, string output, _) = await ExplainAsync();
        Assert.Equal((3, true), (code, output.Contains("its token is deleted or has expired", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Readers_of_reports_get_no_hashes_of_intentions()
    {
        await ReportAsync("'Intentions':['digest']");
        await mesh.Client.WriteAsync($"/v1/internal/mesh/envoy/b?node={_node}", "{'Connected':true,'Intentions':['digest']}");
        Assert.DoesNotContain("digest", (await mesh.Client.GetAsync($"/v1/internal/mesh/live/{_web}")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_token_of_a_server_reports_a_refusal_through_a_client_agent()
    {
        string token = Guid.NewGuid().ToString();
        using var self = JsonDocument.Parse((await mesh.Server.GetAsync("/v1/agent/self")).Body);
        string server = self.RootElement.GetProperty("Config").GetProperty("NodeName").GetString()!;
        await mesh.Server.WriteAsync(
            "/v1/acl/token", $"{{'SecretID':'{token}','NodeIdentities':[{{'NodeName':'{server}','Datacenter':'dc1'}}]}}");

        await mesh.Client.WriteAsync($"/v1/internal/mesh/report/c?node={_node}", $"{{ {ReportedMesh.Refusal("Closed")} }}", token);

        Assert.Equal("DB token partial 1/2 []", await OverviewAsync("root"));
        Assert.Matches($"CRITICAL mesh.*\\n?.*is refused: .c. of .{_db}.", (await mesh.Client.RunAsync("doctor")).Output);
    }

    [Fact]
    public async Task The_second_line_admits_that_a_token_cannot_see_the_proxies()
    {
        string token = Guid.NewGuid().ToString();
        await mesh.Server.WriteAsync("/v1/acl/policy", $@"{{'Name':'{_web}','Rules':'service_prefix \'\' {{ policy = \'read\' }}'}}");
        await mesh.Server.WriteAsync("/v1/acl/token", $"{{'SecretID':'{token}','Policies':[{{'Name':'{_web}'}}]}}");

        string output = Neutral((await ExplainAsync($"-token={token}")).Output);
        Assert.StartsWith("WEB does not reach DB, as far as the token may read\n", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("true", 3, "has refused a part of its configuration (1 of 2 proxies)")]
    [InlineData("false", 0, "is not connected, so it learns of no change")]
    public async Task An_Envoys_refusal_counts_while_it_is_connected(string isConnected, int code, string obstacle)
    {
        await ReportAsync(null, "", "", "");
        await mesh.Client.WriteAsync(
            $"/v1/internal/mesh/envoy/a?node={_node}", $"{{'Connected':{isConnected},'Counts':[{{'Refused':1}}]}}");
        (int exitCode, string output, _) = await ExplainAsync();
        Assert.Equal((code, $"   the Envoy of {_node}/a {obstacle}"), (exitCode, output.Split('\n')[2]));
    }

    [Theory]
    [InlineData("deny", "c", Refuses + "'intentions'", 3, NotKnown)]
    [InlineData("deny", "c", "'Connected':true,'Counts':[{'Type':'listeners','Refused':1}]", 3, NotKnown)]
    [InlineData("deny", "c", "'Connected':true,'Counts':[{'Type':'listeners','Pending':1}]", 3, NotKnown)]
    [InlineData("deny", "c", "'Connected':true,'Counts':[{'Type':'routes','Pending':1}]", 3, NotKnown)]
    [InlineData("deny", "c", "'Connected':true,'Counts':[{'Type':'endpoints','Pending':1}]", 2, "WEB does not reach DB")]
    [InlineData("deny", "c",
        "'Connected':true,'Intentions':[],'Details':{'Problems':['plan: no leader'],'ProblemKinds':[{'Kind':'Plan'}]}", 3, NotKnown)]
    [InlineData("deny", "c", "'Connected':false", 3, NotKnown)]
    [InlineData("deny", "c", Refuses + "'others'", 2, "WEB does not reach DB")]
    [InlineData("deny", "c", Lacks, 2, "WEB does not reach DB")]
    [InlineData("deny", "a", "'Connected':false", 2, "WEB does not reach DB")]
    [InlineData("allow", "c", Lacks, 3, NotKnown)]
    [InlineData("allow", "a", Refuses + "'nothing'", 3, NotKnown)]
    [InlineData("allow", "c", Refuses + "'nothing','Details':{'Refused':[{'Type':'listeners','Name':'public_listener:1','Absent':true}]}",
        3, "some calls of WEB to DB fail")]
    public async Task The_state_decides_only_as_far_as_an_Envoy_has_it(string action, string id, string envoy, int code, string line)
    {
        await mesh.Server.EntryAsync("service-intentions", _db, $"'Sources':[{{'Name':'{_web}','Action':'{action}'}}]");
        await ReportAsync(id == "a" ? null : "", "", id == "c" ? null : "", "");
        await SendAsync($"envoy/{id}", envoy);
        Assert.Equal((code, line), await VerdictAsync());
    }

    [Fact]
    public async Task A_caller_without_a_stream_may_still_know_instances_that_are_gone()
    {
        await mesh.Client.WriteAsync($"/v1/internal/mesh/envoy/a?node={_node}", "{'Connected':false}");
        await ReportAsync(null, "");
        foreach (string id in (string[])["c", "d"])
            await mesh.Server.WriteAsync("/v1/catalog/deregister", $"{{'Node':'{_node}','ServiceID':'{id}'}}");
        Assert.Equal((3, NotKnown), await VerdictAsync());
    }

    [Theory]
    [InlineData(null, "passing", "DB configuration risk 1/1 []")]
    [InlineData(null, "critical", "DB proxy partial 1/2 []")]
    [InlineData("", "passing", "")]
    [InlineData("'Problems':['listener public_listener:1: in use'],'ProblemKinds':[{'Kind':'Bind','Subject':'public_listener:1'}]",
        "passing", "DB port partial 1/2 []; DB configuration risk 1/1 []")]
    public async Task An_Envoy_without_a_stream_is_a_trouble_while_it_may_hold_its_port(string? builtIn, string check, string all)
    {
        await CheckAsync($"'CheckID':'port','ServiceID':'c','Type':'tcp','Output':'dialed','Status':'{check}'");
        await ReportAsync(null, null, builtIn);
        await mesh.Client.WriteAsync($"/v1/internal/mesh/envoy/c?node={_node}", "{'Connected':false}");
        Assert.Equal(all, await OverviewAsync("root"));
    }

    [Theory]
    [InlineData("intention", 2, false, "unknown")]
    [InlineData("intention", 1, false, "failing")]
    [InlineData("sidecar", 1, false, "unknown")]
    [InlineData("sidecar", 1, true, "failing")]
    [InlineData("", 1, true, "unknown")]
    public void A_probe_decides_about_an_outdated_way_only_if_it_has_taken_it(string hop, int instances, bool isReal, string verdict)
    {
        string listed = string.Join(',', Enumerable.Repeat("{}", instances));
        using var answer = JsonDocument.Parse($$"""{"Verdict":"unknown","Doubts":["outdated"],"Parts":[{"Instances":[{{listed}}]}]}""");
        var explained = new ExplainedCall(answer.RootElement);
        explained.Revise(new ProbeResult(hop, "") { IsReal = isReal });
        Assert.Equal(verdict, explained.Verdict);
    }

    [Fact]
    public async Task Only_as_many_problems_count_as_a_proxy_can_send()
    {
        await ReportAsync($"'Problems':[{string.Concat(Enumerable.Repeat("'x',", 200))}'listener DB:127.0.0.1:1: in use'],"
            + $"'ProblemKinds':[{string.Concat(Enumerable.Repeat("{},", 200))}{OfPort}]");
        Assert.Equal("WEB configuration risk 1/1 []", await OverviewAsync("root"));
    }

    [Fact]
    public async Task An_edge_has_the_error_rate_of_all_its_proxies()
    {
        await ReportAsync(Fails, Well, "", "");
        foreach (string service in (string[])[_web, _db])
        {
            Assert.StartsWith("""
                [{"Source":"WEB","Destination":"DB","Protocol":"tcp","CallsPerSecond":4,"FailuresPerSecond":2,"ErrorPercent":50,
                """, Neutral((await mesh.Client.GetAsync($"/v1/internal/mesh/traffic/{service}")).Body), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_token_learns_nothing_about_services_that_it_may_not_read()
    {
        const string OfPorts = @"'Problems':['no sidecar of \'DB\' has a port named \'a\'','the port \'a\' of \'DB\' cannot be called']"
            + ",'ProblemKinds':[{'Kind':'NamedPort','Subject':'DB'},{'Kind':'NamedPort','Subject':'DB'}]";
        await ReportAsync($"{Fails},{OfPorts}", Taken, Down, Down);
        foreach ((string readable, string hidden) in new[] { (_web, _db), (_db, _web) })
        {
            string token = Guid.NewGuid().ToString();
            string rules = $@"service \'{readable}\' {{ policy = \'read\' }}\nnode_prefix \'\' {{ policy = \'read\' }}";
            await mesh.Server.WriteAsync("/v1/acl/policy", $"{{'Name':'{readable}','Rules':'{rules}'}}");
            await mesh.Server.WriteAsync("/v1/acl/token", $"{{'SecretID':'{token}','Policies':[{{'Name':'{readable}'}}]}}");

            string ofWeb = "WEB errors outage 1/1 []; WEB configuration risk 1/2 []";
            Assert.Equal(readable == _web ? ofWeb : "DB local-service outage 2/2 []", await OverviewAsync(token));
            foreach (string route in (string[])[$"traffic/{readable}", $"live/{readable}", "troubles", "calls"])
            {
                Reply seen = await mesh.Client.GetAsync($"/v1/internal/mesh/{route}?token={token}");
                Assert.Equal((200, false), (seen.Status, seen.Body.Contains(hidden, StringComparison.Ordinal)));
            }
        }
    }

    [Fact]
    public async Task Explain_shows_the_time_outs_of_the_route_that_the_request_takes()
    {
        await mesh.Server.EntryAsync("service-defaults", _db, "'Protocol':'http'");
        await ReportAsync("", "", "", "");
        await mesh.Server.EntryAsync("service-router", _db,
            "'Routes':[{'Match':{'HTTP':{'PathPrefix':'/slow'}},'Destination':{'RequestTimeout':'1m'}}]");

        Assert.Contains($"at {_web}, whole response: 1m0s (", (await ExplainAsync("-path=/slow")).Output, StringComparison.Ordinal);
        string usual = (await ExplainAsync()).Output;
        Assert.Contains($"Time-outs:\n   at {_web}, connect: 5s\n   at {_web}, head of the response: 15s (",
            usual, StringComparison.Ordinal);
        Assert.Contains($"at {_db}, idle: 5m0s (", usual, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, null, "", 3, NotKnown)]
    [InlineData("", "", null, 3, NotKnown)]
    [InlineData("", null, "", 0, "WEB reaches DB, as far as is known")]
    [InlineData(Well, "", null, 0, "WEB reaches DB")]
    public async Task No_report_is_no_proof_of_health(string? a, string? b, string? called, int code, string line)
    {
        await ReportAsync(a, b, called, called);
        Assert.Equal((code, line), await VerdictAsync());
    }

    [Theory]
    [InlineData(null, "critical", 3, "some calls of WEB to DB fail", "WEB proxy partial 1/2 []")]
    [InlineData(null, "passing", 0, "WEB reaches DB, as far as is known", "")]
    [InlineData("", "critical", 0, "WEB reaches DB", "")]
    public async Task The_check_of_its_port_speaks_for_a_proxy_without_a_report(string? a, string status, int code, string line, string all)
    {
        await CheckAsync($"'CheckID':'port','ServiceID':'a','Type':'tcp','Output':'dialed','Status':'{status}'");
        await ReportAsync(a, "", "", "");
        Assert.Equal(((code, line), all), (await VerdictAsync(), await OverviewAsync("root")));
    }

    [Fact]
    public async Task The_first_line_admits_that_failed_calls_of_an_Envoy_are_not_seen()
    {
        await ReportAsync(null, "", "", "");
        await mesh.Client.WriteAsync($"/v1/internal/mesh/envoy/a?node={_node}", "{'Connected':true}");
        (int code, string output, _) = await ExplainAsync();
        Assert.StartsWith("0 WEB reaches DB\nUnknown:  whether calls fail", $"{code} {Neutral(output)}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-header=X-Role: admin", 0, "WEB reaches DB")]
    [InlineData("-header=x-role: guest", 2, "WEB does not reach DB")]
    [InlineData("-path=/", 2, NotKnown)]
    [InlineData("-header=x-role", 1, "")]
    [InlineData("-header=x-role: a\r\nb: c", 1, "")]
    public async Task An_intention_that_asks_for_a_header_is_judged_by_the_given_one(string flag, int code, string line)
    {
        await mesh.Server.EntryAsync("service-defaults", _db, "'Protocol':'http'");
        await mesh.Server.EntryAsync("service-intentions", _db, $"'Sources':[{{'Name':'{_web}',"
            + "'Permissions':[{'Action':'allow','HTTP':{'Header':[{'Name':'x-role','Exact':'admin'}]}}]}]");
        await ReportAsync("", "", "", "");
        Assert.Equal((code, line), await VerdictAsync(flag));
    }

    [Theory]
    [InlineData(Well, "-format=pretty", NotKnown)]
    [InlineData(Well, "-path=/", "WEB does not reach DB")]
    [InlineData(Idle, "-format=pretty", "WEB does not reach DB")]
    public async Task A_denied_default_request_is_no_outage_while_other_calls_work(string report, string flag, string line)
    {
        await mesh.Server.EntryAsync("service-defaults", _db, "'Protocol':'http'");
        await mesh.Server.EntryAsync("service-intentions", _db,
            $"'Sources':[{{'Name':'{_web}','Permissions':[{{'Action':'allow','HTTP':{{'PathPrefix':'/api'}} }}]}}]");
        await ReportAsync(report, "", "", "");
        Assert.Equal((2, line), await VerdictAsync(flag));
    }

    [Theory]
    [InlineData("deny", "'Forbidden':'all'", "-format=pretty", "WEB does not reach DB")]
    [InlineData("deny", "'Forbidden':'all'", "-header=x-role: guest", "some calls of WEB to DB fail")]
    [InlineData("deny", "'Failing':'some'", "-header=x-role: admin", "WEB does not reach DB")]
    [InlineData("allow", "'Failing':'some','Forbidden':'some'", "-path=/", NotKnown)]
    public async Task Requests_denied_by_a_header_are_not_said_to_work_in_part(string action, string calls, string flag, string line)
    {
        await mesh.Server.EntryAsync("service-defaults", _db, "'Protocol':'http'");
        await mesh.Server.EntryAsync("service-intentions", _db, $"'Sources':[{{'Name':'{_web}','Permissions':["
            + $"{{'Action':'{action}','HTTP':{{'Header':[{{'Name':'x-role','Exact':'admin'}}]}} }},"
            + $"{{'Action':'{(action == "deny" ? "allow" : "deny")}','HTTP':{{'PathPrefix':'/'}} }}]}}]");
        await ReportAsync($"'Upstreams':[{{'Name':'DB.default.dc1','Service':'DB','CallsPerSecond':2,{calls} }}]", "", "", "");
        Assert.Equal(line, (await VerdictAsync(flag)).Line);
    }

    private async Task<(int Code, string Line)> VerdictAsync(string flag = "-path=/")
    {
        (int code, string output, _) = await ExplainAsync(flag);
        return (code, Neutral(output.Split('\n')[0]));
    }

    private async Task CheckAsync(string fields) =>
        await mesh.Server.WriteAsync("/v1/catalog/register", $"{{'Node':'{_node}','SkipNodeUpdate':true,'Check':{{ {fields} }} }}");

    private string Neutral(string text) => text.Replace(_web, "WEB", StringComparison.Ordinal).Replace(_db, "DB", StringComparison.Ordinal);

    /// <summary>The command waits for missing reports, and none will come.</summary>
    private async Task<(int Code, string Output, string Error)> ExplainAsync(string flag = "-path=/")
    {
        var console = new TestConsole(("CONSUL_HTTP_ADDR", $"{mesh.Client.Address}:8500")) { Time = new QuickTime(100) };
        return (await console.RunAsync("connect", "explain", flag, _web, _db), console.Output, console.Error);
    }

    private async Task ReportAsync(params string?[] reports)
    {
        for (int at = 0; at < reports.Length; at++)
        {
            if (reports[at]?.Replace("DB", _db, StringComparison.Ordinal) is { } report)
                await SendAsync($"report/{"abcd"[at]}", report);
        }
    }

    /// <summary>The report confirms the present intentions of the called service, unless it names others.</summary>
    private async Task SendAsync(string route, string members)
    {
        if (!members.Contains("'Intentions'", StringComparison.Ordinal))
        {
            Reply marks = await mesh.Server.GetAsync($"{GivenMarks.Path}c?subject=s{_db}");
            IEnumerable<string> hashes = GivenMarks.Read(Encoding.UTF8.GetBytes(marks.Body)).Digests.Keys;
            members = $"'Intentions':['{string.Join("','", hashes)}'],{members}".TrimEnd(',');
        }

        await mesh.Client.WriteAsync($"/v1/internal/mesh/{route}?node={_node}", $"{{ {members} }}");
    }

    private async Task<string> OverviewAsync(string token)
    {
        using var overview = JsonDocument.Parse((await mesh.Client.GetAsync($"/v1/internal/mesh/troubles?token={token}")).Body);
        return Neutral(string.Join("; ", overview.RootElement.GetProperty("Troubles").EnumerateArray()
            .Where(each => each.GetProperty("Node").GetString() == _node)
            .Select(static each => $"{each.GetProperty("Service")} {each.GetProperty("Cause")} {each.GetProperty("Harm")} "
                + $"{each.GetProperty("Affected")}/{each.GetProperty("Total")} "
                + $"[{string.Join(',', each.GetProperty("Callers").EnumerateArray())}]")));
    }
}
