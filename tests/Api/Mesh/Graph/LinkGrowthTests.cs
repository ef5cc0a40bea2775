using Praetor.Api.Http.Ui.Live;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Gateways;
using Praetor.Storage.Heap;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Mesh.Graph;

/// <summary>Finding the gateways and sidecars of a service costs what is found.</summary>
public sealed class LinkGrowthTests
{
    [Fact]
    public void Links_follow_changed_and_deleted_gateways_also_after_a_restart()
    {
        var state = new StateHarness();
        state.Write(Ingress("b", "web"));
        state.Write(Ingress("a", "WEB"));
        state.Write(Ingress("c", "web"));
        state.Write(Ingress("d", "web"));
        state.Write(Ingress("C", "db"));
        state.Apply(new DeleteEntry("ingress-gateway", "D", state.Root.ConfigEntries.Index).Encode());
        var restarted = StateHarness.Restored(new MemoryStream(state.Snapshot()), new MemoryRecordHeap());

        foreach (StateRoot root in (StateRoot[])[state.Root, restarted.Root])
        {
            Assert.Equal(["a", "b"], GatewayServices.EntrancesTo(root, "web"));
            Assert.Equal(["C"], MeshView.Ingress(root, "db").Gateways);
            Assert.Equal(state.Root.ConfigEntries.Index, MeshView.Ingress(root, "db").LinksIndex);
        }
    }

    [Fact]
    public void A_write_of_a_gateway_and_the_next_read_cost_about_the_same_among_ten_times_the_gateways()
    {
        static long CostAmong(int count)
        {
            var state = new StateHarness();
            for (int i = 0; i < count; i++)
                state.Write(Ingress($"g{i}", $"s{i}"));
            return AllocatedBytes.InSteadyState(() =>
            {
                state.Write(Ingress("g1", "web"));
                Assert.Equal(["g1"], MeshView.Ingress(state.Root, "web").Gateways);
            });
        }

        Assert.InRange(CostAmong(1000), 1, 2 * CostAmong(100));
    }

    [Fact]
    public void An_instance_has_the_checks_of_its_own_sidecar_only()
    {
        var state = new StateHarness();
        foreach ((string node, string id) in ((string, string)[])[("n1", "a"), ("n1", "b"), ("n2", "a")])
        {
            var proxy = new ServiceProxy { DestinationServiceName = "web", DestinationServiceId = id };
            state.Register(StateHarness.Node(node) with { Service = StateHarness.Service("web", id) });
            state.Register(StateHarness.Node(node) with
            {
                Service = StateHarness.Service("web-proxy", $"{id}-proxy") with { Kind = ServiceKinds.ConnectProxy, Proxy = proxy },
                Checks = [StateHarness.Check($"{node}-{id}", CheckStatus.Critical, $"{id}-proxy")],
            });
        }

        Func<ServiceInstance, IEnumerable<CheckRecord>> checksOf = InstanceStatus.ChecksOf("web", state.Root);
        ServiceInstance[] instances = [.. state.Catalog.Service("web").Instances];
        Assert.Equal(["n1-a", "n1-b", "n2-a"], instances.Select(each => Assert.Single(checksOf(each)).CheckId));
    }

    private static string Ingress(string name, string service) =>
        $$"""{"Kind":"ingress-gateway","Name":"{{name}}","Listeners":[{"Port":80,"Services":[{"Name":"{{service}}"}]}]}""";
}
