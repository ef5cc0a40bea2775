using Praetor.Api.Move.Rehearsal;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Tests.Mesh;
using Praetor.Tests.State;

namespace Praetor.Tests.Move.Rehearsal;

/// <summary>Proxies that are only in the catalog (move 3).</summary>
public sealed class UntriedProxiesTests
{
    private readonly StateHarness _copy = new();

    public UntriedProxiesTests()
    {
        _copy.Register(StateHarness.Node("pod") with { Service = StateHarness.Service("web") });
        Register("web-proxy", "db");
        Register("cart-proxy", "pay");
    }

    [Fact]
    public void Those_of_a_node_that_has_tried_them_are_no_reason() =>
        Assert.Null(UntriedProxies.ReasonOf(_copy.Root, static node => node == "pod"));

    [Fact]
    public void The_others_are_counted() =>
        Assert.Contains("were not tried: 2 (", UntriedProxies.ReasonOf(_copy.Root, static _ => false), StringComparison.Ordinal);

    [Fact]
    public void One_whose_upstream_is_redirected_is_named()
    {
        const string Redirect = """{"Kind":"service-resolver","Name":"db","Redirect":{"Service":"store"}}""";
        _copy.Apply(new SetEntry(EntryRecord.Of(TestEntries.Read(Redirect)), _copy.Root.ConfigEntries.Index).Encode());

        Assert.EndsWith("concern: pod/web-proxy.", UntriedProxies.ReasonOf(_copy.Root, static _ => false), StringComparison.Ordinal);
    }

    private void Register(string id, string upstream) => _copy.Register(StateHarness.Node("pod") with
    {
        Service = StateHarness.Service(id) with
        {
            Kind = ServiceKinds.ConnectProxy,
            Proxy = new() { DestinationServiceName = "web", Upstreams = [new() { DestinationName = upstream, LocalBindPort = 9191 }] },
        },
    });
}
