using Praetor.Api.Http.Mesh.Troubles;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Storage.Heap;
using Praetor.Tests.State;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.Http.Mesh;

public class ProxyLivesTests
{
    private static readonly Moment s_now = new(DateTimeOffset.UnixEpoch, TimeSpan.Zero);

    // Without a cache, each read of the proxy gives another object.
    private readonly StateHarness _state = new(FasterRowHeap.SettingsFor(1L << 30) with { Budget = new(0) });
    private readonly ProxyLives _lives = new();

    public ProxyLivesTests()
    {
        _state.Register(Node("n") with { Service = Service("proxy") with { Tags = ["a"] }, Checks = [Check("serfHealth", "critical")] });
        _lives.Note(_state.Catalog, new ProxySender(Proxy) { IsInAgent = true, Heard = s_now });
    }

    private ServiceRecord Proxy => _state.Catalog.FindService("n", "proxy")!;

    [Fact]
    public void A_proxy_of_a_failed_agent_is_gone_also_when_its_row_is_decoded_again() =>
        Assert.Equal(Life.Gone, _lives.Of(_state.Root, Proxy, report: null, s_now));

    [Fact]
    public void A_changed_registration_has_no_known_sender()
    {
        _state.Register(Node("n") with { Service = Service("proxy", port: 81) });
        Assert.Equal(Life.Unknown, _lives.Of(_state.Root, Proxy, report: null, s_now));
    }
}
