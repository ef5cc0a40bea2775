using System.Text;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.Views.Topics;
using Praetor.Tests.Support;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>Which writes wake a plan, and what a plan costs.</summary>
public sealed class PlanWakeTests
{
    private static readonly ServiceProxy s_transparent = new() { Mode = "transparent" };

    private readonly MeshState _mesh = new(Intention("*", "*", "deny"), Intention("web", "pay", "allow"));

    public PlanWakeTests()
    {
        _mesh.RegisterSidecar("pay", 21001);
        _mesh.RegisterSidecar("web", 21000, proxy: s_transparent);
    }

    [Theory]
    [InlineData("""{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"job","Action":"allow"},{"Name":"*","Action":"deny"}]}""")]
    [InlineData("""{"Kind":"service-intentions","Name":"pay","Sources":[{"Name":"web","Action":"allow"},{"Name":"x","Action":"deny"}]}""")]
    [InlineData("""{"Kind":"service-defaults","Name":"db","Protocol":"http"}""")]
    [InlineData("""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db"}]}""")]
    public void An_entry_about_others_does_not_wake_a_transparent_proxy(string entry) => Assert.False(Wakes(() => _mesh.Write(entry)));

    [Theory]
    [InlineData("db")]
    [InlineData("web")]
    public void A_sidecar_that_it_does_not_call_does_not_wake_a_transparent_proxy(string service) =>
        Assert.False(Wakes(() => _mesh.RegisterSidecar(service, 21002)));

    [Theory]
    [InlineData("fd00::1", true)]
    [InlineData("10.9.9.9", false)]
    public void A_new_address_of_its_node_wakes_a_proxy_if_the_family_changes(string address, bool wakes) =>
        Assert.Equal(wakes, Wakes(() => _mesh.Apply(State.StateHarness.Node("node-web-21000", address).Encode())));

    [Fact]
    public void Another_sidecar_on_its_node_does_not_wake_a_proxy()
    {
        var proxy = new ServiceProxy { DestinationServiceName = "job" };
        var other = new ServiceRecord { Id = "job", Name = "job-proxy", Kind = ServiceKinds.ConnectProxy, Port = 1, Proxy = proxy };

        Assert.False(Wakes(() => _mesh.Apply((State.StateHarness.Node("node-web-21000") with { Service = other }).Encode())));
    }

    [Theory]
    [InlineData("""{"Kind":"service-router","Name":"db","Routes":[{"Destination":{"Service":"job"}}]}""", false)]
    [InlineData("""{"Kind":"service-splitter","Name":"job","Splits":[{"Weight":100,"Service":"db"}]}""", false)]
    [InlineData("""{"Kind":"exported-services","Name":"default","Services":[{"Name":"job","Consumers":[{"Peer":"east"}]}]}""", false)]
    [InlineData("""{"Kind":"exported-services","Name":"default","Services":[{"Name":"WEB","Consumers":[{"Peer":"east"}]}]}""", true)]
    [InlineData("""{"Kind":"service-resolver","Name":"db","Redirect":{"Service":"web"}}""", true)]
    public void Beside_exports_only_an_entry_that_leads_to_its_service_wakes_a_proxy(string entry, bool wakes)
    {
        _mesh.Write(Export("db", "east"));

        Assert.Equal(wakes, Wakes(() => _mesh.Write(entry)));
    }

    [Fact]
    public void A_protocol_that_mends_an_exported_chain_wakes_the_service_at_its_end()
    {
        // A secondary datacenter copies entries in any order.
        _mesh.Apply(TestPeer.Create());
        _mesh.Write(Export("db", "east"));
        _mesh.Write("""{"Kind":"service-defaults","Name":"web","Protocol":"http"}""");
        _mesh.Write("""{"Kind":"service-router","Name":"db","Routes":[{"Destination":{"Service":"web"}}]}""");
        Assert.Empty(_mesh.Plan("web-21000").Peers);

        Assert.True(Wakes(() => _mesh.Write("""{"Kind":"service-defaults","Name":"db","Protocol":"http"}""")));
        Assert.Single(_mesh.Plan("web-21000").Peers);
    }

    [Fact]
    public void A_plan_asks_as_much_in_a_large_mesh_as_in_a_small_one()
    {
        int asked = _mesh.Make("web-21000").AnswerCount;
        for (int i = 0; i < 100; i++)
            _mesh.Write(Intention($"s{i}", $"d{i}", "allow"));

        Assert.Equal(asked, _mesh.Make("web-21000").AnswerCount);
    }

    [Fact]
    public void A_plan_has_one_topic_for_the_entries_of_each_upstream()
    {
        int topics = _mesh.Make("web-21000").Topics.Count(static topic => topic.Kind != WatchKind.Endpoints);
        for (int i = 0; i < 100; i++)
            _mesh.Write(Intention("web", $"d{i}", "allow"));

        Assert.Equal(topics + 100, _mesh.Make("web-21000").Topics.Count(static topic => topic.Kind != WatchKind.Endpoints));
    }

    [Slow]
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, false)]
    [InlineData(4, true)]
    [InlineData(5, true)]
    [InlineData(6, true)]
    public void A_plan_that_follows_only_its_topics_equals_a_new_one_after_random_writes(int seed, bool comparesStates)
    {
        var random = new Random(seed);
        string[] names = ["web", "pay", "db", "job", "*"];
        _mesh.Apply(TestPeer.Create());
        PlannedProxy followed = _mesh.Make("web-21000");
        IReadOnlySet<WatchTopic> topics = followed.Topics;
        for (int step = 0; step < 900; step++)
        {
            (string service, string any, bool flag) = (names[random.Next(4)], names[random.Next(5)], random.Next(2) == 0);
            (string other, string target) = flag ? ("db", "web") : ("x", "db");
            Action[] writes =
            [
                () => _mesh.Write(Intention(any, names[random.Next(5)], flag ? "allow" : "deny")),
                () => _mesh.RegisterSidecar(service, 21001 + random.Next(3), flag ? CheckStatus.Passing : CheckStatus.Critical),
                () => _mesh.RegisterSidecar("web", 21000, proxy: flag || step % 2 == 0 ? s_transparent : null),
                () => _mesh.Register(new ServiceRecord { Id = "o", Name = "out", Kind = ServiceKinds.TerminatingGateway, Port = step }),
                () => _mesh.Register(new ServiceRecord { Id = "plain", Name = service, Port = 80 }),
                () => _mesh.Write($$"""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"{{any}}"}]}"""),
                () => _mesh.Write($$"""{"Kind":"service-resolver","Name":"{{service}}","Redirect":{"Service":"{{other}}"} }"""),
                () => _mesh.Write($$"""{"Kind":"service-resolver","Name":"{{service}}"}"""),
                () => _mesh.Write($$"""{"Kind":"service-defaults","Name":"{{service}}","Protocol":"{{(flag ? "http" : "tcp")}}"}"""),
                () => _mesh.Write(
                    $$"""{"Kind":"service-defaults","Name":"{{service}}","Destination":{"Addresses":["a.test"],"Port":1} }"""),
                () => _mesh.Apply(new DeregisterRequest($"node-{service}-21001", "", "").Encode()),
                () => _mesh.SetAddress(flag ? "web" : "pay", "10.9.9.9"),
                () => _mesh.Write(Export(any, flag ? "east" : "north")),
                () => _mesh.Apply(new DeleteEntry(flag ? "exported-services" : "service-router", flag ? "default" : service,
                    _mesh.Root.ConfigEntries.Index).Encode()),
                () => _mesh.Write($$"""{"Kind":"service-resolver","Name":"{{service}}","Redirect":{"Service":"web"} }"""),
                () => _mesh.Write(
                    $$"""{"Kind":"service-router","Name":"{{service}}","Routes":[{"Destination":{"Service":"{{target}}"} }]}"""),
            ];
            StateRoot before = _mesh.Root;
            for (int left = comparesStates ? random.Next(1, 4) : 1; left > 0; left--)
                writes[random.Next(writes.Length)]();
            if (comparesStates ? topics.Overlaps(MeshChanges.Between(before, _mesh.Root)) : IsWoken(topics))
            {
                PlannedProxy next = followed.At(_mesh.Root);
                (followed, topics) = (next, next.TopicsVersion == followed.TopicsVersion ? topics : next.Topics);
            }

            Assert.Equal(MeshState.Json(_mesh.Plan("web-21000")), MeshState.Json(followed.Plan!));
        }
    }

    private static string Intention(string source, string destination, string action) =>
        $$"""{"Kind":"service-intentions","Name":"{{destination}}","Sources":[{"Name":"{{source}}","Action":"{{action}}"}]}""";

    private static string Export(string service, string peer) =>
        $$"""{"Kind":"exported-services","Name":"default","Services":[{"Name":"{{service}}","Consumers":[{"Peer":"{{peer}}"}]}]}""";

    private bool Wakes(Action write)
    {
        IReadOnlySet<WatchTopic> topics = _mesh.Make("web-21000").Topics;
        write();
        return IsWoken(topics);
    }

    private bool IsWoken(IReadOnlySet<WatchTopic> topics) => topics.Any(topic => topic.Kind == WatchKind.Table
        ? _mesh.Changes.Tables.Contains((WatchTable)topic.Key[0])
        : _mesh.Changes.Names.Contains((topic.Kind, Encoding.UTF8.GetString(topic.Key))));
}
