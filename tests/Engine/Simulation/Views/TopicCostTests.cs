using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Tests.Mesh;
using Praetor.Tests.State;

namespace Praetor.Tests.Simulation.Views;

/// <summary>What a change costs a server and its agents, by the kind of view.</summary>
public sealed class TopicCostTests
{
    [Theory]
    [InlineData("other")]
    [InlineData("web")]
    [InlineData("*")]
    public void A_change_of_one_proxy_among_a_thousand_allocates_under_40_KB_on_a_server(string behindGateway)
    {
        var stream = new DirectStream();
        string entry = $$"""{"Kind": "terminating-gateway", "Name": "exit", "Services": [{"Name": "{{behindGateway}}"}]}""";
        stream.State.Apply(new SetEntry(EntryRecord.Of(TestEntries.Read(entry)), 0).Encode());
        for (int i = 0; i < 1000; i++)
            stream.State.Register(Proxy(i, CheckStatus.Passing));
        View view = stream.Follow(ViewKind.Endpoints, "web");
        stream.Settle();
        stream.State.Register(Proxy(0, CheckStatus.Critical));
        stream.Settle();

        foreach (RegisterRequest change in new[] { Proxy(500, CheckStatus.Critical), Proxy(1000, CheckStatus.Passing) })
        {
            stream.State.Register(change);
            long before = GC.GetAllocatedBytesForCurrentThread();
            stream.Advance();
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 1, 40_000);
            stream.Settle();
        }

        ServiceInstance[] instances = [.. stream.RootOf(view).ComputedMesh!.Found.View.Instances];
        Assert.Equal((1001, 999), (instances.Length, instances.Count(static instance => instance.NotCritical)));
    }

    [Theory]
    [InlineData(ViewKind.Service, 1)]
    [InlineData(ViewKind.Service, 100)]
    [InlineData(ViewKind.Endpoints, 1)]
    [InlineData(ViewKind.Endpoints, 100)]
    public void An_agent_follows_changes_among_a_thousand_instances_by_their_difference(ViewKind kind, int changes)
    {
        var stream = new DirectStream();
        for (int i = 0; i < 1000; i++)
            stream.State.Register(Proxy(i, CheckStatus.Passing));
        string name = kind == ViewKind.Service ? Proxy(0, CheckStatus.Passing).Service!.Name : "web";
        View view = stream.Follow(kind, name);
        stream.Settle();
        Roster before = Read();

        for (int i = 0; i < changes; i++)
            stream.State.Register(Proxy(i, CheckStatus.Critical));
        stream.Settle();

        Assert.Equal(changes, Read().ChangesSince(before).Count());
        Assert.Same(before.Carried, Read().Carried);

        Roster Read() => (stream.RootOf(view).ComputedMesh?.Found.View ?? stream.RootOf(view).Catalog.Service(name)).Roster;
    }

    [Theory]
    [InlineData(ViewKind.Node, "node-0")]
    [InlineData(ViewKind.Nodes, "")]
    [InlineData(ViewKind.NodeNames, "")]
    [InlineData(ViewKind.ServiceNames, "")]
    public void A_further_instance_and_its_check_send_nothing_to_a_view_of_nodes_or_names(ViewKind kind, string name)
    {
        var stream = new DirectStream();
        stream.State.Register(Proxy(0, CheckStatus.Passing));
        View view = stream.Follow(kind, name);
        stream.Settle();

        RegisterRequest further = Proxy(0, CheckStatus.Critical);
        stream.State.Register(further with { Service = further.Service! with { Id = "second" } });

        Assert.Equal(0, stream.Settle());
        Assert.Equal(ViewEnd.None, view.End);
    }

    [Fact]
    public void A_node_that_comes_and_goes_within_one_step_raises_the_index_of_the_list()
    {
        var stream = new DirectStream();
        stream.State.Register(StateHarness.Node("stays"));
        View view = stream.Follow(ViewKind.Nodes, "");
        stream.Settle();

        stream.State.Register(StateHarness.Node("goes"));
        stream.State.Deregister("goes");
        stream.Settle();

        Assert.Equal(stream.State.Index, stream.RootOf(view).Catalog.NodesIndex);
    }

    private static RegisterRequest Proxy(int node, string status) => StateHarness.Node($"node-{node}") with
    {
        Service = StateHarness.Service("proxy") with { Kind = "connect-proxy", Proxy = new() { DestinationServiceName = "web" } },
        Checks = [StateHarness.Check("alive", status, "proxy")],
    };
}
