using Praetor.Core.Doctor;
using static Praetor.Tests.Http.Mesh.ReportedMesh;

namespace Praetor.Tests.Http.Mesh;

/// <summary>Reports of closed listeners, and of proxies that have given way (mesh 14).</summary>
public sealed class TrueReportTests
{
    private const string AllClosed = "'Problems':['all listeners stay closed: it lacks an extension'],'ProblemKinds':[{'Kind':'Plan'}]";
    private const string OneClosed =
        "'Problems':['listener public_listener: closed'],'ProblemKinds':[{'Kind':'Bind','Start':9,'Length':15}]";

    private readonly ReportedMesh _mesh = new();

    [Theory]
    [InlineData("'InAgent':true," + AllClosed, true)]
    [InlineData("'Connected':true,'Details':{" + OneClosed + "}", true)]
    [InlineData("'InAgent':true," + OneClosed, false)]
    [InlineData("'Problems':['plan: No cluster leader'],'ProblemKinds':[{'Kind':'Plan','Length':4}]", false)]
    public void A_listener_that_was_left_closed_is_a_symptom_and_a_taken_port_is_none(string report, bool isSymptom)
    {
        _mesh.Report(Db, report);

        Assert.Equal(isSymptom, _mesh.Symptoms().Exists(static each => each.Kind == SymptomKind.ClosedListener));
    }

    [Fact]
    public void A_connected_Envoy_ends_the_alarms_of_the_proxy_that_has_given_way_to_it()
    {
        _mesh.Report(Db, "'InAgent':true," + AllClosed);

        _mesh.Report(Db, $"'Connected':true,{_mesh.Present}");

        Assert.Equal(("", "well"), (_mesh.Troubles(), _mesh.Explain().Verdict));
    }

    [Fact]
    public void An_Envoy_that_was_closed_on_an_earlier_stream_is_known_by_its_port()
    {
        _mesh.CheckPort(Db, "critical");

        _mesh.Report(Db, "'Connected':false," + Refusal("None"));

        Assert.Contains("is closed because its token is refused", _mesh.Troubles(), StringComparison.Ordinal);
    }
}
