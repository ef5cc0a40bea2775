using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.State.Catalog;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Topics;
using Praetor.Tests.Mesh.Plans;

namespace Praetor.Tests.Simulation.Views;

/// <summary>What the plans and endpoint sets of an agent cost its server.</summary>
public sealed class PlanViewTests
{
    private readonly MeshState _mesh = new();
    private readonly DirectStream _stream = new();

    [Fact]
    public void A_changed_instance_sends_one_endpoint_and_no_plan()
    {
        for (int i = 0; i < 200; i++)
            _mesh.RegisterSidecar("pay", 22000 + i);
        View[] plans = [.. Enumerable.Range(0, 10).Select(i => Follow($"web{i}", "pay"))];
        View set = _stream.Follow(ViewKind.EndpointSet, Assert.Single(plans.SelectMany(SetsOf).Distinct()));
        Settle();
        _stream.Follower.TakeChanged();

        _mesh.RegisterSidecar("pay", 22100, CheckStatus.Critical);

        Assert.InRange(Settle(), 1, 100);
        Assert.Equal([set], _stream.Follower.TakeChanged());
        Assert.Equal(_mesh.Plan("web0-21000").Clusters[^1].Endpoints, (EndpointSet)_stream.RootOf(set).Computed!);
    }

    [Fact]
    public void A_write_that_changes_no_endpoint_and_no_plan_sends_nothing()
    {
        _mesh.RegisterSidecar("pay", 22000);
        _stream.Follow(ViewKind.EndpointSet, SetsOf(Follow("web", "pay")).Single());
        Settle();

        _mesh.RegisterSidecar("pay", 22000, meta: new Dictionary<string, string> { ["a"] = "b" });
        _mesh.Write("""{"Kind":"service-defaults","Name":"other","Protocol":"http"}""");

        Assert.Equal(0, Settle());
    }

    [Fact]
    public void A_plan_that_comes_to_name_too_many_sets_ends_its_view()
    {
        View plan = Follow("web", "pay");

        Register("web", [.. Enumerable.Range(0, PlanTopic.MaxSets + 1).Select(static i => $"s{i}")]);
        Settle();

        Assert.Equal((ViewEnd.TooLarge, 0), (plan.End, _stream.Publisher.Feeds));
    }

    [Fact]
    public void A_regular_expression_in_a_subset_ends_only_the_views_that_need_it()
    {
        (View plan, View other) = (Follow("web", "pay"), Follow("job", "db"));

        _mesh.Write("""{"Kind":"service-resolver","Name":"pay","DefaultSubset":"a","Subsets":{"a":{"Filter":"Service.ID matches a"}}}""");
        View set = _stream.Follow(ViewKind.EndpointSet, "mesh\0pay\0\0Service.ID matches a");
        Settle();

        Assert.Equal((ViewEnd.SlowFilter, ViewEnd.SlowFilter, ViewEnd.None), (plan.End, set.End, other.End));
    }

    [Theory]
    [InlineData(ViewKind.Plan, "web")]
    [InlineData(ViewKind.EndpointSet, "web")]
    [InlineData(ViewKind.EndpointSet, "later\0web\0\0")]
    [InlineData(ViewKind.Chain, "")]
    public void A_malformed_name_is_refused(ViewKind kind, string name)
    {
        View view = _stream.Follow(kind, name);
        Settle();

        Assert.Equal(ViewEnd.Rights, view.End);
    }

    private IEnumerable<string> SetsOf(View plan) => ((PlanLayout)_stream.RootOf(plan).Computed!).Sets.Where(static set => set.Length > 0);

    private void Register(string service, string[] upstreams) => _mesh.RegisterSidecar(service, 21000, proxy: new ServiceProxy
    {
        Upstreams = [.. upstreams.Select(static (name, i) => new ServiceUpstream { DestinationName = name, LocalBindPort = 9000 + i })],
    });

    private View Follow(string service, string upstream)
    {
        Register(service, [upstream]);
        View view = _stream.Follow(ViewKind.Plan, ViewTopic.OfPlan($"node-{service}-21000", $"{service}-21000", isForEnvoy: false).Name);
        Settle();
        return view;
    }

    private int Settle()
    {
        _stream.OlderRoot = _mesh.Root;
        return _stream.Settle();
    }
}
