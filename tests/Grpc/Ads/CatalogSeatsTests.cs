using System.Diagnostics.Metrics;
using Praetor.Api.Grpc.Ads;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Ads;

public sealed class CatalogSeatsTests
{
    /// <summary>Row 15 of the checklist (dataplane 14).</summary>
    [Fact]
    public void Of_300_streams_at_one_of_three_servers_those_above_110_are_drained_one_a_second()
    {
        (var time, int servers, int drained) = (new ManualTime(), 1, 0);
        using var meter = new Meter("test");
        using var seats = new CatalogSeats(() => new XdsCapacity(300, servers), time, meter);
        CatalogSeats.Seat[] taken = [.. Enumerable.Range(0, 300).Select(_ => seats.Take(() => drained++)!)];

        servers = 3;
        time.Advance(TimeSpan.FromSeconds(10.5));
        Assert.Equal(10, drained);
        time.Advance(TimeSpan.FromMinutes(10));

        Assert.Equal(110, taken.Count(static seat => !seat.IsDrained));
        Assert.Null(seats.Take(static () => { }));
        seats.Leave(taken.First(static seat => !seat.IsDrained));
        Assert.NotNull(seats.Take(static () => { }));
    }
}
