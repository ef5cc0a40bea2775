using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Mesh.Xds;

/// <summary>Pacing and capacity (dataplane 2.5).</summary>
public sealed class XdsPacingTests
{
    [Theory]
    [InlineData(null, 5_000_000)]
    [InlineData(1_000_000L, 5_000_000)]
    [InlineData(4_950_000L, 5_050_000)]
    [InlineData(5_000_000L, 5_100_000)]
    public void Changed_endpoints_leave_within_a_tenth_of_a_second(long? lastUs, long atUs) =>
        Assert.Equal(atUs, XdsPacing.EndpointsAt(5_000_000, lastUs));

    [Theory]
    [InlineData(XdsPacing.DefaultMaxPerSecond, 2_200_000)]
    [InlineData(1_000, 700_000)]
    [InlineData(-1, 200_000)]
    [InlineData(0, 200_000)]
    public void Proxies_share_the_rate_of_rebuilds(double rate, long lastTurnUs)
    {
        var pacing = new XdsPacing();
        pacing.SetRate(rate);

        long[] turns = [.. Enumerable.Range(0, 501).Select(_ => pacing.TakeTurn(0))];

        Assert.Equal((200_000, lastTurnUs), (turns[0], turns[^1]));
    }

    [Fact]
    public void A_pause_saves_no_turns()
    {
        var pacing = new XdsPacing();
        pacing.TakeTurn(0);

        Assert.Equal((60_200_000, 60_204_000), (pacing.TakeTurn(60_000_000), pacing.TakeTurn(60_000_000)));
    }

    [Theory]
    [InlineData(0.01, 100_200_000)]
    [InlineData(250, 200_000)]
    public void Only_a_different_rate_drops_the_queue(double reloaded, long turnUs)
    {
        var pacing = new XdsPacing();
        pacing.SetRate(0.01);
        pacing.TakeTurn(0);

        pacing.SetRate(reloaded);

        Assert.Equal(turnUs, pacing.TakeTurn(0));
    }

    [Theory]
    [InlineData(300, 3, true, 110L)]
    [InlineData(100, 3, true, 37L)]
    [InlineData(1, 5, true, 1L)]
    [InlineData(int.MaxValue, 1, true, 2_362_232_012L)]
    [InlineData(0, 3, true, null)]
    [InlineData(300, 0, true, null)]
    [InlineData(300, 3, false, null)]
    public void A_server_keeps_its_share_and_a_tenth(int proxies, int servers, bool balances, long? limit) =>
        Assert.Equal(limit, new XdsCapacity(proxies, servers, balances).Limit);

    [Theory]
    [InlineData(10, 1)]
    [InlineData(767, 1)]
    [InlineData(768, 2)]
    [InlineData(100_000, 10)]
    public void A_larger_mesh_drains_faster(int proxies, int perSecond) =>
        Assert.Equal(perSecond, new XdsCapacity(proxies, 3).DrainsPerSecond);

    [Fact]
    public void Row_15_streams_above_the_limit_are_drained_one_a_second()
    {
        var capacity = new XdsCapacity(300, 3);
        int open = 300;
        long? lastUs = null;

        for (; capacity.DrainAt(open, lastUs ?? 0, lastUs) is { } atUs; open--)
            lastUs = atUs;

        Assert.Equal((110, 189_000_000L), (open, lastUs!.Value));
        Assert.Equal((true, false), (capacity.Admits(109), capacity.Admits(110)));
    }
}
