using Praetor.Core.Doctor;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Acl;
using static Praetor.Tests.Http.Mesh.ReportedMesh;

namespace Praetor.Tests.Http.Mesh;

/// <summary>What the leader tells the doctor about the tokens of proxies (mesh 14).</summary>
public sealed class ProxyTokenTests
{
    private readonly ReportedMesh _mesh = new();

    [Theory]
    [InlineData("'InAgent':true,", SymptomKind.RefusedAgentProxy)]
    [InlineData("", SymptomKind.RefusedProxyCommand)]
    [InlineData("'Connected':false,", SymptomKind.RefusedEnvoy)]
    [InlineData("'Connected':true,", SymptomKind.RefusedEnvoy)]
    public void A_refusal_is_told_with_its_time_and_effect(string report, SymptomKind kind)
    {
        _mesh.Report(Db, report + Refusal("None"));
        Assert.Equal(new(kind, "node-db-2", "\"db-2\" of \"db\", since 1970-01-01T00:30:00Z; it serves on, and no deny can arrive"),
            _mesh.Symptoms()[0]);
    }

    [Theory]
    [InlineData("'InAgent':true", SymptomKind.RefusedAgentProxy)]
    [InlineData("", SymptomKind.RefusedProxyCommand)]
    [InlineData("'LogsIn':true", SymptomKind.RefusedPodProxy)]
    [InlineData("'Connected':true", SymptomKind.RefusedEnvoy)]
    public void The_leader_sees_by_itself_that_the_token_of_a_listening_proxy_has_expired(string report, SymptomKind kind)
    {
        _mesh.Report(Db, report, _mesh.NewToken("db", TimeSpan.FromMinutes(10)));
        _mesh.Pass(3600);

        Symptom found = _mesh.Symptoms()[0];

        Assert.Equal(kind, found.Kind);
        Assert.Contains("since 1970-01-01T01:10:00Z", found.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_pod_that_has_just_replaced_its_token_is_not_refused()
    {
        _mesh.Report(Db, "'LogsIn':true", _mesh.NewToken("db"));
        _mesh.DeleteToken("db");
        _mesh.Pass(10);
        Assert.Empty(_mesh.Symptoms());
    }

    [Fact]
    public void A_token_from_an_earlier_term_says_nothing()
    {
        _mesh.Report(Db, "", _mesh.NewToken("db"));
        _mesh.DeleteToken("db");
        _mesh.Pass(600);
        _mesh.Term++;
        Assert.Empty(_mesh.Symptoms());
    }

    [Theory]
    [InlineData("")]
    [InlineData("'Connected':false,")]
    public void A_closed_proxy_that_has_stopped_is_no_finding(string kind)
    {
        _mesh.Report(Db, kind + Refusal("Closed"));
        _mesh.CheckPort(Db, CheckStatus.Critical);
        Assert.NotEmpty(_mesh.Symptoms());

        _mesh.Pass(151);

        Assert.Empty(_mesh.Symptoms());
    }

    [Fact]
    public void A_silent_proxy_without_a_check_does_not_stay_critical()
    {
        _mesh.Report(Web, "", _mesh.NewToken("web"));
        _mesh.DeleteToken("web");
        Assert.NotEmpty(_mesh.Symptoms());

        _mesh.Pass(36);

        Assert.Empty(_mesh.Symptoms());
    }

    [Fact]
    public void A_deregistered_proxy_is_no_finding()
    {
        _mesh.Report(Db, Refusal("None"));
        _mesh.Deregister(Db);
        Assert.Empty(_mesh.Symptoms());
    }

    [Fact]
    public void A_report_with_a_new_token_ends_the_finding()
    {
        _mesh.Report(Db, "", _mesh.NewToken("old"));
        _mesh.DeleteToken("old");
        _mesh.Report(Db, Refusal("None"));

        _mesh.Report(Db, "", _mesh.NewToken("new"));

        Assert.Empty(_mesh.Symptoms());
    }

    [Fact]
    public void A_reader_without_rights_learns_no_name()
    {
        var nothing = TestRights.Of("operator = \"read\"", allowsByDefault: false);
        _mesh.Report(Db, "", _mesh.NewToken("db"));
        _mesh.DeleteToken("db");

        Assert.Equal("service:read and node:read show which", Assert.Single(_mesh.Symptoms(nothing)).Detail);
        Assert.Empty(_mesh.Troubles(nothing));
    }

    [Theory]
    [InlineData("", "\"db-2\" of \"db\", at 1970-01-01T01:10:00Z")]
    [InlineData("'Connected':true", "\"db-2\" of \"db\", at 1970-01-01T01:10:00Z")]
    [InlineData("'LogsIn':true", null)]
    public void A_token_that_ends_soon_is_told_unless_the_proxy_logs_in_again(string report, string? detail)
    {
        _mesh.Report(Db, report, _mesh.NewToken("db", TimeSpan.FromMinutes(10)));
        Assert.Equal(detail, _mesh.Symptoms().Find(static each => each.Kind == SymptomKind.EndingProxyToken)?.Detail);
    }
}
