using Praetor.Core.State.Catalog;
using static Praetor.Tests.Http.Mesh.ReportedMesh;

namespace Praetor.Tests.Http.Mesh;

/// <summary>Explain and health confirm only what a proxy has received (mesh 14).</summary>
public sealed class ReceiptTests
{
    private const string Envoy = "'Connected':true,";
    private const string NoPlan = "'Problems':['plan: no leader'],'ProblemKinds':[{'Kind':'Plan','Length':4}],"
        + "'Upstreams':[{'Name':'local_app','Service':'db'}]";
    private const string Behind = "'BehindSince':'1970-01-01T00:45:00.5Z'";

    private readonly ReportedMesh _mesh = new();

    [Theory]
    [InlineData("")]
    [InlineData(Envoy)]
    public void A_deny_is_a_fact_once_the_proxy_reports_it(string kind)
    {
        _mesh.Report(Db, kind + _mesh.Present);
        _mesh.Intend("deny");
        Assert.Equal("unknown outdated pending", _mesh.Explain().Verdict);

        _mesh.Report(Db, kind + _mesh.Present);

        Assert.Equal("failing", _mesh.Explain().Verdict);
    }

    [Fact]
    public void An_allow_is_a_fact_once_the_proxy_reports_it()
    {
        _mesh.Intend("deny");
        _mesh.Report(Db, _mesh.Present);
        _mesh.Intend("allow");
        Assert.Equal("unknown pending unconfirmed", _mesh.Explain().Verdict);

        _mesh.Report(Db, _mesh.Present);

        Assert.Equal("well", _mesh.Explain().Verdict);
    }

    [Fact]
    public void The_hash_of_an_agent_that_denies_by_default_counts()
    {
        _mesh.Intend("deny");
        _mesh.Report(Db, $"'Intentions':['{_mesh.Access.Denying().Hash}']");
        Assert.Equal("failing", _mesh.Explain().Verdict);
    }

    [Theory]
    [InlineData("deny", "unknown instances outdated pending")]
    [InlineData("allow", "unknown instances unconfirmed")]
    public void A_proxy_that_listens_and_has_sent_no_report_proves_nothing(string action, string verdict)
    {
        _mesh.Intend(action);
        Assert.Equal(verdict, _mesh.Explain().Verdict);
        Assert.Matches("node-db-2/db-2 .*sends no report", _mesh.Explain().Obstacles);
    }

    [Theory]
    [InlineData(CheckStatus.Passing, "^unknown .*outdated")]
    [InlineData(CheckStatus.Critical, "^failing")]
    public void Failed_calls_of_one_caller_prove_no_deny_while_another_may_reach_a_silent_proxy(string otherCaller, string verdict)
    {
        _mesh.State.RegisterSidecar("web", 3, proxy: new() { Upstreams = [new() { DestinationName = "db", LocalBindPort = 9 }] });
        _mesh.CheckPort("web-3", otherCaller);
        _mesh.Intend("deny");

        _mesh.Report(Web, "'Upstreams':[{'Name':'db.default.dc1','Service':'db','Protocol':'tcp','CallsPerSecond':2,"
            + "'FailuresPerSecond':2,'Failing':'all','Cause':'connection'}]");

        Assert.Matches(verdict, _mesh.Explain().Verdict);
    }

    [Fact]
    public void Calls_that_work_speak_for_a_silent_proxy()
    {
        _mesh.Report(Web, Calls);
        Assert.Equal("well", _mesh.Explain().Verdict);
    }

    [Fact]
    public void A_proxy_whose_port_is_closed_is_no_doubt()
    {
        _mesh.State.RegisterSidecar("db", 3);
        _mesh.CheckPort("db-3", CheckStatus.Critical);
        _mesh.Intend("deny");
        _mesh.Report(Db, _mesh.Present);
        Assert.Equal("failing", _mesh.Explain().Verdict);
    }

    [Fact]
    public void An_unhealthy_instance_that_listens_is_a_doubt()
    {
        _mesh.State.RegisterSidecar("db", 3, CheckStatus.Critical);
        _mesh.CheckPort("db-3", CheckStatus.Passing);
        _mesh.Intend("deny");
        _mesh.Report(Db, _mesh.Present);
        Assert.Contains("node-db-3/db-3 may not be up to date", _mesh.Explain().Obstacles, StringComparison.Ordinal);
    }

    [Fact]
    public void A_native_service_has_no_proxy_to_doubt()
    {
        _mesh.Deregister(Db);
        _mesh.State.Register(new ServiceRecord { Id = "native", Name = "db", Port = 4, ConnectNative = true });
        _mesh.Intend("deny");
        Assert.Equal("failing", _mesh.Explain().Verdict);
    }

    [Fact]
    public void A_terminating_gateway_must_confirm_the_called_service()
    {
        _mesh.Deregister(Db);
        _mesh.State.Write("""{"Kind":"terminating-gateway","Name":"exit","Services":[{"Name":"db"}]}""");
        _mesh.State.Register(new ServiceRecord { Kind = ServiceKinds.TerminatingGateway, Id = "exit", Name = "exit", Port = 5 });
        _mesh.Intend("deny");
        _mesh.Report("exit", "'Intentions':['of-another']");
        Assert.Equal("unknown outdated pending", _mesh.Explain().Verdict);

        _mesh.Report("exit", $"'Intentions':['of-another','{_mesh.Access.Hash}']");

        Assert.Equal("failing", _mesh.Explain().Verdict);
    }

    [Fact]
    public void A_proxy_that_is_behind_is_named_with_the_time()
    {
        _mesh.Report(Db, $"{NoPlan},{Behind},{_mesh.Present}");
        _mesh.Intend("deny");
        Assert.Contains("node-db-2/db-2 is not up to date, so its old intentions may apply: it gets no new configuration "
            + "(behind since 1970-01-01T00:45:00Z)", _mesh.Explain().Obstacles, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("'Connected':false,")]
    public void A_refused_proxy_confirms_the_intentions_that_it_is_known_to_have(string kind)
    {
        _mesh.Intend("deny");
        _mesh.Report(Db, $"{kind}{Refusal("Watched")},{_mesh.Present}");
        Assert.Equal("failing", _mesh.Explain().Verdict);
    }

    [Theory]
    [InlineData("")]
    [InlineData("'Connected':false,")]
    public void A_refused_proxy_that_no_deny_reaches_is_named_with_the_time(string kind)
    {
        _mesh.Intend("deny");
        _mesh.Report(Db, $"{kind}{Refusal("None")},'Intentions':[]");

        (string verdict, string obstacles) = _mesh.Explain();

        Assert.Matches("^unknown .*outdated$", verdict);
        Assert.Contains("old intentions may apply: its token is refused since 1970-01-01T00:30:00Z", obstacles, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", CheckStatus.Passing)]
    [InlineData("", CheckStatus.Critical)]
    [InlineData("'Connected':false,", CheckStatus.Passing)]
    [InlineData("'Connected':false,", CheckStatus.Critical)]
    public void A_closed_proxy_is_shown_as_closed_whatever_its_check_says(string kind, string check)
    {
        const string Closed = "node-db-2/db-2 is closed because its token is refused since 1970-01-01T00:30:00Z";
        _mesh.Report(Db, $"{kind}{Refusal("Closed")},'Intentions':[]");
        _mesh.CheckPort(Db, check);

        Assert.Equal("failing", _mesh.Explain().Verdict);
        Assert.Contains(Closed, _mesh.Explain().Obstacles, StringComparison.Ordinal);
        Assert.Matches($"^outage: (the Envoy of )?{Closed}[^\n]*$", _mesh.Troubles());
    }

    [Fact]
    public void A_closed_sidecar_still_makes_calls()
    {
        _mesh.Report(Db, _mesh.Present);
        _mesh.Report(Web, Refusal("Closed"));
        Assert.Equal("degraded", _mesh.Explain().Verdict);
    }

    [Fact]
    public void A_frozen_caller_may_still_know_instances_that_are_gone()
    {
        _mesh.Report(Web, Refusal("Watched"));
        _mesh.Deregister(Db);
        Assert.Equal("unknown outdated", _mesh.Explain().Verdict);
    }

    [Fact]
    public void Health_calls_a_caller_refused_only_when_the_callee_has_the_deny()
    {
        _mesh.Report(Web, Calls);
        _mesh.Report(Db, _mesh.Present);
        _mesh.Intend("deny");
        Assert.Matches("^risk: node-web-1/web-1 may be admitted, although db does not allow web.*db-2 is not up to date", _mesh.Troubles());

        _mesh.Report(Db, _mesh.Present);

        Assert.StartsWith("outage: node-web-1/web-1 is refused, because db", _mesh.Troubles(), StringComparison.Ordinal);
    }

    [Fact]
    public void Health_names_a_caller_that_has_fallen_silent_with_its_token()
    {
        _mesh.CheckPort(Web, CheckStatus.Passing);
        _mesh.Report(Web, "", _mesh.NewToken("web"));
        _mesh.DeleteToken("web");
        _mesh.Pass(600);
        Assert.StartsWith("risk: node-web-1/web-1 is behind: its token is refused since about 1970-01-01T01:00:00Z",
            _mesh.Troubles(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData(Envoy)]
    public void Health_names_a_caller_that_is_behind(string kind)
    {
        _mesh.Report(Web, kind + Behind);
        Assert.Contains("web-1 gets no new configuration (behind since 1970-01-01T00:45:00Z)", _mesh.Troubles(), StringComparison.Ordinal);
    }
}
