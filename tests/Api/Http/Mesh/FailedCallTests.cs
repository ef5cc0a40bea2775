using Praetor.Tests.Http.Ui;

namespace Praetor.Tests.Http.Mesh;

/// <summary>What the troubles say about the failed calls of web to db (mesh 14).</summary>
public sealed class FailedCallTests
{
    private const string Hidden = "calls fail to a service that your token may not read";

    private readonly ReportedMesh _mesh = new();

    [Theory]
    [InlineData("db.default.dc1", "db fail: there is no healthy instance")]
    [InlineData("admin.port.db.default.dc1", "the port admin of db fail: there is no healthy instance")]
    [InlineData("v2.db.default.dc1", "the subset v2 of db fail: nothing healthy matches the subset's filter")]
    [InlineData("v2.admin.port.db.default.dc1", "the subset v2 of db fail: nothing healthy matches the subset's filter")]
    public void An_empty_subset_is_not_taken_for_a_service_without_instances(string cluster, string expected)
    {
        _mesh.Report(ReportedMesh.Web, Calls(cluster, "'Failing':'all','Cause':'instances'"));

        Assert.EndsWith($"sees all calls to {expected}", _mesh.Troubles(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("allow", "'Failing':'all','Cause':'connection','LastError':'10.1.2.3:5432'", $"outage: node-web-1/web-1 sees all {Hidden}")]
    [InlineData("allow", "'Failing':'some'", $"partial: node-web-1/web-1 sees some {Hidden}")]
    [InlineData("deny", "'Forbidden':'all'", $"outage: node-web-1/web-1 sees all {Hidden}")]
    [InlineData("allow", "'Forbidden':'all'", "")]
    [InlineData("allow", "'Protocol':'tcp'", "")]
    public void A_team_learns_that_its_calls_fail_and_nothing_about_the_called_service(string action, string calls, string expected)
    {
        _mesh.Intend(action);
        _mesh.Report(ReportedMesh.Web, Calls("db.default.dc1", calls));

        Assert.Equal(expected, _mesh.Troubles(Fleet.RightsOf("""service "web" { policy = "read" } node_prefix "" { policy = "read" }""")));
    }

    private static string Calls(string cluster, string members) =>
        $"'Upstreams':[{{'Name':'{cluster}','Service':'db','CallsPerSecond':2,'FailuresPerSecond':2,{members}}}]";
}
