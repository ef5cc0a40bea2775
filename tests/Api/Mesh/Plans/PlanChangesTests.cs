using System.Text;
using Praetor.Api.Http.Mesh;
using Praetor.Api.Proxy;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Support;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>Endpoint sets, and how their changes reach a proxy.</summary>
public sealed class PlanChangesTests
{
    private readonly MeshState _mesh = new();
    private readonly PlanCopy _copy = new();
    private readonly PlannedProxy _first;

    public PlanChangesTests()
    {
        var calls = new ServiceProxy { Upstreams = [new ServiceUpstream { DestinationName = "pay", LocalBindPort = 9100 }] };
        for (int i = 0; i < 100; i++)
            _mesh.RegisterSidecar("pay", 22000 + i);
        _mesh.RegisterSidecar("web", 21000, proxy: calls);
        _mesh.RegisterSidecar("job", 21001, proxy: calls);
        _first = _mesh.Make("web-21000");
    }

    [Fact]
    public void A_changed_instance_keeps_the_layout_and_travels_alone()
    {
        ProxyPlan before = _copy.Apply(Changes(_first, null));
        _mesh.RegisterSidecar("pay", 22050, CheckStatus.Critical);
        PlannedProxy next = _first.At(_mesh.Root);
        byte[] changes = Changes(next, _first);
        ProxyPlan after = _copy.Apply(changes);

        Assert.Same(_first.Layout, next.Layout);
        Assert.InRange(changes.Length, 1, 400);
        Assert.Equal(MeshState.Json(_mesh.Plan("web-21000")), MeshState.Json(after));
        PlanCluster changed = Assert.Single(SetupDifference.EndpointsOnly(SetupOf(before), SetupOf(after))!);
        Assert.StartsWith("pay.", changed.Name, StringComparison.Ordinal);
    }

    [Fact]
    public void Proxies_share_an_endpoint_set() =>
        Assert.Same(_first.Plan!.Clusters[1].Endpoints, _mesh.Plan("job-21001").Clusters[1].Endpoints);

    [Fact]
    public void A_new_intention_or_certificate_is_more_than_a_change_of_endpoints()
    {
        ProxySetup before = SetupOf(_copy.Apply(Changes(_first, null)));
        _mesh.Write("""{"Kind":"service-intentions","Name":"web","Sources":[{"Name":"job","Action":"deny"}]}""");

        Assert.Null(SetupDifference.EndpointsOnly(before, SetupOf(_copy.Apply(Changes(_first.At(_mesh.Root), _first)))));
        Assert.Null(SetupDifference.EndpointsOnly(before, SetupOf(before.Plan, "renewed")));
    }

    [Slow]
    [Fact]
    public void A_copy_equals_the_plan_after_random_changes_also_from_servers_that_do_not_know_its_version()
    {
        var random = new Random(1);
        PlannedProxy? held = null;
        for (int round = 0; round < 200; round++)
        {
            for (int i = random.Next(6); i > 0; i--)
            {
                // Some instances have the same address.
                (string service, int port) = (random.Next(4) == 0 ? "db" : "pay", 22000 + random.Next(120));
                var proxy = new ServiceProxy { DestinationServiceName = service };
                var record = new ServiceRecord { Kind = ServiceKinds.ConnectProxy, Id = $"pay-{port}", Name = "p", Proxy = proxy };
                _mesh.Register(record with { Port = 1 + (port % 7) }, random.Next(3) == 0 ? CheckStatus.Critical : CheckStatus.Passing);
            }

            string spare = round % 2 == 0 ? "db" : "x";
            if (random.Next(5) == 0)
                _mesh.Write($$"""{"Kind":"service-resolver","Name":"pay","Failover":{"*":{"Service":"{{spare}}"} } }""");
            PlannedProxy next = (held ?? _first).At(_mesh.Root);
            string expected = MeshState.Json(_mesh.Plan("web-21000"));
            byte[] answer = Changes(next, round % 7 == 0 ? null : held);

            Assert.Equal(expected, MeshState.Json(_copy.Apply(answer)));
            held = next;
        }
    }

    [Theory]
    [InlineData("""{"Version":"v","Base":"other"}""")]
    [InlineData("""{"Version":"v","Plan":{}}""")]
    [InlineData("""{"Version":"v","EndpointSets":[{"Name":"local_app","Hash":"h","Edits":[{"At":0,"Remove":1}]}]}""")]
    [InlineData("""{"Version":"v","EndpointSets":[{"Name":"local_app","Hash":"h","Edits":[{"At":-1}]}]}""")]
    public void Changes_that_do_not_fit_are_refused_and_the_whole_plan_is_asked_for(string answer)
    {
        _copy.Apply(Changes(_first, null));

        Assert.Throws<GoJsonException>(() => _copy.Apply(Encoding.UTF8.GetBytes(answer)));
        Assert.Equal("", _copy.Version);
    }

    [Fact]
    public void A_sent_plan_is_kept_briefly_within_a_limit_and_only_for_the_same_rights()
    {
        var time = new ManualTime();
        var recent = new RecentPlans(maxBytes: 2 * _first.AnswerCount * RecentPlans.PartBytes);
        bool Has(string proxy) => recent.Take(proxy, Authorizer.Everything, _first.ContentHash!) is not null;
        foreach (string proxy in (string[])["a", "b", "c"])
            recent.Put(proxy, Authorizer.Everything, _first, time);

        Assert.Null(recent.Take("b", Caller.Anonymous(false).Authorizer, _first.ContentHash!));
        Assert.Equal((false, true), (Has("a"), Has("b")));
        time.Advance(RecentPlans.Lifetime * 2);
        recent.Put("d", Authorizer.Everything, _first, time);
        Assert.Equal((false, true), (Has("c"), Has("d")));
    }

    private static ProxySetup SetupOf(ProxyPlan plan, string chain = "") =>
        new(ProxyFence.None.Confine(plan), [], new Dictionary<string, ProxyCertificate> { ["leaf/web"] = new(chain, "") });

    private byte[] Changes(PlannedProxy current, PlannedProxy? before) =>
        CompactJson.BytesOf(json => PlanChanges.Write(json, current, _copy.Version, before));
}
