using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Tests.Acl;
using Praetor.Tests.State;
using static Praetor.Tests.Http.Mesh.ReportedMesh;

namespace Praetor.Tests.Http.Mesh;

/// <summary>Who may report that the token of a proxy is refused (mesh 14).</summary>
public sealed class ReportRightsTests
{
    private const string ServerId = "11111111-2222-3333-4444-555555555555";

    private readonly ReportedMesh _mesh = new();

    public ReportRightsTests() => _mesh.State.Apply(StateHarness.Node("server", id: ServerId).Encode());

    [Theory]
    [InlineData("node-db-2")]
    [InlineData("server")]
    public void The_agent_of_its_node_and_a_server_may(string node)
    {
        Assert.Null(_mesh.Report(Db, Refusal("Watched"), AgentOf(node), ServerId));
        Assert.Contains("its token is refused", _mesh.Troubles(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_agent_of_another_node_may_not() =>
        Assert.Throws<PermissionDeniedException>(() => _mesh.Report(Db, Refusal("Watched"), AgentOf("node-web-1"), ServerId));

    [Fact]
    public void An_agent_may_report_nothing_else() =>
        Assert.Throws<PermissionDeniedException>(() => _mesh.Report(Db, _mesh.Present, AgentOf("node-db-2"), ServerId));

    [Fact]
    public void A_sender_that_may_read_no_service_cannot_tell_a_missing_proxy_from_a_hidden_one() =>
        Assert.Null(_mesh.Report("missing", Refusal("Watched"), AgentOf("server"), ServerId));

    [Fact]
    public void A_sender_that_may_read_all_learns_that_a_proxy_is_missing()
    {
        Caller agent = AgentOf("node-missing", """service_prefix "" { policy = "read" }""");
        Assert.Equal(Rejection.NotFound, _mesh.Report("missing", Refusal("Watched"), agent)?.Rejection);
    }

    [Fact]
    public void The_token_of_such_a_report_is_not_taken_for_that_of_the_proxy()
    {
        _mesh.Report(Db, Refusal("Watched"), _mesh.NewToken("agent"));
        _mesh.Pass(60);

        _mesh.DeleteToken("agent");

        Assert.Empty(_mesh.Symptoms());
    }

    private static Caller AgentOf(string node, string more = "") =>
        new("agent", TestRights.Of($$"""node "{{node}}" { policy = "write" } {{more}}""", allowsByDefault: false));
}
