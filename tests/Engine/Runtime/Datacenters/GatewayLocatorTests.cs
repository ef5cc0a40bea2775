using Praetor.Core.Ports;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Datacenters.Gateways;
using Praetor.Runtime.Gossip;
using Praetor.Tests.Mesh.Plans;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Datacenters;

/// <summary>Which mesh gateways a server of dc2 dials; dc1 is the primary (datacenters 5).</summary>
public sealed class GatewayLocatorTests
{
    private static readonly ServerAddress s_primary = new("id-A1", "", "dc1"), s_third = new("id-c1", "", "dc3");

    private readonly MeshState _mesh = new();
    private readonly RecordedLog _log = new();
    private readonly ManualTime _time = new();
    private readonly GatewayLocator _locator;

    public GatewayLocatorTests()
    {
        _locator = Locator("dc2");
        _mesh.Federate("dc1", MeshState.Gateway(1), MeshState.Gateway(9, leadsToServers: false));
        _mesh.Federate("dc3", MeshState.Gateway(3));
    }

    [Fact]
    public void Only_healthy_local_gateways_with_the_metadata_are_dialed_at_their_lan_address()
    {
        _mesh.Register(MeshState.Gateway(20));
        _mesh.Register(MeshState.Gateway(21), CheckStatus.Critical);
        _mesh.Register(MeshState.Gateway(22, leadsToServers: false));

        Assert.Equal([new GatewayRoute("10.0.0.20:20", "c1.server.dc3.corp", IsLocal: true)], _locator.To(s_third));
    }

    [Fact]
    public void Without_a_local_gateway_only_the_primary_is_reached()
    {
        Assert.Empty(_locator.To(s_third));
        Assert.Equal([new("wan.example:1", "a1.server.dc1.corp", false), new GatewayRoute("given:1", "a1.server.dc1.corp", false)], _locator.To(s_primary));
    }

    [Fact]
    public void The_first_contact_asks_for_any_server() => Assert.Equal("server.dc1.corp", _locator.To(s_primary with { Id = "" })[0].ServerName);

    [Fact]
    public void Local_gateways_come_before_those_of_the_primary_and_the_log_tells_each_change_once()
    {
        _mesh.Register(MeshState.Gateway(20));
        IReadOnlyList<GatewayRoute> routes = _locator.To(s_primary);

        foreach (int used in new[] { 0, 1, 2, 0, 0 })
            _locator.OnConnected(s_primary, routes[used]);

        Assert.Equal(["will dial the primary datacenter through its mesh gateways", "will dial the primary datacenter using our local mesh gateways if possible"], _log.Lines.Select(static line => line.Text));
    }

    [Theory]
    [InlineData("dc1", "dc3")]
    [InlineData("dc3", "dc1")]
    public void A_server_joins_the_primary_and_the_datacenters_that_have_announced_gateways(string own, string joined)
    {
        _mesh.Federate("dc1");
        _mesh.Federate("dc4");
        List<string> asked = [];
        var alone = new GatewayLocator(own, "dc1", "corp", () => _mesh.Root, static () => [], new Random(1), _log);

        _ = new GatewayJoining(alone, datacenter =>
        {
            asked.Add(datacenter);
            return Task.FromResult<string?>("no route");
        }, _time, _log).RunAsync(new CancellationToken(canceled: true));

        Assert.Equal([joined], asked);
    }

    [Fact]
    public async Task Clouds_are_asked_again_after_each_interval_and_a_failure_keeps_their_last_answer()
    {
        using var stop = new CancellationTokenSource();
        TimeSpan interval = TimeSpan.FromSeconds(30);

        _ = new GatewayJoining(_locator, null!, _time, _log).FindPrimaryAsync(["a:1", "::1", "a:b"], [new Cloud()], interval, stop.Token);
        await _log.UntilAsync("gone for good", () => _time.Advance(interval));

        Assert.Equal(["a:1", "[::1]:8443", "10.0.0.2:8443"], _locator.Configured);
        await stop.CancelAsync();
    }

    private GatewayLocator Locator(string own) =>
        new(own, "dc1", "corp", () => _mesh.Root, static () => [FederationTests.Server("A1", "dc1"), FederationTests.Server("c1", "dc3")], new Random(1), _log) { Configured = ["given:1"] };

    private sealed class Cloud : ISeedSource
    {
        private int _asked;

        public string Name => "cloud";

        public Task<IReadOnlyList<string>> FindAsync(CancellationToken cancellation) =>
            ++_asked <= 2 ? Task.FromResult<IReadOnlyList<string>>([$"10.0.0.{_asked}"]) : throw new IOException(_asked == 3 ? "gone" : "gone for good");
    }
}
