using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.Views;
using Praetor.Core.Views.Topics;
using Praetor.Tests.Support;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>When a plan is made again.</summary>
public sealed class PlannedProxyTests
{
    private readonly MeshState _mesh = new();

    public PlannedProxyTests()
    {
        _mesh.RegisterSidecar("pay", 21001);
        _mesh.RegisterSidecar("web", 21000, proxy: new ServiceProxy { Upstreams = [new ServiceUpstream { DestinationName = "pay", LocalBindPort = 9100 }] });
    }

    [Fact]
    public void A_plan_stays_while_nothing_that_it_depends_on_changes()
    {
        PlannedProxy before = _mesh.Make("web-21000");
        _mesh.RegisterSidecar("other", 21002);
        _mesh.RegisterSidecar("other", 21002, CheckStatus.Critical);
        _mesh.Write("""{"Kind":"service-defaults","Name":"other","Protocol":"http"}""");
        _mesh.Write("""{"Kind":"service-intentions","Name":"other","Sources":[{"Name":"web","Action":"deny"}]}""");

        Assert.Same(before, before.At(_mesh.Root));
    }

    [Fact]
    public void A_changed_instance_is_one_changed_set_and_a_changed_entry_is_a_new_layout()
    {
        PlannedProxy first = _mesh.Make("web-21000").WithoutPlan();
        _mesh.RegisterSidecar("pay", 21001, CheckStatus.Critical);
        PlannedProxy second = first.At(_mesh.Root);
        _mesh.Write("""{"Kind":"service-resolver","Name":"pay","ConnectTimeout":"9s"}""");

        Assert.Null(second.Layout);
        Assert.False(Assert.Single(SetOf(second)).IsHealthy);
        Assert.False(second.At(_mesh.Root).HasLayoutOf(second.ContentHash!));
    }

    [Fact]
    public void Only_the_instances_of_changed_topics_are_read_again()
    {
        StateTopic set = Read(new ViewTopic(ViewKind.EndpointSet, new ServiceEndpoints("pay", null).Name));
        _mesh.RegisterSidecar("pay", 21001, CheckStatus.Critical);
        ulong bit = WatchTopic.Named(WatchKind.Endpoints, "Pay").Bit;

        Assert.Equal((true, false), (set.Holds(_mesh.Root, ~bit), set.Holds(_mesh.Root, bit)));
    }

    [Fact]
    public void All_but_instances_is_read_again_whatever_topics_have_changed()
    {
        StateTopic layout = Read(ViewTopic.OfPlan("node-web-21000", "web-21000", isForEnvoy: false));
        _mesh.RegisterSidecar("web", 21000);

        Assert.False(layout.Holds(_mesh.Root, changedBits: 0));
    }

    [Fact]
    public void A_change_that_leaves_the_endpoints_as_they_are_changes_no_set()
    {
        PlannedProxy before = _mesh.Make("web-21000");
        _mesh.RegisterSidecar("pay", 21001, meta: new Dictionary<string, string> { ["a"] = "b" });

        Assert.Equal(before.ContentHash, before.At(_mesh.Root).ContentHash);
    }

    [Fact]
    public void A_plan_does_not_take_the_endpoints_that_a_caller_with_more_rights_has_found()
    {
        const string Rules = """
            service_prefix "" { policy = "write" } node_prefix "" { policy = "read" } node "node-pay-21002" { policy = "deny" }
            """;
        Authorizer rights = new RuledCallers(new Dictionary<string, string> { ["t"] = Rules }).CallerOf("t")!.Authorizer;
        PlannedProxy free = _mesh.Make("web-21000");
        PlannedProxy limited = ProxyPlanner.Make(_mesh.Root.VisibleTo(rights), new PlanRequest("node-web-21000", "web-21000", "dc1", true));
        _mesh.RegisterSidecar("pay", 21002);

        Assert.Equal(2, SetOf(free.At(_mesh.Root)).Count);
        Assert.Single(SetOf(limited.At(_mesh.Root.VisibleTo(rights))));
    }

    [Fact]
    public void A_plan_does_not_take_the_endpoints_that_another_has_found_in_a_later_state()
    {
        PlannedProxy before = _mesh.Make("web-21000");
        _mesh.RegisterSidecar("pay", 21002);
        StateRoot earlier = _mesh.Root;
        _mesh.RegisterSidecar("pay", 21003);

        Assert.Equal(3, SetOf(before.At(_mesh.Root)).Count);
        Assert.Equal(2, SetOf(before.At(earlier)).Count);
    }

    public static TheoryData<string> Changes() => ["health", "chain", "intention", "registration"];

    [Theory]
    [MemberData(nameof(Changes))]
    public void A_change_of_anything_that_it_depends_on_gives_another_plan(string change)
    {
        PlannedProxy before = _mesh.Make("web-21000");
        switch (change)
        {
            case "health":
                _mesh.RegisterSidecar("pay", 21001, CheckStatus.Critical);
                break;
            case "chain":
                _mesh.Write("""{"Kind":"service-resolver","Name":"pay","ConnectTimeout":"9s"}""");
                break;
            case "intention":
                _mesh.Write("""{"Kind":"service-intentions","Name":"*","Sources":[{"Name":"*","Action":"deny"}]}""");
                break;
            default:
                _mesh.RegisterSidecar("web", 21000);
                break;
        }

        PlannedProxy after = before.At(_mesh.Root);
        Assert.NotSame(before, after);
        Assert.NotEqual(before.ContentHash, after.ContentHash);
    }

    [Fact]
    public void An_operators_address_for_a_service_changes_the_plans_of_transparent_proxies()
    {
        _mesh.RegisterSidecar("shop", 21003, proxy: new ServiceProxy { Mode = "transparent" });
        PlannedProxy before = _mesh.Make("shop-21003");

        _mesh.SetAddress("pay", "10.9.9.9");

        Assert.Contains(WatchTopic.Table(WatchTable.VirtualIps), before.Topics);
        Assert.NotEqual(before.ContentHash, before.At(_mesh.Root).ContentHash);
    }

    [Fact]
    public void Equal_states_give_equal_plans()
    {
        var other = new MeshState();
        other.RegisterSidecar("web", 21000, proxy: new ServiceProxy { Upstreams = [new ServiceUpstream { DestinationName = "pay", LocalBindPort = 9100 }] });
        other.RegisterSidecar("pay", 21001);

        Assert.Equal(MeshState.Json(_mesh.Plan("web-21000")), MeshState.Json(other.Plan("web-21000")));
    }

    [Fact]
    public void An_unknown_proxy_has_no_plan_until_it_is_registered()
    {
        PlannedProxy before = _mesh.Make("new-21005");
        Assert.Null(before.Service);
        Assert.Null(before.ContentHash);

        _mesh.RegisterSidecar("new", 21005);

        Assert.Equal("new", before.At(_mesh.Root).Service);
    }

    private static EndpointSet SetOf(PlannedProxy plan) => plan.SetOf("pay.default.dc1.internal.td.consul", likelyAt: 0)!;

    private StateTopic Read(ViewTopic topic)
    {
        StateTopic opened = StateTopic.Open(topic, Caller.Unrestricted, new PlanRequest("", "", "dc1", true))!;
        opened.Read(_mesh.Root);
        return opened;
    }
}
